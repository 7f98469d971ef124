/**
 * Minimal XML parsing for S3 responses. It handles only what is needed: flat lists of elements with a fixed structure,
 * ignoring attributes.
 */

const ENTITIES: Readonly<Record<string, string>> = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'" };

function unescaped(text: string): string {
  return text.replace(/&(?:#(\d+)|#x([0-9a-f]+)|(\w+));/gi, (whole, decimal, hex, name) => {
    if (decimal !== undefined) return String.fromCodePoint(Number(decimal));
    if (hex !== undefined) return String.fromCodePoint(Number.parseInt(hex, 16));
    return ENTITIES[name] ?? whole;
  });
}

/** Returns the inner XML of each element with that name. */
export function elementsIn(xml: string, name: string): readonly string[] {
  const pattern = new RegExp(`<${name}(?:\\s[^>]*)?>([\\s\\S]*?)</${name}>`, 'g');
  return [...xml.matchAll(pattern)].map(([, inner = '']) => inner);
}

/** Returns the text of the first element with that name, or '' if there is none. */
export function textIn(xml: string, name: string): string {
  return unescaped(elementsIn(xml, name)[0] ?? '');
}

/** Returns whether the document has an element of that name and is not cut off, which is so when its root element is closed. */
export function isCompleteWithElement(xml: string, name: string): boolean {
  const root = /<([\w:]+)[\s>]/.exec(xml)?.[1];
  return xml.trimEnd().endsWith(`</${root}>`) && elementsIn(xml, name).length > 0;
}

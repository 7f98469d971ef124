/**
 * Parses the YAML flow-style lists and dictionaries that placement policies use, such as `[+region=a, -disk=hdd]` and
 * `{"+region=a,+disk=ssd": 2, +region=b: 1}`.
 */

/** A string, or an integer if it looks like one. */
export type FlowValue = string | number | null;
export type FlowCollection =
  | { readonly kind: 'list'; readonly items: readonly FlowValue[] }
  | { readonly kind: 'dictionary'; readonly entries: ReadonlyMap<string, FlowValue> };

/**
 * Matches a quoted string, or a plain scalar up to the next delimiter. A colon is a delimiter only before whitespace.
 */
const SCALAR = /\s*(?:"((?:[^"\\]|\\.)*)"|'((?:[^']|'')*)'|((?:[^\s,:[\]{}]|:(?!\s|$)|[^\S\n](?=[^\s,:[\]{}]))+))\s*/y;

/** Returns null for empty text, and undefined if it is neither a list nor a dictionary. */
export function parseFlowCollection(text: string): FlowCollection | null | undefined {
  const whole = text.trim();
  if (whole === '') return null;
  const isList = whole.startsWith('[') && whole.endsWith(']');
  if (!isList && !(whole.startsWith('{') && whole.endsWith('}'))) return undefined;
  const items: FlowValue[] = [];
  const entries = new Map<string, FlowValue>();
  const end = whole.length - 1;
  let at = 1;
  const scalar = (): FlowValue | undefined => {
    SCALAR.lastIndex = at;
    const found = SCALAR.exec(whole);
    if (found === null) return undefined;
    at = SCALAR.lastIndex;
    const [, double, single, plain = ''] = found;
    if (double !== undefined) return double.replace(/\\(.)/g, '$1');
    if (single !== undefined) return single.replaceAll("''", "'");
    return /^\d{1,15}$/.test(plain) ? Number(plain) : plain;
  };
  while (whole.slice(at, end).trim() !== '') {
    const item = scalar();
    if (item === undefined) return undefined;
    if (isList) items.push(item);
    else {
      const hasValue = whole[at] === ':';
      if (hasValue) at++;
      const value = hasValue ? scalar() : null;
      if (value === undefined || entries.has(String(item))) return undefined;
      entries.set(String(item), value);
    }
    if (at < end && whole[at] !== ',') return undefined;
    if (at < end) at++;
  }
  return isList ? { kind: 'list', items } : { kind: 'dictionary', entries };
}

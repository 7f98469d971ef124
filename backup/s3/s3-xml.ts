/**
 * The XML responses of S3 and STS. Parsing never fails, because an error response may be HTML or empty, and S3 lists keys
 * with control characters that XML does not allow. Attributes are ignored.
 */

import { SaxesParser } from 'saxes';

/** The elements of a document are kept in one list, in the order in which they begin. */
interface ParsedElement {
  readonly name: string;
  text: string;
  /** The position in the list after the element's last descendant. It is undefined if the closing tag is missing. */
  end?: number;
}

/** A document or one of its elements. Searches cover all descendants, and the text of an element counts only if it is closed. */
export class XmlNode {
  readonly #descendants: readonly ParsedElement[];
  /** The position of the first descendant in the document's list. */
  readonly #first: number;

  constructor(descendants: readonly ParsedElement[], first: number) {
    this.#descendants = descendants;
    this.#first = first;
  }

  elements(name: string): readonly XmlNode[] {
    const first = this.#first;
    return this.#descendants.flatMap((element, at) =>
      element.name === name && element.end !== undefined
        ? [new XmlNode(this.#descendants.slice(at + 1, element.end - first), first + at + 1)]
        : [],
    );
  }

  /** Returns the text of the first element with that name, or '' if there is none. */
  text(name: string): string {
    return this.#descendants.find((element) => element.name === name && element.end !== undefined)?.text ?? '';
  }

  /** Returns whether an element with that name begins, even if it is cut off. */
  has(name: string): boolean {
    return this.#descendants.some((element) => element.name === name);
  }

  /** Returns whether the document has an element with that name and is not cut off, so that its root is closed. */
  isCompleteWith(name: string): boolean {
    return this.#descendants[0]?.end !== undefined && this.has(name);
  }
}

export function parseXml(text: string): XmlNode {
  const elements: ParsedElement[] = [];
  const open: ParsedElement[] = [];
  const addText = (part: string): void => {
    const element = open.at(-1);
    if (element !== undefined) element.text += part;
  };
  const parser = new SaxesParser({ position: false });
  parser.on('error', () => undefined);
  parser.on('text', addText);
  parser.on('cdata', addText);
  parser.on('opentag', ({ name }) => {
    const element = { name, text: '' };
    elements.push(element);
    open.push(element);
  });
  parser.on('closetag', () => {
    const element = open.pop();
    if (element !== undefined) element.end = elements.length;
  });
  // A slow request is kept alive with white space, which may precede the XML declaration.
  parser.write(text.trimStart()).close();
  return new XmlNode(elements, 0);
}

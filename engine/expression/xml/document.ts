/**
 * The XML parser for EXTRACTVALUE and UPDATEXML. It yields elements, attributes and text nodes with their offsets in
 * the source. Entities are not expanded, and the names of closing tags are not checked.
 */

export interface XmlNode {
  readonly kind: 'root' | 'element' | 'attribute' | 'text';
  readonly name: string;
  /** The value of an attribute or a text node. */
  readonly value: string;
  readonly parent: XmlNode | undefined;
  readonly children: XmlNode[];
  /** The index in document order. */
  readonly order: number;
  readonly start: number;
  end: number;
}

/** A syntax error, with the text for warning 1525. */
export class XmlError extends Error {}

const MAX_DEPTH = 1_000;
const SPACE = /\s*/y;
const NAME = /[^\s<>/="']+/y;

export function parseXml(source: string): XmlNode {
  return new XmlParser(source).parse();
}

class XmlParser {
  readonly #source: string;
  #at = 0;
  #count = 0;

  constructor(source: string) {
    this.#source = source;
  }

  parse(): XmlNode {
    const source = this.#source;
    const root = this.#node('root', '', '', undefined, 0);
    const open = [root];
    while (this.#at < source.length) {
      const parent = open.at(-1) as XmlNode;
      const start = this.#at;
      if (source.startsWith('<!--', start)) this.#skipTo('-->');
      else if (source.startsWith('<?', start)) this.#skipTo('?>');
      else if (source.startsWith('<![CDATA[', start)) {
        const end = this.#skipTo(']]>');
        this.#text(parent, source.slice(start + 9, end), start);
      } else if (source.startsWith('<!', start)) this.#skipTo('>');
      else if (source.startsWith('</', start)) {
        this.#skipTo('>');
        if (open.length === 1) this.#fail("'</' unexpected (END-OF-INPUT wanted)");
        (open.pop() as XmlNode).end = this.#at;
      } else if (source[start] === '<') {
        const element = this.#element(parent);
        if (element.end < 0) open.push(element);
        if (open.length > MAX_DEPTH) this.#fail('elements are nested too deeply');
      } else {
        const next = source.indexOf('<', start);
        this.#at = next < 0 ? source.length : next;
        this.#text(parent, source.slice(start, this.#at), start);
      }
    }
    if (open.length > 1) this.#fail('unexpected END-OF-INPUT');
    return root;
  }

  #node(kind: XmlNode['kind'], name: string, value: string, parent: XmlNode | undefined, start: number): XmlNode {
    const node: XmlNode = { kind, name, value, parent, children: [], order: this.#count++, start, end: -1 };
    parent?.children.push(node);
    return node;
  }

  #text(parent: XmlNode, value: string, start: number): void {
    if (value.trim() !== '') this.#node('text', '', value, parent, start).end = this.#at;
  }

  /** Advances past the next `mark` and returns the offset where it begins. */
  #skipTo(mark: string): number {
    const end = this.#source.indexOf(mark, this.#at);
    if (end < 0) {
      this.#at = this.#source.length;
      this.#fail('unexpected END-OF-INPUT');
    }
    this.#at = end + mark.length;
    return end;
  }

  #take(pattern: RegExp): string {
    pattern.lastIndex = this.#at;
    const found = pattern.exec(this.#source)?.[0] ?? '';
    this.#at += found.length;
    return found;
  }

  /** Parses a start tag with its attributes. For a self-closing tag, `end` is set. */
  #element(parent: XmlNode): XmlNode {
    const start = this.#at++;
    const element = this.#node('element', this.#take(NAME), '', parent, start);
    for (;;) {
      this.#take(SPACE);
      const next = this.#source[this.#at];
      if (next === undefined) this.#fail('unexpected END-OF-INPUT');
      if (next === '>') {
        this.#at++;
        return element;
      }
      if (this.#source.startsWith('/>', this.#at)) {
        this.#at += 2;
        element.end = this.#at;
        return element;
      }
      this.#attribute(element);
    }
  }

  #attribute(element: XmlNode): void {
    const start = this.#at;
    const name = this.#take(NAME);
    if (name === '') this.#fail(`'${this.#source[this.#at]}' unexpected (ident or '/' wanted)`);
    this.#take(SPACE);
    let value = '';
    if (this.#source[this.#at] === '=') {
      this.#at++;
      this.#take(SPACE);
      const quote = this.#source[this.#at];
      if (quote === '"' || quote === "'") {
        const from = ++this.#at;
        value = this.#source.slice(from, this.#skipTo(quote));
      } else {
        value = this.#take(NAME);
        if (value === '') this.#fail(`'${quote ?? 'END-OF-INPUT'}' unexpected (ident or string wanted)`);
      }
    }
    this.#node('attribute', name, value, element, start).end = this.#at;
  }

  #fail(reason: string): never {
    const before = this.#source.slice(0, this.#at).split('\n');
    const column = (before.at(-1) as string).length + 1;
    throw new XmlError(`parse error at line ${before.length} pos ${column}: ${reason}`);
  }
}

/** Returns the text nodes directly inside a node. An attribute is its own text node. */
export function textNodesOf(node: XmlNode): readonly XmlNode[] {
  return node.kind === 'attribute' ? [node] : node.children.filter((child) => child.kind === 'text');
}

export function textsOf(node: XmlNode): readonly string[] {
  return textNodesOf(node).map(({ value }) => value);
}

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
  #offset = 0;
  #nodeCount = 0;

  constructor(source: string) {
    this.#source = source;
  }

  parse(): XmlNode {
    const source = this.#source;
    const root = this.#createNode('root', '', '', undefined, 0);
    const open = [root];
    while (this.#offset < source.length) {
      const parent = open.at(-1) as XmlNode;
      const start = this.#offset;
      if (source.startsWith('<!--', start)) this.#skipTo('-->');
      else if (source.startsWith('<?', start)) this.#skipTo('?>');
      else if (source.startsWith('<![CDATA[', start)) {
        const end = this.#skipTo(']]>');
        this.#addTextNode(parent, source.slice(start + 9, end), start);
      } else if (source.startsWith('<!', start)) this.#skipTo('>');
      else if (source.startsWith('</', start)) {
        this.#skipTo('>');
        if (open.length === 1) this.#fail("'</' unexpected (END-OF-INPUT wanted)");
        (open.pop() as XmlNode).end = this.#offset;
      } else if (source[start] === '<') {
        const element = this.#parseElement(parent);
        if (element.end < 0) open.push(element);
        if (open.length > MAX_DEPTH) this.#fail('elements are nested too deeply');
      } else {
        const next = source.indexOf('<', start);
        this.#offset = next < 0 ? source.length : next;
        this.#addTextNode(parent, source.slice(start, this.#offset), start);
      }
    }
    if (open.length > 1) this.#fail('unexpected END-OF-INPUT');
    return root;
  }

  #createNode(kind: XmlNode['kind'], name: string, value: string, parent: XmlNode | undefined, start: number): XmlNode {
    const node: XmlNode = { kind, name, value, parent, children: [], order: this.#nodeCount++, start, end: -1 };
    parent?.children.push(node);
    return node;
  }

  #addTextNode(parent: XmlNode, value: string, start: number): void {
    if (value.trim() !== '') this.#createNode('text', '', value, parent, start).end = this.#offset;
  }

  /** Advances past the next `mark` and returns the offset where it begins. */
  #skipTo(mark: string): number {
    const end = this.#source.indexOf(mark, this.#offset);
    if (end < 0) {
      this.#offset = this.#source.length;
      this.#fail('unexpected END-OF-INPUT');
    }
    this.#offset = end + mark.length;
    return end;
  }

  #consumeMatch(pattern: RegExp): string {
    pattern.lastIndex = this.#offset;
    const found = pattern.exec(this.#source)?.[0] ?? '';
    this.#offset += found.length;
    return found;
  }

  /** Parses a start tag with its attributes. For a self-closing tag, `end` is set. */
  #parseElement(parent: XmlNode): XmlNode {
    const start = this.#offset++;
    const element = this.#createNode('element', this.#consumeMatch(NAME), '', parent, start);
    for (;;) {
      this.#consumeMatch(SPACE);
      const next = this.#source[this.#offset];
      if (next === undefined) this.#fail('unexpected END-OF-INPUT');
      if (next === '>') {
        this.#offset++;
        return element;
      }
      if (this.#source.startsWith('/>', this.#offset)) {
        this.#offset += 2;
        element.end = this.#offset;
        return element;
      }
      this.#parseAttribute(element);
    }
  }

  #parseAttribute(element: XmlNode): void {
    const start = this.#offset;
    const name = this.#consumeMatch(NAME);
    if (name === '') this.#fail(`'${this.#source[this.#offset]}' unexpected (ident or '/' wanted)`);
    this.#consumeMatch(SPACE);
    let value = '';
    if (this.#source[this.#offset] === '=') {
      this.#offset++;
      this.#consumeMatch(SPACE);
      const quote = this.#source[this.#offset];
      if (quote === '"' || quote === "'") {
        const from = ++this.#offset;
        value = this.#source.slice(from, this.#skipTo(quote));
      } else {
        value = this.#consumeMatch(NAME);
        if (value === '') this.#fail(`'${quote ?? 'END-OF-INPUT'}' unexpected (ident or string wanted)`);
      }
    }
    this.#createNode('attribute', name, value, element, start).end = this.#offset;
  }

  #fail(reason: string): never {
    const before = this.#source.slice(0, this.#offset).split('\n');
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

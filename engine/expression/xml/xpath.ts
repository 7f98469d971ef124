/** The subset of XPath 1.0 that MySQL supports, compiled to functions over XML nodes. */

import { compareStrings } from '../../../base/index.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import { textNodesOf, textsOf, type XmlNode } from './document.ts';

type Nodes = readonly XmlNode[];
export type XPathValue = Nodes | string | number | boolean;

interface Context {
  readonly node: XmlNode;
  readonly position: number;
  readonly size: number;
}

export type XPath = (context: Context) => XPathValue;

const MAX_DEPTH = 200;

export function compileXPath(source: string): (root: XmlNode) => XPathValue {
  const path = new XPathParser(source).parse();
  return (root) => path({ node: root, position: 1, size: 1 });
}

function isNodes(value: XPathValue): value is Nodes {
  return typeof value === 'object';
}

export function textOf(value: XPathValue): string {
  if (typeof value === 'boolean') return value ? '1' : '0';
  if (!isNodes(value)) return String(value);
  return inDocumentOrder(value.flatMap(textNodesOf))
    .map((node) => node.value)
    .join(' ');
}

function numberOf(value: XPathValue): number {
  if (typeof value === 'number' || typeof value === 'boolean') return Number(value);
  const text = isNodes(value) ? (value.flatMap(textsOf)[0] ?? '') : value;
  return Number(/^\s*-?\d*\.?\d*/.exec(text)?.[0]) || 0;
}

function truthOf(value: XPathValue): boolean {
  return isNodes(value) ? value.length > 0 : numberOf(value) !== 0;
}

type Operators = Readonly<Record<string, (left: XPathValue, right: XPathValue) => XPathValue>>;

/** Ordered by increasing precedence. A symbol comes before those that are a prefix of it. */
const BINARY_OPERATORS: readonly Operators[] = [
  { or: (left, right) => truthOf(left) || truthOf(right) },
  { and: (left, right) => truthOf(left) && truthOf(right) },
  {
    '!=': (left, right) => compare(left, right, (order) => order !== 0),
    '<=': (left, right) => compare(left, right, (order) => order <= 0),
    '>=': (left, right) => compare(left, right, (order) => order >= 0),
    '=': (left, right) => compare(left, right, (order) => order === 0),
    '<': (left, right) => compare(left, right, (order) => order < 0),
    '>': (left, right) => compare(left, right, (order) => order > 0),
  },
  { '+': (left, right) => numberOf(left) + numberOf(right), '-': (left, right) => numberOf(left) - numberOf(right) },
  {
    '*': (left, right) => numberOf(left) * numberOf(right),
    div: (left, right) => Math.trunc(numberOf(left) / numberOf(right)),
    mod: (left, right) => numberOf(left) % numberOf(right),
  },
];

const UNION_OPERATOR: Operators = {
  '|': (left, right) => (isNodes(left) && isNodes(right) ? inDocumentOrder([...left, ...right]) : left),
};

/**
 * Strings are compared case-insensitively, like the default connection collation. A node set matches if any of its
 * texts does.
 */
function compare(left: XPathValue, right: XPathValue, holds: (order: number) => boolean): boolean {
  if (isNodes(left) && isNodes(right)) throw sqlErrors.xpathError('comparison of two nodesets is not supported');
  const single = (one: Exclude<XPathValue, Nodes>, other: Exclude<XPathValue, Nodes>): boolean => {
    if (typeof one !== 'string' || typeof other !== 'string') return holds(Math.sign(numberOf(one) - numberOf(other)));
    return holds(compareStrings(one.toLowerCase(), other.toLowerCase()));
  };
  if (isNodes(left)) return !isNodes(right) && left.flatMap(textsOf).some((text) => single(text, right));
  if (isNodes(right)) return right.flatMap(textsOf).some((text) => single(left, text));
  return single(left, right);
}

type Call = (context: Context, args: readonly XPathValue[]) => XPathValue;

/** The XPath functions, with their minimum and maximum argument counts. */
const FUNCTIONS: Readonly<Record<string, readonly [number, number, Call]>> = {
  last: [0, 0, ({ size }) => size],
  position: [0, 0, ({ position }) => position],
  true: [0, 0, () => true],
  false: [0, 0, () => false],
  count: [1, 1, (_context, [nodes]) => (isNodes(nodes!) ? nodes.length : 0)],
  sum: [
    1,
    1,
    (_context, [nodes]) => (isNodes(nodes!) ? nodes.flatMap(textsOf) : []).reduce((sum, x) => sum + numberOf(x), 0),
  ],
  boolean: [1, 1, (_context, [value]) => truthOf(value!)],
  not: [1, 1, (_context, [value]) => !truthOf(value!)],
  number: [1, 1, (_context, [value]) => numberOf(value!)],
  round: [1, 1, (_context, [value]) => Math.round(numberOf(value!))],
  floor: [1, 1, (_context, [value]) => Math.floor(numberOf(value!))],
  ceiling: [1, 1, (_context, [value]) => Math.ceil(numberOf(value!))],
  concat: [1, 255, (_context, values) => values.map(textOf).join('')],
  contains: [2, 2, (_context, [text, part]) => textOf(text!).toLowerCase().includes(textOf(part!).toLowerCase())],
  'string-length': [1, 1, (_context, [text]) => [...textOf(text!)].length],
  substring: [
    2,
    3,
    (_context, [text, from, count]) => {
      const characters = [...textOf(text!)];
      const start = Math.max(numberOf(from!) - 1, 0);
      return characters.slice(start, count === undefined ? undefined : start + numberOf(count)).join('');
    },
  ],
};

const AXES: Readonly<Record<string, (node: XmlNode) => Nodes>> = {
  child: (node) => node.children.filter((child) => child.kind === 'element'),
  attribute: (node) => node.children.filter((child) => child.kind === 'attribute'),
  self: (node) => [node],
  parent: (node) => (node.parent === undefined ? [] : [node.parent]),
  ancestor: (node) => ancestors(node),
  'ancestor-or-self': (node) => [...ancestors(node), node],
  descendant: (node) => descendants(node),
  'descendant-or-self': (node) => [node, ...descendants(node)],
  following: () => [],
  'following-sibling': () => [],
  preceding: () => [],
  'preceding-sibling': () => [],
};

function ancestors(node: XmlNode): XmlNode[] {
  const found: XmlNode[] = [];
  for (let above = node.parent; above !== undefined && above.kind !== 'root'; above = above.parent)
    found.unshift(above);
  return found;
}

function descendants(node: XmlNode): XmlNode[] {
  return node.children.flatMap((child) => (child.kind === 'element' ? [child, ...descendants(child)] : []));
}

function inDocumentOrder(nodes: Nodes): Nodes {
  return [...new Set(nodes)].sort((left, right) => left.order - right.order);
}

type Step = (nodes: Nodes) => Nodes;

class XPathParser {
  readonly #source: string;
  #offset = 0;
  #depth = 0;

  constructor(source: string) {
    this.#source = source;
  }

  parse(): XPath {
    const path = this.#parseExpression();
    if (this.#peek() !== '') throw this.#error();
    return path;
  }

  #error(): Error {
    this.#peek();
    return sqlErrors.xpathSyntax(this.#source.slice(this.#offset));
  }

  /** Skips white space and returns the next character, or '' at the end. */
  #peek(): string {
    while (/\s/.test(this.#source[this.#offset] ?? '')) this.#offset++;
    return this.#source[this.#offset] ?? '';
  }

  #tryConsume(text: string): boolean {
    this.#peek();
    if (!this.#source.startsWith(text, this.#offset)) return false;
    if (/^[a-z]/.test(text) && /[\w-]/.test(this.#source[this.#offset + text.length] ?? '')) return false;
    this.#offset += text.length;
    return true;
  }

  #expect(text: string): void {
    if (!this.#tryConsume(text)) throw this.#error();
  }

  #match(pattern: RegExp): string | undefined {
    this.#peek();
    pattern.lastIndex = this.#offset;
    const found = pattern.exec(this.#source)?.[0];
    this.#offset += found?.length ?? 0;
    return found;
  }

  /** Parses a left-associative chain: operand (operator operand)*. */
  #parseOperatorChain(operand: () => XPath, operators: Operators): XPath {
    let left = operand();
    for (;;) {
      const apply = Object.entries(operators).find(([symbol]) => this.#tryConsume(symbol))?.[1];
      if (apply === undefined) return left;
      const [first, second] = [left, operand()];
      left = (context) => apply(first(context), second(context));
    }
  }

  #parseExpression(): XPath {
    if (++this.#depth > MAX_DEPTH) throw this.#error();
    const path = this.#parseBinary(0);
    this.#depth--;
    return path;
  }

  #parseBinary(level: number): XPath {
    const operators = BINARY_OPERATORS[level];
    if (operators === undefined) return this.#parseUnary();
    return this.#parseOperatorChain(() => this.#parseBinary(level + 1), operators);
  }

  #parseUnary(): XPath {
    if (!this.#tryConsume('-')) return this.#parseOperatorChain(() => this.#parsePrimary(), UNION_OPERATOR);
    const operand = this.#parseUnary();
    return (context) => -numberOf(operand(context));
  }

  #parsePrimary(): XPath {
    const next = this.#peek();
    if (next === '(') {
      this.#offset++;
      const inner = this.#parseExpression();
      this.#expect(')');
      return inner;
    }
    const quoted = this.#match(/"[^"]*"|'[^']*'/y);
    if (quoted !== undefined) return () => quoted.slice(1, -1);
    const digits = this.#match(/\d+(?:\.\d*)?|\.\d+/y);
    if (digits !== undefined) return () => (digits.includes('.') ? digits : Number(digits));
    return this.#parseFunctionCall() ?? this.#parsePath();
  }

  #parseFunctionCall(): XPath | undefined {
    const start = this.#offset;
    const name = this.#match(/[a-z][a-z-]*(?=\s*\()/y);
    if (name === undefined || name === 'text' || name === 'node') {
      this.#offset = start;
      return undefined;
    }
    const [min, max, call] = Object.hasOwn(FUNCTIONS, name) ? FUNCTIONS[name]! : [0, -1, undefined];
    if (call === undefined) throw this.#error();
    this.#expect('(');
    const args: XPath[] = [];
    if (this.#peek() !== ')') {
      do args.push(this.#parseExpression());
      while (this.#tryConsume(','));
    }
    if (args.length < min || args.length > max) throw this.#error();
    this.#expect(')');
    return (context) =>
      call(
        context,
        args.map((arg) => arg(context)),
      );
  }

  #parsePath(): XPath {
    const steps: Step[] = [];
    const isAbsolute = this.#peek() === '/';
    if (isAbsolute) this.#parseStepSeparator(steps);
    if (!isAbsolute || /[\w*@.]/.test(this.#peek()) || steps.length > 0) this.#parseStep(steps);
    while (this.#peek() === '/') {
      this.#parseStepSeparator(steps);
      this.#parseStep(steps);
    }
    return ({ node }) => {
      let nodes: Nodes = [isAbsolute ? rootOf(node) : node];
      for (const step of steps) nodes = step(nodes);
      return nodes;
    };
  }

  /** `//` adds a descendant-or-self step. */
  #parseStepSeparator(steps: Step[]): void {
    if (this.#tryConsume('//')) steps.push((nodes) => inDocumentOrder(nodes.flatMap(AXES['descendant-or-self']!)));
    else this.#expect('/');
  }

  #parseStep(steps: Step[]): void {
    if (this.#tryConsume('..')) {
      steps.push((nodes) => inDocumentOrder(nodes.flatMap(AXES.parent!)));
      return;
    }
    if (this.#tryConsume('.')) return;
    // `text()` needs no step, because an element already evaluates to its text.
    if (this.#match(/text\s*\(\s*\)/y) !== undefined) return;
    const axis = this.#parseAxis();
    const name = this.#match(/\*|[\w:.-]+/y);
    if (name === undefined) throw this.#error();
    const predicates: XPath[] = [];
    while (this.#tryConsume('[')) {
      predicates.push(this.#parseExpression());
      this.#expect(']');
    }
    steps.push((nodes) => inDocumentOrder(nodes.flatMap((node) => filterNodes(axis(node), name, predicates))));
  }

  #parseAxis(): (node: XmlNode) => Nodes {
    if (this.#tryConsume('@')) return AXES.attribute!;
    const name = this.#match(/[a-z-]+(?=\s*::)/y);
    if (name === undefined) return AXES.child!;
    if (!Object.hasOwn(AXES, name)) throw this.#error();
    this.#expect('::');
    return AXES[name]!;
  }
}

function rootOf(node: XmlNode): XmlNode {
  let root = node;
  while (root.parent !== undefined) root = root.parent;
  return root;
}

function filterNodes(candidates: Nodes, name: string, predicates: readonly XPath[]): Nodes {
  let nodes = candidates.filter((node) => node.kind !== 'root' && (name === '*' || node.name === name));
  for (const predicate of predicates) {
    const size = nodes.length;
    nodes = nodes.filter((node, i) => {
      const value = predicate({ node, position: i + 1, size });
      return typeof value === 'number' ? value === i + 1 : truthOf(value);
    });
  }
  return nodes;
}

/** Generates random expressions over the columns in scope. */

import type { Choices } from './choices.ts';
import { type Kind, list, type Piece, piece } from './piece.ts';
import { FULL_VOCABULARY, TEMPLATES, UNITS, type Vocabulary } from './templates.ts';

export type ValueKind = keyof typeof TEMPLATES;

export interface ScopeColumn {
  readonly sql: string;
  readonly kind: ValueKind;
  readonly type: string;
  /** Literals that fit the type, and that the column's rows are likely to have. */
  readonly boundaries: readonly string[];
}

/** What an expression may name. */
export interface Scope {
  readonly columns: readonly ScopeColumn[];
  /** An order of the rows that leaves no two alike. */
  readonly order?: string;
  /** Generates a subquery that returns one column of the given kind. */
  readonly subquery?: (kind: ValueKind, outer: Scope, rows: 'one' | 'many') => Piece;
}

const VALUE_KINDS = Object.keys(TEMPLATES) as ValueKind[];
const LETTERS: Readonly<Record<string, ValueKind>> = {
  n: 'number',
  s: 'text',
  d: 'moment',
  t: 'time',
  j: 'json',
  c: 'condition',
};

export const CONSTANTS: Readonly<Record<ValueKind, readonly string[]>> = {
  number: ['0', '1', '-1', '2', '3', '7', '10', '255', '-128', '3.14', '0.5', '-2.50', '1e3', '100000', 'NULL'],
  text: ["''", "'a'", "'B'", "'abc'", "'Abc d'", "' x '", "'10'", "'-3.5'", "'é'", "'a,b,c'", "'zebra'", 'NULL'],
  moment: ["'2020-02-29'", "DATE'2021-12-31'", "TIMESTAMP'2020-01-01 00:00:00'", "'2000-01-01 10:11:12'", 'NULL'],
  time: ["TIME'10:20:30'", "TIME'-01:00:00'", "'23:59:59'", "TIME'00:00:00'", 'NULL'],
  json: ['\'{"a": 1, "b": [2, "x"]}\'', '\'[1, 2.5, "a", null]\'', "JSON_ARRAY(1, 'a', NULL)", 'NULL', '\'"text"\''],
  condition: ['TRUE', 'FALSE', 'NULL', '1 = 1'],
};

/** Rarely used constants, on which servers tend to differ. */
const ODD_CONSTANTS: Readonly<Record<ValueKind, readonly string[]>> = {
  number: [
    '2147483647',
    '-9223372036854775808',
    '18446744073709551615',
    '0x41',
    "b'101'",
    '99999999999999999999.99',
    '.1',
    "'12abc'",
    '1.5e-3',
    'TRUE',
  ],
  text: ["'日本'", "'%_'", "'2020-02-29'", "'12:30:45'", "'%'", "'1e2'", "_latin1'abc'", "X'4142'", '\'{"a": 1}\''],
  moment: [
    "TIMESTAMP'1999-12-31 23:59:59.999999'",
    '20200315',
    "'2020-13-45'",
    "'0000-00-00'",
    "TIMESTAMP'2022-06-15 12:00:00.5'",
  ],
  time: ["TIME'838:59:59'", "TIME'00:00:00.123456'", "'1 02:03:04'", '123456'],
  json: ["'null'", 'CAST(\'{"a": {"b": true}}\' AS JSON)', 'CAST(\'[3, {"a": 4}]\' AS JSON)'],
  condition: ["'a'", '0.5'],
};

/** Strings with characters that sort before the padding space, or that ascii, latin1 or utf8mb3 lack. */
const SPECIAL_STRINGS: readonly string[] = ["'a\t'", "'a\n'", "'abc\r'", "'?'", "'Zoë'", "'表'", "'a😀'"];

/** What the generators of statements need. `isCompared` asks for an aggregate that is compared with a number. */
export interface ExpressionSource {
  anyKind(): ValueKind;
  of(kind: ValueKind, scope: Scope, depth: number): Piece;
  aggregate(scope: Scope, depth: number, isCompared?: boolean): Piece;
  window(scope: Scope, depth: number): Piece;
}

export class Expressions implements ExpressionSource {
  readonly #choices: Choices;

  /** One in this many constants or operands is an unusual one. */
  readonly #oddness: number;

  readonly #vocabulary: Vocabulary;

  constructor(choices: Choices, oddness: number, vocabulary: Vocabulary = FULL_VOCABULARY) {
    this.#vocabulary = vocabulary;
    this.#choices = choices;
    this.#oddness = oddness;
  }

  anyKind(): ValueKind {
    return this.#choices.of(VALUE_KINDS);
  }

  of(kind: ValueKind, scope: Scope, depth: number): Piece {
    const choices = this.#choices;
    if (depth <= 0) return this.leaf(kind, scope);
    if (choices.once(12) && scope.subquery !== undefined) return this.#subquery(kind, scope);
    return this.#fill(kind, choices.of(this.#vocabulary.scalars[kind]), scope, depth);
  }

  aggregate(scope: Scope, depth: number): Piece {
    const kind = this.#choices.of(['number', 'number', 'number', 'text', 'moment'] as const);
    return this.#fill(kind, this.#choices.of(this.#vocabulary.aggregates[kind]), scope, depth);
  }

  window(scope: Scope, depth: number): Piece {
    const kind = this.#choices.of(['number', 'number', 'text'] as const);
    return this.#fill(kind, this.#choices.of(this.#vocabulary.windows[kind]), scope, depth);
  }

  leaf(kind: ValueKind, scope: Scope): Piece {
    const fitting = scope.columns.filter((column) => column.kind === kind);
    if (fitting.length > 0 && !this.#choices.once(3)) return piece(kind, this.#choices.of(fitting).sql);
    if (kind === 'text' && this.#vocabulary.hasSpecialStrings === true && this.#choices.once(8))
      return piece(kind, this.#choices.of(SPECIAL_STRINGS));
    return piece(kind, this.#choices.of((this.#choices.once(this.#oddness) ? ODD_CONSTANTS : CONSTANTS)[kind]));
  }

  #subquery(kind: ValueKind, scope: Scope): Piece {
    const make = scope.subquery;
    if (make === undefined) return this.leaf(kind, scope);
    if (kind !== 'condition') return piece(kind, '(', make(kind, scope, 'one'), ')');
    const compared = this.#choices.of(['number', 'text', 'moment'] as const);
    const left = this.of(compared, scope, 1);
    return this.#choices.of([
      () => piece('condition', 'EXISTS (', make(compared, scope, 'many'), ')'),
      () => piece('condition', left, ' IN (', make(compared, scope, 'many'), ')'),
      () => piece('condition', left, ' NOT IN (', make(compared, scope, 'many'), ')'),
      () => piece('condition', left, ' > ALL (', make(compared, scope, 'many'), ')'),
      () => piece('condition', left, ' = ANY (', make(compared, scope, 'many'), ')'),
    ])();
  }

  /** A template with an expression in each of its places; now and then one of another kind. */
  #fill(kind: Kind, template: string, scope: Scope, depth: number): Piece {
    const parts = template
      .split(/(:[a-z]\b)/)
      .map((part, i) => (i % 2 === 0 ? part : this.#place(part.charAt(1), scope, depth)));
    return piece(kind, ...parts.filter((part) => part !== ''));
  }

  #place(letter: string, scope: Scope, depth: number): string | Piece {
    const choices = this.#choices;
    if (letter === 'u') return choices.of(UNITS);
    if (letter === 'o') return scope.order ?? '1';
    if (letter === 'i') return choices.once(5) ? this.of('number', scope, 0) : String(choices.between(-1, 6));
    const kind = letter === 'x' || choices.once(2 * this.#oddness) ? this.anyKind() : LETTERS[letter];
    if (kind === undefined) throw new Error(`no such place: ${letter}`);
    const inner = this.of(kind, scope, choices.below(depth));
    return kind === 'condition' || inner.parts.length === 1 ? inner : piece(kind, '(', inner, ')');
  }
}

/** SELECT list, rows of an INSERT … of several expressions. */
export function several(choices: Choices, most: number, make: (i: number) => Piece): Piece {
  return list(choices.some(choices.between(1, most), make));
}

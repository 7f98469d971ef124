/** Generates expressions from `typed-templates.ts`. Every operand is in parentheses, so the tree is what a server parses. */

import type { Choices } from '../choices.ts';
import type { ExpressionSource, Scope, ScopeColumn, ValueKind } from '../expressions.ts';
import { type Piece, piece } from '../piece.ts';
import { UNITS } from '../templates.ts';
import {
  AGGREGATES,
  LITERALS,
  ONLY_SELECTED,
  OTHER_AGGREGATES,
  OUTERMOST,
  TOTAL,
  TYPE_GROUPS,
  type Type,
  WINDOWS,
} from './typed-templates.ts';

const KINDS: Readonly<Record<Type, ValueKind>> = {
  k: 'number',
  b: 'number',
  m: 'number',
  f: 'number',
  s: 'text',
  d: 'moment',
  t: 'time',
  j: 'json',
  c: 'condition',
};
const PLACEHOLDERS: Readonly<Record<ValueKind, string>> = {
  number: 'e',
  text: 's',
  moment: 'd',
  time: 't',
  json: 'j',
  condition: 'c',
};

/** The first match decides as what operand a column serves. `#` stands for the column. */
const COLUMN_OPERANDS: readonly (readonly [RegExp, Type, string])[] = [
  [/^(BIGINT|\w*INT UNSIGNED)/, 'b', '#'],
  [/^\w*INT/, 'k', '#'],
  [/^YEAR/, 'b', '# + 0'],
  [/^DECIMAL/, 'm', '#'],
  [/^DOUBLE/, 'f', '#'],
  [/^FLOAT/, 'f', '# + 0e0'],
  [/BINARY|BLOB|COLLATE|CHARACTER SET/, 'k', 'LENGTH(#)'],
  [/^(ENUM|SET)/, 's', 'CONCAT(#)'],
  [/CHAR|TEXT/, 's', '#'],
  [/^TIMESTAMP/, 'd', 'CAST(# AS DATETIME)'],
  [/^DATE/, 'd', '#'],
  [/^TIME/, 't', '#'],
  [/^JSON/, 'j', '#'],
];

const RANGE_CONDITIONS = ['# = ?', '# < ?', '# >= ?', '# <> ?', '# BETWEEN ? AND ?', '# IN (?, ?)'];

/** MySQL compares a TIMESTAMP differently with a literal that has an offset, or that is no time in its zone. */
const TIMESTAMP_BOUNDS = ["'2020-02-29'", "'2000-01-01 10:11:12'", "'2024-03-10 12:00:00'", "'2025-03-29 12:00:00'"];

/** Its expressions never fail or warn, except those of `outermost` and `selected`. */
export class TypedExpressions implements ExpressionSource {
  readonly #choices: Choices;
  readonly #literals: typeof LITERALS;

  /** MySQL refuses many mixes of a column in another character set than utf8mb4 with a literal that is not ASCII. */
  constructor(choices: Choices, collation: string) {
    this.#choices = choices;
    const ascii = LITERALS.s.filter((text) => !/[^\t-~]/.test(text));
    this.#literals = collation.startsWith('utf8mb4') ? LITERALS : { ...LITERALS, s: ascii };
  }

  anyKind(): ValueKind {
    return this.#choices.of(Object.values(KINDS));
  }

  of(kind: ValueKind, scope: Scope, depth: number): Piece {
    const value = this.#ofType(this.#typeOf(PLACEHOLDERS[kind]), scope, depth);
    // ORDER BY would take a bare integer for a position.
    return /^-?\d+$/.test(value.parts.join()) ? piece(kind, value, ' + 0') : value;
  }

  aggregate(scope: Scope, depth: number, isCompared = false): Piece {
    const isNumber = isCompared || !this.#choices.once(3);
    return this.#fill('other', this.#choices.of(isNumber ? AGGREGATES : OTHER_AGGREGATES), scope, depth);
  }

  window(scope: Scope, depth: number): Piece {
    return this.#fill('other', this.#choices.of(WINDOWS), scope, depth);
  }

  /** Returns a value to store. It can fail in only one place, so that the order of evaluation does not matter. */
  outermost(kind: ValueKind, scope: Scope, depth: number): Piece {
    if (kind === 'condition' || depth === 0 || this.#choices.once(2)) return this.of(kind, scope, depth);
    const type = (kind === 'number' ? 'm' : PLACEHOLDERS[kind]) as keyof typeof OUTERMOST;
    return this.#fill(kind, this.#choices.of(OUTERMOST[type]), scope, depth);
  }

  /** Like `outermost`, for the only column of a query that returns every row. */
  selected(scope: Scope, depth: number): Piece {
    const choices = this.#choices;
    if (scope.columns.length > 0 && choices.once(12)) return piece('other', choices.of(scope.columns).sql);
    const templates = choices.of([OUTERMOST.m, ONLY_SELECTED, ...Object.values(OUTERMOST)]);
    return this.#fill('other', choices.of(templates), scope, depth);
  }

  #typeOf(placeholder: string): Type {
    return this.#choices.of(TYPE_GROUPS[placeholder] ?? [placeholder as Type]);
  }

  #ofType(type: Type, scope: Scope, depth: number): Piece {
    const choices = this.#choices;
    const ranged = type === 'c' && choices.once(4) ? this.#rangeCondition(scope) : undefined;
    if (ranged !== undefined) return ranged;
    if (depth <= 0) return this.#leaf(type, scope);
    const nested = choices.once(12) ? this.#subquery(type, scope) : undefined;
    return nested ?? this.#fill(KINDS[type], choices.of(TOTAL[type]), scope, depth);
  }

  #leaf(type: Type, scope: Scope): Piece {
    const operands = scope.columns.flatMap((column) => {
      const [, own, form = ''] = COLUMN_OPERANDS.find(([pattern]) => pattern.test(column.type)) ?? [];
      return own === type || (own === 'k' && type === 'b') ? form.replace('#', column.sql) : [];
    });
    if (type === 'c' && scope.columns.length > 0 && !this.#choices.once(3))
      return this.#fill('condition', this.#choices.of(TOTAL.c.filter((text) => !text.includes(':c'))), scope, 1);
    const isColumn = operands.length > 0 && !this.#choices.once(3);
    return piece(KINDS[type], this.#choices.of(isColumn ? operands : this.#literals[type]));
  }

  /** Compares a column with values that its rows are likely to have, in a form that an index can serve. */
  #rangeCondition({ columns }: Scope): Piece | undefined {
    const isSuitable = ({ type, boundaries }: ScopeColumn): boolean =>
      boundaries.length > 0 && !/^(FLOAT|YEAR|TIME\b)|BINARY|BLOB/.test(type);
    const suitable = columns.filter(isSuitable);
    if (suitable.length === 0) return undefined;
    const { sql, type, boundaries } = this.#choices.of(suitable);
    const values = type.startsWith('TIMESTAMP') ? TIMESTAMP_BOUNDS : boundaries;
    const template = this.#choices.of(RANGE_CONDITIONS).replace('#', sql);
    return piece(
      'condition',
      template.replaceAll('?', () => this.#choices.of(values)),
    );
  }

  #subquery(type: Type, scope: Scope): Piece | undefined {
    const { subquery } = scope;
    if (subquery === undefined) return undefined;
    if (type === 'm') return piece('number', '(', subquery('number', scope, 'one'), ') + 0.0');
    if (type === 's') return piece('text', '(', subquery('text', scope, 'one'), ')');
    if (type === 'd') return piece('moment', 'CAST((', subquery('moment', scope, 'one'), ') AS DATETIME(6))');
    if (type !== 'c') return undefined;
    const compared = this.#choices.of(['number', 'text', 'moment'] as const);
    const rows = subquery(compared, scope, 'many');
    const operator = this.#choices.of(['EXISTS', 'IN', 'NOT IN', '> ALL', '= ANY']);
    if (operator === 'EXISTS') return piece('condition', 'EXISTS (', rows, ')');
    return piece('condition', '(', this.of(compared, scope, 1), `) ${operator} (`, rows, ')');
  }

  #fill(kind: Piece['kind'], template: string, scope: Scope, depth: number): Piece {
    const parts = template
      .split(/:([a-z])\b/)
      .map((part, i) => (i % 2 === 0 ? part : this.#operand(part, scope, depth)));
    return piece(kind, ...parts.filter((part) => part !== ''));
  }

  #operand(placeholder: string, scope: Scope, depth: number): string | Piece {
    const choices = this.#choices;
    if (placeholder === 'u') return choices.of(UNITS);
    if (placeholder === 'o') return scope.order ?? '1';
    if (placeholder === 'i') return String(choices.between(-1, 6));
    const inner = this.#ofType(this.#typeOf(placeholder), scope, choices.below(Math.max(depth, 1)));
    return piece(inner.kind, '(', inner, ')');
  }
}

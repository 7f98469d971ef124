/** Generates the comparisons of columns with values from which index ranges and partition pruning are derived. */

import type { Choices } from '../choices.ts';
import { boundaryValues, drawInstant, localLiteral } from '../conditions.ts';
import type { ScopeColumn } from '../expressions.ts';
import { list, type Piece, parameter, piece, sql } from '../piece.ts';

const OPERATORS = ['=', '=', '<', '<=', '>', '>=', '<>', '<=>'];
const NUMBERS = [...boundaryValues('BIGINT'), '18446744073709551615', '0.5', '12.34', '255.5', '1e1', '-0e0'];
const MOMENTS = [
  "'9999-12-31 23:59:59'",
  "'2999-12-31'",
  ...boundaryValues('DATE'),
  ...boundaryValues('DATETIME(6)'),
  "'2020-02-29'",
];
const PATTERNS = ["'a%'", "'Malm_'", "'malmo%'", "'s%'", "'ß%'", "'a'", "'a %'", "'%'", "'ÿ%'", "'a\t%'"];

export function isComparable({ boundaries }: ScopeColumn): boolean {
  return boundaries.length > 0;
}

/** The conditions raise no warnings, which a strict mode would turn into errors for the rows that a plan happens to read. */
export class Filters {
  readonly #choices: Choices;
  readonly #zone: string;
  readonly #preferred: readonly string[];

  /** Columns with the `preferred` names are compared more often than others. */
  constructor(choices: Choices, zone: string, preferred: readonly string[]) {
    this.#preferred = preferred;
    this.#choices = choices;
    this.#zone = zone;
  }

  over(columns: readonly ScopeColumn[], depth = this.#choices.between(0, 2)): Piece {
    const choices = this.#choices;
    const comparable = columns.filter(isComparable);
    const preferred = comparable.filter((one) => this.#preferred.some((name) => one.sql.endsWith(`.${name}`)));
    const column = choices.of([...comparable, ...preferred, ...preferred]);
    if (depth === 0 || choices.once(4)) return piece('condition', this.#comparison(column));
    const within = choices.once(3) ? [column] : columns;
    const parts = list(
      choices.some(2, () => this.over(within, depth - 1)),
      choices.of([' AND ', ' OR ', ' OR ']),
    );
    return piece('condition', choices.once(8) ? 'NOT (' : '(', parts, ')');
  }

  #comparison(column: ScopeColumn): Piece {
    const choices = this.#choices;
    const value = (): Piece => parameter(() => this.#value(column));
    const not = choices.once(4) ? 'NOT ' : '';
    if (choices.once(10)) return sql`${column.sql} IS ${not}NULL`;
    if (choices.once(6)) return sql`${column.sql} ${not}IN (${list(choices.some(3, value))})`;
    if (choices.once(5)) return sql`${column.sql} ${not}BETWEEN ${value()} AND ${value()}`;
    if (column.kind === 'text' && choices.once(4))
      return sql`${column.sql} ${not}LIKE ${parameter(() => choices.of(PATTERNS))}`;
    const isComputed = column.kind === 'moment' && choices.once(5);
    return sql`${column.sql} ${choices.of(OPERATORS)} ${isComputed ? this.#computedMoment() : value()}`;
  }

  /** The result of these functions depends on the type that their argument has. */
  #computedMoment(): Piece {
    const choices = this.#choices;
    const moment = parameter(() => localLiteral(drawInstant(choices, this.#zone), this.#zone));
    return choices.of([
      sql`${moment} - INTERVAL 90 MINUTE`,
      sql`${moment} + INTERVAL 1 DAY`,
      sql`DATE(${moment})`,
      sql`TIMESTAMP(DATE(${moment}), TIME(${moment}))`,
      sql`TIMESTAMP('2020-01-01', TIMEDIFF(${moment}, DATE(${moment}) + INTERVAL 0 SECOND))`,
    ]);
  }

  /** Most values occur in the column. The others may lie outside its type. */
  #value({ kind, type, boundaries }: ScopeColumn): string {
    const choices = this.#choices;
    if (choices.once(30)) return 'NULL';
    if (kind === 'number' && type !== 'YEAR' && choices.once(3))
      return choices.once(2) ? choices.of(NUMBERS) : String(choices.between(-2, 20));
    if (kind === 'moment' && choices.once(2))
      return choices.once(2) ? choices.of(MOMENTS) : localLiteral(drawInstant(choices, this.#zone), this.#zone);
    return choices.of(boundaries);
  }
}

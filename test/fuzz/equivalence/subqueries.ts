/** Generates correlated subqueries with every operator that the optimizer can unnest, also inside each other. */

import type { Choices } from '../choices.ts';
import { clause, type Piece, piece, sql } from '../piece.ts';
import type { Source } from '../queries.ts';
import { type Filters, isComparable } from './filters.ts';

export interface SourceGenerator {
  /** Returns a table with a new alias. */
  table(): Source;
  /** Returns a join condition. */
  match(left: Source, right: Source): Piece;
  /** Returns a column of each side that can be compared. */
  pair(left: Source, right: Source): readonly [string, string];
}

/** Without optimizer rules, each level multiplies the work by the rows of a table. */
const MAX_DEPTH = 1;
const INEQUALITIES = [' < ', ' <= ', ' > ', ' >= ', ' <> '];
const LIMITS = ['1', '1', '1', '1 OFFSET 1', '0'];

function together(left: Source, right: Source, text: Piece): Source {
  return { sql: text, columns: [...left.columns, ...right.columns], keys: [...left.keys, ...right.keys] };
}

export class Subqueries {
  readonly #choices: Choices;
  readonly #filters: Filters;
  readonly #sources: SourceGenerator;

  constructor(choices: Choices, filters: Filters, sources: SourceGenerator) {
    this.#choices = choices;
    this.#filters = filters;
    this.#sources = sources;
  }

  /** Returns a query over `outer` that has subqueries in its select list, WHERE or FROM. */
  query(outer: Source): Piece {
    const choices = this.#choices;
    const select = (item: Piece | string, rest: Piece | string = ''): Piece =>
      sql`SELECT ${outer.keys.join(', ')}, ${item} FROM ${outer.sql}${rest}`;
    const filter = this.#filters.over(outer.columns, 0);
    const [number, predicate] = [() => this.number(outer, MAX_DEPTH), () => this.predicate(outer, MAX_DEPTH)];
    return choices.of<() => Piece>([
      () => select(sql`${number()}${clause(', ', number())}`),
      () => select(predicate()),
      () => select(sql`CASE WHEN ${predicate()} THEN ${number()} ELSE -1 END`),
      () => select('1', sql` WHERE ${filter} ${choices.of(['AND', 'OR'])} ${predicate()}`),
      () => select(this.#column(outer, choices.of(LIMITS))),
      // Every plan runs this subquery for the same rows, so all agree on error 1242.
      () => select(sql`IF(${filter}, ${this.#column(outer, undefined)}, NULL)`),
      () => {
        const on = choices.of(['TRUE', 'TRUE', 'l.n > 1', `l.n <> ${choices.of(outer.keys)}`]);
        return select(
          'l.n',
          sql` ${choices.of(['JOIN', 'LEFT JOIN'])} LATERAL (${this.#numbers(outer, MAX_DEPTH)}) l ON ${on}`,
        );
      },
    ])();
  }

  predicate(outer: Source, depth = 0): Piece {
    const choices = this.#choices;
    const quantifier = choices.of(['IN', 'IN', 'NOT IN', '>= ALL', '< ANY']);
    const not = choices.of(['', 'NOT ']);
    const id = choices.of(outer.keys);
    if (choices.once(5)) return sql`${id} >= ${this.number(outer, depth)}`;
    if (choices.once(4))
      return sql`${choices.of([`${not}EXISTS`, `${id} % 7 ${quantifier}`])} (${this.#numbers(outer, depth)})`;
    if (choices.once(2)) return sql`${not}EXISTS (SELECT 1 FROM ${this.#rows(outer, depth).sql})`;
    const inner = choices.once(2) ? this.#rows(outer, depth) : this.#uncorrelatedRows();
    const [left, right] = this.#sources.pair(outer, inner);
    if (choices.once(6))
      return sql`(${left}, ${id} % 2) ${not}IN (SELECT ${right}, ${choices.of(inner.keys)} % 2 FROM ${inner.sql})`;
    return sql`${left} ${quantifier} (SELECT ${right} FROM ${inner.sql})`;
  }

  /** Returns a scalar subquery with a numeric result. */
  number(outer: Source, depth = 0): Piece {
    const choices = this.#choices;
    if (choices.once(2)) return sql`(${this.#aggregate(outer, depth)})`;
    const numbers = this.#numbers(outer, depth);
    return choices.once(2)
      ? sql`(SELECT ${choices.of(['COUNT(*)', 'SUM(n)'])} FROM (${numbers}) d)`
      : sql`(SELECT n FROM (${numbers}) d ORDER BY n DESC LIMIT ${choices.of(LIMITS)})`;
  }

  /** Returns a scalar subquery for a column of any type. */
  #column(outer: Source, limit: string | undefined): Piece {
    const inner = this.#rows(outer, MAX_DEPTH);
    const rest = limit === undefined ? '' : ` ORDER BY ${this.#order(inner)} LIMIT ${limit}`;
    return sql`(SELECT ${this.#choices.of(inner.columns).sql} FROM ${inner.sql}${rest})`;
  }

  #aggregate(outer: Source, depth: number): Piece {
    const choices = this.#choices;
    const inner = this.#rows(outer, depth);
    const [id, outerId] = [choices.of(inner.keys), choices.of(outer.keys)];
    const value = choices.of([
      ...[
        'COUNT(*)',
        `COUNT(${id}) + 1`,
        `COUNT(DISTINCT ${id} % 3)`,
        `MAX(${id})`,
        `SUM(${id}) + 1`,
        `2 * AVG(${id})`,
      ],
      ...[`COALESCE(SUM(${id}), 0)`, `MIN(${id}) IS NULL`, `BIT_AND(${id}) % 1000`, `MAX(${id}) - ${outerId}`],
      ...[`SUM(${id} - ${outerId})`, `CRC32(GROUP_CONCAT(DISTINCT ${id} ORDER BY ${id}))`],
    ]);
    const having = choices.once(4) ? clause(` HAVING COUNT(*) ${choices.of(['= 0', '> 1', `< ${outerId} % 4`])}`) : '';
    return sql`SELECT ${value} AS n FROM ${inner.sql}${having}`;
  }

  /** Returns a query with any number of rows and one numeric column, `n`. */
  #numbers(outer: Source, depth: number): Piece {
    const choices = this.#choices;
    if (choices.once(8)) return this.#aggregate(outer, depth);
    const inner = this.#rows(outer, depth);
    const id = choices.of(inner.keys);
    const select = (value: string): Piece => sql`SELECT ${value} AS n FROM ${inner.sql}`;
    return choices.of<() => Piece>([
      () => select(choices.of([id, '5', `IFNULL(${id}, 0) - ${choices.of(outer.keys)}`])),
      () => select(`DISTINCT ${choices.of([id, `${id} % 3`])}`),
      () =>
        sql`${select('COUNT(*)')} GROUP BY ${choices.of(inner.columns.filter(isComparable)).sql}${choices.of(['', ' HAVING n > 1', ' WITH ROLLUP'])}`,
      () => select(`${choices.of(['ROW_NUMBER()', `SUM(${id})`])} OVER (ORDER BY ${this.#order(inner)})`),
      () => sql`SELECT n FROM (${select(id)} ORDER BY ${this.#order(inner)} LIMIT ${choices.of(['1', '2', '1, 3'])}) d`,
      () =>
        sql`${select(id)} ${choices.of(['UNION', 'UNION ALL', 'EXCEPT', 'INTERSECT'])} (${this.#numbers(outer, 0)})`,
    ])();
  }

  /** Returns a total order. */
  #order({ columns, keys }: Source): string {
    const choices = this.#choices;
    return [choices.of(columns.filter(isComparable)).sql, ...keys]
      .map((key) => key + choices.of(['', ' DESC']))
      .join(', ');
  }

  #uncorrelatedRows(): Source {
    const table = this.#sources.table();
    return { ...table, sql: sql`${table.sql} WHERE ${this.#filters.over(table.columns, 1)}` };
  }

  /** Returns tables together with a correlated WHERE clause. */
  #rows(outer: Source, depth: number): Source {
    const choices = this.#choices;
    const isJoin = depth > 0 && choices.once(5);
    const inner = isJoin ? this.#join(outer) : this.#sources.table();
    const further = (): Piece => {
      if (depth > 0 && !isJoin && choices.once(2)) return this.predicate(together(outer, inner, inner.sql), depth - 1);
      return this.#filters.over(choices.once(4) ? outer.columns : inner.columns, 1);
    };
    const more = choices.once(2) ? clause(choices.once(5) ? ' OR ' : ' AND ', further()) : '';
    return { ...inner, sql: sql`${inner.sql} WHERE ${this.#correlation(outer, inner)}${more}` };
  }

  #join(outer: Source): Source {
    const [left, right] = [this.#sources.table(), this.#sources.table()];
    const on = this.#sources.match(this.#choices.once(3) ? outer : left, right);
    return together(left, right, sql`${left.sql} ${this.#choices.of(['JOIN', 'LEFT JOIN'])} ${right.sql} ON ${on}`);
  }

  #correlation(outer: Source, inner: Source): Piece {
    const choices = this.#choices;
    if (choices.once(2)) return this.#sources.match(outer, inner);
    const inequality = (): string => this.#sources.pair(outer, inner).join(choices.of(INEQUALITIES));
    const key = `${choices.of(inner.keys)} % 5 = ${choices.of(outer.keys)} % 7`;
    // The checksum separates outer values that are equal but not identical.
    const byChecksum = `${choices.of(inner.keys)} % 9 > CRC32(${choices.of(outer.columns).sql}) % 9`;
    return piece(
      'other',
      choices.of([key, `${key} AND ${inequality()}`, inequality(), `${inequality()} AND ${inequality()}`, byChecksum]),
    );
  }
}

/**
 * Generates the statements of the equivalence test. To those of the differential fuzzer it adds the shapes that the
 * optimizer's rules and access paths look for. The result of each statement is determined by the rows of the tables.
 */

import { Changes } from '../changes.ts';
import type { Choices } from '../choices.ts';
import { Expressions, type ScopeColumn, several } from '../expressions.ts';
import { clause, mapParameters, type Piece, piece, print, sql } from '../piece.ts';
import { Queries, type Source } from '../queries.ts';
import { scopeColumns, type Table } from '../tables.ts';
import { Filters, isComparable } from './filters.ts';
import { drawViolations } from './invariants.ts';
import { ReportExpressions } from './report-expressions.ts';
import { insertRows, type LogicalTable } from './schema.ts';
import { Subqueries } from './subqueries.ts';
import { canonicalText, DETERMINED_VOCABULARY } from './vocabulary.ts';

export interface Statement {
  readonly sql: Piece;
  /** Whether the order of the rows is part of the result. */
  readonly isOrdered?: boolean;
  /** The query returns the violations of an invariant. */
  readonly mustBeEmpty?: boolean;
  /** The statement differs from the previous one only in its parameters. */
  readonly isRepeated?: boolean;
  /** The table that the statement changes. */
  readonly table?: Table;
}

const ODDNESS = 40;
/** An operand of an unexpected kind can make a function fail. */
const NEVER_ODD = 2 ** 30;

/** Shows a value that represents a group of equal ones. */
function shown({ kind }: ScopeColumn, value: string): string {
  return kind === 'text' ? canonicalText(value) : kind === 'number' ? `${value} + 0` : value;
}

export class Workload {
  readonly #choices: Choices;
  readonly #tables: readonly LogicalTable[];
  readonly #expressions: Expressions;
  /** These may fail, so they are used only where every plan evaluates them for the same rows. */
  readonly #fallible: Expressions;
  readonly #filters: Filters;
  readonly #queries: Queries;
  readonly #changes: Changes;
  readonly #subqueries: Subqueries;
  #aliases = 0;
  #last: Statement | undefined;

  constructor(choices: Choices, tables: readonly LogicalTable[], zone: string) {
    this.#choices = choices;
    this.#tables = tables;
    this.#expressions = new Expressions(choices, NEVER_ODD, DETERMINED_VOCABULARY);
    this.#fallible = new Expressions(choices, ODDNESS);
    this.#filters = new Filters(
      choices,
      zone,
      tables.map(({ leading }) => leading.name),
    );
    this.#subqueries = new Subqueries(choices, this.#filters, {
      table: () => this.#table(),
      match: (left, right) => this.#match(left, right),
      pair: (left, right) => this.#pair(left, right),
    });
    this.#queries = new Queries(choices, this.#expressions, tables);
    this.#changes = new Changes(choices, this.#fallible, tables, ({ columns }) => this.#filters.over(columns));
  }

  /** A statement is often repeated with other values, so that it reuses a cached or prepared plan. */
  next(): Statement {
    const last = this.#last;
    if (last !== undefined && !this.#choices.once(3)) {
      const repeated = mapParameters(last.sql, (_, redraw) => redraw());
      if (print(repeated) !== print(last.sql)) return { ...last, sql: repeated, isRepeated: true };
    }
    this.#aliases = 0;
    this.#last = this.#choices.once(8) ? this.#change() : this.#query();
    return this.#last;
  }

  /** Returns a change that cannot fail, and so has the same result in batches. */
  divisibleChange(table: Table): Piece {
    const where = this.#filters.over(scopeColumns(table, 't1'));
    const number = table.columns[1]?.name ?? '';
    return this.#choices.once(3)
      ? sql`DELETE IGNORE FROM ${table.name} t1 WHERE (${where}) AND t1.id % 3 = 0`
      : sql`UPDATE IGNORE ${table.name} t1 SET ${number} = ${number} DIV 2 + 7 WHERE ${where} OR (t1.id % 2)`;
  }

  #change(): Statement {
    const choices = this.#choices;
    if (!choices.once(3)) return this.#changes.next();
    const table = choices.of(this.#tables);
    if (choices.once(3)) return { sql: piece('other', insertRows(table, 3, choices)), table };
    const target = this.#table(table);
    const others = this.#tables.filter((other) => other !== table);
    const source = choices.once(2)
      ? target
      : this.#join(target, this.#table(choices.of(others)), ['JOIN', 'LEFT JOIN']);
    const where = sql`${this.#filters.over(source.columns)} AND t1.id % 4 = ${String(choices.below(4))}`;
    if (choices.once(3)) return { sql: sql`DELETE t1 FROM ${source.sql} WHERE ${where}`, table };
    const { name, boundaries } = choices.of(table.columns.slice(1, 4));
    return { sql: sql`UPDATE ${source.sql} SET t1.${name} = ${choices.of(boundaries)} WHERE ${where}`, table };
  }

  #query(): Statement {
    const choices = this.#choices;
    return choices.of<() => Statement>([
      () => this.#queries.next(),
      () => this.#queries.next(),
      () => this.#rows(this.#table()),
      () => this.#rows(this.#table()),
      () => this.#rows(this.#source()),
      () => this.#rows(this.#source()),
      () => (choices.once(8) ? this.#groupsOfLargeJoin() : this.#groups()),
      () => this.#groupsByExpression(),
      () => this.#filteredGroups(),
      () => this.#sharedCte(),
      () => ({ sql: this.#subqueries.query(this.#table()) }),
      () => ({ sql: this.#subqueries.query(this.#input()) }),
      () => this.#projection(),
      () => this.#bareJoinCondition(),
      () => this.#report(),
      () => this.#report(),
      () => ({ sql: drawViolations(choices, this.#expressions, choices.of(this.#tables)), mustBeEmpty: true }),
    ])();
  }

  #report(): Statement {
    const source = this.#table();
    return { sql: piece('other', new ReportExpressions(this.#choices, source.columns).query(print(source.sql))) };
  }

  #bareJoinCondition(): Statement {
    const [left, right] = [this.#table(), this.#table()];
    const value = this.#bareValue({ ...left, columns: [...left.columns, ...right.columns] });
    return {
      sql: sql`SELECT COUNT(*), SUM(t2.id) FROM ${left.sql} ${this.#choices.of(['', 'LEFT'])} JOIN ${right.sql} ON ${value}`,
    };
  }

  #projection(): Statement {
    const source = this.#table();
    const value = this.#fallible.of(this.#fallible.anyKind(), source, 2);
    return { sql: sql`SELECT id, ${value} FROM ${source.sql}` };
  }

  #rows(source: Source): Statement {
    const choices = this.#choices;
    const column = this.#column(source).sql;
    const more = choices.once(4)
      ? clause(', ', choices.once(2) ? this.#subqueries.number(source) : this.#subqueries.predicate(source))
      : '';
    const query = sql`SELECT ${source.keys.join(', ')}, ${column}${more} FROM ${source.sql}${this.#where(source)}`;
    if (choices.once(2)) return { sql: query };
    const direction = choices.of(['', ' DESC']);
    const order = [column, ...source.keys].map((key) => key + (choices.once(6) ? '' : direction)).join(', ');
    const limit = choices.of(['', ' LIMIT 1', ' LIMIT 5', ' LIMIT 2, 3']);
    return { sql: sql`${query} ORDER BY ${order}${clause(limit)}`, isOrdered: true };
  }

  #groups(): Statement {
    const choices = this.#choices;
    const source = choices.once(2) ? this.#table() : this.#source();
    const aggregates = several(choices, 2, () => {
      const column = this.#column(source);
      const extremes = ['MIN', 'MAX'].map((name) => shown(column, `${name}(${column.sql})`));
      const summed = /INT|DECIMAL/.test(column.type) ? column.sql : choices.of(source.keys);
      return piece(
        'other',
        choices.of([...extremes, 'COUNT(*)', `COUNT(DISTINCT ${column.sql})`, `SUM(${summed})`, `AVG(${summed})`]),
      );
    });
    const from = sql`${source.sql}${choices.once(3) ? '' : this.#where(source)}`;
    if (choices.once(3)) return { sql: sql`SELECT ${aggregates} FROM ${from}` };
    const keys = [...new Set(choices.some(choices.between(1, 2), () => this.#column(source)))];
    const items = keys.map((key) => shown(key, key.sql)).join(', ');
    const rollup = choices.once(6) ? clause(' WITH ROLLUP') : '';
    return {
      sql: sql`SELECT ${items}, ${aggregates} FROM ${from} GROUP BY ${keys.map((key) => key.sql).join(', ')}${rollup}`,
    };
  }

  /** Eager aggregation and early evaluation need thousands of joined rows that are grouped by a string. */
  #groupsOfLargeJoin(): Statement {
    const [facts, middle, names] = [this.#table(), this.#table(), this.#table()];
    const integer = ({ columns }: Source): string => columns[1]?.sql ?? '';
    const text = names.columns[2]?.sql ?? '';
    const key = this.#choices.of([text, `UPPER(${text})`, `CONCAT(${text}, 'x')`]);
    const aggregates = ['COUNT', 'SUM', 'AVG', 'MIN'].map((name) => `${name}(${integer(facts)})`).join(', ');
    const from = sql`${facts.sql} STRAIGHT_JOIN ${middle.sql} ON t1.id <> t2.id ${this.#choices.of(['STRAIGHT_JOIN', 'LEFT JOIN'])} ${names.sql} ON ${integer(middle)} <> ${integer(names)}`;
    return {
      sql: sql`SELECT ${canonicalText(key === text ? key : `MIN(${key})`)}, ${aggregates} FROM ${from} GROUP BY ${key}`,
    };
  }

  /** The expression is written out each time, so the binder has to recognize it. */
  #groupsByExpression(): Statement {
    const source = this.#table();
    const key = `CRC32(${print(this.#expressions.of(this.#expressions.anyKind(), source, 2))})`;
    const from = sql`${source.sql}${this.#where(source)}`;
    return this.#choices.of([
      { sql: sql`SELECT ${key}, COUNT(*) FROM ${from} GROUP BY ${key}` },
      { sql: sql`SELECT ${key}, GROUPING(${key}), COUNT(*) FROM ${from} GROUP BY ${key} WITH ROLLUP` },
      { sql: sql`SELECT DISTINCT ${key} FROM ${from} ORDER BY ${key}`, isOrdered: true },
    ]);
  }

  /** Filters or joins the result of an operator that merges rows. */
  #filteredGroups(): Statement {
    const choices = this.#choices;
    const source = this.#table();
    const column = this.#column(source);
    const select = (items: string): Piece => sql`SELECT ${items} FROM ${source.sql}${this.#where(source)}`;
    const pair = `${column.sql} AS k, id % 2 AS n`;
    const operator = choices.of(['UNION', 'INTERSECT', 'EXCEPT']) + choices.of(['', ' ALL']);
    const derived = choices.of([
      () => sql`${select(`${column.sql} AS k, SUM(id) AS n`)} GROUP BY k`,
      () => select(`DISTINCT ${pair}`),
      () => select(`${column.sql} AS k, SUM(id) OVER (PARTITION BY ${column.sql} ORDER BY id) AS n`),
      () => sql`${select(pair)} ${operator} ${select(pair)}`,
    ])();
    const filter = sql`d.k ${choices.of(['=', '<', '>=', '<>'])} ${choices.of(column.boundaries)}`;
    const rest = choices.once(2)
      ? sql`WHERE ${filter}${choices.of(['', ' AND n > 0', ' AND n > 0 OR d.k IS NULL AND n < 300'])}`
      : sql`${choices.of(['', 'LEFT', 'RIGHT'])} JOIN ${source.sql} ON d.k = ${column.sql}${this.#where(source)}`;
    return { sql: sql`SELECT ${shown(column, 'd.k')}, n FROM (${derived}) d ${rest}` };
  }

  #sharedCte(): Statement {
    const choices = this.#choices;
    const table = choices.of(this.#tables);
    const inner = this.#table(table);
    const reference = (): Source => this.#table({ ...table, name: 'w' });
    const query = this.#rows(this.#join(reference(), choices.once(3) ? this.#table() : reference()));
    return { ...query, sql: sql`WITH w AS (SELECT * FROM ${inner.sql}${this.#where(inner)}) ${query.sql}` };
  }

  #where(source: Source): Piece {
    const choices = this.#choices;
    const part = (): Piece => {
      if (choices.once(12)) return this.#bareValue(source);
      if (choices.once(8)) return piece('condition', '(', this.#expressions.of('condition', source, 2), ')');
      return choices.once(8)
        ? piece('condition', this.#subqueries.predicate(source))
        : this.#filters.over(source.columns);
    };
    return clause(' WHERE ', part(), choices.once(4) ? clause(choices.of([' AND ', ' AND ', ' OR ']), part()) : '');
  }

  /** Returns a value of any type, for use as a condition. */
  #bareValue(source: Source): Piece {
    if (this.#choices.once(2)) return piece('condition', this.#choices.of(source.columns).sql);
    return piece('condition', '(', this.#expressions.of(this.#expressions.anyKind(), source, 1), ')');
  }

  #source(): Source {
    const two = this.#join(this.#input(), this.#input());
    if (!this.#choices.once(4)) return two;
    return this.#choices.once(2)
      ? this.#join(two, this.#input())
      : this.#join(this.#input(), { ...two, sql: sql`(${two.sql})` });
  }

  /** Returns a table, or a derived table with its columns, one of which may no longer be NULL. */
  #input(): Source {
    const choices = this.#choices;
    const table = choices.of(this.#tables);
    const source = this.#table(table);
    if (!choices.once(5)) return source;
    const alias = `t${this.#aliases}`;
    const items = table.columns.map(({ name }, i) =>
      i === 1 && choices.once(2) ? `IFNULL(${name}, 1) AS ${name}` : name,
    );
    const limit = choices.once(4) ? ' ORDER BY id LIMIT 9' : '';
    return {
      ...source,
      sql: sql`(SELECT ${items.join(', ')} FROM ${source.sql}${this.#where(source)}${limit}) ${alias}`,
    };
  }

  #join(left: Source, right: Source, kinds = ['JOIN', 'JOIN', 'LEFT JOIN', 'RIGHT JOIN']): Source {
    const columns = [...left.columns, ...right.columns];
    const filter = this.#choices.once(4) ? clause(' AND ', this.#filters.over(columns, 1)) : '';
    return {
      sql: sql`${left.sql} ${this.#choices.of(kinds)} ${right.sql} ON ${this.#match(left, right)}${filter}`,
      columns,
      keys: [...left.keys, ...right.keys],
    };
  }

  #match(left: Source, right: Source): Piece {
    const choices = this.#choices;
    const pair = this.#pair(left, right);
    const first = pair.join(choices.once(4) ? ' <=> ' : ' = ');
    if (!choices.once(4)) return piece('other', first);
    const second = (choices.once(3) ? pair : this.#pair(left, right)).join(
      choices.of([' = ', ' = ', ' <=> ', ' <= ', ' <> ']),
    );
    return piece('other', first, clause(' AND ', second));
  }

  /** Returns a column of each side. They have the same kind, but often different types. */
  #pair(left: Source, right: Source): readonly [string, string] {
    const pairs = left.columns.flatMap((one) =>
      right.columns.filter(({ kind }) => kind === one.kind).map((other) => [one.sql, other.sql] as const),
    );
    return this.#choices.of(pairs);
  }

  #column({ columns }: Source): ScopeColumn {
    return this.#choices.of(columns.filter(isComparable));
  }

  #table(table: Table = this.#choices.of(this.#tables)): Source {
    const alias = `t${++this.#aliases}`;
    return { sql: sql`${table.name} ${alias}`, columns: scopeColumns(table, alias), keys: [`${alias}.id`] };
  }
}

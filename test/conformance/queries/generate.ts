/**
 * Generates random queries over a few small tables: all kinds of joins, subqueries in every clause, grouping, windows,
 * common table expressions and set operations. Each result is independent of the plan, because ORDER BY appears only
 * with LIMIT and then covers all columns.
 */

/** Uniform in 0 … limit − 1. */
export type Random = (limit: number) => number;

type Type = 'int' | 'text';

interface Column {
  readonly sql: string;
  readonly type: Type;
}

interface Written {
  readonly sql: string;
  readonly types: readonly Type[];
}

const COLUMNS = { id: 'int', n: 'int', m: 'int', s: 'text' } as const;

export const SCHEMA: readonly string[] = [
  'CREATE TABLE a (id INT PRIMARY KEY, n INT, m INT NOT NULL, s VARCHAR(5), KEY (n))',
  'CREATE TABLE b (id INT PRIMARY KEY, n INT, m INT NOT NULL, s VARCHAR(5), KEY (m, n))',
  'CREATE TABLE c (id INT, n INT, m INT, s VARCHAR(5))',
  "INSERT INTO a VALUES (1,1,1,'a'),(2,NULL,1,'b'),(3,3,2,NULL),(4,1,2,'ab'),(5,2,3,'')",
  "INSERT INTO b VALUES (1,2,1,'a'),(2,2,3,NULL),(3,NULL,3,'c'),(6,1,1,'ab')",
  "INSERT INTO c VALUES (1,1,NULL,'a'),(1,1,NULL,'a'),(NULL,2,1,'b'),(3,NULL,2,NULL)",
];

const AGGREGATES = ['COUNT(?)', 'COUNT(DISTINCT ?)', 'SUM(?)', 'MIN(?)', 'MAX(?)', 'AVG(?)', 'SUM(DISTINCT ?)'];
const COMPARISONS = ['=', '<>', '<', '<=', '>', '>=', '<=>'];

export class QueryWriter {
  readonly #random: Random;
  #aliases = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  statement(): string {
    this.#aliases = 0;
    const { sql, types } = this.#query(3, []);
    if (this.#chance(3)) return sql;
    const all = types.map((_, i) => `${i + 1}${this.#chance(4) ? ' DESC' : ''}`).join(', ');
    return `SELECT * FROM (${sql}) q (${names(types)}) ORDER BY ${all} LIMIT ${this.#random(4)}, ${1 + this.#random(5)}`;
  }

  #chance(oneIn: number): boolean {
    return this.#random(oneIn) === 0;
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.#random(choices.length)] as T;
  }

  /* ------------------------------------------------------------------ queries */

  #query(depth: number, outer: readonly Column[], wanted?: readonly Type[], isOperand = false): Written {
    const types = wanted ?? Array.from({ length: 1 + this.#random(3) }, () => this.#pick<Type>(['int', 'int', 'text']));
    if (depth > 0 && !isOperand && this.#chance(8)) return this.#setOperation(depth - 1, outer, types);
    if (depth > 1 && this.#chance(8)) return this.#withTables(depth - 1, outer, types);
    const { sql: from, columns } = this.#from(depth);
    const scope = [...columns, ...outer];
    const where = this.#chance(2) ? ` WHERE ${this.#condition(depth - 1, scope)}` : '';
    const source = ` FROM ${from}${where}`;
    switch (this.#random(6)) {
      case 0:
        return { sql: `SELECT DISTINCT ${this.#items(types, scope, depth)}${source}`, types };
      case 1:
        return this.#grouped(types, source, columns, outer, depth);
      case 2:
        return { sql: `SELECT ${types.map((type) => this.#aggregate(type, columns)).join(', ')}${source}`, types };
      case 3:
        return { sql: `SELECT ${types.map((type) => this.#window(type, columns)).join(', ')}${source}`, types };
      default:
        return { sql: `SELECT ${this.#items(types, scope, depth)}${source}`, types };
    }
  }

  #items(types: readonly Type[], scope: readonly Column[], depth: number): string {
    return types.map((type) => this.#expression(type, scope, depth - 1)).join(', ');
  }

  #grouped(
    types: readonly Type[],
    source: string,
    columns: readonly Column[],
    outer: readonly Column[],
    depth: number,
  ): Written {
    const keys = types.map((type) => (this.#chance(2) ? undefined : this.#expression(type, columns, 0)));
    const items = types.map((type, i) => `${keys[i] ?? this.#aggregate(type, columns)} AS x${i}`);
    const grouped = keys.flatMap((key, i) => (key === undefined ? [] : [this.#pick([`x${i}`, key, String(i + 1)])]));
    if (grouped.length === 0) grouped.push(this.#pick(columns).sql);
    const rollup = this.#chance(4) ? ' WITH ROLLUP' : '';
    const known = [...types.map((type, i): Column => ({ sql: `x${i}`, type })), ...outer];
    const having = this.#chance(3) ? ` HAVING ${this.#condition(Math.min(depth - 1, 1), known)}` : '';
    return { sql: `SELECT ${items.join(', ')}${source} GROUP BY ${grouped.join(', ')}${rollup}${having}`, types };
  }

  #setOperation(depth: number, outer: readonly Column[], types: readonly Type[]): Written {
    const operator = this.#pick(['UNION', 'UNION ALL', 'INTERSECT', 'EXCEPT', 'EXCEPT ALL', 'INTERSECT ALL']);
    const [left, right] = [this.#query(depth, outer, types, true), this.#query(depth, outer, types, true)];
    return { sql: `(${left.sql}) ${operator} (${right.sql})`, types };
  }

  #withTables(depth: number, outer: readonly Column[], types: readonly Type[]): Written {
    const name = this.#alias('w');
    const table = this.#query(depth, outer);
    const [x, y] = [this.#alias('t'), this.#alias('t')];
    const columns = [x, y].flatMap((alias) => columnsOf(alias, table.types));
    const items = this.#items(types, [...columns, ...outer], depth);
    const where = ` WHERE ${this.#condition(depth - 1, [...columns, ...outer])}`;
    const sql = `WITH ${name} (${names(table.types)}) AS (${table.sql}) SELECT ${items} FROM ${name} ${x}, ${name} ${y}${where}`;
    return { sql, types };
  }

  /* ------------------------------------------------------------------ FROM */

  #alias(prefix: string): string {
    return `${prefix}${++this.#aliases}`;
  }

  #from(depth: number): { readonly sql: string; readonly columns: readonly Column[] } {
    let { sql, columns } = this.#table(depth);
    for (let joins = this.#random(3); joins > 0; joins--) {
      const right = this.#table(depth);
      const all = [...columns, ...right.columns];
      const on = ` ON ${this.#comparison(columns, right.columns)}${this.#chance(3) ? ` AND ${this.#condition(depth - 1, all)}` : ''}`;
      const join = this.#pick([
        ` JOIN ${right.sql}${on}`,
        ` LEFT JOIN ${right.sql}${on}`,
        ` LEFT JOIN ${right.sql}${on}`,
        ` RIGHT JOIN ${right.sql}${on}`,
        ` CROSS JOIN ${right.sql}`,
      ]);
      sql += join;
      columns = all;
    }
    return { sql, columns };
  }

  #table(depth: number): { readonly sql: string; readonly columns: readonly Column[] } {
    const alias = this.#alias('t');
    if (depth > 1 && this.#chance(5)) {
      const { sql, types } = this.#query(depth - 1, []);
      return { sql: `(${sql}) ${alias} (${names(types)})`, columns: columnsOf(alias, types) };
    }
    const columns = Object.entries(COLUMNS).map(([name, type]): Column => ({ sql: `${alias}.${name}`, type }));
    return { sql: `${this.#pick(['a', 'b', 'c'])} ${alias}`, columns };
  }

  #comparison(left: readonly Column[], right: readonly Column[]): string {
    const column = this.#pick(left);
    const other = right.filter(({ type }) => type === column.type);
    return `${column.sql} ${this.#pick(['=', '=', '=', '<', '<=>'])} ${(other.length > 0 ? this.#pick(other) : column).sql}`;
  }

  /* ------------------------------------------------------------------ expressions */

  #columnOr(type: Type, scope: readonly Column[], literals: readonly string[]): string {
    const columns = scope.filter((column) => column.type === type);
    return columns.length === 0 || this.#chance(5) ? this.#pick(literals) : this.#pick(columns).sql;
  }

  #expression(type: Type, scope: readonly Column[], depth: number): string {
    if (depth > 0 && this.#chance(6)) return `(${this.#scalar(type, scope, depth)})`;
    if (type === 'text') {
      const text = this.#columnOr('text', scope, ["'a'", "'b'", "''"]);
      return this.#pick([text, text, text, `UPPER(${text})`, `CONCAT(${text}, 'x')`, `IFNULL(${text}, 'none')`]);
    }
    const int = this.#columnOr('int', scope, ['0', '1', '2', '3', 'NULL']);
    const other = this.#columnOr('int', scope, ['1', '2']);
    const condition = depth > 0 ? this.#condition(depth - 1, scope) : `${int} > ${other}`;
    return this.#pick([
      int,
      int,
      int,
      int,
      `${int} + ${other}`,
      `-${int}`,
      `COALESCE(${int}, ${other})`,
      `IF(${condition}, ${int}, ${other})`,
    ]);
  }

  /** A subquery of one row: an aggregate without groups, or a row by its key. */
  #scalar(type: Type, outer: readonly Column[], depth: number): string {
    const { sql, columns } = this.#from(depth - 1);
    const where = this.#chance(4) ? '' : ` WHERE ${this.#condition(depth - 1, [...columns, ...outer])}`;
    return `SELECT ${this.#aggregate(type, this.#chance(4) ? [...columns, ...outer] : columns)} FROM ${sql}${where}`;
  }

  #aggregate(type: Type, scope: readonly Column[]): string {
    if (type === 'text') return `${this.#pick(['MIN', 'MAX'])}(${this.#columnOr('text', scope, ["'a'"])})`;
    if (this.#chance(4)) return 'COUNT(*)';
    return this.#pick(AGGREGATES).replace('?', this.#columnOr('int', scope, ['1', 'NULL']));
  }

  #window(type: Type, scope: readonly Column[]): string {
    const partition = this.#chance(2) ? `PARTITION BY ${this.#pick(scope).sql}` : '';
    const order = this.#chance(2) ? ` ORDER BY ${this.#pick(scope).sql}` : '';
    const call = type === 'int' && order !== '' && this.#chance(3) ? this.#pick(['RANK()', 'DENSE_RANK()']) : undefined;
    const plain = this.#aggregate(type, scope).replace('DISTINCT ', '');
    return `${call ?? plain} OVER (${partition}${order})`;
  }

  #condition(depth: number, scope: readonly Column[]): string {
    const type = this.#pick<Type>(['int', 'int', 'int', 'text']);
    const left = this.#expression(type, scope, 0);
    if (depth > 0 && this.#chance(2)) return this.#subqueryTest(type, left, scope, depth);
    const right = this.#expression(type, scope, 0);
    switch (this.#random(9)) {
      case 0:
        return `(${this.#condition(depth - 1, scope)} AND ${this.#condition(depth - 1, scope)})`;
      case 1:
        return `(${this.#condition(depth - 1, scope)} OR ${this.#condition(depth - 1, scope)})`;
      case 2:
        return `NOT (${this.#condition(depth - 1, scope)})`;
      case 3:
        return `${left} IS ${this.#pick(['', 'NOT '])}NULL`;
      case 4:
        return `${left} ${this.#pick(['', 'NOT '])}IN (${right}, ${this.#expression(type, scope, 0)})`;
      case 5:
        return `${left} BETWEEN ${right} AND ${this.#expression(type, scope, 0)}`;
      default:
        return `${left} ${this.#pick(COMPARISONS)} ${right}`;
    }
  }

  #subqueryTest(type: Type, left: string, scope: readonly Column[], depth: number): string {
    const not = this.#pick(['', 'NOT ']);
    switch (this.#random(4)) {
      case 0:
        return `${not}EXISTS (${this.#query(depth - 1, scope).sql})`;
      case 1:
        return `${left} ${this.#pick(COMPARISONS.slice(0, 6))} ${this.#pick(['ANY', 'ALL'])} (${this.#query(depth - 1, scope, [type]).sql})`;
      case 2:
        return `${left} ${this.#pick(COMPARISONS)} (${this.#scalar(type, scope, depth)})`;
      default:
        return `${left} ${not}IN (${this.#query(depth - 1, scope, [type]).sql})`;
    }
  }
}

function names(types: readonly Type[]): string {
  return types.map((_, i) => `y${i}`).join(', ');
}

function columnsOf(alias: string, types: readonly Type[]): readonly Column[] {
  return types.map((type, i) => ({ sql: `${alias}.y${i}`, type }));
}

/**
 * Generates the statements of the plan fuzzer. Each has an indexed condition or a LIMIT, so that a good plan reads few
 * rows, and each has exactly one correct result.
 */

import type { Choices } from '../choices.ts';
import { Conditions, columnOf, type Source } from './conditions.ts';
import { LARGE_TABLES, type Relation, relationsOf, TABLES, type Table, tableOrView } from './schema.ts';

export interface Statement {
  /** The name of the generator's method, by which findings are counted. */
  readonly kind: string;
  readonly sql: string;
  readonly isOrdered: boolean;
  /** The table that an UPDATE or DELETE changes. */
  readonly changed?: Table;
}

type Generated = Omit<Statement, 'kind'>;

/** A FROM clause. Its first source is the first table. */
interface From {
  readonly sql: string;
  readonly sources: readonly [Source, ...Source[]];
}

const where = (conditions: readonly string[]): string =>
  conditions.length === 0 ? '' : ` WHERE ${conditions.join(' AND ')}`;
const keyOf = ({ table, alias }: Source): string[] => table.key.map((name) => `${alias}.${name}`);
const amountOf = ({ table, alias }: Source): string => `${alias}.${table.amount}`;
const named = ({ table, alias }: Source): string => `${table.name} ${alias}`;
const unordered = (sql: string): Generated => ({ sql, isOrdered: false });
const ordered = (sql: string): Generated => ({ sql, isOrdered: true });

export class Statements {
  readonly #choices: Choices;
  readonly #conditions: Conditions;
  #aliases = 0;

  /** A kind that is listed twice is twice as frequent. */
  readonly #kinds: readonly (readonly [string, () => Generated])[] = [
    ['lookup', () => this.#lookup()],
    ['lookup', () => this.#lookup()],
    ['lookup', () => this.#lookup()],
    ['page', () => this.#page()],
    ['page', () => this.#page()],
    ['sorted lookup', () => this.#sortedLookup()],
    ['keyset page', () => this.#keysetPage()],
    ['any rows', () => this.#anyRows()],
    ['totals', () => this.#totals()],
    ['extremes', () => this.#extremes()],
    ['groups', () => this.#groups()],
    ['distinct', () => this.#distinct()],
    ['subquery', () => this.#drivingSubquery()],
    ['derived table', () => this.#derivedTable()],
    ['union', () => this.#union()],
    ['locking read', () => this.#lockingRead()],
    ['change', () => this.#change()],
  ];

  constructor(choices: Choices) {
    this.#choices = choices;
    this.#conditions = new Conditions(choices);
  }

  next(): Statement {
    this.#aliases = 0;
    const [kind, generate] = this.#choices.of(this.#kinds);
    return { kind, ...generate() };
  }

  /** Returns a statement that either engine can run. Every fourth one is a report over many rows. */
  nextQuery(): Statement {
    this.#aliases = 0;
    if (this.#choices.once(4)) return { kind: 'report', ...this.#report() };
    for (;;) {
      const statement = this.next();
      if (statement.kind !== 'change' && statement.kind !== 'locking read') return statement;
    }
  }

  #report(): Generated {
    const choices = this.#choices;
    const from = this.#from(choices.of([0, 0, 1]));
    const [first] = from.sources;
    const rows = `FROM ${from.sql}${where([this.#conditions.filter(first), ...this.#filters(from)])}`;
    const value = this.#scalarSubquery(choices.of(from.sources));
    if (choices.once(2)) return unordered(`SELECT COUNT(*), SUM(v) FROM (SELECT ${value} AS v ${rows}) d`);
    const order = [amountOf(first), ...from.sources.flatMap(keyOf)].join(', ');
    return ordered(`SELECT ${order}, ${value} ${rows} ORDER BY ${order}${this.#limit()}`);
  }

  #lookup(): Generated {
    const from = this.#from();
    return unordered(`SELECT ${this.#selectList(from)} FROM ${from.sql}${where(this.#narrowed(from))}`);
  }

  /** The first rows in the order of an index. */
  #page(): Generated {
    const from = this.#from();
    const [first] = from.sources;
    const { equalities, columns } = this.#indexOrder(first);
    const direction = this.#direction();
    const rest = `FROM ${from.sql}${where([...equalities, ...this.#filters(from)])}`;
    const leading = columns.map((name) => this.#conditions.reference(first, name));
    // Without a unique order, only the sorted values are determined.
    const isUnique = !this.#choices.once(3);
    const order = isUnique ? [...new Set([...leading, ...from.sources.flatMap(keyOf)])] : leading;
    const list = isUnique ? this.#selectList(from) : leading.join(', ');
    return ordered(
      `SELECT ${list} ${rest} ORDER BY ${order.map((item) => item + direction).join(', ')}${this.#limit()}`,
    );
  }

  /** One index narrows the rows, and another may provide their order. */
  #sortedLookup(): Generated {
    const from = this.#from();
    const source = this.#choices.of(from.sources);
    const first = `${source.alias}.${this.#choices.of(source.table.columns).name}`;
    const direction = this.#direction();
    const order = [...new Set([first, ...from.sources.flatMap(keyOf)])].map((item) => item + direction).join(', ');
    const rows = `SELECT ${this.#selectList(from)} FROM ${from.sql}${where(this.#narrowed(from))}`;
    return ordered(`${rows} ORDER BY ${order}${this.#limit()}`);
  }

  #keysetPage(): Generated {
    const from = this.#from(this.#choices.of([0, 0, 1]));
    const [first] = from.sources;
    const { equalities, columns } = this.#indexOrder(first);
    const names = [...new Set([...columns, ...first.table.key])];
    const direction = this.#direction();
    const conditions = [...equalities, this.#conditions.after(first, names, direction !== '')];
    const order = new Set([...names.map((name) => `${first.alias}.${name}`), ...from.sources.flatMap(keyOf)]);
    const rows = `SELECT ${this.#selectList(from)} FROM ${from.sql}${where(conditions)}`;
    return ordered(`${rows} ORDER BY ${[...order].map((item) => item + direction).join(', ')} LIMIT 20`);
  }

  #anyRows(): Generated {
    const from = this.#from();
    const rows = `SELECT 1 FROM ${from.sql}${where(this.#choices.once(2) ? this.#narrowed(from) : this.#filters(from))}`;
    return unordered(this.#choices.of([`${rows} LIMIT 1`, `${rows} LIMIT 10`, `SELECT EXISTS (${rows}) AS found`]));
  }

  #totals(): Generated {
    const from = this.#from();
    const amount = amountOf(this.#choices.of(from.sources));
    const list = this.#choices.of(['COUNT(*)', `COUNT(*), SUM(${amount})`, `COUNT(DISTINCT ${amount})`]);
    return unordered(`SELECT ${list} FROM ${from.sql}${where(this.#narrowed(from))}`);
  }

  #extremes(): Generated {
    const choices = this.#choices;
    const from = this.#from(choices.of([0, 0, 0, 1]));
    const [first] = from.sources;
    const { equalities, columns } = this.#indexOrder(first);
    const column = `${first.alias}.${columns[0]}`;
    const list = choices.of([
      `MIN(${column})`,
      `MAX(${column})`,
      `MIN(${column}), MAX(${column})`,
      `COALESCE(MAX(${column}), 0)`,
    ]);
    const bound = choices.once(3) ? [this.#conditions.after(first, columns.slice(0, 1), choices.once(2))] : [];
    return unordered(`SELECT ${list} FROM ${from.sql}${where([...equalities, ...bound])}`);
  }

  #groups(): Generated {
    const choices = this.#choices;
    const from = this.#from(choices.of([0, 0, 1]));
    const [first] = from.sources;
    const [name, next = first.table.key[0]] = choices.of(first.table.indexes);
    const [group, second] = [`${first.alias}.${name}`, `${first.alias}.${next}`];
    const value = choices.of([
      'COUNT(*)',
      `SUM(${amountOf(choices.of(from.sources))})`,
      `MAX(${second})`,
      `MIN(${second})`,
    ]);
    const having = choices.once(5) ? ' HAVING COUNT(*) > 1' : '';
    const rows = (conditions: readonly string[]): string =>
      `SELECT ${group}, ${value} AS v FROM ${from.sql}${where(conditions)} GROUP BY ${group}`;
    if (choices.once(2)) return unordered(rows(this.#narrowed(from)) + having);
    return ordered(`${rows([])} ORDER BY ${group}${this.#direction()}${this.#limit()}`);
  }

  #distinct(): Generated {
    const choices = this.#choices;
    const from = this.#from(choices.of([0, 0, 1]));
    const [first] = from.sources;
    const { equalities, columns } = this.#indexOrder(first);
    const list = columns.map((name) => `${first.alias}.${name}`);
    const rows = `SELECT DISTINCT ${list.join(', ')} FROM ${from.sql}`;
    if (choices.once(3)) return unordered(rows + where(this.#narrowed(from)));
    const direction = this.#direction();
    return ordered(
      `${rows}${where(equalities)} ORDER BY ${list.map((item) => item + direction).join(', ')}${this.#limit()}`,
    );
  }

  /** Only the subquery has a selective condition. */
  #drivingSubquery(): Generated {
    const from = this.#from(this.#choices.of([0, 0, 1]));
    const conditions = [this.#selectiveSubquery(from.sources[0]), ...this.#filters(from)];
    return unordered(`SELECT ${this.#selectList(from)} FROM ${from.sql}${where(conditions)}`);
  }

  #derivedTable(): Generated {
    const choices = this.#choices;
    const outer = this.#source(choices.of(LARGE_TABLES));
    const { from, table, to } = this.#relation(outer);
    const inner = this.#source(table);
    const [key, amount] = [`${inner.alias}.${to}`, amountOf(inner)];
    const narrowed = `FROM ${named(inner)} WHERE ${this.#conditions.indexed(inner)}`;
    const grouped = (rest: string): string => `SELECT ${key} AS k, SUM(${amount}) AS v ${rest} GROUP BY ${key}`;
    const plain = `SELECT ${key} AS k, ${amount} AS v`;
    const latest = `ORDER BY ${keyOf(inner).join(' DESC, ')} DESC`;
    const link = `d.k = ${outer.alias}.${from}`;
    const list = `${keyOf(outer).join(', ')}, d.v`;
    const joined = (body: string, type: string, conditions: readonly string[]): string =>
      choices.once(2)
        ? `SELECT ${list} FROM ${named(outer)} ${type} (${body}) d ON ${link}${where(conditions)}`
        : `WITH d AS (${body}) SELECT ${list} FROM ${named(outer)} ${type} d ON ${link}${where(conditions)}`;
    const fewOuter = [this.#conditions.indexed(outer)];
    const [onKey] = this.#conditions.equalities({ ...inner, alias: 'd' }, [to]).map((sql) => sql.replace(to, 'k'));
    const ranked = `${plain}, ROW_NUMBER() OVER (PARTITION BY ${key} ${latest}) AS place`;
    const correlated = `FROM ${named(inner)} WHERE ${key} = ${outer.alias}.${from}`;
    return unordered(
      choices.of([
        () => joined(`${plain} ${narrowed}`, 'JOIN', []),
        () => joined(grouped(narrowed), 'JOIN', []),
        () => joined(`${plain} FROM ${named(inner)} ${latest} LIMIT 10`, 'JOIN', []),
        () => joined(`${plain} FROM ${named(inner)} WHERE ${this.#conditions.filter(inner)}`, 'LEFT JOIN', fewOuter),
        () => joined(`${ranked} ${narrowed}`, 'JOIN', ['d.place = 1']),
        () => `SELECT * FROM (${grouped(`FROM ${named(inner)}`)}) d WHERE ${onKey}`,
        () => `SELECT * FROM (${ranked} FROM ${named(inner)}) d WHERE ${onKey} AND place <= 2`,
        () => `WITH d AS (${plain} ${narrowed}) SELECT * FROM d WHERE v = (SELECT MAX(v) FROM d)`,
        () =>
          `SELECT ${list} FROM ${named(outer)}, LATERAL (${plain} ${correlated} ${latest} LIMIT 2) d${where(fewOuter)}`,
        () =>
          `WITH RECURSIVE d (id, depth) AS (SELECT id, 0 FROM users WHERE id = ${choices.between(1, 9999) * 5} UNION ALL
           SELECT ${choices.of(['u.id, depth + 1 FROM d JOIN users u ON u.referrer_id', 'u.referrer_id, depth + 1 FROM d JOIN users u ON u.id'])} = d.id
           WHERE depth < 5) SELECT u.email, d.depth FROM d JOIN users u ON u.id = d.id`,
      ])(),
    );
  }

  #union(): Generated {
    const choices = this.#choices;
    const source = this.#source(choices.of(LARGE_TABLES));
    const operator = choices.of([' UNION ', ' UNION ALL ']);
    const rows = `SELECT ${keyOf(source)[0]} AS k, ${amountOf(source)} AS v FROM ${named(source)}`;
    const both = (branch: () => string): string => choices.some(2, branch).join(operator);
    const narrowed = (): string => `${rows} WHERE ${this.#conditions.indexed(source)}`;
    const filtered = (): string => `${rows} WHERE ${this.#conditions.filter(source)}`;
    const latest = (): string => `(${filtered()} ORDER BY ${keyOf(source).join(' DESC, ')} DESC LIMIT 10)`;
    return choices.of([
      () => unordered(both(narrowed)),
      () => ordered(`${both(narrowed)} ORDER BY k, v${this.#limit()}`),
      () => ordered(`${both(latest)} ORDER BY k DESC, v LIMIT 10`),
      () => unordered(`SELECT * FROM (${both(filtered)}) d WHERE k = ${choices.between(1, 25_000)}`),
    ])();
  }

  #lockingRead(): Generated {
    const choices = this.#choices;
    const { sql, isOrdered } = choices.of([() => this.#lookup(), () => this.#page(), () => this.#keysetPage()])();
    return { sql: `${sql} ${choices.of(['FOR UPDATE', 'FOR UPDATE SKIP LOCKED', 'FOR SHARE'])}`, isOrdered };
  }

  #change(): Generated {
    const choices = this.#choices;
    const table = choices.of(LARGE_TABLES);
    const target = { table, alias: 't' };
    const assignment = `SET ${amountOf(target)} = ${amountOf(target)} + 1`;
    const head = choices.of([`UPDATE ${named(target)} ${assignment}`, `DELETE FROM ${named(target)}`]);
    const { from, table: other, to } = this.#relation(target, table);
    const joined = this.#source(other);
    const join = `${named(target)} JOIN ${named(joined)} ON ${joined.alias}.${to} = t.${from}`;
    const narrowed = (source: Source): string => ` WHERE ${this.#conditions.indexed(source)}`;
    const first = (): string => {
      const { equalities, columns } = this.#indexOrder(target);
      const order = new Set([...columns, ...table.key]);
      return `${where(equalities)} ORDER BY ${[...order].join(', ')} LIMIT ${choices.of([1, 10, 100])}`;
    };
    const sql = choices.of([
      () => head + narrowed(target),
      () => `${head}${narrowed(target)} AND ${this.#subqueryFilter(target, table)}`,
      () => head + first(),
      () => `${head} WHERE ${this.#selectiveSubquery(target, table)}`,
      () => `UPDATE ${join} ${assignment}${narrowed(choices.of([target, joined]))}`,
      () => `DELETE t FROM ${join}${narrowed(choices.of([target, joined]))}`,
    ])();
    // MySQL 8.0.33 can crash on the expression of an indexed generated column in a change.
    return { sql: sql.replace(/CAST\((\w+)\.created AS DATE\)/g, '$1.day'), isOrdered: false, changed: table };
  }

  /* ---- clauses ---- */

  #source(table: Table): Source {
    return { table, alias: `t${++this.#aliases}` };
  }

  /** A statement cannot read the table that it changes in a subquery, so that one can be excluded. */
  #relation({ table }: Source, excluded?: Table): Relation {
    return this.#choices.of(relationsOf(table).filter((relation) => relation.table !== excluded));
  }

  #from(joins = this.#choices.of([0, 0, 0, 1, 1, 2, 3])): From {
    const choices = this.#choices;
    const first = this.#source(tableOrView(choices.of(choices.once(10) ? TABLES : LARGE_TABLES), choices));
    const sources: [Source, ...Source[]] = [first];
    let sql = named(first);
    for (let i = 0; i < joins; i++) {
      const left = choices.of(sources);
      const { from, table, to, isWide } = this.#relation(left);
      // Further joins would multiply the hundreds of matches.
      if (isWide && joins > 1) continue;
      const right = this.#source(tableOrView(table, choices));
      const filter = choices.once(6) ? ` AND ${this.#conditions.filter(right)}` : '';
      sql += ` ${choices.of(['JOIN', 'JOIN', 'LEFT JOIN'])} ${named(right)} ON ${right.alias}.${to} = ${left.alias}.${from}${filter}`;
      sources.push(right);
    }
    return { sql, sources };
  }

  #selectList({ sources }: From): string {
    const choices = this.#choices;
    const columns = sources.map(({ table, alias }) => `${alias}.${choices.of(table.columns).name}`);
    if (choices.once(4)) columns.push(`${sources[0].alias}.*`);
    if (choices.once(8)) columns.push(`${this.#scalarSubquery(choices.of(sources))} AS v`);
    return columns.join(', ');
  }

  /** Returns an indexed condition on one of the tables, and perhaps other conditions. */
  #narrowed(from: From): string[] {
    const source = this.#choices.once(2) ? from.sources[0] : this.#choices.of(from.sources);
    return [this.#conditions.indexed(source), ...this.#filters(from)];
  }

  #filters({ sources }: From): string[] {
    const choices = this.#choices;
    return [
      ...(choices.once(3) ? [this.#conditions.filter(choices.of(sources))] : []),
      ...(choices.once(5) ? [this.#subqueryFilter(choices.of(sources))] : []),
    ];
  }

  /** Returns equalities on the first columns of an index, and the columns whose order the index then provides. */
  #indexOrder(source: Source): { readonly equalities: string[]; readonly columns: readonly string[] } {
    const index = this.#choices.of(source.table.indexes);
    const parts = [...new Set([...index, ...source.table.key])];
    const fixed = this.#choices.below(Math.min(index.length + 1, parts.length));
    const equalities = this.#conditions.equalities(source, parts.slice(0, fixed));
    return { equalities, columns: fixed < index.length ? index.slice(fixed) : parts.slice(fixed) };
  }

  #direction(): string {
    return this.#choices.of(['', ' DESC']);
  }

  #limit(): string {
    return ` LIMIT ${this.#choices.of(['1', '10', '10', '25', '100', '20 OFFSET 40'])}`;
  }

  /* ---- subqueries ---- */

  /** Returns a subquery condition that keeps a large part of the rows. */
  #subqueryFilter(outer: Source, excluded?: Table): string {
    const choices = this.#choices;
    const { from, table, to } = this.#relation(outer, excluded);
    const inner = this.#source(table);
    const [own, other] = [`${outer.alias}.${from}`, `${inner.alias}.${to}`];
    const filters = choices.once(2) ? [this.#conditions.filter(inner)] : [];
    const matches = `FROM ${named(inner)}${where([`${other} = ${own}`, ...filters])}`;
    const all = `FROM ${named(inner)}${where(filters)}`;
    const not = choices.of(['', 'NOT ']);
    return choices.of([
      `${not}EXISTS (SELECT 1 ${matches})`,
      `${not}EXISTS (SELECT 1 ${matches})`,
      `${own} ${not}IN (SELECT ${other} ${all})`,
      `${own} ${not}IN (SELECT ${other} ${all})`,
      `(${own}, ${amountOf(outer)}) ${not}IN (SELECT ${other}, ${amountOf(inner)} ${all})`,
      `(SELECT COUNT(*) ${matches}) ${choices.of(['= 0', '> 0', '< 3'])}`,
      `(${this.#conditions.filter(outer)} OR ${not}EXISTS (SELECT 1 ${matches}))`,
    ]);
  }

  /** Returns a subquery condition that keeps few rows. */
  #selectiveSubquery(outer: Source, excluded?: Table): string {
    const { from, table, to } = this.#relation(outer, excluded);
    const inner = this.#source(table);
    const [own, other] = [`${outer.alias}.${from}`, `${inner.alias}.${to}`];
    const rows = `FROM ${named(inner)} WHERE ${this.#conditions.indexed(inner)}`;
    const isNullable = columnOf(inner, to).isNullable === true;
    const nested = (): string =>
      `${own} IN (SELECT ${other} FROM ${named(inner)} WHERE ${this.#selectiveSubquery(inner, excluded)})`;
    if (this.#aliases < 4 && relationsOf(table).some((next) => next.table !== excluded) && this.#choices.once(6))
      return nested();
    return this.#choices.of([
      `${own} IN (SELECT ${other} ${rows})`,
      `${own} IN (SELECT ${other} ${rows})`,
      `${own} IN (SELECT ${other} ${rows} GROUP BY ${other} HAVING COUNT(*) > 1)`,
      `EXISTS (SELECT 1 ${rows} AND ${other} = ${own})`,
      `${own} = (SELECT MAX(${other}) ${rows})`,
      `${own} = (SELECT ${other} ${rows}${isNullable ? ` AND ${other} IS NOT NULL` : ''} ORDER BY ${other} LIMIT 1)`,
    ]);
  }

  #scalarSubquery(outer: Source): string {
    const { from, table, to } = this.#relation(outer);
    const inner = this.#source(table);
    const matches = `FROM ${named(inner)} WHERE ${inner.alias}.${to} = ${outer.alias}.${from}`;
    return this.#choices.of([
      `(SELECT COUNT(*) ${matches})`,
      `(SELECT MAX(${amountOf(inner)}) ${matches})`,
      `(SELECT ${amountOf(inner)} ${matches} ORDER BY ${keyOf(inner).join(' DESC, ')} DESC LIMIT 1)`,
      `EXISTS (SELECT 1 ${matches})`,
    ]);
  }
}

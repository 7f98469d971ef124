/** Random statements, each with its SQL and its effect on the model. No result depends on the order of a scan. */

import type { Random } from '../../../../base/index.ts';
import type { Row, TableName, Tables } from './model.ts';

/** Ids and values are few, so that statements often meet. */
export const MAX_ID = 6;
const MAX_K = 4;

export interface Statement {
  readonly sql: string;
  /** A plain read sees the snapshot. The others see the newest rows. */
  readonly kind: 'plain read' | 'locking read' | 'write';
  /** It finds at most one row, by its primary key, so even under READ COMMITTED it acts at one point in time. */
  readonly isSingleRow: boolean;
  /** Returns the result in the syntax of scenario files, or the number of affected rows. Throws `Violation`. */
  run(tables: Tables): string | number;
}

interface Condition {
  readonly sql: string;
  readonly test: (row: Row) => boolean;
  readonly isSingleRow?: boolean;
}

export function valuesText({ id, r, k, v }: Row): string {
  return `(${id}, ${r ?? 'NULL'}, ${k}, ${v})`;
}

function write(sql: string, isSingleRow: boolean | undefined, run: (tables: Tables) => number): Statement {
  return { sql, kind: 'write', isSingleRow: isSingleRow === true, run };
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, number) => total + number, 0);
}

export class RandomStatements {
  readonly #random: Random;
  /** Every written `v` is new, so that a result shows which write it has seen. */
  #lastValue = 0;

  /** Most statements use this table, so that they often meet. */
  readonly #busyTable: TableName;

  constructor(random: Random) {
    this.#random = random;
    this.#busyTable = this.pick(['parent', 'child']);
  }

  pick<Item>(items: readonly Item[]): Item {
    return items[this.#random.below(items.length)] as Item;
  }

  #id(): number {
    return 1 + this.#random.below(MAX_ID);
  }

  #k(): number {
    return 1 + this.#random.below(MAX_K);
  }

  #value(): number {
    this.#lastValue += 10;
    return this.#lastValue;
  }

  row(): Row {
    return { id: this.#id(), r: this.#random.below(8) === 0 ? null : this.#id(), k: this.#k(), v: this.#value() };
  }

  #byId(): Condition {
    const id = this.#id();
    return { sql: `id = ${id}`, test: (row) => row.id === id, isSingleRow: true };
  }

  #condition(): Condition {
    const [id, other, k] = [this.#id(), this.#id(), this.#k()];
    const byR: Condition[] = [
      { sql: `r = ${id}`, test: (row) => row.r === id },
      { sql: `r >= ${id}`, test: (row) => row.r !== null && row.r >= id },
    ];
    return this.pick<Condition>([
      this.#byId(),
      this.#byId(),
      { sql: `id IN (${id}, ${other})`, test: (row) => row.id === id || row.id === other },
      { sql: `id BETWEEN ${id} AND ${id + 1}`, test: (row) => row.id === id || row.id === id + 1 },
      { sql: `id > ${id}`, test: (row) => row.id > id },
      { sql: `k = ${k}`, test: (row) => row.k === k },
      { sql: `k < ${k}`, test: (row) => row.k < k },
      { sql: `k = ${k} AND v % 20 = 0`, test: (row) => row.k === k && row.v % 20 === 0 },
      { sql: `(k = ${k} OR id = ${id})`, test: (row) => row.k === k || row.id === id },
      { sql: `k + 0 = ${k}`, test: (row) => row.k === k },
      ...byR,
    ]);
  }

  next(): Statement {
    const table = this.#random.below(3) > 0 ? this.#busyTable : this.pick<TableName>(['parent', 'child']);
    return this.pick([
      () => this.#read(table, ''),
      () => this.#read(table, ' FOR UPDATE'),
      () => this.#read(table, ' FOR SHARE'),
      () => this.#insert(table),
      () => this.#insert(table),
      () => this.#update(table),
      () => this.#update(table),
      () => this.#delete(table),
      () => this.#acrossTables(),
    ])();
  }

  #read(table: TableName, lock: string): Statement {
    const { sql, test, isSingleRow = false } = this.#condition();
    const from = `FROM ${table} WHERE ${sql}`;
    const rows = (tables: Tables): Row[] => tables.select(table, test);
    const [text, run] = this.pick<[string, Statement['run']]>([
      [`* ${from} ORDER BY id`, (tables) => tables.show(table, rows(tables))],
      [`* ${from} ORDER BY id`, (tables) => tables.show(table, rows(tables))],
      [`* ${from} ORDER BY id LIMIT 1`, (tables) => tables.show(table, rows(tables).slice(0, 1))],
      [`* ${from} ORDER BY id DESC LIMIT 1`, (tables) => tables.show(table, rows(tables).slice(-1))],
      [`COUNT(k) ${from}`, (tables) => String(rows(tables).length)],
      [`COALESCE(MAX(k), 0) ${from}`, (tables) => String(Math.max(0, ...rows(tables).map(({ k }) => k)))],
    ]);
    return { sql: `SELECT ${text}${lock}`, kind: lock === '' ? 'plain read' : 'locking read', isSingleRow, run };
  }

  #insert(table: TableName): Statement {
    const [row, second] = [this.row(), this.row()];
    const into = `INTO ${table} VALUES ${valuesText(row)}`;
    const insert = (tables: Tables, ...rows: Row[]): number => {
      for (const each of rows) tables.insert(table, each);
      return rows.length;
    };
    return this.pick([
      write(`INSERT ${into}`, true, (tables) => insert(tables, row)),
      write(`INSERT ${into}`, true, (tables) => insert(tables, row)),
      write(`INSERT ${into}, ${valuesText(second)}`, false, (tables) => insert(tables, row, second)),
      write(`INSERT IGNORE ${into}`, true, (tables) =>
        tables.duplicates(table, row).length > 0 || tables.isOrphan(table, row) ? 0 : insert(tables, row),
      ),
      write(`INSERT ${into} ON DUPLICATE KEY UPDATE k = ${row.k}, v = v + 1`, table === 'child', (tables) => {
        const [old] = tables.duplicates(table, row);
        return old === undefined ? insert(tables, row) : 2 * tables.update(table, old, { k: row.k, v: old.v + 1 });
      }),
      write(
        `REPLACE ${into}`,
        table === 'child',
        (tables) => tables.delete(table, tables.duplicates(table, row)) + insert(tables, row),
      ),
    ]);
  }

  #update(table: TableName): Statement {
    const { id, r, k, v } = this.row();
    const [set, changes, where] = this.pick<[string, (row: Row) => Partial<Row>, Condition]>([
      ['v = v + 1', (row) => ({ v: row.v + 1 }), this.#condition()],
      [`v = ${v}`, () => ({ v }), this.#condition()],
      [`k = ${k}`, () => ({ k }), this.#condition()],
      [`r = ${r ?? 'NULL'}`, () => ({ r }), table === 'child' ? this.#condition() : this.#byId()],
      [`id = ${id}`, () => ({ id }), this.#byId()],
    ]);
    return write(`UPDATE ${table} SET ${set} WHERE ${where.sql}`, where.isSingleRow, (tables) =>
      sum(tables.select(table, where.test).map((row) => tables.update(table, row, changes(row)))),
    );
  }

  #delete(table: TableName): Statement {
    const { sql, test, isSingleRow } = this.#condition();
    const limit = this.pick([undefined, undefined, 1]);
    const text = `DELETE FROM ${table} WHERE ${sql}${limit === undefined ? '' : ` ORDER BY id LIMIT ${limit}`}`;
    return write(text, isSingleRow, (tables) => tables.delete(table, tables.select(table, test).slice(0, limit)));
  }

  #acrossTables(): Statement {
    const { sql, test } = this.#condition();
    const [id, k, v] = [this.#id(), this.#k(), this.#value()];
    const parents = (tables: Tables): Row[] => tables.select('parent', (row) => row.id === id);
    const children = (tables: Tables, parent: Row): Row[] => tables.select('child', ({ r }) => r === parent.id);
    const joined = (tables: Tables): Row[] =>
      tables.select('parent', (row) => row.k === k).flatMap((parent) => children(tables, parent));
    const join = 'parent JOIN child ON child.r = parent.id';
    return this.pick<Statement>([
      write(`INSERT INTO child SELECT id + ${v}, id, k, v FROM parent WHERE ${sql}`, false, (tables) => {
        const rows = tables.select('parent', test);
        for (const row of rows) tables.insert('child', { ...row, id: row.id + v, r: row.id });
        return rows.length;
      }),
      write(
        `UPDATE parent SET v = ${v} + (SELECT COUNT(k) FROM child WHERE ${sql}) WHERE id = ${id}`,
        false,
        (tables) =>
          sum(
            parents(tables).map((row) => tables.update('parent', row, { v: v + tables.select('child', test).length })),
          ),
      ),
      write(
        `DELETE FROM parent WHERE id = ${id} AND NOT EXISTS (SELECT 1 FROM child WHERE r = parent.id)`,
        false,
        (tables) =>
          tables.delete(
            'parent',
            parents(tables).filter((row) => children(tables, row).length === 0),
          ),
      ),
      write(`UPDATE ${join} SET child.v = ${v} WHERE parent.k = ${k}`, false, (tables) =>
        sum(joined(tables).map((row) => tables.update('child', row, { v }))),
      ),
      write(`DELETE child FROM ${join} WHERE parent.k = ${k}`, false, (tables) =>
        tables.delete('child', joined(tables)),
      ),
      {
        sql: `SELECT child.* FROM ${join} WHERE parent.k = ${k} ORDER BY child.id FOR ${this.pick(['UPDATE', 'SHARE'])}`,
        kind: 'locking read',
        isSingleRow: false,
        run: (tables) =>
          tables.show(
            'child',
            joined(tables).sort((left, right) => left.id - right.id),
          ),
      },
    ]);
  }
}

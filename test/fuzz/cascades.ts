/**
 * Deletes many rows from random schemas of foreign keys, with cycles, composite keys and every action, and compares the
 * errors and the remaining rows with MySQL's. Each round ends with concurrent writers, which must leave no orphan.
 */

import mysql, { type Connection, type ResultSetHeader } from 'mysql2/promise';
import { SeededRandom } from '../../base/index.ts';
import type { Progress } from './progress.ts';

const DATABASE = `fuzz_cascades_${process.pid}`;
const TRANSACTIONS_PER_ROUND = 6;
const STATEMENTS_PER_WRITER = 12;
/** Duplicate keys, deadlocks, and the errors of foreign keys. */
const EXPECTED_ERRORS = /^error (1062|1213|1451|1452|3008)\b/;

interface ForeignKey {
  readonly table: string;
  readonly columns: readonly string[];
  readonly parent: string;
  readonly referenced: readonly string[];
  readonly action: string;
}

/** Every key column of row `i` has the value `i`, so any reference to a number up to `rows` is valid. */
class RandomSchema {
  readonly tables: readonly string[];
  readonly rows: number;
  readonly keys: ForeignKey[] = [];
  readonly #random: SeededRandom;
  readonly #hasCycles: boolean;

  constructor(random: SeededRandom) {
    this.#random = random;
    this.tables = Array.from({ length: 1 + random.below(5) }, (_, i) => `t${i}`);
    this.rows = this.pick([12, 40, 40, 150, 600]);
    this.#hasCycles = this.tables.length === 1 || random.below(3) === 0;
    for (const [at, table] of this.tables.entries()) {
      const parents = this.#hasCycles ? this.tables : this.tables.slice(0, at);
      if (parents.length === 0) continue;
      const add = (columns: string[], referenced: string[], actions: readonly string[]): void => {
        this.keys.push({ table, columns, parent: this.pick(parents), referenced, action: this.pick(actions) });
      };
      const actions = ['CASCADE', 'CASCADE', 'CASCADE', 'SET NULL', 'SET NULL'];
      add(['a'], [this.pick(['id', 'u'])], actions);
      if (random.below(2) === 0) add(['b', 'name'], ['id', 'code'], actions);
      if (random.below(3) === 0) add(['rare'], ['id'], ['RESTRICT', 'NO ACTION', 'CASCADE']);
      if (random.below(5) === 0) add(['id'], ['id'], ['CASCADE']);
      if (random.below(5) === 0) add(['u'], ['id'], actions);
    }
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.#random.below(choices.length)]!;
  }

  setUp(): string[] {
    const tables = this.tables.map(
      (
        table,
      ) => `CREATE TABLE ${table} (id INT NOT NULL, u INT, code VARCHAR(9) NOT NULL, a INT, b INT, name VARCHAR(9),
        rare INT, PRIMARY KEY (${this.pick(['id', 'id, code'])}), UNIQUE (u), UNIQUE (id, code), KEY (a), KEY (b, name))`,
    );
    const rows = this.tables.map((table) => {
      const spread = this.pick([this.rows, this.rows, 5]);
      return `INSERT INTO ${table} VALUES ${Array.from({ length: this.rows }, (_, i) => this.row(i + 1, spread))}`;
    });
    const keys = this.keys.map(
      ({ table, columns, parent, referenced, action }, i) => `ALTER TABLE ${table} ADD CONSTRAINT k${i + 10}
        FOREIGN KEY (${columns}) REFERENCES ${parent} (${referenced}) ON DELETE ${action} ON UPDATE ${this.pick(['CASCADE', 'RESTRICT'])}`,
    );
    return ['SET foreign_key_checks = 0', ...tables, ...rows, ...keys, 'SET foreign_key_checks = 1'];
  }

  /** The row refers to parents up to `spread`. */
  row(id: number, spread: number): string {
    const reference = (oneIn: number): number | 'NULL' =>
      this.#random.below(oneIn) === 0 ? 1 + this.#random.below(spread) : 'NULL';
    const b = reference(3);
    return `(${id}, ${id}, 'c${id}', ${reference(this.pick([1, 2]))}, ${b}, '${this.pick(['c', 'C'])}${b}', ${reference(40)})`;
  }

  deletion(): string {
    const from = this.#random.below(this.rows);
    const condition = this.pick([
      'TRUE',
      `id % ${this.pick([2, 3, 7, 20])} = 1`,
      `id BETWEEN ${from} AND ${from + this.pick([0, 5, 30])}`,
      `id > ${from}`,
      'id < 3',
    ]);
    // If MySQL sorts the rows first, it stops silently at one that a cascade has deleted.
    const order = this.#hasCycles ? '' : `ORDER BY ${this.pick(['id', 'id DESC', 'CRC32(id)'])}`;
    const table = this.pick(this.tables);
    const modifiers = `/*+ INDEX(${table} PRIMARY) */ ${this.pick(['', '', 'IGNORE'])}`;
    return `DELETE ${modifiers} FROM ${table} WHERE ${condition} ${order}`;
  }

  insertion(): string {
    return `INSERT INTO ${this.pick(this.tables)} VALUES ${this.row(1 + this.#random.below(2 * this.rows), this.rows)}`;
  }
}

async function outcomeOf(connection: Connection, sql: string): Promise<string> {
  try {
    const [result] = await connection.query({ sql, rowsAsArray: true });
    return Array.isArray(result) ? JSON.stringify(result) : `ok ${(result as ResultSetHeader).affectedRows}`;
  } catch (error) {
    const { errno, message } = error as { errno?: number; message: string };
    if (errno === undefined) throw error;
    return `error ${errno} ${message}`;
  }
}

export class CascadeComparison {
  readonly progress: Progress = { statements: 0, failed: 0, refused: 0, excused: new Map() };
  readonly #urls: { readonly shoal: string; readonly mysql: string };

  constructor(urls: { readonly shoal: string; readonly mysql: string }) {
    this.#urls = urls;
  }

  async round(seed: number, round: number): Promise<void> {
    const random = new SeededRandom(seed + 7919 * round);
    const schema = new RandomSchema(random);
    const connections = await Promise.all(
      [this.#urls.mysql, ...Array(3).fill(this.#urls.shoal)].map((url: string) => mysql.createConnection(url)),
    );
    const [theirs, ours, ...writers] = connections as [Connection, Connection, ...Connection[]];
    try {
      for (const sql of [`CREATE DATABASE ${DATABASE}`, `USE ${DATABASE}`, ...schema.setUp()])
        await Promise.all([ours.query(sql), theirs.query(sql)]);
      for (let i = 0; i < TRANSACTIONS_PER_ROUND; i++) await this.#compareTransaction(schema, ours, theirs);
      await this.#writeConcurrently(schema, [ours, ...writers]);
    } finally {
      for (const connection of [ours, theirs]) await connection.query(`DROP DATABASE IF EXISTS ${DATABASE}`);
      await Promise.all(connections.map((connection) => connection.end()));
    }
  }

  async #compareTransaction(schema: RandomSchema, ours: Connection, theirs: Connection): Promise<void> {
    const level = schema.pick(['REPEATABLE READ', 'READ COMMITTED']);
    const changes = [schema.deletion(), schema.insertion(), schema.insertion(), schema.deletion()];
    const reads = schema.tables.map((table) => `SELECT * FROM ${table} ORDER BY id`);
    const statements = [`SET TRANSACTION ISOLATION LEVEL ${level}`, 'BEGIN', ...changes, ...reads];
    for (const [at, sql] of statements.entries()) {
      const [actual, expected] = await Promise.all([outcomeOf(ours, sql), outcomeOf(theirs, sql)]);
      if (changes.includes(sql)) this.progress.statements++;
      if (actual === expected) continue;
      this.#report(schema, statements.slice(0, at + 1), actual, expected);
      break;
    }
    await Promise.all([ours.query('ROLLBACK'), theirs.query('ROLLBACK')]);
  }

  async #writeConcurrently(schema: RandomSchema, connections: readonly Connection[]): Promise<void> {
    const write = async (connection: Connection): Promise<void> => {
      const statements = Array.from({ length: STATEMENTS_PER_WRITER }, () =>
        schema.pick([true, false, false, false]) ? schema.deletion() : schema.insertion(),
      );
      await connection.query(`USE ${DATABASE}`);
      for (const [at, sql] of statements.entries()) {
        if (at % 4 === 0) await connection.query('BEGIN');
        const outcome = await outcomeOf(connection, sql);
        if (outcome.startsWith('error') && !EXPECTED_ERRORS.test(outcome)) this.#report(schema, [sql], outcome, 'ok');
      }
      await connection.query('COMMIT');
    };
    await Promise.all(connections.map(write));
    const orphans = schema.keys.map(
      ({ table, columns, parent, referenced }) => `SELECT id FROM ${table} WHERE CONCAT(${columns}) IS NOT NULL
        AND (${columns}) NOT IN (SELECT ${referenced} FROM ${parent} WHERE ${referenced[0]} IS NOT NULL)`,
    );
    for (const sql of [...orphans, `ADMIN CHECK TABLE ${schema.tables}`]) {
      const outcome = await outcomeOf(connections[0]!, sql);
      if (outcome !== '[]' && outcome !== 'ok 0') this.#report(schema, [sql], outcome, 'no rows');
    }
  }

  #report({ keys }: RandomSchema, statements: readonly string[], actual: string, expected: string): void {
    this.progress.failed++;
    let from = 0;
    while (actual[from] === expected[from]) from++;
    const excerpt = (text: string): string => text.slice(Math.max(0, from - 60), from + 200);
    const definitions = keys.map(
      (key) => `${key.table} (${key.columns}) -> ${key.parent} (${key.referenced}) ${key.action}`,
    );
    console.log(
      [...definitions, ...statements, `Shoal: ${excerpt(actual)}`, `expected: ${excerpt(expected)}`].join('\n  '),
    );
  }
}

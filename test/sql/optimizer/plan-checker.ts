/**
 * Checks that a statement examines few rows, and that it returns what it returns without indexes. Every table exists
 * twice: as defined in the database `keyed`, and without keys and partitions in the database `plain`.
 */

import assert from 'node:assert/strict';
import type { Storage } from '../../../tikv-lite/index.ts';
import { SqlHarness } from '../support/sql-harness.ts';

export interface TableDefinition {
  readonly name: string;
  readonly columns: string;
  readonly keys: string;
  readonly partitions?: string;
  /** The select list of a row, computed from the number `n`, which counts from 1. */
  readonly row: string;
  readonly rowCount: number;
}

export class PlanChecker {
  readonly #sql: SqlHarness;

  private constructor(sql: SqlHarness) {
    this.#sql = sql;
  }

  static async open(tables: readonly TableDefinition[], storage?: Storage): Promise<PlanChecker> {
    const sql = await SqlHarness.open(storage);
    await sql.query(
      "SET GLOBAL slow_query_log = ON, GLOBAL log_output = 'TABLE', SESSION cte_max_recursion_depth = 100000",
    );
    // Without keys, ONLY_FULL_GROUP_BY finds no functional dependencies.
    await sql.query("SET sql_mode = 'STRICT_TRANS_TABLES'");
    await sql.query('CREATE DATABASE plain');
    await sql.query('CREATE DATABASE keyed');
    await sql.query('USE keyed');
    for (const { name, columns, keys, partitions = '', row, rowCount } of tables) {
      await sql.query(`CREATE TABLE ${name} (${columns}, ${keys}) ${partitions}`);
      await sql.query(`CREATE TABLE plain.${name} (${columns})`);
      const numbers = `WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < ${rowCount})`;
      const stored = columns.includes(' AS (') ? `(${storedColumns(columns)})` : '';
      for (const database of ['keyed', 'plain'])
        await sql.query(`INSERT INTO ${database}.${name} ${stored} ${numbers} SELECT ${row} FROM numbers`);
      await sql.query(`ANALYZE TABLE ${name}`);
    }
    return new PlanChecker(sql);
  }

  close(): Promise<void> {
    return this.#sql.close();
  }

  /** Runs a statement in both databases. */
  async run(statement: string): Promise<void> {
    for (const database of ['plain', 'keyed']) {
      await this.#sql.query(`USE ${database}`);
      await this.#sql.query(statement);
    }
  }

  /** Runs a statement in `keyed`, and returns its rows as text. */
  async rows(statement: string): Promise<readonly string[]> {
    const { rows, affectedRows } = await this.#sql.query(statement);
    return rows.length === 0 ? [`${affectedRows} affected`] : rows.map((row) => JSON.stringify(row));
  }

  /** Asserts that both databases give the same result. The order counts if the statement has ORDER BY. */
  async agrees(statement: string): Promise<void> {
    await this.examines(Number.POSITIVE_INFINITY, statement);
  }

  /** Like `agrees`, and also asserts that the statement examines at most `maxRows` rows in `keyed`. */
  async examines(maxRows: number, statement: string): Promise<void> {
    const sql = this.#sql;
    await sql.query('USE plain');
    const expected = await this.rows(statement);
    await sql.query('USE keyed');
    await sql.query('SET long_query_time = 0');
    const actual = await this.rows(statement);
    await sql.query('SET long_query_time = 1000');
    const inOrder = (rows: readonly string[]): readonly string[] =>
      /ORDER BY/.test(statement) ? rows : rows.toSorted();
    assert.deepEqual(inOrder(actual), inOrder(expected), statement);
    const logged = await sql.query("SELECT rows_examined FROM mysql.slow_log WHERE sql_text NOT LIKE 'SET %'");
    const examined = Number(logged.rows.at(-1)?.[0]);
    if (examined <= maxRows) return;
    const plan = await sql.query(`EXPLAIN FORMAT=TREE ${statement}`);
    assert.fail(`${statement}\nexamined ${examined} rows instead of at most ${maxRows}:\n${plan.rows[0]?.[0]}`);
  }

  async plan(statement: string): Promise<string> {
    const { rows } = await this.#sql.query(`EXPLAIN FORMAT=TREE ${statement}`);
    return rows[0]?.[0] ?? '';
  }
}

/** Returns the names of the columns before the first generated one. */
function storedColumns(columns: string): string {
  const definitions = columns.slice(0, columns.indexOf(' AS (')).split(', ').slice(0, -1);
  return definitions.map((definition) => definition.split(' ')[0]).join();
}

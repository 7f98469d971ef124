/** Runs the random statements of one seed on a source. Whatever the source accepts, its copies must reproduce. */

import type { Connection } from 'mysql2/promise';
import { Choices } from '../../fuzz/choices.ts';
import { drawCollation, setStatement } from '../../fuzz/conditions.ts';
import { connect } from '../replica/attached-replica.ts';
import { attempt } from '../replica/random-changes.ts';
import { globalIndexStatements } from './global-indexes.ts';
import { drawRowChanges, intoValues, linkRows } from './row-changes.ts';
import { RandomSchema, type Step } from './schema.ts';
import { drawSchemaChange } from './schema-changes.ts';
import { Twins } from './twins.ts';
import { drawVectorChanges, drawVectorTable } from './vectors.ts';

const FIRST_ROWS = 12;
const MAX_REFUSED_TABLES = 50;
const STEPS_BEFORE_SNAPSHOT = 6;
const STEPS_AFTER_SNAPSHOT = 24;
const STEPS_PER_DDL = 5;
const EMOJI_MEMBERS = "'👍','👎'";

export type SourceKind = 'Shoal' | 'MySQL';

/** A session has one of these settings. On Shoal, strict compatibility refuses the DDL that MySQL cannot follow. */
const SOURCE_SETTINGS: Readonly<Record<SourceKind, readonly string[]>> = {
  Shoal: ['shoal_strict_compatibility = ON'],
  MySQL: [
    'binlog_rows_query_log_events = ON',
    'binlog_row_value_options = PARTIAL_JSON',
    'binlog_transaction_compression = ON',
    'sql_generate_invisible_primary_key = ON',
  ],
};

export class Workload {
  readonly seed: number;
  readonly schema: RandomSchema;
  /** The statements that the source has accepted. */
  readonly accepted: string[] = [];
  refused = 0;
  readonly #source: SourceKind;
  readonly #settings: string;
  readonly #twins: Twins;

  constructor(seed: number, systemZone: string, source: SourceKind) {
    this.seed = seed;
    this.#source = source;
    this.#twins = new Twins(seed, source === 'Shoal');
    this.schema = new RandomSchema(seed, systemZone);
    const { choices, conditions } = this.schema;
    const image = choices.of(['FULL', 'FULL', 'MINIMAL', 'NOBLOB']);
    // MySQL logs the definitions that it generates with backslash escapes, even in a mode that has none.
    const sqlMode = conditions.sqlMode.filter((mode) => source !== 'MySQL' || mode !== 'NO_BACKSLASH_ESCAPES');
    this.#settings = `${setStatement({ ...conditions, sqlMode })}, binlog_row_image = '${image}', ${choices.of(SOURCE_SETTINGS[source])}`;
  }

  /** Creates and fills the database. This part reaches a restore or a migration through the snapshot. */
  begin(port: number): Promise<void> {
    const { schema } = this;
    const { choices, database, tables } = schema;
    return this.#inSession(
      port,
      [`CREATE DATABASE ${database} COLLATE ${drawCollation(choices)}`],
      async (connection) => {
        for (const count = choices.between(2, 4); tables.length < count;) {
          if (this.refused > MAX_REFUSED_TABLES) throw new Error('the source refuses all tables');
          await this.#run(connection, [schema.createTable()]);
        }
        const references = tables.flatMap((table) => table.references.map((column) => ({ table, column })));
        await this.#run(connection, [
          ...references.map(({ table, column }) => `ALTER TABLE ${table.name} ADD ${schema.foreignKey(column)}`),
          ...[...tables, ...tables].map((table) => `INSERT IGNORE ${intoValues(schema, table, FIRST_ROWS / 2)}`),
          ...references.map(({ table, column }) => linkRows(schema, table, column)),
        ]);
        await this.#useGlobalIndexes(connection, 'begin');
        await this.#useTwins(connection, 'begin');
        await this.#change(connection, STEPS_BEFORE_SNAPSHOT);
        await this.#runVectors(connection, drawVectorTable);
      },
    );
  }

  /** Runs the part that reaches a restore or a migration through the binlog. */
  finish(port: number): Promise<void> {
    return this.#inSession(port, [], async (connection) => {
      await this.#runVectors(connection, drawVectorChanges);
      await this.#useGlobalIndexes(connection, 'finish');
      await this.#useTwins(connection, 'finish');
      await this.#change(connection, STEPS_AFTER_SNAPSHOT);
    });
  }

  async #runVectors(connection: Connection, draw: (choices: Choices) => readonly string[]): Promise<void> {
    if (this.#source === 'Shoal' && this.seed % 2 === 0) await this.#run(connection, draw(new Choices(this.seed)));
  }

  async #useGlobalIndexes(connection: Connection, part: 'begin' | 'finish'): Promise<void> {
    if (this.#source !== 'Shoal' || this.seed % 3 !== 0) return;
    for (const sql of globalIndexStatements(this.schema.database, this.seed, part))
      await this.#require(connection, sql);
  }

  async #useTwins(connection: Connection, part: 'begin' | 'finish'): Promise<void> {
    // MySQL cannot partition a table with a generated primary key.
    if (this.#settings.includes('sql_generate_invisible_primary_key')) return;
    await this.#twins[part]((sql) => this.#require(connection, sql));
  }

  /** Runs a statement that the source must accept, and returns its rows. */
  async #require(connection: Connection, sql: string): Promise<unknown> {
    const [rows] = await connection.query(sql).catch((cause: Error) => {
      throw new Error(`${sql}: ${cause.message}`, { cause });
    });
    this.accepted.push(sql);
    return rows;
  }

  async #inSession(
    port: number,
    first: readonly string[],
    work: (connection: Connection) => Promise<void>,
  ): Promise<void> {
    const connection = await connect(port);
    try {
      for (const sql of [this.#settings, ...first, `USE ${this.schema.database}`]) await this.#require(connection, sql);
      await work(connection);
    } finally {
      connection.destroy();
    }
  }

  async #change(connection: Connection, steps: number): Promise<void> {
    const { schema } = this;
    for (let i = 0; i < steps; i++) {
      await this.#run(
        connection,
        schema.choices.once(STEPS_PER_DDL) ? drawSchemaChange(schema) : drawRowChanges(schema),
      );
    }
  }

  /** When MySQL generates the CREATE TABLE that it logs, it writes `?` for each emoji in an ENUM. No replica can follow. */
  #isLoggedWithoutEmoji(sql: string): boolean {
    if (this.#source !== 'MySQL' || !sql.startsWith('CREATE TABLE')) return false;
    if (sql.includes(' SELECT ')) return this.accepted.some((earlier) => earlier.includes(EMOJI_MEMBERS));
    return this.#settings.includes('sql_generate_invisible_primary_key') && sql.includes(EMOJI_MEMBERS);
  }

  /** In a strict sql_mode too, MySQL silently empties some UTF-16 members that the new ENUM lacks. Shoal's applier stops. */
  #mayEmptyMembers(sql: string): boolean {
    if (this.#source !== 'MySQL' || !/ MODIFY \S+ (ENUM|SET)/.test(sql)) return false;
    return this.accepted.some((earlier) => earlier.includes('utf16'));
  }

  /** The CREATE TABLE that is logged for CREATE TABLE … SELECT cannot say that a nullable column has no default. */
  #losesDroppedDefault(sql: string): boolean {
    if (!/^CREATE TABLE \S+ SELECT /.test(sql)) return false;
    return this.accepted.some((earlier) => {
      const column = / ALTER (\S+) DROP DEFAULT$/.exec(earlier)?.[1];
      return (
        column !== undefined &&
        (sql.includes(column) || this.accepted.some((each) => each.includes(`COLUMN ${column} TO`)))
      );
    });
  }

  /** A MySQL replica's hash scan takes an empty string for NULL in a table with an index expression and no primary key. */
  #misleadsHashScan(sql: string): boolean {
    if (this.#source !== 'Shoal' || !/^UPDATE .*[ (]X?''[,) ]/s.test(sql)) return false;
    return this.accepted.some((earlier) => /KEY (\S+ )?\(\(/.test(earlier) && !earlier.includes('PRIMARY KEY'));
  }

  /** Returns whether the statement would meet one of MySQL's own faults. */
  #isAvoided(sql: string): boolean {
    return (
      this.#isLoggedWithoutEmoji(sql) ||
      this.#mayEmptyMembers(sql) ||
      this.#losesDroppedDefault(sql) ||
      this.#misleadsHashScan(sql)
    );
  }

  async #run(connection: Connection, steps: readonly (Step | string)[]): Promise<void> {
    for (const step of steps) {
      const { sql: drawn, onSuccess }: Step = typeof step === 'string' ? { sql: step } : step;
      const sql = this.schema.withAllowedTimes(drawn);
      if (!this.#isAvoided(sql) && (await attempt(connection, sql))) {
        this.accepted.push(sql);
        onSuccess?.();
      } else this.refused++;
    }
  }
}

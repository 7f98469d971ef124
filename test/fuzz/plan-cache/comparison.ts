/**
 * Runs variants of random statements in a session that uses the plan cache and in one that does not, and compares their
 * rows, errors, warnings and result metadata. Between the variants, the schema, the privileges and the settings change.
 */

import { type Connection, createConnection, type FieldPacket, type ResultSetHeader } from 'mysql2/promise';
import { Changes } from '../changes.ts';
import { Choices } from '../choices.ts';
import { drawCollation, drawConditions, setStatement, systemZoneOf } from '../conditions.ts';
import { Expressions } from '../expressions.ts';
import { print } from '../piece.ts';
import { Queries } from '../queries.ts';
import { randomTable, type Table } from '../tables.ts';
import { EXTENDED_VOCABULARY } from '../templates.ts';
import { ormShape, type Shape, variantsOf, withAliases } from './literals.ts';

const SHAPES_PER_ROUND = 60;
/** These fill the tables. */
const COMMITTED_CHANGES = 20;
const VARIANTS_PER_SHAPE = 8;
const ODDNESS = 40;
const DATABASE = 'plan_cache';
const USER = 'plan_cache';

const typeCast = (field: { buffer(): Buffer | null }): string | null => field.buffer()?.toString('latin1') ?? null;

function connect(url: string, user?: string): Promise<Connection> {
  const uri = new URL(url);
  if (user !== undefined) Object.assign(uri, { username: user, pathname: '' });
  return createConnection({ uri: uri.href, rowsAsArray: true, disableEval: true, trace: false, typeCast });
}

function metadataOf(field: FieldPacket): string {
  const { name, table, orgName, columnType, columnLength, decimals, flags, characterSet } = field;
  return [name, table, orgName, columnType, columnLength, decimals, flags, characterSet].join();
}

/** Returns the response as lines of text. */
async function respond(session: Connection, sql: string, isOrdered = true): Promise<string[]> {
  try {
    const [result, fields] = await session.query(sql);
    if (!Array.isArray(result))
      return [`${(result as ResultSetHeader).affectedRows} ${(result as ResultSetHeader).info}`];
    const rows = result.map((row) => JSON.stringify(row));
    return [...fields.map(metadataOf), ...(isOrdered ? rows : rows.sort())];
  } catch (error) {
    if (!(error instanceof Error && 'sqlMessage' in error && 'errno' in error)) throw error;
    return [`error ${error.errno} ${error.sqlMessage}`];
  }
}

export class CacheComparison {
  readonly progress = { statements: 0, fromCache: 0, failed: 0 };
  readonly #admin: Connection;
  readonly #cached: Connection;
  readonly #uncached: Connection;
  readonly #report: (text: string) => void;
  /** What has set up the round and changed it since, for the report. */
  #history: string[] = [];

  static async open(url: string, report: (text: string) => void): Promise<CacheComparison> {
    const admin = await connect(url);
    await admin.query(`CREATE USER IF NOT EXISTS ${USER}`);
    const [cached, uncached] = [await connect(url, USER), await connect(url, USER)];
    await uncached.query('SET tidb_enable_non_prepared_plan_cache = OFF');
    return new CacheComparison([admin, cached, uncached], report);
  }

  private constructor(sessions: readonly [Connection, Connection, Connection], report: (text: string) => void) {
    [this.#admin, this.#cached, this.#uncached] = sessions;
    this.#report = report;
  }

  async close(): Promise<void> {
    await Promise.all([this.#admin, this.#cached, this.#uncached].map((session) => session.end()));
  }

  async round(seed: number, round: number, isOver: () => boolean): Promise<void> {
    const choices = new Choices(seed * 1_000_003 + round);
    const conditions = drawConditions(choices, systemZoneOf(seed));
    const options = { oddness: ODDNESS, zone: conditions.effectiveZone };
    const tables = choices.some(choices.between(1, 3), (i) => randomTable(`r${i + 1}`, choices, options));
    this.#history = [];
    await this.#administer(`DROP DATABASE IF EXISTS ${DATABASE}`);
    await this.#administer(`CREATE DATABASE ${DATABASE} COLLATE ${drawCollation(choices)}`);
    await this.#administer(`USE ${DATABASE}`);
    for (const { name, definition } of tables) {
      await this.#administer(definition);
      await this.#admin.query(`GRANT ALL ON ${name} TO ${USER}`);
    }
    for (const sql of [`USE ${DATABASE}`, setStatement(conditions), 'SET timestamp = 1800000000']) await this.#set(sql);
    const expressions = new Expressions(choices, ODDNESS, EXTENDED_VOCABULARY);
    const queries = new Queries(choices, expressions, tables);
    const changes = new Changes(choices, expressions, tables);
    for (let i = 0; i < COMMITTED_CHANGES; i++) await respond(this.#uncached, print(changes.next().sql));
    const nextShape = (): Shape => {
      if (choices.once(4)) return ormShape(choices.of(tables), choices);
      const change = choices.once(4) ? changes.next() : undefined;
      const { sql, isOrdered } = change === undefined ? queries.next() : { ...change, isOrdered: true };
      const text = print(change === undefined && !choices.once(4) ? withAliases(sql) : sql);
      return { draw: variantsOf(text, choices), isOrdered, changed: change?.table.name, mayRepeatWarnings: true };
    };
    for (let i = 0; i < SHAPES_PER_ROUND && !isOver(); i++) {
      const shape = nextShape();
      const earlier: string[] = [];
      let undo: string | undefined;
      for (let variant = 0; variant < VARIANTS_PER_SHAPE; variant++) {
        if (variant > 2 && undo === undefined && choices.once(25))
          undo = await this.#disturb(choices, choices.of(tables), seed);
        const sql = shape.draw();
        if (!(await this.#agree(sql, shape, earlier))) break;
        earlier.push(sql);
      }
      if (undo !== undefined) await this.#administer(undo);
    }
  }

  /** Changes something that plans depend on. Returns the statement that undoes it, if it should not last. */
  async #disturb(choices: Choices, { name, columns }: Table, seed: number): Promise<string | undefined> {
    if (choices.once(3)) {
      await this.#set(setStatement(drawConditions(choices, systemZoneOf(seed))));
      await this.#set(`SET div_precision_increment = ${choices.between(0, 8)}`);
      return undefined;
    }
    const column = choices.of(columns.slice(1));
    const alter = `ALTER TABLE ${name}`;
    const [change, undo] = choices.of<readonly [string, string?]>([
      [
        `REVOKE ${choices.of(['SELECT', 'INSERT', 'UPDATE', 'DELETE'])} ON ${name} FROM ${USER}`,
        `GRANT ALL ON ${name} TO ${USER}`,
      ],
      [`${alter} ADD COLUMN extra INT DEFAULT 7 FIRST`, `${alter} DROP COLUMN extra`],
      [`${alter} RENAME COLUMN ${column.name} TO moved`, `${alter} RENAME COLUMN moved TO ${column.name}`],
      [`${alter} ADD KEY extra (${column.name})`, `${alter} DROP KEY extra`],
      [`${alter} MODIFY id BIGINT`, `${alter} MODIFY id INT`],
      [`RENAME TABLE ${name} TO moved`, `RENAME TABLE moved TO ${name}`],
      [`ANALYZE TABLE ${name}`],
    ]);
    await this.#administer(change);
    return undo;
  }

  async #administer(sql: string): Promise<void> {
    this.#history.push(sql);
    await respond(this.#admin, sql);
  }

  async #set(sql: string): Promise<void> {
    this.#history.push(sql);
    for (const session of [this.#cached, this.#uncached]) await session.query(sql);
  }

  async #agree(sql: string, shape: Shape, earlier: readonly string[]): Promise<boolean> {
    const cached = await this.#attempt(this.#cached, sql, shape);
    const uncached = await this.#attempt(this.#uncached, sql, shape);
    this.progress.statements++;
    if (cached.isFromCache) this.progress.fromCache++;
    const longer = cached.lines.length > uncached.lines.length ? cached.lines : uncached.lines;
    const at = longer.findIndex((_, i) => cached.lines[i] !== uncached.lines[i]);
    const isInternal = cached.lines.some((line) => line.startsWith('error 1105 '));
    if (at < 0 && !isInternal && !uncached.isFromCache) return true;
    this.progress.failed++;
    const difference = [`cached:   ${cached.lines[Math.max(at, 0)]}`, `uncached: ${uncached.lines[Math.max(at, 0)]}`];
    this.#report([sql, ...difference, ...earlier.map((each) => `after ${each}`), ...this.#history].join('\n  '));
    return false;
  }

  /** A change is rolled back, after its effect has been read. */
  async #attempt(session: Connection, sql: string, { changed, isOrdered, mayRepeatWarnings }: Shape) {
    if (changed !== undefined) await session.query('BEGIN');
    const lines = await respond(session, sql, isOrdered);
    const hasFailed = lines[0]?.startsWith('error ') === true;
    const warnings = hasFailed ? [] : await respond(session, 'SHOW WARNINGS', false);
    if (mayRepeatWarnings) lines[0] = lines[0]?.replace(/Warnings: \d+$/, '') ?? '';
    lines.push(...(mayRepeatWarnings ? new Set(warnings) : warnings));
    const isFromCache = !hasFailed && (await respond(session, 'SELECT @@last_plan_from_cache'))[1] === '["1"]';
    if (changed !== undefined) {
      lines.push(...(await respond(session, `SELECT * FROM ${changed} ORDER BY id`)));
      await session.query('ROLLBACK');
    }
    return { lines, isFromCache };
  }
}

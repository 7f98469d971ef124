/**
 * Sends the statements of several sessions in a given order. It goes on to the next step when every running statement
 * has ended or the server reports that it waits for a lock. Elapsed time only ends runs that have already failed.
 */

import { randomBytes } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import type { Connection, ResultSetHeader } from 'mysql2/promise';
import { LEVELS, type Level, type Step } from './scenario-file.ts';
import { firstColumn, type Target } from './target.ts';

/** How long a statement may run, or wait although it should not. */
const PATIENCE_MS = Number(process.env['ISOLATION_PATIENCE_MS'] ?? 20_000);
const POLL_MS = 2;
/**
 * A wait can be reported just before a deadlock is detected, or just after the lock was granted. If nothing is known about
 * the statement, the server must therefore report it this many times in a row.
 */
const CONFIRMATIONS = 4;
export const NEVER_ENDS = 'never ends';

export interface Script {
  readonly setup: readonly string[];
  readonly steps: readonly Step[];
  readonly levelOf: (session: string) => Level;
  /** Returns whether the statement of step `at` should still wait after step `now`, or undefined if that is unknown. */
  readonly shouldWait?: (at: number, now: number) => boolean | undefined;
}

export interface Played {
  /** In the syntax of scenario files. Errors have their message. */
  outcome: string;
  /** The step during which the statement ended, if it had to wait for that step. */
  waitedUntil: number | undefined;
  /** When it was sent and when its result arrived, on a counter of these events. */
  sent: number;
  ended: number;
}

interface Session {
  readonly connection: Connection;
  /** The steps that have not ended. The first is running. */
  readonly queue: number[];
  isInTransaction: boolean;
  /** Its transaction was the victim of a deadlock. */
  isSkipping: boolean;
}

async function outcomeOf(connection: Connection, sql: string): Promise<string> {
  try {
    const [result, fields] = await connection.query({ sql, typeCast: (field) => field.string('utf8') });
    const isCall = Array.isArray(fields?.[0]);
    const first: unknown = isCall ? (result as unknown[])[0] : result;
    if (!Array.isArray(first)) return `ok ${(first as ResultSetHeader).affectedRows}`.replace(/ 0$/, '');
    const rows = first as (string | null)[][];
    return rows.length === 0 ? 'empty' : rows.map((row) => row.map((value) => value ?? 'NULL').join()).join(' | ');
  } catch (error) {
    const { errno, sqlMessage } = error as { readonly errno?: number; readonly sqlMessage?: string };
    return sqlMessage === undefined ? 'disconnected' : `error ${errno} ${sqlMessage}`;
  }
}

class Player {
  readonly played: Played[];
  readonly #target: Target;
  readonly #script: Script;
  readonly #database: string;
  readonly #sessions: ReadonlyMap<string, Session>;
  #now = 0;
  #events = 0;
  /** Expectations no longer predict the waits after the first one has failed. */
  #hasDiverged = false;
  #onEnd: (() => void) | undefined;

  constructor(target: Target, script: Script, database: string, sessions: ReadonlyMap<string, Session>) {
    this.#target = target;
    this.#script = script;
    this.#database = database;
    this.#sessions = sessions;
    this.played = script.steps.map(() => ({ outcome: NEVER_ENDS, waitedUntil: undefined, sent: 0, ended: 0 }));
  }

  async run(): Promise<void> {
    for (const [at, { session: name, sql }] of this.#script.steps.entries()) {
      this.#now = at;
      const session = this.#session(name);
      if (sql === 'await' || sql === 'disconnect') {
        (this.played[at] as Played).outcome = 'ok';
        if (sql === 'disconnect') session.connection.destroy();
        else await this.#untilIdle([session]);
      } else if (session.queue.push(at) === 1) void this.#drain(session);
      await this.#settle();
    }
    await this.#untilIdle([...this.#sessions.values()]);
  }

  #session(name: string): Session {
    const session = this.#sessions.get(name);
    if (session === undefined) throw new Error(`there is no session ${name}`);
    return session;
  }

  async #drain(session: Session): Promise<void> {
    for (let at = session.queue[0]; at !== undefined; at = session.queue[0]) {
      const [sent, sentDuring] = [++this.#events, this.#now];
      const outcome = await this.#send(session, (this.#script.steps[at] as Step).sql);
      const waitedUntil = this.#now > sentDuring ? this.#now : undefined;
      if (this.#script.shouldWait?.(at, this.#now) === true) this.#hasDiverged = true;
      this.played[at] = { outcome, waitedUntil, sent, ended: ++this.#events };
      session.queue.shift();
      this.#onEnd?.();
    }
  }

  async #send(session: Session, pattern: string): Promise<string> {
    const isEnd = /^(COMMIT|ROLLBACK)$/.test(pattern);
    if (isEnd || /^(BEGIN|START TRANSACTION)/.test(pattern)) session.isInTransaction = !isEnd;
    if (session.isSkipping) {
      session.isSkipping = !isEnd;
      return 'skipped';
    }
    const sql = pattern
      .replaceAll('$DATABASE', this.#database)
      .replace(/\$ID\((\w)\)/g, (_all, name: string) => String(this.#session(name).connection.threadId));
    const outcome = await outcomeOf(session.connection, sql);
    session.isSkipping = session.isInTransaction && outcome.startsWith('error 1213');
    return outcome.replaceAll(this.#database, '$DATABASE');
  }

  /** Resolves when a statement ends, or after the polling interval. */
  #nextEnd(): Promise<void> {
    return new Promise((resolve) => {
      this.#onEnd = resolve;
      void delay(POLL_MS).then(resolve);
    });
  }

  async #untilIdle(sessions: readonly Session[]): Promise<void> {
    const deadlineMs = performance.now() + PATIENCE_MS;
    while (sessions.some(({ queue }) => queue.length > 0) && performance.now() < deadlineMs) await this.#nextEnd();
  }

  /** Resolves when no session can go on by itself. */
  async #settle(): Promise<void> {
    const deadlineMs = performance.now() + PATIENCE_MS;
    const busy = (): Session[] => [...this.#sessions.values()].filter(({ queue }) => queue.length > 0);
    for (let reports = 0; busy().length > 0;) {
      if (performance.now() > deadlineMs) {
        this.#hasDiverged = true;
        return;
      }
      const events = this.#events;
      await this.#nextEnd();
      const expected = busy().map(({ queue: [at = 0] }) =>
        this.#hasDiverged ? undefined : this.#script.shouldWait?.(at, this.#now),
      );
      const waiting = expected.length === 0 || expected.includes(false) ? undefined : await this.#target.waiting();
      const allWait = events === this.#events && busy().every(({ connection }) => waiting?.has(connection.threadId));
      reports = allWait ? reports + 1 : 0;
      if (reports >= (expected.includes(undefined) ? CONFIRMATIONS : 2)) return;
    }
  }
}

/** Puts the first rows of each table whose key starts with an integer, and each table's indexes, into separate regions. */
async function splitTables(connection: Connection): Promise<void> {
  const tables = await firstColumn(
    connection,
    `SELECT table_name FROM information_schema.columns JOIN information_schema.tables USING (table_schema, table_name)
      WHERE table_schema = DATABASE() AND column_key = 'PRI' AND create_options NOT LIKE '%partitioned%'
      GROUP BY table_name HAVING COUNT(*) = 1 AND MIN(data_type) = 'int'`,
  );
  for (const table of tables) await connection.query(`SPLIT TABLE ${table} BY (2), (3)`);
}

/** Plays the script in a database of its own, and returns what happened to each step. */
export async function play(target: Target, script: Script): Promise<readonly Played[]> {
  const database = `isolation_${randomBytes(6).toString('hex')}`;
  const admin = await target.connect(0);
  const sessions = new Map<string, Session>();
  try {
    for (const sql of [`CREATE DATABASE ${database}`, `USE ${database}`, ...script.setup]) await admin.query(sql);
    if (target.hasSeveralGateways) await splitTables(admin);
    for (const name of [...new Set(script.steps.map(({ session }) => session))].sort()) {
      const connection = await target.connect(sessions.size);
      sessions.set(name, { connection, queue: [], isInTransaction: false, isSkipping: false });
      await connection.query(`USE ${database}`);
      // On a slow machine, a wait that lasts for several steps could otherwise reach the default of 50 seconds.
      await connection.query('SET innodb_lock_wait_timeout = 3600');
      await connection.query(`SET SESSION TRANSACTION ISOLATION LEVEL ${LEVELS[script.levelOf(name)]}`);
    }
    const player = new Player(target, script, database, sessions);
    await player.run();
    return [...player.played];
  } finally {
    for (const { connection, queue } of sessions.values()) {
      if (queue.length > 0) await outcomeOf(admin, `KILL ${connection.threadId}`);
      connection.destroy();
    }
    await admin.query(`DROP DATABASE IF EXISTS ${database}`).finally(() => admin.destroy());
  }
}

/** Names the step `until` for the statement of step `at`: its session and first word, numbered if that is ambiguous. */
export function waitText(steps: readonly Step[], at: number, until: number): string {
  const labels = steps.slice(at + 1, until + 1).map(({ session, sql }) => `${session} ${/\w+/.exec(sql)?.[0]}`);
  const count = labels.filter((label) => label === labels.at(-1)).length;
  return `waits until ${labels.at(-1)}${count > 1 ? ` #${count}` : ''}: `;
}

/** Formats what happened to each step as in a scenario file. */
export function resultsOf(steps: readonly Step[], played: readonly Played[]): string[] {
  return played.map(({ outcome, waitedUntil }, at) =>
    waitedUntil === undefined ? outcome : `${waitText(steps, at, waitedUntil)}${outcome}`,
  );
}

/** A server process with a given number of SQL threads. Time is real, and the server chooses the thread of each session. */

import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import {
  type Connection,
  createConnection,
  type FieldPacket,
  type QueryError,
  type ResultSetHeader,
} from 'mysql2/promise';
import { defined, pause, realEnv, type Timers } from '../../base/index.ts';
import { MAGIC } from '../../binlog/index.ts';
import { defaultCollation, SqlError, stringType } from '../../engine/index.ts';
import { type ServerProcess, startServer } from '../support/server-process.ts';
import { BinlogLines, LIMIT_MS, outcomeOf, type Session, type Spread } from './deployment.ts';

const POLL_MS = 5;
const TEXT = { type: stringType(0, defaultCollation) };

/** All values arrive as text. */
function sessionOver(connection: Connection): Session {
  const query: Session['query'] = async (sql, writer) => {
    const [result, fields] = await connection
      .query({ sql: Buffer.from(sql).toString(), rowsAsArray: true, typeCast: (field) => field.string() })
      .catch(({ errno, sqlState, message, fatal }: QueryError & { sqlState: string }) => {
        throw fatal ? new Error(message) : new SqlError(errno ?? 0, sqlState, message);
      });
    if (Array.isArray(result)) {
      // The results of a procedure are followed by its status.
      const isCall = Array.isArray(fields[0]);
      const columns = (isCall ? fields[0] : fields) as FieldPacket[];
      Object.assign(writer, { resultColumns: columns.map(() => TEXT), resultRows: isCall ? result[0] : result });
      return;
    }
    const { affectedRows, insertId: lastInsertId, warningStatus: warnings } = result as ResultSetHeader;
    Object.assign(writer, { okResult: { affectedRows, lastInsertId, warnings } });
  };
  return { query, close: () => connection.end() };
}

export class RealServer implements Spread {
  readonly available: readonly number[];
  readonly #cores: number;
  readonly #directory: string;
  readonly #connectionIds = new WeakMap<Session, number>();
  /** The first sessions after a start, of which each is on another thread. */
  #observers: Session[] = [];
  #process: ServerProcess | undefined;

  constructor(cores: number, directory: string) {
    this.#cores = cores;
    this.#directory = directory;
    this.available = [...Array(cores).keys()];
  }

  /** Starts the server, after a kill if it is running. */
  async restart(): Promise<void> {
    await this.#process?.kill();
    this.#process = await startServer({
      dataDirectory: this.#directory,
      extraArguments: ['--cores', `${this.#cores}`],
    });
    this.#observers = [];
    for (const node of this.available) this.#observers.push(await this.connect(node, 'root'));
  }

  async close(): Promise<void> {
    await this.#process?.stop();
  }

  get nowMs(): number {
    return performance.now();
  }

  incarnation(): object {
    return defined(this.#process, 'the server runs');
  }

  async connect(_: number, user: string): Promise<Session> {
    const connection = await createConnection({
      uri: Object.assign(new URL(defined(this.#process, 'the server runs').url), { username: user }).href,
      flags: ['-FOUND_ROWS', '-IGNORE_SPACE'],
      // The name of a file is also its contents.
      infileStreamFactory: (name) => Readable.from([Buffer.from(name)]),
    });
    const session = sessionOver(connection.on('error', () => undefined));
    this.#connectionIds.set(session, connection.threadId);
    return session;
  }

  async globalNumbers(name: string): Promise<readonly number[]> {
    return Promise.all(
      this.#observers.map(async (session) => Number(await outcomeOf(session, `SELECT @@global.${name}`))),
    );
  }

  async untilWaiting(session: Session, stage: string): Promise<boolean> {
    const sql = `SELECT state FROM information_schema.processlist WHERE id = ${this.#connectionIds.get(session)}`;
    for (const endMs = this.nowMs + LIMIT_MS; this.nowMs < endMs; await pause(realEnv.timers, POLL_MS))
      if ((await outcomeOf(this.#observers[0]!, sql)) === stage) return true;
    return false;
  }

  async binlogLines(): Promise<readonly string[]> {
    await outcomeOf(this.#observers[0]!, 'SHOW BINARY LOG STATUS');
    const folder = join(this.#directory, 'binlog');
    const lines = new BinlogLines();
    for (const name of (await readdir(folder)).filter((one) => /^binlog\.\d+$/.test(one)).sort())
      lines.add((await readFile(join(folder, name))).subarray(MAGIC.length));
    return lines.all;
  }

  timers(): Timers {
    return realEnv.timers;
  }

  async run(limitMs: number, done = (): boolean => false): Promise<boolean> {
    for (const endMs = this.nowMs + limitMs; this.nowMs < endMs && !done();) await pause(realEnv.timers, POLL_MS);
    return done();
  }

  settle<T>(pending: Promise<T>): Promise<T> {
    return pending;
  }
}

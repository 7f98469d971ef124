/**
 * A fake session for wire protocol tests. It handles a few fixed statements and echoes bound parameters, so that no
 * database is needed.
 */

import { setImmediate } from 'node:timers/promises';
import { isPromise, realEnv, type ValueOrPromise } from '../../../base/index.ts';
import {
  type Batch,
  type Datum,
  type FieldType,
  fieldTypes,
  findCharset,
  SpillableRowBuffer,
  SqlError,
  sqlErrors,
} from '../../../engine/index.ts';
import { hashCachingSha2Password } from '../../../sql/protocol/mysql/auth/caching-sha2-password.ts';
import { hashNativePassword } from '../../../sql/protocol/mysql/auth/native-password.ts';
import { hashSha256Password } from '../../../sql/protocol/mysql/auth/sha256-password.ts';
import { resultCharsetOf } from '../../../sql/protocol/mysql/messages/result-charset.ts';
import { MySqlServer } from '../../../sql/protocol/mysql/mysql-server.ts';
import type { MySqlServerOptions } from '../../../sql/protocol/mysql/server-options.ts';
import type {
  BoundParameter,
  ConnectionControl,
  ConnectionIdentity,
  DumpCommand,
  PreparedStatementInfo,
  ResultWriter,
  SessionFactory,
  SqlSession,
} from '../../../sql/protocol/mysql/session-port.ts';
import type { AccountCredentials } from '../../../sql/schema/privilege/account-store.ts';
import type { DumpClient } from '../../../sql/statement/binary-log.ts';
import type { OkResult, ResultColumn } from '../../../sql/statement/result.ts';

export function column(name: string, type: FieldType): ResultColumn {
  return { database: 'db', table: 't', originalTable: 't', name, originalName: name, type, flags: 0 };
}

export function batchOf(columns: readonly ResultColumn[], rows: readonly (readonly Datum[])[]): Batch {
  return {
    length: rows.length,
    columns: columns.map((c, i) => ({ kind: 'plain', type: c.type, values: rows.map((row) => row[i] ?? null) })),
  };
}

const OK: OkResult = { affectedRows: 0, lastInsertId: 0, warnings: 0, info: '' };
const NUMBER_COLUMNS = [column('n', fieldTypes.bigint()), column('text', fieldTypes.varchar(200))];

/** Result sets by statement text; tests add their own. */
export type Answers = Map<string, { readonly columns: readonly ResultColumn[]; readonly rows: Datum[][] }>;

export class EchoSession implements SqlSession {
  readonly connectionId: number;
  readonly identity: ConnectionIdentity;
  readonly #answers: Answers;
  readonly #control: ConnectionControl;
  readonly #prepared = new Map<number, string>();
  database: string | undefined;
  resets = 0;
  sentEvents = 0;
  closed = false;
  interrupted = false;
  multiStatements = false;
  maxAllowedPacket = 64 * 1024 * 1024;
  waitTimeout = 28800;
  netReadTimeout = 30;

  constructor(identity: ConnectionIdentity, control: ConnectionControl, answers: Answers) {
    this.connectionId = identity.connectionId;
    this.identity = identity;
    this.database = identity.database;
    this.#control = control;
    this.#answers = answers;
  }

  createRowBuffer(types: readonly FieldType[]): SpillableRowBuffer {
    return new SpillableRowBuffer(types, { memory: { consume: () => undefined, release: () => undefined } });
  }

  statusFlags(): number {
    return 2;
  }

  query(sql: Buffer, writer: ResultWriter): ValueOrPromise<void> {
    const text = sql.toString('utf8');
    const statements = text.split(';');
    return this.#queryAll(statements, 0, writer);
  }

  #queryAll(statements: readonly string[], at: number, writer: ResultWriter): ValueOrPromise<void> {
    const more = at + 1 < statements.length;
    const done = this.#queryOne((statements[at] as string).trim(), writer, more);
    if (!more) return done;
    if (isPromise(done)) return done.then(() => this.#queryAll(statements, at + 1, writer));
    return this.#queryAll(statements, at + 1, writer);
  }

  #queryOne(text: string, writer: ResultWriter, more: boolean): ValueOrPromise<void> {
    const answer = this.#answers.get(text);
    if (answer !== undefined) {
      writer.columns(answer.columns, more);
      const wait = writer.rows(batchOf(answer.columns, answer.rows));
      if (isPromise(wait)) return wait.then(() => writer.end(0, more));
      return writer.end(0, more);
    }
    const numbers = /^numbers (\d+)$/.exec(text);
    if (numbers !== null) return this.#numbers(Number(numbers[1]), writer, more);
    if (text === 'boom') throw new Error('a defect');
    if (text === 'later') return Promise.resolve().then(() => writer.ok({ ...OK, affectedRows: 1 }, more));
    if (text.startsWith('load ')) return this.#load(text.slice(5), writer);
    if (text.startsWith('fail ')) throw new SqlError(1064, '42000', text.slice(5));
    writer.ok({ affectedRows: 3, lastInsertId: 7n, warnings: 1, info: 'Rows matched: 3' }, more);
  }

  /** `count` rows in batches of 1000, awaiting the client. */
  async #numbers(count: number, writer: ResultWriter, more: boolean): Promise<void> {
    writer.columns(NUMBER_COLUMNS, more);
    for (let from = 0; from < count; from += 1000) {
      const rows = Array.from({ length: Math.min(1000, count - from) }, (_, i): Datum[] => [
        from + i,
        'x'.repeat((from + i) % 200),
      ]);
      await writer.rows(batchOf(NUMBER_COLUMNS, rows));
    }
    writer.end(0, more);
  }

  async #load(name: string, writer: ResultWriter): Promise<void> {
    let bytes = 0;
    for await (const chunk of this.#control.requestLocalFile(name)) {
      bytes += chunk.length;
      // As a session that works on what it got, while the client goes on sending.
      await setImmediate();
    }
    writer.ok({ ...OK, affectedRows: bytes }, false);
  }

  prepare(sql: Buffer): PreparedStatementInfo {
    const text = sql.toString('utf8');
    const statementId = this.#prepared.size + 1;
    this.#prepared.set(statementId, text);
    const parameterTypes = text.match(/[?]/g)?.map(() => undefined) ?? [];
    return { statementId, parameterTypes, columns: [], warnings: 0 };
  }

  execute(id: number, parameters: readonly BoundParameter[], writer: ResultWriter): ValueOrPromise<void> {
    const text = this.#prepared.get(id);
    if (text === undefined) throw sqlErrors.unknownStatementHandler(String(id), 'EXECUTE');
    if (!text.startsWith('echo')) return this.#queryOne(text, writer, false);
    const columns = parameters.map((parameter, i) => column(`p${i}`, parameter.type));
    writer.columns(columns, false);
    const wait = writer.rows(batchOf(columns, [parameters.map((parameter) => parameter.value)]));
    if (isPromise(wait)) return wait.then(() => writer.end(0, false));
    writer.end(0, false);
  }

  closeStatement(id: number): void {
    this.#prepared.delete(id);
  }

  useDatabase(name: string): void {
    if (name === 'nowhere') throw sqlErrors.badDb(name);
    this.database = name;
  }

  reset(): void {
    this.resets++;
  }

  setMultiStatements(enabled: boolean): void {
    this.multiStatements = enabled;
  }

  fieldList(): readonly ResultColumn[] {
    return NUMBER_COLUMNS;
  }

  protocolVariable(name: string): Datum {
    if (name === 'max_allowed_packet') return this.maxAllowedPacket;
    if (name === 'wait_timeout') return this.waitTimeout;
    if (name === 'net_read_timeout') return this.netReadTimeout;
    if (name === 'net_write_timeout') return 60;
    return name.startsWith('character_set') ? 'utf8mb4' : null;
  }

  clientCharset() {
    return findCharset('utf8mb4')!;
  }

  resultCharset() {
    return resultCharsetOf('utf8mb4', undefined);
  }

  takeStateChanges(): undefined {
    return undefined;
  }

  registerReplica(): void {}

  /** `count` events of a length each, as the file name `COUNTxBYTES` says. */
  async dumpLog({ file }: DumpCommand, open: () => DumpClient): Promise<void> {
    const [count = 0, bytes = 0] = file.split('x').map(Number);
    const client = open();
    for (let i = 0; i < count && !client.isGone; i++) {
      this.sentEvents++;
      await client.send(Buffer.alloc(bytes, i));
    }
    if (count === 0) await new Promise<void>((resolve) => client.onDisconnect(resolve));
  }

  kill(): void {
    this.interrupted = true;
  }

  readonly outlivesClient = false;

  onClientDisconnected(): void {
    this.interrupt();
  }

  interrupt(): void {
    this.interrupted = true;
  }

  close(): void {
    this.closed = true;
  }
}

export interface EchoServer {
  readonly server: MySqlServer;
  readonly port: number;
  readonly answers: Answers;
  readonly sessions: EchoSession[];
  readonly internalErrors: unknown[];
}

function account(user: string, plugin: AccountCredentials['plugin'], stored: string): AccountCredentials {
  return {
    user,
    hostPattern: '%',
    plugin,
    authenticationString: Buffer.from(stored, 'latin1'),
    locked: user === 'locked',
    requireTls: user === 'tls_only',
  };
}

const ACCOUNTS = [
  account('root', 'caching_sha2_password', ''),
  account('sha2', 'caching_sha2_password', hashCachingSha2Password('geheim', Buffer.alloc(20, 77))),
  account('tls_only', 'caching_sha2_password', hashCachingSha2Password('geheim', Buffer.alloc(20, 78))),
  account('sha256', 'sha256_password', hashSha256Password('geheim', Buffer.alloc(20, 79))),
  account('native', 'mysql_native_password', hashNativePassword('geheim')),
  account('locked', 'caching_sha2_password', ''),
];

/** A listening server with the accounts root (no password), sha2, native, tls_only (password `geheim`) and locked. */
export async function startEchoServer(options: Partial<MySqlServerOptions> = {}): Promise<EchoServer> {
  const answers: Answers = new Map();
  const sessions: EchoSession[] = [];
  const internalErrors: unknown[] = [];
  const factory: SessionFactory = {
    findAccount: (user) => ACCOUNTS.find((known) => known.user === user),
    open(identity, control) {
      if (identity.database === 'nowhere') throw sqlErrors.badDb('nowhere');
      const session = new EchoSession(identity, control, answers);
      sessions.push(session);
      return session;
    },
  };
  const server = new MySqlServer(realEnv, factory, {
    host: '127.0.0.1',
    port: 0,
    version: '8.4.7-Shoal-0.1.0',
    maxConnections: 50,
    connectTimeoutMs: 10_000,
    onInternalError: (error) => internalErrors.push(error),
    ...options,
  });
  const { port } = await server.listen();
  return { server, port, answers, sessions, internalErrors };
}

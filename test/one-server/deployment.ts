/** What the comparison needs from a server or a cluster, and its client connections. */

import type { Timers } from '../../base/index.ts';
import {
  type BinlogNode,
  EVENT,
  MAGIC,
  type MappedTable,
  readEvents,
  readGtid,
  readQuery,
  readRows,
  readTableMap,
  tableNumberOf,
} from '../../binlog/index.ts';
import { SqlError, valueFormatterOf } from '../../engine/index.ts';
import type { ClientSession, SqlLayer } from '../../sql/index.ts';
import { query } from '../simulation/binlog/tables.ts';

/** The virtual time within which anything must complete. */
export const LIMIT_MS = 120_000;
/** The server from which the explicit GTIDs come. */
export const FOREIGN_UUID = 'aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa';

export type Session = Pick<ClientSession, 'query' | 'close'>;

export interface Deployment {
  /** A single server stands for every node. */
  connect(node: number, user: string): Promise<Session>;
  /** Lets time pass until the session is in this stage, and returns whether it is. */
  untilWaiting(session: Session, stage: string): Promise<boolean>;
  binlogLines(): Promise<readonly string[]>;
  timers(node: number): Timers;
  /** Lets virtual time pass until `done` holds, and returns whether it does. */
  run(limitMs: number, done?: () => boolean): Promise<boolean>;
  settle<T>(pending: Promise<T>): Promise<T>;
}

/** Several nodes, or the threads of one server. */
export interface Spread extends Deployment {
  /** The nodes that accept statements. */
  readonly available: readonly number[];
  readonly nowMs: number;
  /** It changes when the node restarts. */
  incarnation(node: number): object;
  /** Returns the value of a global variable on each available node. */
  globalNumbers(name: string): Promise<readonly number[]>;
}

export function untilStage(on: Deployment, session: Session, stage: string): Promise<boolean> {
  return on.run(LIMIT_MS, () => (session as ClientSession).session.process.stage() === stage);
}

const CLIENT_LOCAL_FILES = 128;

let lastConnectionId = 0;

export function connect({ sessions }: SqlLayer, user: string): Promise<ClientSession> {
  const connectionId = sessions.newConnectionId?.() ?? ++lastConnectionId;
  const client = { host: 'localhost', database: undefined, collationId: 255, attributes: new Map(), tls: false };
  return sessions.open(
    { ...client, user, connectionId, capabilities: CLIENT_LOCAL_FILES },
    {
      disconnect: () => undefined,
      // The name of a file is also its contents.
      requestLocalFile: async function* (name) {
        yield Buffer.from(name);
      },
      tlsDetails: () => undefined,
    },
  );
}

/** Returns the rows, the OK packet or the error of a statement as text. */
export async function outcomeOf(session: Session, sql: string): Promise<string> {
  try {
    const { resultColumns, resultRows, okResult } = await query(session, sql);
    if (resultColumns.length === 0)
      return `OK rows ${okResult?.affectedRows}, id ${okResult?.lastInsertId}, warnings ${okResult?.warnings}`;
    const texts = resultColumns.map(({ type }) => valueFormatterOf(type));
    return resultRows.map((row) => row.map((value, i) => (value === null ? 'NULL' : texts[i]?.(value)))).join(' | ');
  } catch (error) {
    if (!(error instanceof SqlError)) throw error;
    return `ERROR ${error.errno} ${error.message}`;
  }
}

/** A line for each GTID, statement and row in a binlog. It leaves out the server's UUID and the column `at`. */
export class BinlogLines {
  readonly all: string[] = [];
  readonly #tables = new Map<number, MappedTable>();

  readonly add = (bytes: Uint8Array): undefined => {
    const [lines, tables] = [this.all, this.#tables];
    for (const { type, body, flags } of readEvents(Buffer.from(bytes), 0)) {
      if (type === EVENT.gtid) {
        const { source, number } = readGtid(type, body);
        lines.push(`GTID ${source.every((byte) => byte === 0xaa) ? FOREIGN_UUID : 'own'}:${number}`);
      } else if (type === EVENT.query) lines.push(readQuery(body, flags).text);
      else if (type === EVENT.tableMap) tables.set(tableNumberOf(body), readTableMap(body));
      else if (type === EVENT.writeRows || type === EVENT.updateRows || type === EVENT.deleteRows) {
        const table = tables.get(tableNumberOf(body)) as MappedTable;
        const isCompared = (_: unknown, i: number): boolean => table.columns[i]?.name !== 'at';
        for (const { before, after } of readRows(type, body, table).rows)
          lines.push(`${table.name}: ${before?.filter(isCompared)} -> ${after?.filter(isCompared)}`);
      }
    }
  };
}

export async function binlogLines(binlog: BinlogNode): Promise<readonly string[]> {
  const lines = new BinlogLines();
  const start = { file: 'binlog.000001', position: MAGIC.length, gtids: undefined };
  await binlog.dump(
    { ...start, waits: false, checksum: 'CRC32', heartbeatMs: 0 },
    { send: lines.add, isGone: false, onDisconnect: () => undefined },
  );
  return lines.all;
}

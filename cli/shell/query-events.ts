/** Streams the response to one statement from mysql2, with backpressure, and with the status that mysql2 discards. */

import type { EventEmitter } from 'node:events';
import type { Readable } from 'node:stream';
import type { Connection, FieldPacket, ResultSetHeader } from 'mysql2';

export type RawRow = readonly (Buffer | null)[];

export type QueryEvent =
  | { readonly kind: 'columns'; readonly fields: readonly FieldPacket[] }
  | { readonly kind: 'rows'; readonly rows: RawRow[] }
  /** The end of a result set. */
  | { readonly kind: 'end'; readonly status: number; readonly warnings: number }
  | { readonly kind: 'ok'; readonly header: ResultSetHeader };

interface Packet {
  readonly buffer: Buffer;
  readonly offset: number;
  isEOF(): boolean;
  isError(): boolean;
  eofStatusFlags(): number;
  eofWarningCount(): number;
}

interface Command extends EventEmitter {
  execute(packet: Packet | undefined, connection: unknown): boolean;
}

/** Rows are handed over in batches of about this size. A table's column widths come from the first batch. */
const BATCH_BYTES = 4 * 1024 * 1024;
/** The memory that a value takes besides its bytes. */
const VALUE_OVERHEAD_BYTES = 64;
/** In the OK packet of a ping, the marker and two zero counts precede the status. */
const PING_STATUS_OFFSET = 3;

/** Shows `see` each packet of a command before mysql2 handles it. mysql2 has no API for the content of EOF packets. */
function watchPackets(command: Command, see: (packet: Packet) => void): void {
  const execute = command.execute.bind(command);
  command.execute = (packet, connection) => {
    if (packet !== undefined) see(packet);
    return execute(packet, connection);
  };
}

/** Returns the session's status flags. Unlike a query, a ping leaves the warnings of the last statement alone. */
export function pingStatus(connection: Connection): Promise<number> {
  return new Promise((resolve, reject) => {
    let status = 0;
    const command = connection.ping((error) => (error ? reject(error) : resolve(status))) as unknown as
      | Command
      | undefined;
    if (command === undefined) return;
    watchPackets(command, (packet) => {
      if (!packet.isError()) status = packet.buffer.readUInt16LE(packet.offset + PING_STATUS_OFFSET);
    });
  });
}

export interface Query {
  /** A binary string, with one character for each byte. */
  readonly sql: string;
  /** Supplies the data of LOAD DATA LOCAL, whichever file name the server asks for. */
  readonly file?: Readable | undefined;
  /** Is aborted, with an error as the reason, when the connection is gone. */
  readonly closed: AbortSignal;
}

/** Yields the events of all result sets, and then throws the error of the statement if it has one. */
export async function* queryEvents(connection: Connection, { sql, file, closed }: Query): AsyncGenerator<QueryEvent> {
  closed.throwIfAborted();
  const events: QueryEvent[] = [];
  let rows: RawRow[] = [];
  let waitingBytes = 0;
  let eofCount = 0;
  let failure: unknown;
  let isDone = false;
  let wake = (): void => {};
  const flush = (): void => {
    if (rows.length > 0) events.push({ kind: 'rows', rows });
    rows = [];
    wake();
  };
  const add = (event: QueryEvent): void => {
    flush();
    events.push(event);
  };
  const finish = (): void => {
    isDone = true;
    flush();
  };
  const query = connection.query({ sql, ...(file && { infileStreamFactory: () => file }) }) as unknown as Command;
  // The first EOF packet of a result set follows its columns, and the second one its rows.
  watchPackets(query, (packet) => {
    if (packet.isEOF() && ++eofCount % 2 === 0)
      add({ kind: 'end', status: packet.eofStatusFlags(), warnings: packet.eofWarningCount() & 0xffff });
  });
  query.on('fields', (fields?: FieldPacket[]) => fields && add({ kind: 'columns', fields }));
  query.on('result', (row: RawRow | ResultSetHeader) => {
    if ('affectedRows' in row) return add({ kind: 'ok', header: row });
    rows.push(row);
    for (const value of row) waitingBytes += VALUE_OVERHEAD_BYTES + (value?.length ?? 0);
    if (waitingBytes < BATCH_BYTES) return;
    connection.pause();
    flush();
  });
  query.on('error', (error: unknown) => (failure = error));
  query.on('end', finish);
  const abort = (): void => {
    if (!isDone) failure ??= closed.reason;
    finish();
  };
  closed.addEventListener('abort', abort);
  try {
    while (events.length > 0 || !isDone) {
      if (events.length === 0) await new Promise<void>((resolve) => (wake = resolve));
      while (events.length > 0) yield events.shift()!;
      if (waitingBytes < BATCH_BYTES) continue;
      waitingBytes = 0;
      connection.resume();
    }
  } finally {
    closed.removeEventListener('abort', abort);
  }
  if (failure !== undefined) throw failure;
}

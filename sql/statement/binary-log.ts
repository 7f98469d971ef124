/**
 * The interface through which statements and clients access the binlog. It is implemented in a higher layer, possibly
 * in another process. Without an implementation, `log_bin` is OFF.
 */

import type { Ts } from '../../base/index.ts';
import type { GtidSet } from '../../engine/index.ts';

export interface LogPosition {
  readonly file: string;
  readonly position: number;
}

export interface LogStatus extends LogPosition {
  /** All GTIDs that were ever logged, including those that stand for data older than the binlog. */
  readonly executed: GtidSet;
  /** The executed GTIDs that are no longer in any file. */
  readonly purged: GtidSet;
}

export interface LogFile {
  readonly name: string;
  readonly bytes: number;
}

/** A line of SHOW BINLOG EVENTS. */
export interface ShowBinlogEventsRow {
  readonly file: string;
  readonly position: number;
  readonly type: string;
  readonly serverId: number;
  readonly end: number;
  readonly info: string;
}

/** A client's request, from COM_BINLOG_DUMP or COM_BINLOG_DUMP_GTID and the user variables that it set before. */
export interface DumpRequest {
  /** If empty, the dump starts at the first file, or at the position that `gtids` implies. */
  readonly file: string;
  readonly position: number;
  /**
   * The checksum of the file's events before `position`, for a client that has them and receives every later one. A copy of
   * the binlog with other events refuses the dump with error 1236.
   */
  readonly prefixChecksum?: number | undefined;
  /** The GTIDs that the client already has, or undefined for a dump by position. */
  readonly gtids: GtidSet | undefined;
  /** Whether the dump waits for new events at the end of the binlog, instead of ending. */
  readonly waits: boolean;
  /** @source_binlog_checksum, or undefined if the client does not support checksums. */
  readonly checksum: 'NONE' | 'CRC32' | undefined;
  /** The client needs events in MariaDB's format. */
  readonly isMariaDb?: boolean | undefined;
  /** The idle time after which a heartbeat is sent, or 0 for no heartbeats. */
  readonly heartbeatMs: number;
  /**
   * Makes a waiting dump fail at the end of a binlog that is behind the commits: at once for a replica, which would report
   * no lag (`fail`), or after a while for a gateway that tries another node (`move`). By default it keeps waiting.
   */
  readonly onLag?: 'fail' | 'move' | undefined;
  /** Returns what the client receives of a statement: its `text`, a part of it, or undefined. Throws error 1236. */
  readonly filterStatement?: ((statement: DumpedStatement) => Buffer | undefined) | undefined;
}

/** A statement that the binlog has as text, outside a transaction. */
interface DumpedStatement {
  readonly text: Buffer;
  readonly database: string;
  /** The account that ran it, as USER@HOST. */
  readonly invoker: string | undefined;
  readonly clientCollation: number;
  readonly sqlMode: bigint;
}

export interface DumpClient {
  /**
   * Sends one event unchanged. The caller may reuse its bytes after the call returns. Returns a promise for
   * backpressure while the client is lagging.
   */
  send(event: Uint8Array): Promise<void> | undefined;
  /** The client has disconnected or was killed. */
  readonly isGone: boolean;
  /** Calls `wake` once when the client disconnects. */
  onDisconnect(wake: () => void): void;
}

export interface BinaryLog {
  readonly serverUuid: string;
  /**
   * The binlog's current state, without waiting for it to catch up. The file name is empty if it has not started yet.
   */
  readonly written: LogStatus;
  /**
   * Returns the status once the binlog contains everything committed before the call. With `at`, returns the position
   * that matches a snapshot at that timestamp. `log` names an additional binlog stream.
   */
  status(at?: Ts, log?: string): Promise<LogStatus>;
  /** With `mayLag`, the list does not wait for the binlog to catch up. */
  files(log?: string, options?: { readonly mayLag: boolean }): Promise<readonly LogFile[]>;
  /** Throws error 1220 for an invalid file or position. */
  events(from: { readonly file?: string; readonly position?: number }): AsyncIterable<ShowBinlogEventsRow>;
  /**
   * Purges the files before a given file (error 1373 if it does not exist), or those last written before a time. It also
   * works on a full disk.
   */
  purge(until: { readonly file: string } | { readonly beforeMs: number }): Promise<void>;
  /** Resolves when a non-blocking dump has sent everything, or the client has disconnected. Throws error 1236. */
  dump(request: DumpRequest, client: DumpClient): Promise<void>;
}

/** Part of the message of error 1598 while the binlog is stopped for this reason. */
export const BINLOG_HISTORY_LOST = 'history that the binlog needs was garbage collected';
/** Part of the message of error 1598 from a binlog node that does not serve its files, because they may be wrong. */
export const BINLOG_DIFFERS = 'differs between the binlog nodes';
/** Part of the message of error 1598 from a binlog that knows at once that it cannot catch up. */
export const BINLOG_UNWRITABLE = 'cannot be written, because its disk is full or does not respond';
/** Part of the message of error 1236 for a wrong `DumpRequest.prefixChecksum`. */
export const BINLOG_PREFIX_DIFFERS = 'differs from the copy that the client has read';
/** Part of the message of error 1598 while the change feed does not advance. The cause follows it. */
export const BINLOG_STALLED_TEXT = 'is waiting for';

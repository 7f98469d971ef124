/**
 * The binary log as statements and clients see it. It is made above this layer, perhaps in another process; without one,
 * `log_bin` is OFF.
 */

import type { Ts } from '../../base/index.ts';
import type { GtidSet } from '../../engine/index.ts';

export interface LogPosition {
  readonly file: string;
  readonly position: number;
}

export interface LogStatus extends LogPosition {
  /** Every transaction that was ever in the log, or stands for what is older than it. */
  readonly executed: GtidSet;
  /** Those of them that no file holds any more. */
  readonly purged: GtidSet;
}

export interface LogFile {
  readonly name: string;
  readonly bytes: number;
}

/** A line of SHOW BINLOG EVENTS. */
export interface LogEventLine {
  readonly file: string;
  readonly position: number;
  readonly type: string;
  readonly serverId: number;
  readonly end: number;
  readonly info: string;
}

/** What a client asks for with COM_BINLOG_DUMP, COM_BINLOG_DUMP_GTID and the variables that it has set before. */
export interface DumpRequest {
  /** Empty: from the first file on, or wherever `gtids` leads. */
  readonly file: string;
  readonly position: number;
  /** What the client has already; undefined where it goes by position. */
  readonly gtids: GtidSet | undefined;
  /** At the end of the log it waits for more; otherwise the dump ends there. */
  readonly waits: boolean;
  /** @source_binlog_checksum; undefined where the client does not know of checksums. */
  readonly checksum: 'NONE' | 'CRC32' | undefined;
  /** Events are to be such as MariaDB reads. */
  readonly isMariaDb?: boolean | undefined;
  /** Milliseconds of silence after which a heartbeat is sent; 0: none. */
  readonly heartbeatMs: number;
}

export interface DumpClient {
  /**
   * One event, to be sent as it is; its bytes are the caller's again when the call returns. The answer is a promise while the
   * client is behind, and the next event waits for it.
   */
  send(event: Uint8Array): Promise<void> | undefined;
  /** The client is gone, or was killed. */
  readonly isGone: boolean;
  /** Calls `wake` once when it goes. */
  onGone(wake: () => void): void;
}

export interface BinaryLog {
  readonly serverUuid: string;
  /** What the log holds at this moment: nobody waits for it. No file: it has not begun yet. */
  readonly written: LogStatus;
  /**
   * Once the log holds everything that was committed before the call. With a timestamp: its state behind what was committed up to
   * then, and in front of everything later, which is where a snapshot of that time ends. `log`: the name of one beside it.
   */
  status(at?: Ts, log?: string): Promise<LogStatus>;
  files(): Promise<readonly LogFile[]>;
  /** Throws SqlError 1220 for a file or a position that is none. */
  events(from: { readonly file?: string; readonly position?: number }): AsyncIterable<LogEventLine>;
  /** Up to a file (1373 where there is none of that name), or to those last written before a time. */
  purge(until: { readonly file: string } | { readonly beforeMs: number }): Promise<void>;
  /** Ends when a dump that does not wait has sent all there is, or the client is gone. Throws SqlError 1236. */
  dump(request: DumpRequest, client: DumpClient): Promise<void>;
}

/** Part of the message of error 1598 while the binlog is stopped for this reason. */
export const BINLOG_HISTORY_LOST = 'history that the binlog needs was garbage collected';

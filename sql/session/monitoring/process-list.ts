/** The sessions of a server by connection id: SHOW PROCESSLIST and KILL. */

import type { Clock, Ts } from '../../../base/index.ts';
import type { Transaction } from '../../../tikv-lite/index.ts';
import { IdleSessions } from './idle-sessions.ts';
import type { SessionUsage } from './session-usage.ts';
import type { StatementHistory } from './statement-history.ts';

/** The connection id of internal sessions. No client has it. */
export const INTERNAL_CONNECTION_ID = 0;

/** The transaction state that system tables show for a session. */
export interface OpenTransaction {
  /** Undefined while none is open. */
  readonly open: Pick<Transaction, 'startTs' | 'activity'> | undefined;
  /** The snapshot timestamp, or undefined while the transaction has no read view. */
  readonly viewTs: Ts | undefined;
  readonly mode: { readonly isolation: string; readonly isReadOnly: boolean };
  /** True if the transaction lasts until COMMIT or ROLLBACK, and false for autocommit. */
  readonly inTransaction: boolean;
}

export type ProcessCommand = 'Sleep' | 'Query' | 'Execute' | 'Prepare' | 'Binlog Dump' | 'Binlog Dump GTID';

/**
 * Names one statement, one transaction or one acquisition of a lock, and is never used for another. A kill with such a
 * tag acts only while that lasts. The reports of earlier versions have no tags.
 */
export type ActivityTag = string;

export function transactionTag(id: Ts | string): ActivityTag {
  return `transaction ${id}`;
}

/** A row of performance_schema.metadata_locks, as plain JSON so that gateways can send it to each other. */
export interface MetadataLockReport {
  readonly connectionId: number;
  readonly user: string;
  readonly objectType: 'TABLE' | 'GLOBAL' | 'COMMIT' | 'BACKUP LOCK' | 'USER LEVEL LOCK';
  readonly schema?: string | undefined;
  readonly name?: string | undefined;
  readonly type: string;
  readonly status: 'PENDING' | 'GRANTED';
  /** The statement, the transaction or the explicit lock with which it ends. */
  readonly tag?: ActivityTag | undefined;
  /** Only for a pending lock. */
  readonly waitedMs?: number | undefined;
  /** The schema version under which a transaction took the lock. */
  readonly version?: number | undefined;
  /** Online DDL waits only for the locks that were taken before this schema version. */
  readonly awaitsBefore?: number | undefined;
}

/** A session as the process list shows it. */
export interface Process {
  readonly connectionId: number;
  readonly user: string;
  readonly host: string;
  /** user@host of the account that it logged in as. */
  readonly account: string;
  /** Only others with SYSTEM_USER may kill it. */
  readonly isSystemUser: boolean;
  /** It stays connected in offline mode. */
  readonly isConnectionAdmin: boolean;
  database(): string | null;
  command(): ProcessCommand;
  /** The start of the current command, on the monotonic clock. */
  readonly sinceMs: number;
  /** Returns the State column of SHOW PROCESSLIST, or '' between commands. */
  stage(): string;
  /** Set by SET RESOURCE GROUP. If undefined, the account's group applies. */
  resourceGroup: string | undefined;
  /** The open transaction. */
  readonly transaction: OpenTransaction;
  /** Text of the running statement, without passwords and keys. */
  info(): string | null;
  /** The same text as it was sent. It is for planning only, and is never shown. */
  statementText(): string | null;
  /**
   * The latest write or locking read of the open transaction, or else its latest statement. The text has no passwords
   * and keys, and may be truncated.
   */
  lastStatement(): string | null;
  kill(target: 'connection' | 'query'): void;
  /** Undefined between commands. */
  statementTag(): ActivityTag | undefined;
  /** Returns the tag of an explicit lock, given a name that is unique among the session's locks. */
  lockTag(name: string): ActivityTag;
  /** Kills only if the session is still in the tagged statement or transaction, or holds that lock. Returns whether it is. */
  killDuring(tag: ActivityTag, target: 'connection' | 'query'): boolean;
  readonly usage: SessionUsage;
  readonly history: StatementHistory;
  readonly preparedStatementCount: number;
  /** Returns the metadata locks that the session holds or waits for. */
  metadataLocks(): readonly MetadataLockReport[];
  isCompressed(): boolean;
  /** The connection attributes that the client sent at login. */
  readonly identity: { readonly attributes: ReadonlyMap<string, string> };
  /** Undefined without TLS. */
  tlsDetails(): { readonly version: string; readonly cipher: string } | undefined;
}

export class ProcessList {
  readonly idle = new IdleSessions<Process>();
  readonly #processes = new Map<number, Process>();
  /** Internal sessions share one connection id, so `#processes` has only the newest of them. */
  readonly #onSize: ((size: number) => void) | undefined;
  readonly #internalProcesses = new Set<Process>();
  readonly #clock: Clock;

  /** `onSize` is told each new number of connections. */
  constructor(clock: Clock, onSize?: (size: number) => void) {
    this.#clock = clock;
    this.#onSize = onSize;
  }

  add(process: Process): void {
    this.#processes.set(process.connectionId, process);
    if (process.connectionId === INTERNAL_CONNECTION_ID) this.#internalProcesses.add(process);
    this.#onSize?.(this.size);
  }

  /** Removes the process unless it was replaced, because COM_CHANGE_USER opens a new session with the same id. */
  remove(process: Process): void {
    if (this.#processes.get(process.connectionId) === process) this.#processes.delete(process.connectionId);
    this.#internalProcesses.delete(process);
    this.idle.mark(process, undefined);
    this.#onSize?.(this.size);
  }

  /** Closes `count` idle sessions, which stop counting as connections at once. Returns false if there are too few. */
  evictIdle(count: number, account: string, scope: 'account' | 'server'): boolean {
    for (let evicted = 0; evicted < count; evicted++) {
      const process = this.idle.leastNeeded(account, scope);
      if (process === undefined) return false;
      this.remove(process);
      process.kill('connection');
    }
    return true;
  }

  find(connectionId: number): Process | undefined {
    return this.#processes.get(connectionId);
  }

  get size(): number {
    return this.#processes.size;
  }

  all(): readonly Process[] {
    return [...new Set([...this.#internalProcesses, ...this.#processes.values()])].sort(
      (left, right) => left.connectionId - right.connectionId,
    );
  }

  /** Whole seconds the process has been in its state. */
  seconds(process: Process): number {
    return Math.max(0, Math.floor((this.#clock.monotonicMs() - process.sinceMs) / 1000));
  }
}

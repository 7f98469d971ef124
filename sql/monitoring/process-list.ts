/** The sessions of a server by connection id: SHOW PROCESSLIST and KILL. */

import type { Clock, Ts } from '../../base/index.ts';
import type { Transaction } from '../../tikv-lite/index.ts';

/** What system tables show of a session's transaction. */
export interface OpenTransaction {
  /** Undefined while none is open. */
  readonly open: Pick<Transaction, 'startTs' | 'activity'> | undefined;
  /** What was committed up to then is all it sees of others; undefined while it has no such view. */
  readonly viewTs: Ts | undefined;
  readonly isolation: string;
  readonly isReadOnly: boolean;
  /** Until a COMMIT or ROLLBACK; else it ends with its statement. */
  readonly inTransaction: boolean;
}

export type ProcessCommand = 'Sleep' | 'Query' | 'Execute' | 'Prepare' | 'Binlog Dump' | 'Binlog Dump GTID';

/** A session as the process list shows it. */
export interface Process {
  readonly connectionId: number;
  readonly user: string;
  readonly host: string;
  /** user@host of the account that it logged in as. */
  readonly account: string;
  /** Only others with SYSTEM_USER may kill it. */
  readonly isSystemUser: boolean;
  database(): string | null;
  command(): ProcessCommand;
  /** Monotonic milliseconds since which the command runs. */
  readonly sinceMs: number;
  /** What it does just now, as SHOW PROCESSLIST says it; '' between commands. */
  stage(): string;
  /** By SET RESOURCE GROUP; undefined: that of its account. */
  resourceGroup: string | undefined;
  /** The open transaction. */
  readonly transaction: OpenTransaction;
  /** Text of the running statement, without passwords and keys. */
  info(): string | null;
  /** The same text as it was sent. It is for planning only, and is never shown. */
  statementText(): string | null;
  kill(target: 'connection' | 'query'): void;
  isCompressed(): boolean;
  /** What its client said of itself at login. */
  readonly identity: { readonly attributes: ReadonlyMap<string, string> };
  /** Undefined without TLS. */
  tlsDetails(): { readonly version: string; readonly cipher: string } | undefined;
}

export class ProcessList {
  readonly #processes = new Map<number, Process>();
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(process: Process): void {
    this.#processes.set(process.connectionId, process);
  }

  /** Only if it is still this one: COM_CHANGE_USER opens the next session under the same id. */
  remove(process: Process): void {
    if (this.#processes.get(process.connectionId) === process) this.#processes.delete(process.connectionId);
  }

  find(connectionId: number): Process | undefined {
    return this.#processes.get(connectionId);
  }

  get size(): number {
    return this.#processes.size;
  }

  all(): readonly Process[] {
    return [...this.#processes.values()].sort((left, right) => left.connectionId - right.connectionId);
  }

  /** Whole seconds the process has been in its state. */
  seconds(process: Process): number {
    return Math.max(0, Math.floor((this.#clock.monotonicMs() - process.sinceMs) / 1000));
  }
}

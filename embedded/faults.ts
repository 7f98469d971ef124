/**
 * Fault injection, for testing an application's error handling. Each fault hits one statement on any connection, and
 * leaves the database in the same state as the real failure would.
 */

import { checkOptionNames } from './option-names.ts';

/** The faults that can be injected into a statement. */
export type Fault =
  /** Error 1213. The transaction is rolled back. */
  | 'deadlock'
  /** Error 1205. The statement has no effect, and the transaction stays open. */
  | 'lock-wait-timeout'
  /** The connection is closed before the statement runs, and its transaction is rolled back. */
  | 'connection-lost'
  /** The connection is closed after the statement has run. The client cannot know that a COMMIT succeeded. */
  | 'answer-lost';

export interface FaultOptions {
  /** Injects the fault only into a statement whose text matches. By default, it hits the next statement. */
  readonly on?: RegExp;
  /** The number of statements to fail. The default is 1. */
  readonly times?: number;
}

interface PlannedFault {
  readonly fault: Fault;
  readonly on: RegExp | undefined;
  times: number;
}

export class Faults {
  #plannedFaults: PlannedFault[] = [];
  #commitDelayMs = 0;

  /** Schedules a fault. */
  next(fault: Fault, options: FaultOptions = {}): void {
    checkOptionNames(options, { on: true, times: true });
    const { on, times = 1 } = options;
    this.#plannedFaults.push({ fault, on, times });
  }

  /** Delays every durable disk write by `delayMs` from now on. 0 removes the delay. */
  slowDisk(delayMs: number): void {
    this.#commitDelayMs = delayMs;
  }

  /** Cancels all scheduled faults and the disk delay. */
  clear(): void {
    this.#plannedFaults = [];
    this.#commitDelayMs = 0;
  }

  /** @internal */
  get diskDelayMs(): number {
    return this.#commitDelayMs;
  }

  /** @internal */
  get isPlanned(): boolean {
    return this.#plannedFaults.length > 0;
  }

  /** Returns and consumes the fault for this statement, if any. @internal */
  take(statement: string): Fault | undefined {
    // Use `search` rather than `test`, which is stateful for patterns with the flag g or y.
    const planned = this.#plannedFaults.find(({ on }) => on === undefined || statement.search(on) >= 0);
    if (planned === undefined) return undefined;
    if (--planned.times <= 0) this.#plannedFaults = this.#plannedFaults.filter((other) => other !== planned);
    return planned.fault;
  }
}

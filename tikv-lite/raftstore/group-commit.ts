/**
 * The delay for group commit. Each Raft log write has a fixed CPU cost, about as much as executing one statement. While
 * the event loop is busy, a write therefore waits up to 1.5 ms so that more commits can share it. On an idle event loop
 * it does not wait. A replicated group also costs four messages and the followers' log writes, so it may wait longer.
 */

import type { Clock, Timers } from '../../base/index.ts';

/** A shorter event-loop iteration ran no statement. */
const BUSY_ITERATION_MS = 0.03;
const MAX_DELAY_MS = 1.5;
const MAX_REPLICATED_DELAY_MS = 8;
/** A larger group would save little, and leave the event loop without work while it is replicated. */
const TARGET_GROUP_SIZE = 4;
/** After this many delays in a row that gathered nothing, only one of COMMITS_PER_DELAY_TRIAL groups waits. */
const MAX_USELESS_DELAYS = 4;
const COMMITS_PER_DELAY_TRIAL = 32;

/** Calls `begin` in the first event-loop iteration that follows an idle one, or once `mayWait` returns false. */
export function afterGroupCommitDelay(
  clock: Pick<Clock, 'monotonicMs'>,
  timers: Pick<Timers, 'nextTurn'>,
  begin: () => void,
  mayWait = (waitedMs: number): boolean => waitedMs < MAX_DELAY_MS,
): void {
  const sinceMs = clock.monotonicMs();
  let lastMs = sinceMs;
  const look = (): void => {
    const nowMs = clock.monotonicMs();
    const wasBusy = nowMs - lastMs > BUSY_ITERATION_MS;
    lastMs = nowMs;
    if (wasBusy && mayWait(nowMs - sinceMs)) timers.nextTurn(look);
    else begin();
  };
  timers.nextTurn(look);
}

export interface ProposalGateHost {
  readonly clock: Pick<Clock, 'monotonicMs'>;
  readonly timers: Pick<Timers, 'nextTurn'>;
  /** Returns the number of proposals that have not been passed to Raft. */
  waiting(): number;
  /** Called when a delay has ended. */
  opened(): void;
}

/**
 * The delay in a cluster. It holds back only new proposals, so Raft's messages are not delayed. A lone writer beside a long
 * query gains nothing from it, and soon stops waiting.
 */
export class ProposalGate {
  readonly #host: ProposalGateHost;
  #state: 'closed' | 'delaying' | 'open' = 'closed';
  #uselessDelays = 0;
  #groupCommitCount = 0;

  constructor(host: ProposalGateHost) {
    this.#host = host;
  }

  /** Returns whether the waiting proposals may be passed to Raft now. If not, `opened` is called later. */
  mayProposeNow(): boolean {
    if (this.#state === 'delaying') return false;
    const waiting = this.#state === 'open' ? 0 : this.#host.waiting();
    this.#state = 'closed';
    if (waiting === 0 || waiting >= TARGET_GROUP_SIZE) return true;
    if (this.#uselessDelays >= MAX_USELESS_DELAYS && ++this.#groupCommitCount % COMMITS_PER_DELAY_TRIAL !== 0)
      return true;
    this.#delayGroupCommit(waiting);
    return false;
  }

  #delayGroupCommit(waitingAtFirst: number): void {
    const host = this.#host;
    this.#state = 'delaying';
    const open = (): void => {
      this.#uselessDelays = host.waiting() > waitingAtFirst ? 0 : this.#uselessDelays + 1;
      this.#state = 'open';
      host.opened();
    };
    const mayWait = (ms: number): boolean => ms < MAX_REPLICATED_DELAY_MS && host.waiting() < TARGET_GROUP_SIZE;
    afterGroupCommitDelay(host.clock, host.timers, open, mayWait);
  }
}

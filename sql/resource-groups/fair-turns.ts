/**
 * The event loop's time, divided among groups of statements: start-time fair queueing over stretches of work. Whoever begins or
 * gives way goes behind the others of its group, and of the groups that wait the one goes on that has had the least, by its weight.
 *
 * The time between two marks belongs to whoever sets the second one. So all work is somebody's, and none is counted twice.
 */

import type { Clock, Timers, ValueOrPromise } from '../../base/index.ts';
import { sqlErrors } from '../../engine/index.ts';
import { MAX_THROTTLED_MS, MAX_WAITING_STATEMENTS } from './limits.ts';
import { TokenBucket, unitsOfCpu } from './request-units.ts';

/** Work in one turn of the event loop, before sockets are looked at again. */
const TURN_MS = 1;
/** How often those who wait for units are looked at: KILL reaches them then. */
const THROTTLED_LOOK_MS = 50;

interface Waiting {
  /** Answers whether its work is done behind this call, where nobody can look at the clock. */
  begin(): boolean;
  /** KILL, or its client has gone: it has to find that out. */
  isOver(): boolean;
}

export class Share {
  readonly name: string;
  weight: number;
  /** It may take what nobody else wants. */
  isBurstable = false;
  readonly bucket: TokenBucket;
  /** Request units since the start. */
  units = 0;
  cpuMs = 0;
  /** CPU time by its weight. */
  virtualMs = 0;
  readonly waiting: Waiting[] = [];

  constructor(name: string, weight: number, bucket = new TokenBucket()) {
    this.name = name;
    this.weight = weight;
    this.bucket = bucket;
  }

  take(units: number): void {
    this.units += units;
    this.bucket.take(units);
  }
}

export interface TurnsOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  /** How long the event loop has had nothing to do. */
  idleMs(): number;
}

export class FairTurns {
  readonly #options: TurnsOptions;
  readonly #shares = new Set<Share>();
  #markedMs = 0;
  /** Work in this turn of the event loop that nobody waited for. */
  #turnMs = 0;
  #isTurnWatched = false;
  #isPumpDue = false;
  #virtualMs = 0;
  waitingCount = 0;

  constructor(options: TurnsOptions) {
    this.#options = options;
  }

  #busyMs(): number {
    return this.#options.clock.monotonicMs() - this.#options.idleMs();
  }

  /** Work begins now. */
  mark(): void {
    this.#markedMs = this.#busyMs();
  }

  /** What was done since the last mark was done for `share`. */
  charge(share: Share): void {
    const nowMs = this.#busyMs();
    const ms = Math.max(0, nowMs - this.#markedMs);
    this.#markedMs = nowMs;
    share.cpuMs += ms;
    share.virtualMs += ms / share.weight;
    share.take(unitsOfCpu(ms));
    this.#turnMs += ms;
  }

  /** Runs a statement, or its first stretch: now or when its group's turn has come. Throws 1226 and 8252. */
  run<T>(share: Share, isOver: () => boolean, work: () => ValueOrPromise<T>): ValueOrPromise<T> {
    const { clock } = this.#options;
    const emptyMs = share.isBurstable ? 0 : share.bucket.emptyForMs(clock.monotonicMs());
    if (this.waitingCount === 0 && this.#turnMs < TURN_MS && emptyMs === 0) {
      this.#watchTurn();
      return this.#work(share, work);
    }
    if (emptyMs > MAX_THROTTLED_MS) throw sqlErrors.resourceGroupThrottled();
    if (share.waiting.length >= MAX_WAITING_STATEMENTS) {
      throw sqlErrors.userLimitReached(share.name, 'waiting_statements', share.waiting.length);
    }
    return new Promise<T>((resolve, reject) => {
      const begin = (): boolean => {
        try {
          resolve(this.#work(share, work));
        } catch (error) {
          reject(error);
        }
        return false;
      };
      this.#wait(share, { begin, isOver });
    });
  }

  #work<T>(share: Share, work: () => ValueOrPromise<T>): ValueOrPromise<T> {
    this.mark();
    try {
      return work();
    } finally {
      this.charge(share);
    }
  }

  /** The end of a stretch of work; the statement goes on when its group's turn has come. */
  pause(share: Share, isOver: () => boolean): Promise<void> {
    this.charge(share);
    return new Promise((resolve) => {
      const begin = (): boolean => {
        this.mark();
        resolve();
        return true;
      };
      this.#wait(share, { begin, isOver });
    });
  }

  #wait(share: Share, waiting: Waiting): void {
    // Who wanted nothing for a while has saved nothing up.
    if (share.waiting.length === 0) share.virtualMs = Math.max(share.virtualMs, this.#virtualMs);
    share.waiting.push(waiting);
    this.#shares.add(share);
    this.waitingCount++;
    this.#schedule();
  }

  /** One look per turn says when the next one begins. */
  #watchTurn(): void {
    if (this.#isTurnWatched) return;
    this.#isTurnWatched = true;
    this.#options.timers.nextTurn(() => {
      this.#isTurnWatched = false;
      this.#turnMs = 0;
    });
  }

  #schedule(): void {
    if (this.#isPumpDue || this.waitingCount === 0) return;
    this.#isPumpDue = true;
    const { timers } = this.#options;
    const pump = (): void => {
      this.#isPumpDue = false;
      this.#pump();
      this.#schedule();
    };
    if (this.#next() !== undefined) timers.nextTurn(pump);
    else timers.after(Math.min(this.#throttledMs(), THROTTLED_LOOK_MS), pump);
  }

  #pump(): void {
    this.#turnMs = 0;
    while (this.#turnMs < TURN_MS) {
      const share = this.#next();
      const waiting = share?.waiting.shift();
      if (share === undefined || waiting === undefined) return;
      this.waitingCount--;
      if (share.waiting.length === 0) this.#shares.delete(share);
      this.#virtualMs = share.virtualMs;
      if (waiting.begin()) return;
    }
  }

  /** Of the groups that may go on, the one that has had the least. */
  #next(): Share | undefined {
    const nowMs = this.#options.clock.monotonicMs();
    let next: Share | undefined;
    let burst: Share | undefined;
    for (const share of this.#shares) {
      const isEmpty = share.bucket.emptyForMs(nowMs) > 0;
      if (isEmpty && share.isBurstable) {
        if (burst === undefined || share.virtualMs < burst.virtualMs) burst = share;
      } else if (isEmpty) {
        const over = share.waiting.findIndex((each) => each.isOver());
        if (over < 0) continue;
        share.waiting.unshift(...share.waiting.splice(over, 1));
        return share;
      } else if (next === undefined || share.virtualMs < next.virtualMs) next = share;
    }
    return next ?? burst;
  }

  #throttledMs(): number {
    const nowMs = this.#options.clock.monotonicMs();
    return Math.min(...[...this.#shares].map((share) => share.bucket.emptyForMs(nowMs)));
  }
}

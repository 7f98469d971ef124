/**
 * Transaction heartbeats, which extend the lock TTL of pessimistic transactions and large commits. All share one timer.
 */

import {
  GcFriendlySet,
  type Key,
  physicalMsOf,
  reportIfBug,
  type TimerHandle,
  type Timers,
  type Ts,
} from '../../base/index.ts';
import { MAX_CLEAN_UP_BACK_OFF_MS } from './back-off.ts';
import { type ClientContext, newBackOff } from './client-context.ts';
import { forEachRegion } from './region-groups.ts';

/** The TTL of such locks without a heartbeat (TiDB's managed lock TTL). */
export const MANAGED_TTL_MS = 20_000;
/** The keep-alive interval. Stores release the locks of a client that has been silent for several seconds. */
const TELL_MS = 1000;
/** Heartbeats are sent every half TTL, so one late heartbeat does no harm. */
const TICKS_PER_BEAT = MANAGED_TTL_MS / 2 / TELL_MS;

export interface TransactionStart {
  readonly startTs: Ts;
  /** The start time on the monotonic clock. */
  readonly startedMs: number;
}

export interface HeartBeatSender {
  heartBeat(): Promise<void>;
}

export class HeartBeats {
  readonly #timers: Timers;
  readonly #members = new GcFriendlySet<HeartBeatSender>();
  readonly #tellAlive: () => boolean;
  #timer: TimerHandle | undefined;
  #ticks = 0;

  /** See `StoreClient.tellAlive`. */
  constructor(timers: Timers, tellAlive: () => boolean = () => false) {
    this.#timers = timers;
    this.#tellAlive = tellAlive;
  }

  add(member: HeartBeatSender): void {
    this.#members.add(member);
    this.#timer ??= this.#timers.after(TELL_MS, () => this.#tick());
  }

  delete(member: HeartBeatSender): void {
    this.#members.delete(member);
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#members.clear();
  }

  #tick(): void {
    this.#timer = undefined;
    const broke = this.#tellAlive();
    if (++this.#ticks % TICKS_PER_BEAT === 0 || broke) {
      for (const member of this.#members) member.heartBeat().catch(reportIfBug);
    }
    if (this.#members.size > 0) this.#timer = this.#timers.after(TELL_MS, () => this.#tick());
  }
}

/** Sends one heartbeat, which extends the TTL of the primary lock. */
export async function keepAlive(context: ClientContext, primary: Key, start: TransactionStart): Promise<void> {
  const { startTs } = start;
  const backOff = newBackOff(context, MAX_CLEAN_UP_BACK_OFF_MS);
  await forEachRegion(context, [primary], backOff, (region) =>
    region.txnHeartBeat({ primary, startTs, adviseTtlMs: ageMsOf(context, start) + MANAGED_TTL_MS }),
  );
}

/** Returns the age of a transaction. The wall clock alone would give 0 while timestamps are ahead of it. */
export function ageMsOf({ clock }: ClientContext, { startTs, startedMs }: TransactionStart): number {
  return Math.max(Math.floor(clock.monotonicMs() - startedMs), clock.nowMs() - physicalMsOf(startTs));
}

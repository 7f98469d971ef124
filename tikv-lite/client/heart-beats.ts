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
import { hasCommitPriority, ttlWithoutPriority, ttlWithPriority } from './commit-priority.ts';
import { forEachRegion } from './region-groups.ts';

/** The TTL of such locks without a heartbeat (TiDB's managed lock TTL). */
export const MANAGED_LOCK_TTL_MS = 20_000;
/**
 * The TTL on a node. Its client dies together with the store that would notice that, so only the TTL ends its locks. A
 * store waits just as long for a silent client.
 */
export const COLOCATED_LOCK_TTL_MS = 6000;
/** The keep-alive interval. Stores release the locks of a client that has been silent for several seconds. */
const KEEPALIVE_INTERVAL_MS = 1000;
/** Heartbeats are sent every half TTL, or earlier so that this much of the TTL remains for a late one. */
const MIN_TTL_MARGIN_MS = 4000;

export interface TransactionStart {
  readonly startTs: Ts;
  /** The start time on the monotonic clock. */
  readonly startedMs: number;
}

export interface HeartBeatSender {
  heartBeat(): Promise<void>;
}

export class HeartBeats {
  /** How long a lock lives without a heartbeat. */
  readonly lockTtlMs: number;
  /** The start_ts of the commits whose heartbeats claim priority over readers (`commit-priority.ts`). */
  readonly prioritized = new Set<Ts>();
  readonly #ticksPerBeat: number;
  readonly #timers: Timers;
  readonly #senders = new GcFriendlySet<HeartBeatSender>();
  readonly #sendKeepalive: () => boolean;
  #timer: TimerHandle | undefined;
  #ticks = 0;

  /** See `StoreClient.sendKeepAlive`. */
  constructor(timers: Timers, tellAlive: () => boolean = () => false, lockTtlMs = MANAGED_LOCK_TTL_MS) {
    this.lockTtlMs = lockTtlMs;
    this.#ticksPerBeat = Math.min(lockTtlMs / 2, lockTtlMs - MIN_TTL_MARGIN_MS) / KEEPALIVE_INTERVAL_MS;
    this.#timers = timers;
    this.#sendKeepalive = tellAlive;
  }

  add(member: HeartBeatSender): void {
    this.#senders.add(member);
    this.#timer ??= this.#timers.after(KEEPALIVE_INTERVAL_MS, () => this.#tick());
  }

  delete(member: HeartBeatSender): void {
    this.#senders.delete(member);
  }

  close(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    this.#senders.clear();
  }

  #tick(): void {
    this.#timer = undefined;
    const broke = this.#sendKeepalive();
    if (++this.#ticks % this.#ticksPerBeat === 0 || broke) {
      for (const member of this.#senders) member.heartBeat().catch(reportIfBug);
    }
    if (this.#senders.size > 0) this.#timer = this.#timers.after(KEEPALIVE_INTERVAL_MS, () => this.#tick());
  }
}

/** Sends one heartbeat, which extends the TTL of the primary lock. */
export async function keepAlive(context: ClientContext, primary: Key, start: TransactionStart): Promise<void> {
  const { startTs } = start;
  const backOff = newBackOff(context, MAX_CLEAN_UP_BACK_OFF_MS);
  await forEachRegion(context, [primary], backOff, async (region) => {
    const hasPriority = context.heartBeats.prioritized.has(startTs);
    const round = hasPriority ? ttlWithPriority : ttlWithoutPriority;
    const adviseTtlMs = round(ageMsOf(context, start) + context.heartBeats.lockTtlMs);
    const reply = await region.txnHeartBeat({ primary, startTs, adviseTtlMs });
    // The store keeps a TTL that is longer than the advised one.
    if (hasPriority && reply.kind === 'ok' && !hasCommitPriority(reply))
      await region.txnHeartBeat({ primary, startTs, adviseTtlMs: round(reply.ttlMs) });
  });
}

/** Returns the age of a transaction in PD's time, by which its locks expire. That time may have jumped ahead. */
export function ageMsOf({ clock, time }: ClientContext, { startTs, startedMs }: TransactionStart): number {
  return Math.max(Math.floor(clock.monotonicMs() - startedMs), time.physicalMs() - physicalMsOf(startTs));
}

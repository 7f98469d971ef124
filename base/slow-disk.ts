/**
 * Detects that the disk of one member of a replicated group is slow. A disk is judged against those of the other
 * members, so that none counts as slow when all machines are busy or share slow storage.
 */

import type { Clock } from './env/env.ts';

/** A faster sync is never slow, however fast the other disks are. */
const SLOW_SYNC_MS = 80;
/** A slow disk takes this many times as long as the others. */
const SLOW_FACTOR = 4;
/** How long a disk must stay slow before its member gives up leadership. */
export const SLOW_DISK_DEBOUNCE_MS = 2500;
const LATENCY_SAMPLE_COUNT = 5;
const SLOW_IN_A_ROW = 3;
/** A sync that is still running counts as the latency once it has taken this long. */
const STUCK_SYNC_MS = 1000;

/**
 * Measures the latency of a log's syncs. The time in which the event loop was busy is left out, because a leader that
 * is merely overloaded notices late that a sync has ended.
 */
export class SyncLatency {
  readonly #clock: Pick<Clock, 'monotonicMs' | 'idleMs'>;
  readonly #samples: number[] = [];
  #syncStartedAtMs: number | undefined;

  constructor(clock: Pick<Clock, 'monotonicMs' | 'idleMs'>) {
    this.#clock = clock;
  }

  begin(): void {
    this.#syncStartedAtMs = this.#nowMs();
  }

  end(): void {
    if (this.#samples.push(this.#currentSyncElapsedMs()) > LATENCY_SAMPLE_COUNT) this.#samples.shift();
    this.#syncStartedAtMs = undefined;
  }

  /** The median of the last few syncs, or undefined before the first. */
  get medianMs(): number | undefined {
    const runningMs = this.#currentSyncElapsedMs();
    const sorted = this.#samples.toSorted((a, b) => a - b);
    const medianMs = sorted[(sorted.length - 1) >> 1];
    return runningMs >= STUCK_SYNC_MS ? Math.max(runningMs, medianMs ?? 0) : medianMs;
  }

  /**
   * Returns whether the disk is slow compared with the latencies of the other members. Several syncs in a row must be
   * slow, because single ones often are on a busy machine.
   */
  isSlow(othersMs: readonly number[]): boolean {
    const runningMs = this.#currentSyncElapsedMs();
    const fastestMs = this.#samples.length < SLOW_IN_A_ROW ? 0 : Math.min(...this.#samples.slice(-SLOW_IN_A_ROW));
    return isMuchSlower(runningMs >= STUCK_SYNC_MS ? runningMs : fastestMs, medianLatency(othersMs));
  }

  /**
   * Returns whether the caller should sync only to take another sample. Without that, a log with few writes would take
   * long to show that its disk is slow, or that it has recovered.
   */
  needsProbe(othersMs: readonly number[]): boolean {
    if (this.#syncStartedAtMs !== undefined) return false;
    return this.isSlow(othersMs) || isMuchSlower(this.#samples.at(-1), medianLatency(othersMs));
  }

  #currentSyncElapsedMs(): number {
    return this.#syncStartedAtMs === undefined ? 0 : this.#nowMs() - this.#syncStartedAtMs;
  }

  #nowMs(): number {
    return this.#clock.idleMs?.() ?? this.#clock.monotonicMs();
  }
}

export function isMuchSlower(ownMs: number | undefined, otherMs: number | undefined): boolean {
  return ownMs !== undefined && otherMs !== undefined && ownMs >= SLOW_SYNC_MS && ownMs >= SLOW_FACTOR * otherMs;
}

/** Returns the upper median, so that a slow disk is slower than most of the others. */
export function medianLatency(latenciesMs: readonly number[]): number | undefined {
  return latenciesMs.toSorted((a, b) => a - b)[latenciesMs.length >> 1];
}

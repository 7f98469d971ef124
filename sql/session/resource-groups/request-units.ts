/**
 * The cost of statements in TiDB's request units (RU). One RU is 3 ms of CPU, 64 KB read or 1 KB written. In addition,
 * each reading statement costs 1/8 RU and each commit 1 RU.
 */

const CPU_MS_PER_UNIT = 3;
const READ_BYTES_PER_UNIT = 64 * 1024;
const WRITTEN_BYTES_PER_UNIT = 1024;
const UNITS_PER_READ = 1 / 8;
const UNITS_PER_COMMIT = 1;

export function unitsOfCpu(ms: number): number {
  return ms / CPU_MS_PER_UNIT;
}

export function unitsOfRead(bytes: number): number {
  return bytes === 0 ? 0 : UNITS_PER_READ + bytes / READ_BYTES_PER_UNIT;
}

export function unitsOfCommit(bytes: number): number {
  return bytes === 0 ? 0 : UNITS_PER_COMMIT + bytes / WRITTEN_BYTES_PER_UNIT;
}

/**
 * A token bucket that holds up to one second of a group's quota. It can be overdrawn, and later statements then wait
 * until it refills.
 */
export class TokenBucket {
  #rate = Number.POSITIVE_INFINITY;
  #tokens = 0;
  #lastRefillMs = 0;

  /** Sets the rate in request units per second. */
  setRate(rate: number, nowMs: number): void {
    if (rate === this.#rate) return;
    this.#refillTokens(nowMs);
    if (this.#rate === Number.POSITIVE_INFINITY) this.#tokens = rate;
    this.#rate = rate;
    this.#tokens = Math.min(this.#tokens, rate);
  }

  #refillTokens(nowMs: number): void {
    if (this.#rate !== Number.POSITIVE_INFINITY) {
      this.#tokens = Math.min(this.#rate, this.#tokens + ((nowMs - this.#lastRefillMs) / 1000) * this.#rate);
    }
    this.#lastRefillMs = nowMs;
  }

  take(units: number): void {
    if (this.#rate !== Number.POSITIVE_INFINITY) this.#tokens -= units;
  }

  /** Returns the time until the bucket has tokens again, or 0 if it has some. */
  msUntilAvailable(nowMs: number): number {
    if (this.#rate === Number.POSITIVE_INFINITY) return 0;
    this.#refillTokens(nowMs);
    return this.#tokens > 0 ? 0 : Math.max(1, (-this.#tokens / this.#rate) * 1000);
  }
}

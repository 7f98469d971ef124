/**
 * What statements take, in TiDB's request units: 3 ms of CPU are one, as are 64 KB that were read and 1 KB that was written; each
 * statement that reads takes an eighth of one beside, and each commit one.
 */

const MS_PER_UNIT = 3;
const READ_BYTES_PER_UNIT = 64 * 1024;
const WRITTEN_BYTES_PER_UNIT = 1024;
const UNITS_PER_READ = 1 / 8;
const UNITS_PER_COMMIT = 1;

export function unitsOfCpu(ms: number): number {
  return ms / MS_PER_UNIT;
}

export function unitsOfRead(bytes: number): number {
  return bytes === 0 ? 0 : UNITS_PER_READ + bytes / READ_BYTES_PER_UNIT;
}

export function unitsOfCommit(bytes: number): number {
  return bytes === 0 ? 0 : UNITS_PER_COMMIT + bytes / WRITTEN_BYTES_PER_UNIT;
}

/** Fills with a group's units, a second's worth at most. What was taken may be more than there was: then others wait for it. */
export class TokenBucket {
  #rate = Number.POSITIVE_INFINITY;
  #tokens = 0;
  #filledMs = 0;

  /** Units a second. */
  setRate(rate: number, nowMs: number): void {
    if (rate === this.#rate) return;
    this.#fill(nowMs);
    if (this.#rate === Number.POSITIVE_INFINITY) this.#tokens = rate;
    this.#rate = rate;
    this.#tokens = Math.min(this.#tokens, rate);
  }

  #fill(nowMs: number): void {
    if (this.#rate !== Number.POSITIVE_INFINITY) {
      this.#tokens = Math.min(this.#rate, this.#tokens + ((nowMs - this.#filledMs) / 1000) * this.#rate);
    }
    this.#filledMs = nowMs;
  }

  take(units: number): void {
    if (this.#rate !== Number.POSITIVE_INFINITY) this.#tokens -= units;
  }

  /** Until there is something in it again; 0 when there is. */
  emptyForMs(nowMs: number): number {
    if (this.#rate === Number.POSITIVE_INFINITY) return 0;
    this.#fill(nowMs);
    return this.#tokens > 0 ? 0 : Math.max(1, (-this.#tokens / this.#rate) * 1000);
  }
}

/**
 * Turns periodic observations of a fault into a state that does not flap. The state begins when the fault has lasted for
 * the onset time, and ends when it has been absent for the hold time. The hold time doubles with each early relapse.
 */

const FIRST_HOLD_MS = 5000;
const MAX_HOLD_MS = 120_000;
/** A fault that returns within this time after the state has ended is a relapse. */
const RELAPSE_MS = 60_000;

export class Hysteresis {
  readonly #onsetMs: number;
  #holdMs = FIRST_HOLD_MS;
  #isOn = false;
  /** Since when the observations have contradicted the state. */
  #contradictedAtMs: number | undefined;
  #endedAtMs = Number.NEGATIVE_INFINITY;

  constructor(onsetMs: number) {
    this.#onsetMs = onsetMs;
  }

  get isOn(): boolean {
    return this.#isOn;
  }

  /** Records an observation at a monotonic time, and returns the state. */
  observe(isFaulty: boolean, nowMs: number): boolean {
    if (isFaulty === this.#isOn) {
      this.#contradictedAtMs = undefined;
      return this.#isOn;
    }
    this.#contradictedAtMs ??= nowMs;
    if (nowMs - this.#contradictedAtMs < (isFaulty ? this.#onsetMs : this.#holdMs)) return this.#isOn;
    this.#contradictedAtMs = undefined;
    this.#isOn = isFaulty;
    if (!isFaulty) this.#endedAtMs = nowMs;
    else this.#holdMs = nowMs - this.#endedAtMs < RELAPSE_MS ? Math.min(2 * this.#holdMs, MAX_HOLD_MS) : FIRST_HOLD_MS;
    return this.#isOn;
  }
}

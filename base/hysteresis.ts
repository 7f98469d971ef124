/**
 * Turns periodic observations of a fault into a state that does not flap. The state begins when the fault has lasted for
 * the onset time, and ends when it has been absent for the hold time. The hold time doubles with each early relapse.
 */

const INITIAL_OFF_DELAY_MS = 5000;
const MAX_OFF_DELAY_MS = 120_000;
/** A fault that returns within this time after the state has ended is a relapse. */
const FLAPPING_WINDOW_MS = 60_000;

export class Hysteresis {
  readonly #turnOnDelayMs: number;
  #turnOffDelayMs = INITIAL_OFF_DELAY_MS;
  #isOn = false;
  /** Since when the observations have contradicted the state. */
  #inputDiffersSinceMs: number | undefined;
  #endedAtMs = Number.NEGATIVE_INFINITY;

  constructor(onsetMs: number) {
    this.#turnOnDelayMs = onsetMs;
  }

  get isOn(): boolean {
    return this.#isOn;
  }

  /** Records an observation at a monotonic time, and returns the state. */
  observe(isFaulty: boolean, nowMs: number): boolean {
    if (isFaulty === this.#isOn) {
      this.#inputDiffersSinceMs = undefined;
      return this.#isOn;
    }
    this.#inputDiffersSinceMs ??= nowMs;
    if (nowMs - this.#inputDiffersSinceMs < (isFaulty ? this.#turnOnDelayMs : this.#turnOffDelayMs)) return this.#isOn;
    this.#inputDiffersSinceMs = undefined;
    this.#isOn = isFaulty;
    if (!isFaulty) this.#endedAtMs = nowMs;
    else
      this.#turnOffDelayMs =
        nowMs - this.#endedAtMs < FLAPPING_WINDOW_MS
          ? Math.min(2 * this.#turnOffDelayMs, MAX_OFF_DELAY_MS)
          : INITIAL_OFF_DELAY_MS;
    return this.#isOn;
  }
}

/**
 * Fits a run of suites into its time limit. Machines differ in speed by more than a factor of two, so the suites that
 * have ended predict how long the others take, and those that are `shortenable` run only a part if necessary.
 */

export const AT_ONCE = 2;
export const MINUTE_MS = 60_000;
/** The CI run stops itself at this time, before it would be killed, so that it can still report what failed. */
export const CI_LIMIT_MS = 44.5 * MINUTE_MS;
/** The default of a suite's `setupMinutes`: the time that it needs whatever its size, as for starting its servers. */
const SETUP_MINUTES = 0.25;
/** An earlier suite has priority over the later ones, as long as one in this many of their cases can run. */
const RESERVED_STEP = 12;
/**
 * The time that stays free at the end: a sample may happen to contain the longest cases, and the machine may slow down
 * during the longest suite.
 */
const MARGIN_MINUTES = 2;
const MARGIN_OF_LONGEST = 0.5;

/**
 * Returns a suite that may be shortened. `withStep(N)` returns the suite with an Nth of its cases, rounds or statements.
 * `maxStep` must leave it something to run.
 */
export function shortenable(maxStep, withStep) {
  return { ...withStep(1), maxStep, withStep };
}

/** Returns the budget of a suite that is shortened by `step`, or as far as it can be. */
function minutesOf({ minutes, setupMinutes = SETUP_MINUTES, maxStep = 1 }, step) {
  return setupMinutes + (minutes - setupMinutes) / Math.min(step, maxStep);
}

/** Returns the part of the whole run's time that the suite takes, in minutes. */
function shareOf(suite, step) {
  return minutesOf(suite, step) / (suite.alone ? 1 : AT_ONCE);
}

export class Pace {
  #budgetMinutes = 0;
  #tookMs = 0;

  /** Records a suite that has ended. */
  record({ minutes }, tookMs) {
    this.#budgetMinutes += minutes;
    this.#tookMs += tookMs;
  }

  /** Returns the longest form of the suite that leaves time for the `later` ones. */
  fit(suite, later, leftMs) {
    const msPerMinute = this.#budgetMinutes === 0 ? MINUTE_MS : this.#tookMs / this.#budgetMinutes;
    const fits = (step) => {
      const shares = [shareOf(suite, step), ...later.map((other) => shareOf(other, Math.max(step, RESERVED_STEP)))];
      const margin = MARGIN_MINUTES + MARGIN_OF_LONGEST * Math.max(...shares);
      return shares.reduce((sum, share) => sum + share, margin) * msPerMinute <= leftMs;
    };
    let step = 1;
    while (step < (suite.maxStep ?? 1) && !fits(step)) step++;
    if (step === 1) return suite;
    return { ...suite.withStep(step), name: `${suite.name}-1-in-${step}`, minutes: minutesOf(suite, step) };
  }
}

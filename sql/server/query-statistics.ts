/**
 * What the queries of all clients took, and which errors they were answered. Counting is a few additions per query; whoever
 * wants to know reads the figures now and then.
 */

/** Upper ends of the classes of durations. */
const BOUNDS_MS: readonly number[] = [
  0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10_000, 30_000,
];

export class QueryFigures {
  static readonly boundsSeconds: readonly number[] = BOUNDS_MS.map((bound) => bound / 1000);
  /** Queries per class; the last takes what is longer than every bound. */
  readonly counts = new Float64Array(BOUNDS_MS.length + 1);
  totalMs = 0;
  /** By MySQL's number. */
  readonly errors = new Map<number, number>();

  answered(tookMs: number): void {
    let at = 0;
    while (tookMs > BOUNDS_MS[at]!) at++;
    this.counts[at]!++;
    this.totalMs += tookMs;
  }

  failed(errno: number): void {
    this.errors.set(errno, (this.errors.get(errno) ?? 0) + 1);
  }
}

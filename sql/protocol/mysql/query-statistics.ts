/**
 * The query latency histogram and error counts of all clients. Recording a query costs a few additions, and the metrics
 * are read periodically.
 */

/** The upper bounds of the histogram buckets. */
const LATENCY_BUCKET_BOUNDS_MS: readonly number[] = [
  0.25, 0.5, 1, 2.5, 5, 10, 25, 50, 100, 250, 500, 1000, 2500, 5000, 10_000, 30_000,
];

export class QueryStatistics {
  static readonly boundsSeconds: readonly number[] = LATENCY_BUCKET_BOUNDS_MS.map((bound) => bound / 1000);
  /** The number of queries per bucket. The last bucket counts those above every bound. */
  readonly counts = new Float64Array(LATENCY_BUCKET_BOUNDS_MS.length + 1);
  totalMs = 0;
  /** Counts by MySQL error number. */
  readonly errors = new Map<number, number>();

  recordLatency(tookMs: number): void {
    let at = 0;
    while (tookMs > LATENCY_BUCKET_BOUNDS_MS[at]!) at++;
    this.counts[at]!++;
    this.totalMs += tookMs;
  }

  recordError(errno: number): void {
    this.errors.set(errno, (this.errors.get(errno) ?? 0) + 1);
  }
}

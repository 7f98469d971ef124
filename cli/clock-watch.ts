/**
 * Periodically measures how far the timestamps of the timestamp oracle (TSO) differ from the wall clock, and reports
 * the difference in the log and as a metric.
 */

import { type Logger, type Metrics, PeriodicTask, type Timers } from '../base/index.ts';
import { MAX_SKEW_MS } from '../pd/index.ts';
import type { ClockSkew } from '../sql/index.ts';
import { exportMetric } from './status/metric-definitions.ts';

const INTERVAL_MS = 5000;

export interface ClockWatchOptions {
  readonly timers: Timers;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly skew: ClockSkew;
  /** Takes a sample for `skew`. */
  readonly sample: () => Promise<unknown>;
}

export function watchClock({ timers, logger, metrics, skew, sample }: ClockWatchOptions): PeriodicTask {
  exportMetric(metrics, 'shoal_clock_skew_seconds', () => skew.skewMs / 1000);
  let wasSkewed = false;
  const report = (): void => {
    const isSkewed = Math.abs(skew.skewMs) > MAX_SKEW_MS;
    if (isSkewed && !wasSkewed) {
      logger.warn(
        { skewSeconds: Math.round(skew.skewMs / 1000) },
        skew.largeSkewMs === 0
          ? 'the clock of this machine is wrong; the time of PD is used until it is corrected'
          : 'PD timestamps differ from the clock of this machine; a restore to a time in this period of clock skew will be refused',
      );
    } else if (wasSkewed && !isSkewed) logger.info('PD timestamps agree with the clock of this machine again');
    wasSkewed = isSkewed;
  };
  // While PD is unreachable there is nothing to measure. The health check reports that condition.
  const rounds = new PeriodicTask({
    timers,
    intervalMs: INTERVAL_MS,
    round: async () => void (await sample().finally(report)),
  });
  rounds.startNow();
  return rounds;
}

/** Exports the problems that PD sees as the metric `shoal_health_problems`. */

import type { Metrics } from '../../base/index.ts';
import { type ClusterHealth, PD_CONDITIONS } from '../../pd/index.ts';
import { exportMetric } from './metric-definitions.ts';

/** `health` returns undefined on a PD follower. A condition that does not occur has one series with the value 0. */
export function registerHealthMetric(metrics: Metrics, health: () => Promise<ClusterHealth | undefined>): void {
  exportMetric(metrics, 'shoal_health_problems', async () => {
    const problems = (await health())?.problems ?? [];
    return PD_CONDITIONS.flatMap((condition) => {
      const stores = new Set(
        problems.flatMap((one) => (one.condition === condition ? [String(one.storeId ?? '')] : [])),
      );
      if (stores.size === 0) return [{ labels: { condition, store: '' }, value: 0 }];
      return [...stores].map((store) => ({ labels: { condition, store }, value: 1 }));
    });
  });
}

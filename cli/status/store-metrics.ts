/** Registers the Prometheus metrics of a store. */

import type { Metrics } from '../../base/index.ts';
import type { Store } from '../../tikv-lite/index.ts';
import { exportMetric } from './metric-definitions.ts';

export function registerStoreMetrics(metrics: Metrics, store: Store): void {
  exportMetric(metrics, 'shoal_raft_log_bytes', () => store.statistics.logBytes);
  exportMetric(metrics, 'shoal_raft_log_writes', () => store.statistics.logWrites);
  exportMetric(metrics, 'shoal_raft_log_sync_seconds', () => (store.health.syncMs ?? Number.NaN) / 1000);
  exportMetric(metrics, 'shoal_raft_applied_entries', () => store.statistics.appliedEntries);
  exportMetric(metrics, 'shoal_store_regions', () => store.statistics.regions);
  exportMetric(metrics, 'shoal_store_proposal_bytes', () => store.statistics.proposals.bytes);
  exportMetric(metrics, 'shoal_store_refused_proposals', () => store.statistics.refusedProposals);
  exportMetric(metrics, 'shoal_store_slow_score', () => store.flow.slowScore);
  exportMetric(metrics, 'shoal_store_pending_bytes', () => store.statistics.enginePendingBytes);
}

/** Registers the Prometheus metrics of a store. */

import type { Metrics } from '../../base/index.ts';
import type { Store } from '../../tikv-lite/index.ts';
import { exportMetric, exportMetrics } from './metric-definitions.ts';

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
  registerEngineMetrics(metrics, store);
}

function labeled(values: Readonly<Record<string, number | undefined>>): ReadonlyMap<string, number> {
  return new Map(Object.entries(values).map(([label, value]) => [label, value ?? 0]));
}

/** An engine in memory reports zeros. */
function registerEngineMetrics(metrics: Metrics, { engine, flow, loop }: Store): void {
  const byLevel = (field: 'files' | 'bytes') => () =>
    new Map(engine.statistics?.levels.map((level, at) => [String(at), level[field]]));
  const byCache = (field: 'hits' | 'misses') => () =>
    labeled({ range: engine.statistics?.rangeCache?.[field], block: engine.statistics?.blockCache[field] });
  exportMetrics(metrics, {
    shoal_engine_level_files: byLevel('files'),
    shoal_engine_level_bytes: byLevel('bytes'),
    shoal_engine_compaction_debt: () => engine.statistics?.compactionDebt ?? 0,
    shoal_engine_written_bytes: () =>
      labeled({ flush: engine.statistics?.flushedBytes, compaction: engine.statistics?.compactedBytes }),
    shoal_engine_write_delay_seconds: () =>
      labeled({ throttled: loop.throttle.throttledMs / 1000, stalled: flow.stalledMs / 1000 }),
    shoal_engine_reads: () => engine.statistics?.reads ?? 0,
    shoal_engine_read_seconds: () => (engine.statistics?.readMs ?? 0) / 1000,
    shoal_engine_cache_hits: byCache('hits'),
    shoal_engine_cache_misses: byCache('misses'),
  });
}

/** Turns the metrics of a storage engine into the ratios that the dashboard shows. */

import type { Metrics } from '../../base/index.ts';
import type { Sample } from '../../dashboard/index.ts';
import type { MetricName } from './metric-definitions.ts';

const SAMPLED = ['level_bytes', 'write_delay_seconds', 'reads', 'read_seconds', 'cache_hits', 'cache_misses'] as const;

/** The values of each metric by label. A metric without labels has the label ''. */
export type EngineCounters = ReadonlyMap<(typeof SAMPLED)[number], ReadonlyMap<string | number, number>>;

export async function readEngineCounters(metrics: Metrics | undefined): Promise<EngineCounters> {
  const counters = new Map<(typeof SAMPLED)[number], ReadonlyMap<string | number, number>>();
  for (const name of SAMPLED) {
    const value = await metrics?.read(`shoal_engine_${name}` satisfies MetricName);
    if (typeof value === 'number') counters.set(name, new Map([['', value]]));
    else if (value !== undefined && 'size' in value) counters.set(name, value);
  }
  return counters;
}

/** Returns undefined for a process without an engine on disk. */
export function engineSample(
  from: EngineCounters | undefined,
  to: EngineCounters | undefined,
  intervalMs: number,
): Sample['engine'] {
  const levelBytes = [...(to?.get('level_bytes')?.values() ?? [])];
  if (levelBytes.length === 0) return undefined;
  const increase = (name: (typeof SAMPLED)[number], label = ''): number =>
    (to?.get(name)?.get(label) ?? 0) - (from?.get(name)?.get(label) ?? 0);
  const ratio = (part: number, whole: number): number | undefined =>
    whole > 0 ? Number((part / whole).toPrecision(4)) : undefined;
  const hitShare = (cache: string): number | undefined =>
    ratio(increase('cache_hits', cache), increase('cache_hits', cache) + increase('cache_misses', cache));
  const delayedSeconds = Math.max(
    increase('write_delay_seconds', 'throttled'),
    increase('write_delay_seconds', 'stalled'),
  );
  return {
    levelBytes,
    delayedShare: Math.min(1, (1000 * delayedSeconds) / intervalMs),
    readSeconds: ratio(increase('read_seconds'), increase('reads')),
    rangeHitShare: hitShare('range'),
    blockHitShare: hitShare('block'),
  };
}

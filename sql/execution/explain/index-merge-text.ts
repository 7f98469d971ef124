/** The description of an index merge that all EXPLAIN formats share. */

import type { PhysicalPointGet, PhysicalScan } from '../../planning/plan/physical-plan.ts';

/** Returns the comma-separated index names, or undefined for any other access path. */
export function mergedIndexNames(plan: PhysicalScan | PhysicalPointGet): string | undefined {
  const merged = plan.kind === 'scan' ? plan.merged : undefined;
  return merged && [...new Set(merged.map(({ index }) => index?.name ?? 'PRIMARY'))].join();
}

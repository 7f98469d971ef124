/** What all forms of EXPLAIN say of an index merge. */

import type { PhysicalPointGet, PhysicalScan } from '../plan/physical-plan.ts';

/** Their names, with commas between; undefined for any other way to the rows. */
export function mergedKeys(plan: PhysicalScan | PhysicalPointGet): string | undefined {
  const merged = plan.kind === 'scan' ? plan.merged : undefined;
  return merged && [...new Set(merged.map(({ index }) => index?.name ?? 'PRIMARY'))].join();
}

/** The size and the traffic of a region, as the system tables and SHOW TABLE REGIONS report them. */

import { MEGABYTE } from '../../../base/index.ts';
import type { RegionStatus } from '../../../tikv-lite/index.ts';

/** A value is null if PD does not know it. */
export type RegionMetrics = Readonly<Record<'writtenBytes' | 'readBytes' | 'sizeMb' | 'keys', number | null>>;

export function regionMetrics({ statistics, unknown }: RegionStatus): RegionMetrics {
  const hasTraffic = unknown !== 'size-and-traffic';
  return {
    writtenBytes: hasTraffic ? statistics.bytesWritten : null,
    readBytes: hasTraffic ? statistics.bytesRead : null,
    sizeMb: unknown === undefined ? Math.ceil(statistics.approximateBytes / MEGABYTE) : null,
    keys: unknown === undefined ? statistics.approximateKeys : null,
  };
}

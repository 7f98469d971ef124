/** Read and write flow statistics for store heartbeats: the totals since the last heartbeat, and the hot regions. */

import { type Clock, SECOND_MS } from '../../base/index.ts';
import {
  loadOfRead,
  loadOfWrite,
  type ReadWriteTraffic,
  type RegionTraffic,
  type StoreTraffic,
} from '../../pd/index.ts';
import { independentBoundaries, withAlignedMiddle } from '../raftstore/load-boundaries.ts';
import { loadQuantileKeys, writesSpanningSplit } from '../raftstore/load-sampler.ts';
import type { RegionAdmin, SampledFlow } from '../raftstore/region-kv.ts';

/** As in TiKV, a region below these rates per second is not reported. */
const HOT_MIN_BYTES_READ = 8192;
const HOT_MIN_KEYS_READ = 128;
const HOT_MIN_BYTES_WRITTEN = 1024;
const HOT_MIN_KEYS_WRITTEN = 32;
/** The maximum number of regions in one heartbeat. */
const MAX_REPORTED_REGIONS = 1000;
/** The number of regions, from the busiest, for which a heartbeat has the keys of a load-based split. */
const MAX_SPLITTABLE_REGIONS = 8;

const NO_WRITES = { bytesWritten: 0, keysWritten: 0, writeRequests: 0 };

/** Receives, at each store heartbeat, the flow of the store's leaders and the local reads of its followers. */
export type FlowListener = (regions: readonly SampledFlow[], intervalMs: number) => void;

export class StoreFlowMeter {
  readonly #clock: Clock;
  readonly #listener: FlowListener | undefined;
  #lastSampleAtMs: number;

  constructor(clock: Clock, listener?: FlowListener) {
    this.#clock = clock;
    this.#listener = listener;
    this.#lastSampleAtMs = clock.monotonicMs();
  }

  /** Returns and resets the flow of the regions led here. Other regions are reported by their leaders. */
  take(regions: Iterable<RegionAdmin>): StoreTraffic {
    const nowMs = this.#clock.monotonicMs();
    const intervalMs = Math.max(1, nowMs - this.#lastSampleAtMs);
    this.#lastSampleAtMs = nowMs;
    const total = { bytesRead: 0, keysRead: 0, readRequests: 0, bytesWritten: 0, keysWritten: 0, writeRequests: 0 };
    const busy: (SampledFlow & Pick<RegionTraffic, 'regionId'>)[] = [];
    const active: SampledFlow[] = [];
    for (const region of regions) {
      const sampled = region.statistics.takeFlow();
      if (sampled === undefined) continue;
      if (!region.isLeader) {
        if (sampled.flow.readRequests > 0) active.push({ ...sampled, flow: { ...sampled.flow, ...NO_WRITES } });
        continue;
      }
      active.push(sampled);
      const { flow } = sampled;
      total.bytesRead += flow.bytesRead;
      total.keysRead += flow.keysRead;
      total.readRequests += flow.readRequests;
      total.bytesWritten += flow.bytesWritten;
      total.keysWritten += flow.keysWritten;
      total.writeRequests += flow.writeRequests;
      if (isHot(flow, intervalMs / SECOND_MS)) busy.push({ regionId: region.regionId, ...sampled });
    }
    this.#listener?.(active, intervalMs);
    busy.sort((a, b) => loadOf(b.flow) - loadOf(a.flow));
    const reported = busy.slice(0, MAX_REPORTED_REGIONS).map(({ regionId, flow, samples }, rank): RegionTraffic => {
      if (rank >= MAX_SPLITTABLE_REGIONS) return { regionId, ...flow };
      const loadKeys = withAlignedMiddle(loadQuantileKeys(samples), samples);
      const middle = loadKeys[loadKeys.length >> 1];
      if (middle === undefined) return { regionId, ...flow };
      const spanningWrites = writesSpanningSplit(samples, middle);
      return { regionId, ...flow, loadKeys, spanningWrites, boundaries: independentBoundaries(samples) };
    });
    return { intervalMs, total, regions: reported };
  }
}

function loadOf(flow: ReadWriteTraffic): number {
  const { readRequests, keysRead, bytesRead, writeRequests, keysWritten, bytesWritten } = flow;
  return loadOfRead(readRequests, keysRead, bytesRead) + loadOfWrite(writeRequests, keysWritten, bytesWritten);
}

function isHot(flow: ReadWriteTraffic, seconds: number): boolean {
  const isRead =
    flow.bytesRead >= HOT_MIN_BYTES_READ * seconds ||
    Math.max(flow.keysRead, flow.readRequests) >= HOT_MIN_KEYS_READ * seconds;
  const isWritten =
    flow.bytesWritten >= HOT_MIN_BYTES_WRITTEN * seconds ||
    Math.max(flow.keysWritten, flow.writeRequests) >= HOT_MIN_KEYS_WRITTEN * seconds;
  return isRead || isWritten;
}

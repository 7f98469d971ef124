/** Converts the configuration into the settings of PD and the store, for both a cluster and a single-process server. */

import { MEGABYTE, SECOND_MS } from '../base/index.ts';
import type { ScheduleConfig } from '../pd/index.ts';
import { storeMemoryOptions } from '../tikv-lite/index.ts';
import type { ProcessContext } from './assembly/process.ts';
import type { Config } from './config.ts';

export function scheduleOf({ pd }: Config): Partial<ScheduleConfig> {
  return {
    maxStoreDownMs: pd['max-store-down-s'] * SECOND_MS,
    mergeScheduleLimit: pd['merge-schedule-limit'],
    maxMergeRegionBytes: pd['max-merge-region-mb'] * MEGABYTE,
    maxMergeRegionKeys: pd['max-merge-region-keys'],
    splitMergeIntervalMs: pd['split-merge-interval-s'] * SECOND_MS,
    clockSlewPercent: pd['clock-slew-percent'],
  };
}

export function storeOptionsOf({ config: { store }, memory, log }: ProcessContext) {
  return {
    ...storeMemoryOptions(memory),
    splitLimits: {
      splitBytes: store['region-split-mb'] * MEGABYTE,
      splitKeys: store['region-split-keys'],
      secondsPerSizeCheck: store['split-check-interval-s'],
    },
    shortcuts: store.shortcuts === 'on',
    regionHeartbeatSeconds: store['pd-heartbeat-interval-s'],
    logger: log,
  };
}

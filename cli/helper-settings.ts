/**
 * Derives the settings of the helper processes, which run expensive queries and hold columnar replicas, from the
 * configuration and the memory budget.
 */

import { fileURLToPath } from 'node:url';
import { MEGABYTE, realProcesses } from '../base/index.ts';
import type { ColumnarSettings, HelperSettings } from '../sql/index.ts';
import type { ChangeFeed } from '../tikv-lite/index.ts';
import type { ProcessContext } from './assembly/process.ts';

const QUERY_WORKER_SCRIPT = fileURLToPath(new URL('./helper.js', import.meta.url));
export const SQL_THREAD_SCRIPT: string = fileURLToPath(new URL('./sql-thread.js', import.meta.url));

/** Returns the settings of the process that holds columnar replicas, or undefined if they are disabled. */
export function columnarSettings(
  { config: { columnar }, memory: { plan }, log }: ProcessContext,
  temporaryDirectory: string,
  { feed, copiesDirectory }: { readonly feed?: ChangeFeed | undefined; readonly copiesDirectory?: string | undefined },
): ColumnarSettings | undefined {
  if (columnar.mode === 'off' || feed === undefined) return undefined;
  const copiesMegabytes = plan.parts.columnarData;
  const automaticMegabytes = columnar['auto-memory-mb'] || Math.floor(copiesMegabytes / 2);
  return {
    feed,
    processes: realProcesses,
    script: QUERY_WORKER_SCRIPT,
    heapMegabytes: plan.columnarHeapMb,
    copiesMegabytes,
    threads: columnar.threads,
    automatic: columnar.auto
      ? {
          memoryBytes: automaticMegabytes * MEGABYTE,
          diskBytes: (columnar['auto-disk-mb'] || automaticMegabytes) * MEGABYTE,
        }
      : undefined,
    onAutomatic: (table, hasCopy, reason) =>
      log.info({ table, reason }, `${hasCopy ? 'added' : 'dropped'} an automatic columnar replica`),
    temporaryDirectory,
    directory: copiesDirectory,
    onFailure: (table, reason) => log.warn({ table, reason }, 'a columnar replica failed; rebuilding it'),
  };
}

/** Returns undefined if helper processes are disabled. */
export function queryWorkerSettings(
  { config: { helper }, memory, log }: ProcessContext,
  temporaryDirectory: string,
  turns?: HelperSettings['turns'],
): HelperSettings | undefined {
  const { helpers } = memory.plan;
  if (helper.mode === 'off') return undefined;
  return {
    processes: realProcesses,
    script: QUERY_WORKER_SCRIPT,
    heapMegabytes: helpers.heapMb,
    extra: { count: helpers.extraCount, heapMegabytes: helpers.extraHeapMb },
    takesHeavyQueries: helpers.takesHeavyQueries,
    turns,
    isForced: helper.mode === 'all',
    temporaryDirectory,
    isMemoryShort: () => memory.isNearlyUsedUp(),
    onDeath: (reason) => log.warn({ reason }, 'a helper process ended unexpectedly'),
  };
}

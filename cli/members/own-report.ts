/**
 * Builds this process's report for the CLUSTER_* tables of information_schema: its configuration and its CPU and memory
 * usage.
 */

import { cpus, freemem, loadavg, totalmem } from 'node:os';
import { type MemoryBudget, version } from '../../base/index.ts';
import type { ReportProviders } from '../../dashboard/index.ts';
import type { DetailRequest, LoadMetric, MemberReport } from '../../sql/index.ts';
import type { Config } from '../config.ts';

export interface LocalClusterMember extends Pick<MemberReport, 'type' | 'instance' | 'statusAddress'> {
  readonly config: Config;
  readonly memory: MemoryBudget;
  /** The sections of the configuration that the process uses. */
  readonly tables: readonly (keyof Config)[];
  /** The details that the process can add to its report, by topic. */
  readonly topics: ReportProviders;
  /** Another role reports the CPU and memory of this process. */
  readonly sharesProcess?: boolean;
}

const startedAtMs = Date.now() - Math.round(process.uptime() * 1000);

export async function localMemberReport(
  { config, memory, tables, topics, sharesProcess = false, ...place }: LocalClusterMember,
  request: DetailRequest | undefined,
): Promise<MemberReport> {
  const isKnown = request !== undefined && Object.hasOwn(topics, request.topic);
  const details = isKnown ? await topics[request.topic]?.(request.sinceMs, request.argument) : undefined;
  return {
    ...place,
    version,
    startedAtMs,
    config: flattenConfig(config, tables),
    load: sharesProcess ? [] : loadMetricsOf(memory),
    details,
  };
}

/**
 * Flattens the configuration into keys such as `store.range-cache-mb`. The join token, which is its only secret, is
 * left out.
 */
function flattenConfig(config: Config, tables: readonly (keyof Config)[]): Readonly<Record<string, string>> {
  const entries = tables.flatMap((table) =>
    Object.entries(config[table])
      .filter(([key]) => `${table}.${key}` !== 'security.token')
      .map(([key, value]): [string, string] => [
        `${table}.${key}`,
        typeof value === 'object' ? JSON.stringify(value) : String(value),
      ]),
  );
  return Object.fromEntries(entries);
}

function loadMetricsOf(memory: MemoryBudget): readonly LoadMetric[] {
  const figures = (device: string, deviceName: string, values: Readonly<Record<string, number>>): LoadMetric[] =>
    Object.entries(values).map(([name, value]) => ({ device, deviceName, name, value: String(value) }));
  const [load1 = 0, load5 = 0, load15 = 0] = loadavg();
  const [total, free] = [totalmem(), freemem()];
  const { rss, heapUsed, heapTotal } = process.memoryUsage();
  const { user, system } = process.cpuUsage();
  return [
    ...figures('cpu', 'cpu', { 'logical-cores': cpus().length, load1, load5, load15 }),
    ...figures('memory', 'virtual', { total, used: total - free, free, 'used-percent': 1 - free / total }),
    ...figures('memory', 'budget', { 'limit-bytes': memory.totalBytes }),
    ...memory
      .usage()
      .flatMap(({ part, usedBytes, limitBytes }) =>
        figures('memory', part, { 'used-bytes': usedBytes, 'limit-bytes': limitBytes }),
      ),
    ...figures('process', String(process.pid), {
      'cpu-seconds': (user + system) / 1e6,
      'resident-bytes': rss,
      'heap-bytes': heapTotal,
      'heap-used-bytes': heapUsed,
    }),
  ];
}

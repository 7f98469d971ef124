/** Prometheus metrics that every process exports: memory, free disk space and certificate expiry. */

import { X509Certificate } from 'node:crypto';
import { type Disk, type MemoryBudget, type Metrics, recoverWith } from '../../base/index.ts';
import { exportMetric } from './metric-definitions.ts';

export function registerMemory(metrics: Metrics, memory: MemoryBudget): void {
  const byPart = (field: 'usedBytes' | 'limitBytes') => () =>
    new Map(memory.usage().map((use) => [use.part, use[field]]));
  exportMetric(metrics, 'shoal_memory_budget_bytes', () => memory.totalBytes);
  exportMetric(metrics, 'shoal_memory_used_bytes', byPart('usedBytes'));
  exportMetric(metrics, 'shoal_memory_limit_bytes', byPart('limitBytes'));
}

export function registerDisk(metrics: Metrics, disk: Disk, directory: string): void {
  exportMetric(metrics, 'shoal_disk_free_bytes', () =>
    // If even this call fails, other alerts will report the disk.
    disk.freeBytes(directory).catch(recoverWith(() => Number.NaN)),
  );
  exportMetric(
    metrics,
    'shoal_disk_capacity_bytes',
    () => disk.totalBytes?.(directory).catch(recoverWith(() => Number.NaN)) ?? Number.NaN,
  );
}

type Pem = string | Uint8Array;

/**
 * `uses` maps each purpose to its certificate, if there is one. A replaced file shows only after the process has read
 * it.
 */
export function registerCertificates(
  metrics: Metrics,
  uses: Readonly<Record<string, (() => Pem | Promise<Pem>) | undefined>>,
): void {
  exportMetric(metrics, 'shoal_certificate_expires_seconds', async () => {
    const ends = new Map<string, number>();
    for (const [use, given] of Object.entries(uses)) {
      if (given === undefined) continue;
      const { validTo } = new X509Certificate(await given());
      ends.set(use, Date.parse(validTo) / 1000);
    }
    return ends;
  });
}

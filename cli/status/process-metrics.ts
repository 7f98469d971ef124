/** Prometheus metrics that every process exports: memory, free disk space and certificate expiry. */

import { X509Certificate } from 'node:crypto';
import { type Metrics, recoverWith } from '../../base/index.ts';
import type { ProcessContext } from '../run-role.ts';
import { exportMetric, exportMetrics } from './metric-definitions.ts';

type Pem = string | Uint8Array;

/**
 * `certificates` maps each purpose to its certificate, if there is one. A replaced file shows only after the process has read
 * it.
 */
export function registerProcessMetrics(
  metrics: Metrics,
  { env: { disk }, memory }: ProcessContext,
  directory: string,
  certificates: Readonly<Record<string, (() => Pem | Promise<Pem>) | undefined>>,
): void {
  // If even these calls fail, other alerts will report the disk.
  const unknown = recoverWith(() => Number.NaN);
  exportMetrics(metrics, {
    shoal_memory_budget_bytes: () => memory.totalBytes,
    shoal_memory_used_bytes: () => new Map(memory.usage().map(({ part, usedBytes }) => [part, usedBytes])),
    shoal_memory_limit_bytes: () => new Map(memory.usage().map(({ part, limitBytes }) => [part, limitBytes])),
    shoal_disk_free_bytes: () => disk.freeBytes(directory).catch(unknown),
    shoal_disk_capacity_bytes: () => disk.totalBytes?.(directory).catch(unknown) ?? Number.NaN,
  });
  exportMetric(metrics, 'shoal_certificate_expires_seconds', async () => {
    const ends = new Map<string, number>();
    for (const [use, given] of Object.entries(certificates)) {
      if (given === undefined) continue;
      const { validTo } = new X509Certificate(await given());
      ends.set(use, Date.parse(validTo) / 1000);
    }
    return ends;
  });
}

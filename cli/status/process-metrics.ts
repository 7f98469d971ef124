/** Prometheus metrics that every process exports: memory, free disk space and certificate expiry. */

import { X509Certificate } from 'node:crypto';
import { type Metrics, recoverWith } from '../../base/index.ts';
import type { RpcCertificates, RpcSecurity } from '../../base/rpc/index.ts';
import type { ProcessContext } from '../assembly/process.ts';
import { certificatesIn } from '../certificates/trust.ts';
import { exportMetric, exportMetrics } from './metric-definitions.ts';

type Pem = string | Uint8Array;
type Certificates = Readonly<Record<string, () => Pem | Promise<Pem>>>;

/** Returns the certificates for mutual TLS, or none if it is off. */
export function clusterCertificates(security: Pick<RpcSecurity, 'certificates'> | undefined): Certificates {
  if (security === undefined) return {};
  return { cluster: () => security.certificates.cert, ca: () => authorityOf(security.certificates) };
}

/** The CA file may hold several certificates. Of those that have signed the process's chain, the last to expire counts. */
function authorityOf({ ca, cert }: RpcCertificates): Pem {
  const chain = certificatesIn(cert);
  const issuers = certificatesIn(ca).filter((authority) => chain.some((one) => one.checkIssued(authority)));
  return issuers.sort((a, b) => Date.parse(b.validTo) - Date.parse(a.validTo))[0]?.toString() ?? ca;
}

/** `clients` returns the certificate for MySQL clients. A replaced file shows only after the process has read it. */
export function registerProcessMetrics(
  metrics: Metrics,
  { env: { disk }, memory }: ProcessContext,
  directory: string,
  { security, clients }: { readonly security: RpcSecurity | undefined; readonly clients?: () => Promise<Pem> },
): void {
  const certificates: Certificates = { ...(clients && { clients }), ...clusterCertificates(security) };
  // If even these calls fail, other alerts will report the disk.
  const unknown = recoverWith(() => Number.NaN);
  exportMetrics(metrics, {
    shoal_memory_budget_bytes: () => memory.totalBytes,
    shoal_memory_used_bytes: () => new Map(memory.usage().map(({ part, usedBytes }) => [part, usedBytes])),
    shoal_memory_limit_bytes: () => new Map(memory.usage().map(({ part, limitBytes }) => [part, limitBytes])),
    shoal_certificate_reload_failed: () => Number(security?.hasReloadFailed === true),
    shoal_disk_free_bytes: () => disk.freeBytes(directory).catch(unknown),
    shoal_disk_capacity_bytes: () => disk.totalBytes?.(directory).catch(unknown) ?? Number.NaN,
  });
  exportMetric(metrics, 'shoal_certificate_expires_seconds', async () => {
    const ends = new Map<string, number>();
    for (const [use, given] of Object.entries(certificates)) {
      const { validTo } = new X509Certificate(await given());
      ends.set(use, Date.parse(validTo) / 1000);
    }
    return ends;
  });
}

/** Opens the HTTP status port for a cluster role that has a data directory. */

import type { Disk, MemoryBudget, Opened } from '../../base/index.ts';
import type { IdentityGuard, RpcSecurity } from '../../base/rpc/index.ts';
import type { TlsStatus } from '../certificates/exposure.ts';
import { healthFailure } from '../status/health/health-check.ts';
import type { MetricHistory } from '../status/history/metric-history.ts';
import { exportMetric } from '../status/metric-definitions.ts';
import { registerCertificates, registerDisk, registerMemory } from '../status/process-metrics.ts';
import { type StatusServer, type StatusSource, startStatusServer } from '../status/status-server.ts';

/** A report does not wait longer for the health check, so that the process still counts as responding. */
const REPORT_LIMIT_MS = 500;

export interface RoleParts {
  readonly opened: Opened;
  readonly history: MetricHistory;
  readonly memory: MemoryBudget;
  readonly disk: Disk;
  readonly host: string;
  readonly settings: { readonly 'data-dir': string; readonly 'status-port': number };
  readonly security: RpcSecurity | undefined;
  readonly guard: IdentityGuard;
  readonly tlsStatus: TlsStatus;
}

/** Adds the metrics that all roles have to `source`, then records and serves it. */
export async function openRoleStatus(
  { opened, history, memory, disk, host, settings, security, guard, tlsStatus }: RoleParts,
  source: StatusSource,
): Promise<StatusServer> {
  registerDisk(source.metrics, disk, settings['data-dir']);
  registerMemory(source.metrics, memory);
  registerCertificates(source.metrics, { cluster: security && (() => security.certificates.cert) });
  exportMetric(source.metrics, 'shoal_foreign_cluster_requests', () => guard.foreignRequests);
  history.start(source.metrics, () => healthFailure(source, REPORT_LIMIT_MS, () => undefined));
  const status: StatusSource['status'] = () => ({ ...source.status(), ...tlsStatus });
  return opened.add(await startStatusServer({ host, port: settings['status-port'] }, { ...source, status }), (it) =>
    it.close(),
  );
}

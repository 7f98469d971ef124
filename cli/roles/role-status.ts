/** Opens the HTTP status port for a cluster role that has a data directory. */

import type { Disk, Opened } from '../../base/index.ts';
import type { RpcSecurity } from '../../base/rpc/index.ts';
import type { TlsStatus } from '../certificates/exposure.ts';
import type { MetricHistory } from '../status/history/metric-history.ts';
import { registerCertificates, registerDisk } from '../status/process-metrics.ts';
import { type StatusServer, type StatusSource, startStatusServer } from '../status/status-server.ts';

export interface RoleParts {
  readonly opened: Opened;
  readonly history: MetricHistory;
  readonly disk: Disk;
  readonly host: string;
  readonly settings: { readonly 'data-dir': string; readonly 'status-port': number };
  readonly security: RpcSecurity | undefined;
  readonly tlsStatus: TlsStatus;
}

/** Adds the metrics of the disk and the cluster certificate to `source`, then records and serves it. */
export async function openRoleStatus(
  { opened, history, disk, host, settings, security, tlsStatus }: RoleParts,
  source: StatusSource,
): Promise<StatusServer> {
  registerDisk(source.metrics, disk, settings['data-dir']);
  registerCertificates(source.metrics, { cluster: security && (() => security.certificates.cert) });
  history.start(source.metrics);
  const status: StatusSource['status'] = () => ({ ...source.status(), ...tlsStatus });
  return opened.add(await startStatusServer({ host, port: settings['status-port'] }, { ...source, status }), (it) =>
    it.close(),
  );
}

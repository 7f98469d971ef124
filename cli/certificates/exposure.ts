/** Warns about cluster traffic that leaves the machine without mutual TLS. */

import type { Logger } from '../../base/index.ts';

const REMEDY = 'Create certificates with `shoal cert`, and pass them with --ca, --cert and --key.';
const STAGED_REMEDY = 'Continue the rolling restarts until every process has --tls-mode require.';

export function isLoopback(host: string): boolean {
  return /^(127\.[\d.]+|::1|localhost)$/.test(host);
}

/** The part of `/status` that describes mutual TLS. */
export interface TlsStatus {
  readonly mutualTls: boolean;
  readonly warnings: readonly string[];
}

export interface NetworkExposure {
  readonly security: { readonly isRequired: boolean } | undefined;
  /** A gateway has no gRPC port, so what counts for it is where it connects to. */
  readonly verb: 'listens on' | 'connects to';
  readonly hosts: readonly string[];
}

/** Logs a warning if a host is beyond loopback and TLS is not required. */
export function checkExposure({ security, verb, hosts }: NetworkExposure, log: Logger): TlsStatus {
  const hasTls = security?.isRequired === true;
  const host = hosts.find((it) => !isLoopback(it));
  if (hasTls || host === undefined) return { mutualTls: hasTls, warnings: [] };
  const warning = `This process ${verb} ${host} without TLS: anyone who can reach the cluster's ports can read and change all data. ${security === undefined ? REMEDY : STAGED_REMEDY}`;
  log.warn(warning);
  return { mutualTls: false, warnings: [warning] };
}

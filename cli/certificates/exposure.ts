import type { Logger } from '../../base/index.ts';

const REMEDY = 'docs/operate/security.md explains how to secure a running cluster.';
const STAGED_REMEDY = 'Continue the rolling restarts until every process has --tls-mode require.';

export function isLoopback(host: string): boolean {
  return /^(127\.[\d.]+|::1|localhost)$/.test(host);
}

/** The part of `/status` that describes mutual TLS. */
export interface TlsStatus {
  readonly mutualTls: boolean;
  readonly warnings: readonly string[];
}

/** `subject` names the processes. `isStaged` means that they have certificates, but still accept plain connections. */
export function insecurityWarning(subject: string, isStaged: boolean): string {
  return `${subject} insecure: without TLS, anyone who can reach the cluster's ports can read and change all data. ${isStaged ? STAGED_REMEDY : REMEDY}`;
}

/** Logs a warning unless TLS is required. */
export function checkExposure(security: { readonly isRequired: boolean } | undefined, log: Logger): TlsStatus {
  if (security?.isRequired === true) return { mutualTls: true, warnings: [] };
  const warning = insecurityWarning('This process is', security !== undefined);
  log.warn(warning);
  return { mutualTls: false, warnings: [warning] };
}

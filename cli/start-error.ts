/** Turns a startup error into a one-line message with its cause and, where possible, a remedy. */

import { ConfigError, DiskError, ExpectedError } from '../base/index.ts';
import { PdError } from '../pd/index.ts';
import { StoreError, TransactionError } from '../tikv-lite/index.ts';

interface ListenError extends Error {
  readonly code?: string;
  readonly address?: string;
  readonly port?: number;
  readonly hostname?: string;
}

export function explainStartError(error: unknown): string {
  if (error instanceof ConfigError || error instanceof StoreError || error instanceof PdError) return error.message;
  if (error instanceof ExpectedError) return error.message;
  if (error instanceof TransactionError && error.kind === 'unavailable')
    return `the cluster is unavailable: ${error.message}`;
  const { code, address, port, hostname, message, stack } = error as ListenError;
  if (code === 'EADDRINUSE')
    return `port ${port} on ${address} is already in use; choose another with --sql-port or --status-port`;
  // gRPC reports a failure to bind only in the message text.
  const taken = /EADDRINUSE: address already in use ([^\s\]]+)/.exec(message);
  if (taken !== null) return `${taken[1]} is already in use; choose another with --addr`;
  const foreign = /EADDRNOTAVAIL: address not available ([^\s\]]+)/.exec(message);
  if (foreign !== null) return `cannot listen on ${foreign[1]}, which is not an address of this machine`;
  if (/^Name resolution failed/.test(message)) return `cannot listen on --addr: ${message}`;
  if (code === 'EACCES' && port !== undefined) return `not allowed to listen on port ${port} of ${address}`;
  if (code === 'EADDRNOTAVAIL') return `cannot listen on ${address}, which is not an address of this machine`;
  if (hostname !== undefined)
    return `cannot resolve the host name '${hostname}' (${code}); give a name or an IP address, without a port or a scheme`;
  if (error instanceof DiskError) return message;
  return error instanceof Error ? (stack ?? message) : String(error);
}

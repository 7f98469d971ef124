/** Maps SQL errors to gRPC status codes. The MySQL error number is included in the message. */

import { RpcError, type RpcErrorCode } from '../../../base/rpc/index.ts';
import { SqlError } from '../../../engine/index.ts';

const RPC_CODE_BY_ERRNO: Readonly<Record<number, RpcErrorCode>> = {
  1045: 'unauthenticated',
  3118: 'unauthenticated',
  1044: 'permission-denied',
  1142: 'permission-denied',
  1143: 'permission-denied',
  1227: 'permission-denied',
  1370: 'permission-denied',
  1040: 'resource-exhausted',
  1037: 'resource-exhausted',
  1049: 'not-found',
  1146: 'not-found',
  1050: 'already-exists',
  1062: 'already-exists',
  1205: 'aborted',
  1213: 'aborted',
  1317: 'cancelled',
};

export function asRpcError(error: unknown): RpcError {
  if (error instanceof RpcError) return error;
  if (!(error instanceof SqlError)) return new RpcError('internal', String(error));
  const { errno, sqlState, message } = error;
  return new RpcError(RPC_CODE_BY_ERRNO[errno] ?? 'invalid-argument', `ERROR ${errno} (${sqlState}): ${message}`);
}

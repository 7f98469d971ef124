/**
 * Converts between PdError and the error in a pdpb response header. Errors that mean that the server cannot serve the
 * caller at all are sent as a gRPC status instead.
 */

import { pdpb, RpcError } from '../../base/rpc/index.ts';
import { PdError, type PdErrorKind } from '../protocol/messages.ts';

const PROTO_ERROR_TYPES: Readonly<Partial<Record<PdErrorKind, pdpb.ErrorType>>> = {
  'not-bootstrapped': pdpb.ErrorType.NOT_BOOTSTRAPPED,
  'already-bootstrapped': pdpb.ErrorType.ALREADY_BOOTSTRAPPED,
  'store-tombstone': pdpb.ErrorType.STORE_TOMBSTONE,
  'incompatible-version': pdpb.ErrorType.INCOMPATIBLE_VERSION,
  'region-not-found': pdpb.ErrorType.REGION_NOT_FOUND,
  'regions-have-gaps': pdpb.ErrorType.REGIONS_NOT_CONTAIN_ALL_KEY_RANGE,
  'invalid-value': pdpb.ErrorType.INVALID_VALUE,
};
/**
 * pdpb has no error type for an unknown store, so it is recognized by its message. TiKV clients match both halves of
 * the second form.
 */
const UNKNOWN_STORE_MESSAGE = /^(store \d+ is not known|invalid store ID \d+, not found)$/;
const ERROR_KINDS_BY_PROTO = new Map<pdpb.ErrorType, PdErrorKind>(
  Object.entries(PROTO_ERROR_TYPES).map(([kind, type]) => [type, kind as PdErrorKind]),
);

/** Returns the error for a response header. Throws RpcError if the error must be sent as a gRPC status. */
export function errorToProto(error: unknown): pdpb.Error {
  if (!(error instanceof PdError)) throw error;
  if (error.kind === 'unavailable') throw new RpcError('unavailable', error.message);
  if (error.kind === 'cluster-mismatch') throw new RpcError('failed-precondition', error.message);
  return { type: PROTO_ERROR_TYPES[error.kind] ?? pdpb.ErrorType.UNKNOWN, message: error.message };
}

/** Throws PdError when the header of a response carries an error. */
export function checkHeader(header: pdpb.ResponseHeader | undefined): void {
  const error = header?.error;
  if (error === undefined || error.type === pdpb.ErrorType.OK) return;
  const isUnknownStore = error.type === pdpb.ErrorType.UNKNOWN && UNKNOWN_STORE_MESSAGE.test(error.message);
  const kind = isUnknownStore ? 'store-not-found' : ERROR_KINDS_BY_PROTO.get(error.type);
  throw new PdError(kind ?? 'invalid-value', error.message);
}

/** Converts a gRPC failure to a PdError. */
export function pdErrorOf(error: unknown): unknown {
  if (!(error instanceof RpcError)) return error;
  if (error.code === 'failed-precondition') return new PdError('cluster-mismatch', error.message);
  if (error.code === 'unimplemented') return new PdError('unsupported', error.message);
  return new PdError('unavailable', `the placement driver does not answer: ${error.message}`);
}

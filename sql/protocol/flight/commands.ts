/** Encodes and decodes the protobuf `Any` messages inside Flight SQL commands, tickets and actions. */

import { tryOr } from '../../../base/index.ts';
import { encodeMessage, flightSql, type MessageType, RpcError } from '../../../base/rpc/index.ts';

const TYPE_URL_PREFIX = 'type.googleapis.com/arrow.flight.protocol.sql.';

export interface Command {
  /** The message type, without its package. */
  readonly name: string;
  readonly value: Uint8Array;
}

/** Throws RpcError if the bytes are not a Flight SQL command. */
export function decodeCommand(bytes: Uint8Array): Command {
  const any = tryOr({ typeUrl: '', value: bytes }, () => flightSql.Any.decode(bytes));
  const name = any.typeUrl.slice(any.typeUrl.lastIndexOf('.') + 1);
  if (name === '') throw new RpcError('invalid-argument', 'the command is not a Flight SQL command');
  return { name, value: any.value };
}

export function encodeCommand<T>(name: string, type: MessageType<T>, message: T): Uint8Array {
  return encodeMessage(flightSql.Any, { typeUrl: `${TYPE_URL_PREFIX}${name}`, value: encodeMessage(type, message) });
}

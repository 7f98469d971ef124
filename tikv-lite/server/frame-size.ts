/**
 * Limits the size of one BatchCommands message (a "frame") by the size of the values in it. The receiver cannot process
 * any command of a message until the whole message has arrived.
 */

import type { kvrpcpb, tikvpb } from '../../base/rpc/index.ts';
import { LARGE_FRAME_BYTES_PER_MS, MAX_FRAME_BYTES } from './limits.ts';

type Message = tikvpb.BatchCommandsRequest_Request['cmd'] | tikvpb.BatchCommandsResponse_Response['cmd'];

/** Returns how many messages from `start` on fit into a frame, at least one. */
export function messagesFittingInFrame(messages: readonly { readonly cmd?: Message }[], start: number): number {
  let end = start + 1;
  for (let bytes = valueBytes(messages[start]?.cmd); end < messages.length; end++) {
    bytes += valueBytes(messages[end]?.cmd);
    if (bytes > MAX_FRAME_BYTES) break;
  }
  return end - start;
}

/**
 * Returns the time to allow for a frame that begins with this message, beyond the usual timeouts. Nothing else passes
 * on its stream meanwhile. It is 0 unless the message alone exceeds the frame size.
 */
export function transferMsOf(message: Message): number {
  const bytes = valueBytes(message);
  return bytes > MAX_FRAME_BYTES ? Math.ceil(bytes / LARGE_FRAME_BYTES_PER_MS) : 0;
}

/** Returns the size of the values in a request or response. Its other fields are small. */
function valueBytes(message: Message): number {
  if (message === undefined) return 0;
  const { value } = message;
  if (message.$case === 'pessimisticLock' && 'results' in message.value)
    return sumValueBytes(message.value.results) + message.value.values.reduce((bytes, { length }) => bytes + length, 0);
  if ('asOf' in value) return value.pairs.length;
  if ('value' in value) return value.value.length;
  if ('data' in value) return value.data.length;
  if ('pairs' in value) return sumValueBytes(value.pairs);
  if ('mutations' in value) return sumValueBytes(value.mutations);
  if ('pages' in value) return value.pages.reduce((bytes, { pairs }) => bytes + sumValueBytes(pairs), 0);
  return 0;
}

function sumValueBytes(pairs: readonly Pick<kvrpcpb.KvPair, 'value'>[]): number {
  let bytes = 0;
  for (const { value } of pairs) bytes += value.length;
  return bytes;
}

/** Adapts a message stream to an async iterable, with backpressure. */

import type { RpcError } from './rpc-error.ts';
import type { MessageStream } from './service.ts';

/** The stream is paused when this many messages are waiting for the consumer. */
const MAX_BUFFERED_MESSAGES = 2;

/**
 * Iterates over the incoming messages until the stream ends, and throws RpcError if the call fails. Call it
 * synchronously after receiving the stream, and iterate only once. Leaving the loop early leaves the remaining messages
 * unread.
 */
export function messagesOf<In>(
  stream: MessageStream<In, never>,
  maxBuffered = MAX_BUFFERED_MESSAGES,
): AsyncIterableIterator<In> {
  const waiting: In[] = [];
  let isEnded = false;
  let failure: RpcError | undefined;
  let wake: (() => void) | undefined;
  stream.onMessage((message) => {
    waiting.push(message);
    if (waiting.length >= maxBuffered) stream.pause();
    wake?.();
  });
  stream.onEnd(() => {
    isEnded = true;
    wake?.();
  });
  stream.onClose((error) => {
    failure = error;
    isEnded = true;
    wake?.();
  });
  return {
    async next() {
      while (waiting.length === 0 && !isEnded) await new Promise<void>((resolve) => (wake = resolve));
      const message = waiting.shift();
      if (message !== undefined) {
        if (!isEnded) stream.resume();
        return { done: false, value: message };
      }
      if (failure !== undefined) throw failure;
      return { done: true, value: undefined };
    },
    [Symbol.asyncIterator]() {
      return this;
    },
  };
}

/**
 * Shares the results of plan fragments among the nodes that request them. Every node requests the fragments below its
 * own from every node, so without sharing, a fragment below d exchanges would run n^d times on each of n nodes.
 *
 * The first request runs the fragment, and its messages are recorded. Equal requests wait for the end and replay them.
 * A request contains its timestamp and parameters, so equal ones have the same result. The recording ignores
 * backpressure, so that no requester ever waits for another.
 */

import type { TimerHandle, Timers } from '../../../base/index.ts';
import { FRAGMENT_CACHE_TTL_MS, MAX_CACHED_FRAGMENT_BYTES, MAX_FRAGMENT_CACHE_BYTES } from '../limits.ts';
import type { FragmentConsumer } from './served-part.ts';

/** Starts the fragment, and returns a function that cancels it. */
export type StartFragment = (consumer: FragmentConsumer) => () => void;

type FragmentOutcome =
  { readonly kind: 'complete' | 'cancelled' | 'too-large' } | { readonly kind: 'failed'; readonly error: unknown };

interface RecordedFragmentResult {
  readonly messages: Uint8Array[];
  bytes: number;
  readonly waiting: Set<(outcome: FragmentOutcome) => void>;
  /** Set once the recording is complete. */
  expiry: TimerHandle | undefined;
}

export class FragmentResultCache {
  readonly #timers: Timers;
  /** In the order of their start. */
  readonly #recordings = new Map<string, RecordedFragmentResult>();
  #bytes = 0;

  constructor(timers: Timers) {
    this.#timers = timers;
  }

  /** Returns a function that cancels the request. */
  run(key: string, start: StartFragment, consumer: FragmentConsumer): () => void {
    const known = this.#recordings.get(key);
    if (known === undefined) return this.#startAndRecord(key, start, consumer);
    if (known.expiry !== undefined) return replay(known.messages, consumer);
    let stop = (): void => void known.waiting.delete(settle);
    const settle = (outcome: FragmentOutcome): void => {
      if (outcome.kind === 'failed') consumer.fail(outcome.error);
      else if (outcome.kind === 'complete') stop = replay(known.messages, consumer);
      else stop = outcome.kind === 'cancelled' ? this.run(key, start, consumer) : start(consumer);
    };
    known.waiting.add(settle);
    return () => stop();
  }

  #startAndRecord(key: string, start: StartFragment, consumer: FragmentConsumer): () => void {
    const recording: RecordedFragmentResult = { messages: [], bytes: 0, waiting: new Set(), expiry: undefined };
    this.#recordings.set(key, recording);
    let isRecording = true;
    const finish = (outcome: FragmentOutcome): void => {
      if (!isRecording) return;
      isRecording = false;
      if (outcome.kind === 'complete')
        recording.expiry = this.#timers.after(FRAGMENT_CACHE_TTL_MS, () => this.#dropRecording(key));
      else this.#dropRecording(key);
      for (const settle of recording.waiting) settle(outcome);
      recording.waiting.clear();
    };
    const stop = start({
      send: (message) => {
        if (isRecording && !this.#recordMessage(recording, message)) finish({ kind: 'too-large' });
        const taken = consumer.send(message);
        return isRecording ? undefined : taken;
      },
      end: () => {
        finish({ kind: 'complete' });
        consumer.end();
      },
      fail: (error) => {
        finish({ kind: 'failed', error });
        consumer.fail(error);
      },
    });
    return () => {
      stop();
      finish({ kind: 'cancelled' });
    };
  }

  /** Returns false if there is no room for the message, even without the complete recordings. */
  #recordMessage(recording: RecordedFragmentResult, message: Uint8Array): boolean {
    if (recording.bytes + message.length > MAX_CACHED_FRAGMENT_BYTES) return false;
    for (const [key, { expiry }] of this.#recordings) {
      if (this.#bytes + message.length <= MAX_FRAGMENT_CACHE_BYTES) break;
      if (expiry !== undefined) this.#dropRecording(key);
    }
    if (this.#bytes + message.length > MAX_FRAGMENT_CACHE_BYTES) return false;
    recording.messages.push(Buffer.from(message));
    recording.bytes += message.length;
    this.#bytes += message.length;
    return true;
  }

  #dropRecording(key: string): void {
    const recording = this.#recordings.get(key);
    this.#recordings.delete(key);
    recording?.expiry?.cancel();
    this.#bytes -= recording?.bytes ?? 0;
  }

  close(): void {
    for (const [key, { expiry }] of this.#recordings) if (expiry !== undefined) this.#dropRecording(key);
  }
}

function replay(messages: readonly Uint8Array[], consumer: FragmentConsumer): () => void {
  let isStopped = false;
  const send = async (): Promise<void> => {
    for (const message of messages) if (!isStopped) await consumer.send(message);
    if (!isStopped) consumer.end();
  };
  send().catch((error: unknown) => consumer.fail(error));
  return () => {
    isStopped = true;
  };
}

/**
 * Relays the plan fragments of a distributed query, and their results, between the child process (helper) that runs the
 * query and the columnar nodes. The server forwards the bytes without decoding them.
 */

import type { Ts, ValueOrPromise } from '../../base/index.ts';

/** The request that starts one fragment on one node. */
export interface StartFragmentRequest {
  /** The index of the shard to read, which selects the node. */
  readonly shard: number;
  /** The tables whose replicas the fragment reads, at `ts`. */
  readonly tables: readonly number[];
  readonly ts: Ts;
  /** The packed plan and task. */
  readonly query: Uint8Array;
}

/** The first byte of a fragment's message gives its type. This type carries rows. */
export const FRAGMENT_ROWS_TAG = 0;
/** The last message, which carries the packed `TaskResult`. */
export const FRAGMENT_END_TAG = 1;

export interface FragmentStream {
  /**
   * Returns the next message. Rejects with the fragment's error, or with ColumnarUnavailableError if its node is unreachable.
   */
  next(): Promise<Buffer>;
  /** Cancels the fragment. */
  close(): void;
}

/** Starts one query's fragments on the columnar nodes. */
export type FragmentStarter = (part: StartFragmentRequest) => FragmentStream;

export type QueryFragmentCall =
  /** Requests a fragment's next message. The first call also starts the fragment. */
  | { readonly kind: 'part'; readonly part: number; readonly first?: StartFragmentRequest | undefined }
  | { readonly kind: 'end-part'; readonly part: number };

const EMPTY_BUFFER = Buffer.alloc(0);

export class OpenFragmentStreams {
  readonly #fragmentLauncher: FragmentStarter;
  readonly #streams = new Map<number, FragmentStream>();

  constructor(source: FragmentStarter) {
    this.#fragmentLauncher = source;
  }

  handleCall(call: QueryFragmentCall): ValueOrPromise<Buffer> {
    if (call.kind === 'end-part') {
      this.#streams.get(call.part)?.close();
      this.#streams.delete(call.part);
      return EMPTY_BUFFER;
    }
    if (call.first !== undefined) this.#streams.set(call.part, this.#fragmentLauncher(call.first));
    const stream = this.#streams.get(call.part);
    return stream === undefined ? EMPTY_BUFFER : stream.next();
  }

  close(): void {
    for (const stream of this.#streams.values()) stream.close();
    this.#streams.clear();
  }
}

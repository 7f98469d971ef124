/**
 * Executes a plan fragment that a gateway or another columnar node has requested. It runs in the child process that
 * holds this node's replicas, and its rows are streamed to the requester with backpressure.
 */

import type { ValueOrPromise } from '../../../base/index.ts';
import { deserializeError } from '../../offload/failure.ts';
import type { HelperHandle, QueryInWorker } from '../../offload/helper-host.ts';
import type { Frame } from '../../offload/link.ts';
import { unpack } from '../../offload/packing.ts';
import {
  FRAGMENT_END_TAG,
  type FragmentStarter,
  OpenFragmentStreams,
  type QueryFragmentCall,
} from '../../offload/parts.ts';

/** The requester of the fragment. */
export interface FragmentConsumer {
  /** Resolves when the requester can accept more. */
  send(message: Uint8Array): ValueOrPromise<void>;
  end(): void;
  fail(error: unknown): void;
}

const END_MESSAGE_TAG = Buffer.of(FRAGMENT_END_TAG);

export class ServedPlanFragment implements QueryInWorker {
  readonly body: readonly Uint8Array[];
  readonly openCalls = new Set<number>();
  readonly #host: HelperHandle;
  readonly #openFragments: OpenFragmentStreams;
  readonly #consumer: FragmentConsumer;
  isOver = false;

  /** `nodes` starts the fragments that this fragment requests from other nodes. */
  constructor(query: Uint8Array, host: HelperHandle, nodes: FragmentStarter, consumer: FragmentConsumer) {
    this.body = [query];
    this.#host = host;
    this.#openFragments = new OpenFragmentStreams(nodes);
    this.#consumer = consumer;
  }

  start(): void {
    this.#host.start(this);
  }

  /** Cancels the fragment. KILL and time limits are handled by the requester. */
  stop(): void {
    if (this.isOver) return;
    this.isOver = true;
    this.#host.stop(this);
    this.#openFragments.close();
  }

  checkInterrupted(): void {}

  receive({ kind, body }: Frame): void {
    switch (kind) {
      case 'values':
        void this.#forwardToConsumer(body.subarray(4));
        return;
      case 'call': {
        const call = unpack<QueryFragmentCall>(body.subarray(4));
        this.#host.serveRead(this, body.readUInt32LE(0), () => this.#openFragments.handleCall(call));
        return;
      }
      case 'done':
        void this.#consumer.send(Buffer.concat([END_MESSAGE_TAG, body]));
        this.end(undefined);
        return;
      default:
        this.end(deserializeError(body));
    }
  }

  async #forwardToConsumer(message: Uint8Array): Promise<void> {
    await this.#consumer.send(message);
    if (!this.isOver) this.#host.acknowledgeBytes(this, message.length);
  }

  end(error: unknown): void {
    if (this.isOver) return;
    this.isOver = true;
    this.#openFragments.close();
    if (error === undefined) this.#consumer.end();
    else this.#consumer.fail(error);
  }
}

/**
 * Executes a plan fragment that a gateway or another columnar node has requested. It runs in the child process that
 * holds this node's replicas, and its rows are streamed to the requester with backpressure.
 */

import type { ValueOrPromise } from '../../../base/index.ts';
import { unpackFailure } from '../../offload/failure.ts';
import type { HostedQuery, QueryHost } from '../../offload/hosted-query.ts';
import type { Frame } from '../../offload/link.ts';
import { unpack } from '../../offload/packing.ts';
import { OpenParts, PART_END, type PartCall, type PartSource } from '../../offload/parts.ts';

/** The requester of the fragment. */
export interface PartConsumer {
  /** Resolves when the requester can accept more. */
  send(message: Uint8Array): ValueOrPromise<void>;
  end(): void;
  fail(error: unknown): void;
}

const END = Buffer.of(PART_END);

export class ServedPart implements HostedQuery {
  readonly body: readonly Uint8Array[];
  readonly openCalls = new Set<number>();
  readonly mayStartAgain = false;
  readonly #host: QueryHost;
  readonly #parts: OpenParts;
  readonly #consumer: PartConsumer;
  isOver = false;

  /** `nodes` starts the fragments that this fragment requests from other nodes. */
  constructor(query: Uint8Array, host: QueryHost, nodes: PartSource, consumer: PartConsumer) {
    this.body = [query];
    this.#host = host;
    this.#parts = new OpenParts(nodes);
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
    this.#parts.close();
  }

  checkInterrupted(): void {}

  receive({ kind, body }: Frame): void {
    switch (kind) {
      case 'values':
        void this.#pass(body.subarray(4));
        return;
      case 'call': {
        const call = unpack<PartCall>(body.subarray(4));
        this.#host.read(this, body.readUInt32LE(0), () => this.#parts.answer(call));
        return;
      }
      case 'done':
        void this.#consumer.send(Buffer.concat([END, body]));
        this.end(undefined);
        return;
      default:
        this.end(unpackFailure(body));
    }
  }

  async #pass(message: Uint8Array): Promise<void> {
    await this.#consumer.send(message);
    if (!this.isOver) this.#host.passed(this, message.length);
  }

  end(error: unknown): void {
    if (this.isOver) return;
    this.isOver = true;
    this.#parts.close();
    if (error === undefined) this.#consumer.end();
    else this.#consumer.fail(error);
  }

  startAgain(): void {
    throw new Error('a columnar node cannot restart a plan fragment; only the process that requested it can');
  }
}

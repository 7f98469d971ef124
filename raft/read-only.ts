/**
 * The queue of read index requests that wait for the leader to confirm its leadership (Ongaro's dissertation, section
 * 6.4). Each request records the commit index at its arrival. It is released, with all earlier ones, once a quorum has
 * acknowledged a heartbeat with its context. The host must make contexts unique.
 */
import { MAX_PENDING_READS } from './limits.ts';
import type { Message } from './message.ts';

export interface PendingRead {
  readonly request: Message;
  /** The commit index when the request came in. */
  readonly index: number;
  readonly acks: Map<number, boolean>;
}

const NOBODY: ReadonlyMap<number, boolean> = new Map();

function keyOf(context: Uint8Array): string {
  return Buffer.from(context.buffer, context.byteOffset, context.byteLength).toString('latin1');
}

/** Returns the context of a MsgReadIndex or MsgReadIndexResp, which is the data of its only entry. */
export function requestContextOf(message: Message): Uint8Array | undefined {
  return message.entries.length === 1 ? message.entries[0]!.data : undefined;
}

export class ReadOnly {
  /** The requests in order of arrival, which a Map preserves. */
  readonly #pending = new Map<string, PendingRead>();
  #last: Uint8Array | undefined;

  get full(): boolean {
    return this.#pending.size >= MAX_PENDING_READS;
  }

  /** Adds a request, unless one with the same context is already pending. */
  add(request: Message, context: Uint8Array, index: number): void {
    const key = keyOf(context);
    if (this.#pending.has(key)) return;
    this.#pending.set(key, { request, index, acks: new Map() });
    this.#last = context;
  }

  /**
   * Records that `id` acknowledged the heartbeat with `context`. Returns all acknowledgements, which are none if the
   * request is not pending.
   */
  acknowledge(id: number, context: Uint8Array): ReadonlyMap<number, boolean> {
    const acks = this.#pending.get(keyOf(context))?.acks;
    acks?.set(id, true);
    return acks ?? NOBODY;
  }

  /** Removes and returns the requests up to and including the one with `context`. */
  release(context: Uint8Array): readonly PendingRead[] {
    const key = keyOf(context);
    if (!this.#pending.has(key)) return [];
    const released: PendingRead[] = [];
    for (const [pendingKey, read] of this.#pending) {
      this.#pending.delete(pendingKey);
      released.push(read);
      if (pendingKey === key) break;
    }
    if (this.#pending.size === 0) this.#last = undefined;
    return released;
  }

  /** The context that heartbeats should carry, so that lost ones are repeated. */
  get lastContext(): Uint8Array | undefined {
    return this.#last;
  }

  clear(): void {
    this.#pending.clear();
    this.#last = undefined;
  }
}

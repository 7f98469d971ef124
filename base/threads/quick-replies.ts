/**
 * Replies through shared memory, for which a thread may block briefly. That serves a caller that cannot continue after an
 * `await`, and would have to start again. There is one slot for each calling thread.
 */

/** A thread that does not reply in this time is busy, and the caller waits for the ordinary reply instead. */
const MAX_BLOCK_MS = 1;

export interface QuickReplies {
  /** The number of the call that each value belongs to. */
  readonly calls: Int32Array;
  /** NaN stands for null. */
  readonly values: Float64Array;
}

export function newQuickReplies(threads: number): QuickReplies {
  return {
    calls: new Int32Array(new SharedArrayBuffer(threads * Int32Array.BYTES_PER_ELEMENT)),
    values: new Float64Array(new SharedArrayBuffer(threads * Float64Array.BYTES_PER_ELEMENT)),
  };
}

/** Returns the number for the next call of a thread, which differs from those of its unanswered ones. */
export function nextQuickCall({ calls }: QuickReplies, thread: number, previous: number | undefined): number {
  return ((previous ?? Atomics.load(calls, thread)) + 1) | 0;
}

/** Calls must be answered in their order. */
export function postQuickReply(
  { calls, values }: QuickReplies,
  thread: number,
  call: number,
  value: number | null,
): void {
  values[thread] = value ?? Number.NaN;
  Atomics.store(calls, thread, call);
  Atomics.notify(calls, thread);
}

/** `call` must be the thread's latest. Returns undefined if the reply is late. */
export function blockForQuickReply(
  { calls, values }: QuickReplies,
  thread: number,
  call: number,
): number | null | undefined {
  const answered = Atomics.load(calls, thread);
  if (answered !== call) Atomics.wait(calls, thread, answered, MAX_BLOCK_MS);
  if (Atomics.load(calls, thread) !== call) return undefined;
  return Number.isNaN(values[thread]) ? null : values[thread];
}

/**
 * The framing protocol between a server and a child process (helper) that runs its queries. A frame consists of its
 * length, kind, statement number and body. Sending never blocks, so callers must bound the data in flight: a scan
 * returns one page per request, and result rows have a flow control window.
 */

import { assert, type Connection, type Timers } from '../../base/index.ts';

/**
 * The frame kinds:
 *
 * | kind | sender | meaning |
 * |---|---|---|
 * | run | server | A plan and a snapshot of its session. |
 * | search | server | A plan that searches a vector index without a session, and its arguments. `done` has the result. |
 * | more | server | This many bytes of rows were consumed. |
 * | answer, refusal | server | The response to a call, or its error. |
 * | ready | helper | The helper has loaded its code. |
 * | call | helper | A read request to the server. |
 * | packets, values | helper | Rows, as MySQL protocol packets or as values. |
 * | done, failed | helper | The statement has ended. |
 *
 * Columnar replicas live in a dedicated helper. `copy` sends it rows and changes, and `copied` acknowledges them. Both
 * carry a replica number instead of a statement number.
 */
const FRAME_KINDS = [
  'run',
  'more',
  'answer',
  'refusal',
  'ready',
  'call',
  'packets',
  'values',
  'done',
  'failed',
  'copy',
  'copied',
  'search',
] as const;

export type FrameKind = (typeof FRAME_KINDS)[number];

export interface Frame {
  readonly kind: FrameKind;
  /** The number of the statement that the frame belongs to. */
  readonly statement: number;
  /** The receiver may retain this buffer. */
  readonly body: Buffer;
}

const HEADER_BYTES = 12;
/**
 * These frames are usually followed by others, and wait for them until the next turn of the event loop. Each write wakes
 * the other process, which costs as much as a small query.
 */
const BATCHED_KINDS: ReadonlySet<FrameKind> = new Set(['packets', 'values', 'copy', 'copied']);
const MAX_BATCHED_BYTES = 16_384;

export class IpcChannel {
  readonly #connection: Connection;
  readonly #receive: (frame: Frame) => void;
  /** The start of a frame that has not fully arrived. */
  #partialFrame: Buffer = Buffer.alloc(0);
  #partialFrameBytes = 0;
  readonly #timers: Timers;
  readonly #unsentFrames: Buffer[] = [];
  #unsentBytes = 0;

  constructor(connection: Connection, timers: Timers, receive: (frame: Frame) => void) {
    this.#connection = connection;
    this.#timers = timers;
    this.#receive = receive;
    connection.onData((bytes) => this.#receiveChunk(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)));
  }

  /** Sends a frame whose body is the concatenation of `parts`. */
  send(kind: FrameKind, statement: number, ...parts: readonly Uint8Array[]): void {
    const length = parts.reduce((sum, part) => sum + part.length, HEADER_BYTES);
    const frame = Buffer.allocUnsafe(length);
    frame.writeUInt32LE(length, 0);
    frame.writeUInt32LE(FRAME_KINDS.indexOf(kind), 4);
    frame.writeUInt32LE(statement, 8);
    let at = HEADER_BYTES;
    for (const part of parts) {
      frame.set(part, at);
      at += part.length;
    }
    // A large frame is written on its own, to avoid copying it.
    if (length >= MAX_BATCHED_BYTES) this.#flush();
    this.#unsentFrames.push(frame);
    this.#unsentBytes += length;
    if (this.#unsentBytes >= MAX_BATCHED_BYTES || !BATCHED_KINDS.has(kind)) this.#flush();
    else if (this.#unsentFrames.length === 1) this.#timers.nextTurn(() => this.#flush());
  }

  #flush(): void {
    const frames = this.#unsentFrames.splice(0);
    this.#unsentBytes = 0;
    if (frames.length > 0) this.#connection.write(frames.length === 1 ? frames[0]! : Buffer.concat(frames));
  }

  #receiveChunk(chunk: Buffer): void {
    let from = 0;
    while (from < chunk.length) {
      if (this.#partialFrameBytes === 0) {
        const left = chunk.length - from;
        const length = left >= 4 ? chunk.readUInt32LE(from) : HEADER_BYTES;
        if (left >= length) {
          this.#deliver(chunk.subarray(from, from + length));
          from += length;
          continue;
        }
        this.#partialFrame = Buffer.allocUnsafe(length);
      }
      from += this.#fillPartialFrame(chunk, from);
    }
  }

  /** Continues a partially received frame. Returns how many bytes of the chunk were consumed. */
  #fillPartialFrame(chunk: Buffer, from: number): number {
    const used = chunk.copy(this.#partialFrame, this.#partialFrameBytes, from);
    this.#partialFrameBytes += used;
    if (this.#partialFrameBytes < this.#partialFrame.length) return used;
    const frame = this.#partialFrame;
    const length = frame.readUInt32LE(0);
    if (length > frame.length) {
      // Only the header has been buffered so far, and it gives the full length.
      this.#partialFrame = Buffer.allocUnsafe(length);
      frame.copy(this.#partialFrame);
      return used;
    }
    this.#partialFrameBytes = 0;
    this.#partialFrame = frame.subarray(0, 0);
    this.#deliver(frame);
    return used;
  }

  #deliver(frame: Buffer): void {
    const kind = FRAME_KINDS[frame.readUInt32LE(4)];
    assert(kind !== undefined, 'the frame kind is known');
    this.#receive({ kind, statement: frame.readUInt32LE(8), body: frame.subarray(HEADER_BYTES) });
  }
}

export function encodeUint32(value: number): Buffer {
  const bytes = Buffer.allocUnsafe(4);
  bytes.writeUInt32LE(value);
  return bytes;
}

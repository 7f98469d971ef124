/**
 * Interfaces for worker threads that share memory with the thread that starts them. Messages are copied by structured
 * cloning, except for a SharedArrayBuffer, which both threads then refer to.
 */

import type { ProcessExit } from './processes.ts';

export interface ThreadPort {
  /** The buffers and sockets in `moved` are transferred instead of copied, and become unusable in this thread. */
  send(message: unknown, moved?: readonly object[]): void;
  onMessage(listener: (message: unknown) => void): void;
  /** Ends the link. On the side that started the thread, it also kills the thread. */
  close(): void;
  onClose(listener: () => void): void;
}

export interface Thread extends ThreadPort {
  /** Resolves when the thread has exited. */
  readonly ending: Promise<ProcessExit>;
}

/** A thread's link to the thread that started it. */
export interface ParentThreadLink {
  readonly port: ThreadPort;
  readonly data: unknown;
}

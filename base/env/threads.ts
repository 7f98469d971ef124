/**
 * Interfaces for worker threads that share memory with the thread that starts them. Messages are copied by structured
 * cloning, except for a SharedArrayBuffer, which both threads then refer to.
 */

export interface ThreadPort {
  /** The buffers in `moved` are transferred instead of copied, and become empty in this thread. */
  send(message: unknown, moved?: readonly ArrayBuffer[]): void;
  onMessage(listener: (message: unknown) => void): void;
}

export interface Thread extends ThreadPort {
  kill(): void;
  /** Resolves when the thread has exited, with the error that ended it, if any. */
  readonly ending: Promise<string | undefined>;
}

export interface Threads {
  /** Starts a thread that does not keep the process alive. It receives `data` in its `ThreadStart`. */
  start(data: unknown): Thread;
}

/** A thread's link to the thread that started it. */
export interface ThreadStart {
  readonly port: ThreadPort;
  readonly data: unknown;
}

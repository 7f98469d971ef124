/**
 * Everything that is not a function of its input reaches the code through `Env`. `real/` binds Node, `simulated/` binds
 * a seeded virtual world; nothing else in the tree may touch the clock, timers, randomness, disk or network.
 */

import type { Scheduler } from '../scheduler/scheduler.ts';
import type { Tracer } from './trace.ts';

export interface Env {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly disk: Disk;
  readonly network: Network;
  readonly host: Host;
  /** Absent where nobody collects spans. */
  readonly tracer?: Tracer | undefined;
}

/** What the process may use of its machine. */
export interface Host {
  /** What the heap of JavaScript's values may grow to; beyond it the process dies. */
  readonly heapLimitBytes: number;
  /** What the heap holds now, garbage included. */
  heapUsedBytes(): number;
  /** A full collection, over when the call returns. */
  collectGarbage?(): void;
  /** Memory of the machine, or of the container where that has less. */
  readonly memoryBytes: number;
  /** For files that nobody misses after a restart. */
  readonly temporaryDirectory: string;
  readonly processors: number;
  /** The environment variables of the process. */
  readonly variables: Readonly<Record<string, string | undefined>>;
  /** Returns a hexadecimal id that is equal for processes that can see each other's process ids. */
  processSpaceId?(): string;
}

export interface Clock {
  /** Wall clock, milliseconds since the Unix epoch, whole. May jump. */
  nowMs(): number;
  /** Wall clock in microseconds since the Unix epoch, whole. For NOW(6) and the like. */
  nowMicros(): number;
  /** Never goes back; only differences mean anything. Milliseconds with a fraction. */
  monotonicMs(): number;
}

export interface TimerHandle {
  cancel(): void;
}

export interface Timers {
  /** Runs `callback` once, `delayMs` from now. */
  after(delayMs: number, callback: () => void): TimerHandle;
  /** Runs `callback` in a later turn of the event loop, after pending I/O was seen. */
  nextTurn(callback: () => void): void;
  /** Divides this event loop's time among long tasks. */
  readonly scheduler: Scheduler;
}

export interface Random {
  /** Uniform in [0, 1). */
  float(): number;
  /** Uniform whole number in [0, bound). */
  below(bound: number): number;
  /** `length` fresh random bytes; cryptographically strong in the real environment. */
  bytes(length: number): Uint8Array;
}

export type DiskErrorCode = 'ENOENT' | 'EEXIST' | 'ENOSPC' | 'EIO' | 'EACCES' | 'ELOCKED';

export class DiskError extends Error {
  override readonly name = 'DiskError';
  readonly code: DiskErrorCode;
  constructor(code: DiskErrorCode, message: string) {
    super(message);
    this.code = code;
  }
}

/** A file opened for random access. Writes are durable only after `sync`. */
export interface DiskFile {
  readonly path: string;
  size(): Promise<number>;
  /**
   * Reads up to `length` bytes at `offset`; shorter only at the end of the file. Whoever reads much may give the buffer that they
   * go into, of which the answer is a part then.
   */
  read(offset: number, length: number, into?: Buffer): Promise<Uint8Array>;
  /** Like `read`, and the caller waits for it: for files that the system has in memory, mostly. */
  readNow(offset: number, length: number): Uint8Array;
  /** Writes all buffers one behind the other from `offset` on. Rejects with DiskError and writes nothing further. */
  write(offset: number, buffers: readonly Uint8Array[]): Promise<void>;
  /** Like `write` and `sync` in one: what it wrote survives a power cut once it resolves. */
  writeDurably(offset: number, buffers: readonly Uint8Array[]): Promise<void>;
  /** fdatasync: contents written so far survive a power cut. */
  sync(): Promise<void>;
  truncate(size: number): Promise<void>;
  /** Reserves space so that later writes inside `size` change no metadata. */
  allocate(size: number): Promise<void>;
  close(): Promise<void>;
}

/** Paths are absolute or relative to the process; directories are made durable by `syncDirectory`. */
export interface Disk {
  /**
   * `isStreamed`: an empty file that is written from its start to its end, one write at a time, and not read before it is closed.
   * It need not go through the system's cache. `isReadOnly`: the file is only read, so it may be write-protected.
   */
  open(
    path: string,
    options: { readonly create: boolean; readonly isStreamed?: boolean; readonly isReadOnly?: boolean },
  ): Promise<DiskFile>;
  readFile(path: string): Promise<Uint8Array | undefined>;
  /** Replaces a small file atomically and durably (write aside, sync, rename, sync directory). */
  replaceFile(path: string, contents: Uint8Array): Promise<void>;
  list(directory: string): Promise<readonly string[]>;
  /** New directories are accessible only to their owner. With `isPrivate`, an existing one is changed to be so, where that is allowed. */
  makeDirectory(path: string, options?: { readonly isPrivate: boolean }): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  syncDirectory(path: string): Promise<void>;
  /** Exclusive across processes while held; DiskError ELOCKED names the holder when taken. */
  lock(path: string): Promise<{ release(): Promise<void> }>;
  /** Bytes that can still be written below `path`. */
  freeBytes(path: string): Promise<number>;
}

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** A reliable ordered byte stream. */
export interface Connection {
  readonly remote: Address;
  /** Returns false when the peer reads too slowly; `onDrain` tells when to go on. */
  write(bytes: Uint8Array): boolean;
  close(): void;
  onData(listener: (bytes: Uint8Array) => void): void;
  onDrain(listener: () => void): void;
  onClose(listener: (error: Error | undefined) => void): void;
}

export interface Listener {
  readonly address: Address;
  close(): Promise<void>;
}

export interface Network {
  listen(address: Address, accept: (connection: Connection) => void): Promise<Listener>;
  connect(address: Address): Promise<Connection>;
  /** Sends an HTTP request. Redirects are never followed, so credentials go only to `url`. The timeout covers the body, too. */
  fetch(url: string | URL, request: RequestInit, timeoutMs: number): Promise<Response>;
}

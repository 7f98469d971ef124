/**
 * The interfaces to everything nondeterministic: the clock, timers, randomness, disk and network. Code reaches these
 * only through `Env`, which makes deterministic simulation testing possible. `real/` implements them on Node, and the
 * simulator implements them from a seed.
 */

import type { Scheduler } from '../scheduler/scheduler.ts';
import type { Site } from './site.ts';
import type { Tracer } from './trace.ts';

export interface Env {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly disk: Disk;
  readonly network: Network;
  readonly host: Host;
  /** Present only in a browser. */
  readonly site?: Site | undefined;
  /** Absent if tracing is disabled. */
  readonly tracer?: Tracer | undefined;
}

/** The machine resources that are available to the process. */
export interface Host {
  /** The maximum size of the JavaScript heap. The process may die if it is exceeded. */
  readonly heapLimitBytes: number;
  /** Returns the current size of the heap, including garbage. */
  heapUsedBytes(): number;
  /** Returns the resident size of the heap, including its free space. */
  heapResidentBytes?(): number;
  /** Runs a full garbage collection synchronously. */
  collectGarbage?(): void;
  /** The memory of buffers, including those that wait for the garbage collector. */
  bufferBytes?(): number;
  /** Sets the factor by which the heap grows between two full collections. */
  setHeapGrowth?(factor: number): void;
  /** The memory of the machine, or the container's limit if that is lower. */
  readonly memoryBytes: number;
  /** The memory budget of the server, and the heap's share of it. Without one, the server may fill its heap. */
  readonly budget?: MemorySizes & {
    /** On a SQL thread, its own part, which sizes its caches and buffers. */
    readonly ofThread?: MemorySizes;
  };
  /** Returns the resident memory of this process or of a child, without mapped files, if the system reports it. */
  privateBytes?(processId?: number): number | undefined;
  /** Returns the number of files and sockets that the process may have open, which may be infinite. */
  openFilesLimit?(): number;
  /** Set on Windows, where a deleted file may stay in its directory until it is closed. */
  readonly listsDeletedOpenFiles?: boolean;
  /** The size of the thread pool that runs asynchronous file operations, if it is not the default. */
  readonly ioThreads?: number | undefined;
  /** A directory for files that need not survive a restart. */
  readonly temporaryDirectory: string;
  /** The number of cores that the process can keep busy, given its CPU affinity and its container's quota. */
  readonly processors: number;
  /** The number of cores of the machine. The default is `processors`. */
  readonly machineProcessors?: number;
  /** Absent where running code takes no time. */
  cpuTimes?(): CpuTimes;
  /** The release of the IANA time zone database that `Intl` uses, such as 2026a, if the runtime reports it. */
  readonly timeZoneData?: string | undefined;
  /** The environment variables of the process. */
  readonly variables: Readonly<Record<string, string | undefined>>;
  /** Returns a hexadecimal id that is equal for processes that can see each other's process ids. */
  processSpaceId?(): string;
}

export interface MemorySizes {
  readonly totalBytes: number;
  readonly heapBytes: number;
}

/** Running totals. Only differences are meaningful. */
export interface CpuTimes {
  /** The time for which the event loop has run on a core. Waiting for a core does not count. */
  readonly loopMs: number;
  /** The idle time of all cores of the machine together. */
  readonly idleMs: number;
}

export interface Clock {
  /** Returns the wall-clock time in whole milliseconds since the Unix epoch. It may jump. */
  nowMs(): number;
  /** Returns the wall-clock time in whole microseconds since the Unix epoch, for NOW(6) and the like. */
  nowMicros(): number;
  /** Replaces `nowMicros` in UUID(), to make its values repeatable. */
  uuidMicros?(): number;
  /** Returns a monotonic time in fractional milliseconds. Only differences are meaningful. */
  monotonicMs(): number;
  /** Returns the total time for which the event loop has waited for events. Absent where running code takes no time. */
  idleMs?(): number;
}

export interface TimerHandle {
  cancel(): void;
}

export interface Timers {
  /** Runs `callback` once, `delayMs` from now. */
  after(delayMs: number, callback: () => void): TimerHandle;
  /** Runs `callback` in a later iteration of the event loop, after pending I/O has been polled. */
  nextTurn(callback: () => void): void;
  /**
   * Returns a delay of about `intervalMs` or less, chosen so that periodic tasks run together and an idle process wakes
   * less often (timer coalescing). Absent where wake-ups cost nothing.
   */
  readonly coalesce?: ((intervalMs: number) => number) | undefined;
  /** Divides this event loop's time among long tasks. */
  readonly scheduler: Scheduler;
}

export interface Random {
  /** Returns a uniformly distributed number in [0, 1). */
  float(): number;
  /** Returns a uniformly distributed integer in [0, bound). */
  below(bound: number): number;
  /** Returns `length` random bytes. They are cryptographically strong in the real environment. */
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
  /** The number for `Disk.borrow`. */
  readonly descriptor?: number;
  size(): Promise<number>;
  /**
   * Reads `length` bytes at `offset`, or fewer at the end of the file. If `into` is given, the result may be a view of
   * that buffer.
   */
  read(offset: number, length: number, into?: Buffer): Promise<Uint8Array>;
  /** Like `read`, but synchronous. For data that is usually in the page cache. */
  readNow(offset: number, length: number, into?: Buffer): Uint8Array;
  /**
   * Writes the buffers consecutively from `offset` on. On failure it rejects with DiskError and writes nothing further.
   */
  write(offset: number, buffers: readonly Uint8Array[]): Promise<void>;
  /** Combines `write` and `sync`. Once it resolves, the data survives a power failure. */
  writeDurably(offset: number, buffers: readonly Uint8Array[]): Promise<void>;
  /** Like fdatasync: makes everything written so far survive a power failure. */
  sync(): Promise<void>;
  truncate(size: number): Promise<void>;
  /** Preallocates space, so that later writes within `size` change no file metadata. */
  allocate(size: number): Promise<void>;
  close(): Promise<void>;
}

/**
 * The file system. Paths are absolute or relative to the working directory. Directory entries are made durable by
 * `syncDirectory`.
 */
export interface Disk {
  /**
   * `isStreamed` means that the file is empty, is written sequentially with one write at a time, and is not read before
   * it is closed. Such writes may bypass the page cache. `isReadOnly` means that the file is only read, so it may be
   * write-protected.
   */
  open(
    path: string,
    options: { readonly create: boolean; readonly isStreamed?: boolean; readonly isReadOnly?: boolean },
  ): Promise<DiskFile>;
  /** Gives read access to a file that another thread keeps open. `close` leaves it open. */
  borrow?(path: string, descriptor: number): Pick<DiskFile, 'read' | 'readNow' | 'close'>;
  readFile(path: string): Promise<Uint8Array | undefined>;
  /**
   * Fills `into` from `offset` on, synchronously, and returns the number of bytes, which is smaller only at the end of
   * the file. Throws DiskError.
   */
  readRangeNow(path: string, offset: number, into: Uint8Array): number;
  /**
   * Replaces a small file atomically and durably: writes a temporary file, syncs it, renames it and syncs the
   * directory.
   */
  replaceFile(path: string, contents: Uint8Array): Promise<void>;
  list(directory: string): Promise<readonly string[]>;
  /** New directories are accessible only to their owner. With `isPrivate`, an existing one is changed to be so, where that is allowed. */
  makeDirectory(path: string, options?: { readonly isPrivate: boolean }): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  /** Creates a hard link. Rejects with DiskError, which is EEXIST if `to` exists. */
  link?(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  syncDirectory(path: string): Promise<void>;
  /**
   * Takes a lock that is exclusive across processes. If it is already held, rejects with DiskError ELOCKED, which names
   * the holder.
   */
  lock(path: string): Promise<{ release(): Promise<void> }>;
  /** Returns the available space of the file system that contains `path`. */
  freeBytes(path: string): Promise<number>;
  /** Returns the size of the file system that contains `path`. A disk without a fixed size lacks this method. */
  totalBytes?(path: string): Promise<number>;
  identityOf?(path: string): Promise<FileIdentity>;
}

/** A file or directory keeps these when it is renamed, whereas a copy gets others. */
export interface FileIdentity {
  readonly inode: string;
  /** Absent if the file system does not record it. */
  readonly createdNs?: string | undefined;
}

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** A reliable ordered byte stream. */
export interface Connection {
  readonly remote: Address;
  /** Returns false if the peer reads too slowly (backpressure). `onDrain` signals when to continue. */
  write(bytes: Uint8Array): boolean;
  close(): void;
  onData(listener: (bytes: Uint8Array) => void): void;
  onDrain(listener: () => void): void;
  onClose(listener: (error: Error | undefined) => void): void;
  /** Stops or resumes the delivery of data (backpressure). Absent where the peer cannot be slowed down. */
  setPaused?(isPaused: boolean): void;
  /**
   * Runs a TLS handshake as the client. The returned connection replaces this one. Absent where there is no TLS.
   */
  startTls?(options: TlsClientOptions): Promise<Connection>;
}

/** Certificates and keys are in PEM. */
export interface TlsClientOptions {
  readonly host: string;
  /** What is verified: nothing, the server's certificate chain, or the chain and the host name. */
  readonly verifies: 'nothing' | 'chain' | 'identity';
  /** The default is the system's certificate authorities. */
  readonly ca?: Buffer | undefined;
  readonly cert?: Buffer | undefined;
  readonly key?: Buffer | undefined;
  readonly crl?: Buffer | undefined;
  /** In OpenSSL's format. */
  readonly ciphers?: string | undefined;
  readonly minVersion: 'TLSv1.2' | 'TLSv1.3';
  readonly maxVersion: 'TLSv1.2' | 'TLSv1.3';
}

export interface Listener {
  readonly address: Address;
  close(): Promise<void>;
}

/** How an HTTPS request reaches its server. */
export interface HttpsRoute {
  /** PEM certificates that replace the default authorities. */
  readonly authorities?: string | undefined;
  readonly proxy?: URL | undefined;
}

export interface Network {
  listen(address: Address, accept: (connection: Connection) => void): Promise<Listener>;
  connect(address: Address): Promise<Connection>;
  /** Sends an HTTP request. Redirects are never followed, so credentials go only to `url`. The timeout covers the body, too. */
  fetch(url: string | URL, request: RequestInit, timeoutMs: number, route?: HttpsRoute): Promise<Response>;
  /** Returns the AWS credentials of this process, or undefined if no source is configured. Only a real network has it. */
  findAwsCredentials?(request: AwsCredentialsRequest): Promise<AwsCredentials | undefined>;
}

export interface AwsCredentialsRequest {
  readonly region: string;
  /** Sends the requests to STS and SSO. */
  readonly fetch: Network['fetch'];
}

export interface AwsCredentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
  readonly expiration?: Date;
}

/** The ELOCKED error for a lock that this process already holds. */
export class OwnLockError extends DiskError {}

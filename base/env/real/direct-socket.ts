/**
 * Reads and writes small packets directly on the socket's handle, bypassing Node's streams. Those allocate a 64 KB
 * buffer per read and a request object per write, which costs more than a point select. If the socket's undocumented
 * internals are not as expected, the stream is used after all.
 */

import { writeSync } from 'node:fs';
import type { Socket } from 'node:net';
import { reportIfBug } from '../../bugs.ts';
import { partOf } from '../../codec/bytes.ts';

interface NativeSocketHandle {
  /** −1 on Windows. */
  readonly fd?: number;
  useUserBuffer?(buffer: Uint8Array): void;
  /** Unlike `remoteAddress`, it asks the kernel each time. It returns 0, or a negative error number. */
  getpeername?(result: object): number;
}

/** One read buffer for all sockets. Its contents are copied out immediately. */
const receiveBuffer = Buffer.allocUnsafeSlow(64 << 10);

/** Up to this length, a loop is faster than creating a view and copying it. */
const MAX_LOOP_COPY_BYTES = 96;

export function handleOf(socket: Socket): NativeSocketHandle | undefined {
  return (socket as { readonly _handle?: NativeSocketHandle | null })._handle ?? undefined;
}

/**
 * Emulates the `onread` option, which cannot be set on accepted sockets. If that is not possible, it does nothing and
 * `data` events are used.
 */
export function readDirectly(socket: Socket, onData: (chunk: Buffer) => void): void {
  const handle = handleOf(socket);
  const symbols = Object.getOwnPropertySymbols(socket);
  const buffer = symbols.find(({ description }) => description === 'kBuffer');
  const callback = symbols.find(({ description }) => description === 'kBufferCb');
  if (handle?.useUserBuffer === undefined || buffer === undefined || callback === undefined) return;
  const onRead = (length: number): void => {
    const chunk = Buffer.allocUnsafe(length);
    if (length > MAX_LOOP_COPY_BYTES) chunk.set(partOf(receiveBuffer, 0, length));
    else for (let at = 0; at < length; at++) chunk[at] = receiveBuffer[at]!;
    onData(chunk);
  };
  Object.assign(socket, { [buffer]: receiveBuffer, [callback]: onRead });
  handle.useUserBuffer(receiveBuffer);
}

/**
 * Writes synchronously and returns how many of the first `length` bytes the OS accepted. Errors are left for the stream
 * to report.
 */
export function writeDirectly(socket: Socket, bytes: Uint8Array, length: number): number {
  const fd = handleOf(socket)?.fd ?? -1;
  if (fd < 0 || !socket.writable || socket.writableLength > 0) return 0;
  try {
    return writeSync(fd, bytes, 0, length);
  } catch (error) {
    reportIfBug(error);
    return 0;
  }
}

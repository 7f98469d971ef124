/**
 * Small requests and answers past Node's streams, which cost more than a point select does: a buffer of 64 KB for each read,
 * a request object for each write. Where a socket is not made as expected, its stream is used.
 */

import { writeSync } from 'node:fs';
import type { Socket } from 'node:net';
import { partOf } from '../../base/index.ts';

interface Handle {
  /** −1 on Windows. */
  readonly fd?: number;
  useUserBuffer?(buffer: Uint8Array): void;
}

/** Of all sockets: what is read is copied out before anything else happens. */
const received = Buffer.allocUnsafeSlow(64 << 10);

function handleOf(socket: Socket): Handle | undefined {
  return (socket as { readonly _handle?: Handle | null })._handle ?? undefined;
}

/**
 * What the option `onread` does, which sockets that a server has accepted cannot be given. Without effect where it cannot be
 * done: then `data` events come.
 */
export function readDirectly(socket: Socket, onData: (chunk: Buffer) => void): void {
  const handle = handleOf(socket);
  const symbols = Object.getOwnPropertySymbols(socket);
  const buffer = symbols.find(({ description }) => description === 'kBuffer');
  const callback = symbols.find(({ description }) => description === 'kBufferCb');
  if (handle?.useUserBuffer === undefined || buffer === undefined || callback === undefined) return;
  const onRead = (length: number): void => {
    const chunk = Buffer.allocUnsafe(length);
    chunk.set(partOf(received, 0, length));
    onData(chunk);
  };
  Object.assign(socket, { [buffer]: received, [callback]: onRead });
  handle.useUserBuffer(received);
}

/** Answers how many of the first `length` bytes the operating system took. What keeps it from taking them the stream finds out. */
export function writeDirectly(socket: Socket, bytes: Uint8Array, length: number): number {
  const fd = handleOf(socket)?.fd ?? -1;
  if (fd < 0 || !socket.writable || socket.writableLength > 0) return 0;
  try {
    return writeSync(fd, bytes, 0, length);
  } catch {
    return 0;
  }
}

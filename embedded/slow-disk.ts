/** A Disk wrapper that delays durable writes and syncs, for `Faults.slowDisk`. */

import { type Disk, type DiskFile, pause } from '../base/index.ts';
import { unfakedTimers } from './environment.ts';
import type { Faults } from './faults.ts';

export function withInjectedDelay(disk: Disk, faults: Faults): Disk {
  const later = <A extends unknown[]>(write: (...args: A) => Promise<void>) => {
    return async (...args: A): Promise<void> => {
      if (faults.diskDelayMs > 0) await pause(unfakedTimers, faults.diskDelayMs);
      return write(...args);
    };
  };
  const slowedFile = (file: DiskFile): DiskFile => ({
    path: file.path,
    size: () => file.size(),
    read: (offset, length, into) => file.read(offset, length, into),
    readNow: (offset, length, into) => file.readNow(offset, length, into),
    write: (offset, buffers) => file.write(offset, buffers),
    writeDurably: later((offset: number, buffers: readonly Uint8Array[]) => file.writeDurably(offset, buffers)),
    sync: later(() => file.sync()),
    truncate: (size) => file.truncate(size),
    allocate: (size) => file.allocate(size),
    close: () => file.close(),
  });
  return {
    open: async (path, options) => slowedFile(await disk.open(path, options)),
    readFile: (path) => disk.readFile(path),
    readRangeNow: (path, offset, into) => disk.readRangeNow(path, offset, into),
    replaceFile: (path, contents) => disk.replaceFile(path, contents),
    list: (directory) => disk.list(directory),
    makeDirectory: (path, options) => disk.makeDirectory(path, options),
    rename: (from, to) => disk.rename(from, to),
    remove: (path) => disk.remove(path),
    syncDirectory: (path) => disk.syncDirectory(path),
    lock: (path) => disk.lock(path),
    freeBytes: (path) => disk.freeBytes(path),
  };
}

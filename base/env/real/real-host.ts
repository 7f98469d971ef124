/** The `Host` implementation: the machine's resources and the V8 heap, as Node reports them. */

import { createHash } from 'node:crypto';
import { readFileSync, readlinkSync } from 'node:fs';
import { cpus, hostname, tmpdir, totalmem } from 'node:os';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { reportIfBug } from '../../bugs.ts';
import type { Host } from '../env.ts';
import { YOUNG_BYTES } from '../heap-headroom.ts';
import { runtime } from './runtime.ts';

/** Without a container limit, `constrainedMemory` returns 0 or a huge number. */
function memoryBytes(): number {
  const constrained = process.constrainedMemory();
  return constrained > 0 ? Math.min(constrained, totalmem()) : totalmem();
}

/**
 * V8's limit includes the young generation, which is 192 MB in Node 24 however small the old generation is configured.
 */
function heapLimitBytes(): number {
  const flags = `${process.env['NODE_OPTIONS'] ?? ''} ${process.execArgv.join(' ')}`;
  const oldMb = Number([...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1] ?? 0);
  const limitBytes = getHeapStatistics().heap_size_limit;
  return oldMb > 0 ? Math.min(limitBytes, oldMb * 1024 * 1024 + YOUNG_BYTES) : limitBytes;
}

let collect: NodeJS.GCFunction | undefined = globalThis.gc;

/**
 * Only contexts created while --expose-gc is set have `gc`. The flag is reset so that it does not affect an application
 * that embeds the database.
 */
function collectGarbage(): void {
  if (collect === undefined) {
    setFlagsFromString('--expose-gc');
    collect = runInNewContext('gc') as NodeJS.GCFunction;
    setFlagsFromString('--no-expose-gc');
  }
  collect();
}

/** On Linux, the boot id and the PID namespace distinguish machines and containers that share a host name. */
function processSpaceId(): string {
  const hash = createHash('sha256').update(hostname());
  try {
    hash.update(readFileSync('/proc/sys/kernel/random/boot_id')).update(readlinkSync('/proc/self/ns/pid'));
  } catch (error) {
    // Other systems have only the host name.
    reportIfBug(error);
  }
  return hash.digest('hex').slice(0, 16);
}

type Heap = Pick<Host, 'heapLimitBytes' | 'heapUsedBytes' | 'collectGarbage'>;

function v8Heap(): Heap {
  return { heapLimitBytes: heapLimitBytes(), heapUsedBytes: () => getHeapStatistics().used_heap_size, collectGarbage };
}

declare const Bun: { gc(isSynchronous: boolean): void };

const MAX_BUN_HEAP_BYTES = 4 * 1024 ** 3;

/** Bun's heap has no limit, so it gets about that of Node. Its `getHeapStatistics` walks the whole heap. */
function bunHeap(): Heap {
  return {
    heapLimitBytes: Math.min(Math.floor(memoryBytes() / 2), MAX_BUN_HEAP_BYTES),
    heapUsedBytes: () => process.memoryUsage().heapUsed,
    collectGarbage: () => Bun.gc(true),
  };
}

export const realHost: Host = {
  ...(runtime === 'bun' ? bunHeap() : v8Heap()),
  memoryBytes: memoryBytes(),
  temporaryDirectory: tmpdir(),
  processors: cpus().length,
  variables: process.env,
  processSpaceId,
};

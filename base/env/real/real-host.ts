/** The `Host` implementation: the machine's resources and the V8 heap, as Node reports them. */

import { createHash } from 'node:crypto';
import { readFileSync, readlinkSync } from 'node:fs';
import { availableParallelism, cpus, hostname, tmpdir, totalmem } from 'node:os';
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { reportIfBug, tryOr } from '../../bugs.ts';
import type { CpuTimes, Host } from '../env.ts';
import { YOUNG_GENERATION_BYTES } from '../heap-headroom.ts';
import { cpuQuota, memoryLimitBytes } from './control-groups.ts';
import { openFilesLimit } from './open-files.ts';
import { runtime } from './runtime.ts';

/** Without a container limit, `constrainedMemory` returns 0 or a huge number. It ignores the limits of parent groups. */
function memoryBytes(): number {
  return Math.min(
    process.constrainedMemory() || Number.POSITIVE_INFINITY,
    memoryLimitBytes(readLinuxSystemFile),
    totalmem(),
  );
}

/**
 * V8's limit includes the young generation, whose size depends on Node's version and flags. If the size of the old
 * generation is known, the usual young generation is added instead.
 */
function heapLimitBytes(): number {
  const flags = `${process.env['NODE_OPTIONS'] ?? ''} ${process.execArgv.join(' ')}`;
  const oldMb = Number([...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1] ?? 0);
  const limitBytes = getHeapStatistics().heap_size_limit;
  return oldMb > 0 ? Math.min(limitBytes, oldMb * 1024 * 1024) + YOUNG_GENERATION_BYTES : limitBytes;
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
  // Otherwise a background thread frees the dead buffers, which can take seconds on a busy machine.
  setFlagsFromString('--no-concurrent-array-buffer-sweeping');
  collect();
  setFlagsFromString('--concurrent-array-buffer-sweeping');
}

/** On Linux, the boot id and the PID namespace distinguish machines and containers that share a host name. */
function pidNamespaceId(): string {
  const hash = createHash('sha256').update(hostname());
  try {
    hash.update(readFileSync('/proc/sys/kernel/random/boot_id')).update(readlinkSync('/proc/self/ns/pid'));
  } catch (error) {
    // Other systems have only the host name.
    reportIfBug(error);
  }
  return hash.digest('hex').slice(0, 16);
}

/** Returns '' if the file cannot be read. Deno would ask the user for the permission. */
function readLinuxSystemFile(path: string): string {
  if (process.platform !== 'linux' || runtime === 'deno') return '';
  return tryOr('', () => readFileSync(path, 'latin1'));
}

function privateBytes(processId?: number): number | undefined {
  const kilobytes = /^RssAnon:\s*(\d+)/m.exec(readLinuxSystemFile(`/proc/${processId ?? 'self'}/status`))?.[1];
  if (kilobytes !== undefined) return Number(kilobytes) * 1024;
  return processId === undefined ? process.memoryUsage.rss() : undefined;
}

/** The unit of /proc/stat. */
const CLOCK_TICK_MS = 10;

/** Only Linux reports the CPU time of one thread. Elsewhere, that of the whole process stands in for it. */
function cpuTimes(): CpuTimes {
  const loopNs = Number.parseInt(readLinuxSystemFile('/proc/thread-self/schedstat'), 10);
  const [, idle, ioWait] = /^cpu +\d+ \d+ \d+ (\d+) (\d+)/.exec(readLinuxSystemFile('/proc/stat')) ?? [];
  const { user, system } = process.cpuUsage();
  return {
    loopMs: loopNs > 0 ? loopNs / 1e6 : (user + system) / 1000,
    idleMs:
      idle === undefined
        ? cpus().reduce((sum, { times }) => sum + times.idle, 0)
        : (Number(idle) + Number(ioWait)) * CLOCK_TICK_MS,
  };
}

/** V8 reads this flag after each full collection. */
function setHeapGrowth(factor: number): void {
  setFlagsFromString(`--heap-growing-percent=${Math.round((factor - 1) * 100)}`);
}

type Heap = Pick<
  Host,
  'heapLimitBytes' | 'heapUsedBytes' | 'heapResidentBytes' | 'bufferBytes' | 'collectGarbage' | 'setHeapGrowth'
>;

function v8Heap(): Heap {
  return {
    heapLimitBytes: heapLimitBytes(),
    heapUsedBytes: () => getHeapStatistics().used_heap_size,
    heapResidentBytes: () => getHeapStatistics().total_physical_size,
    bufferBytes: () => getHeapStatistics().external_memory,
    collectGarbage,
    setHeapGrowth,
  };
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
  timeZoneData: process.versions['tz'],
  privateBytes,
  cpuTimes,
  openFilesLimit: () => openFilesLimit(readLinuxSystemFile('/proc/self/limits')),
  listsDeletedOpenFiles: process.platform === 'win32',
  ioThreads: Math.max(0, Number.parseInt(process.env['UV_THREADPOOL_SIZE'] ?? '', 10)) || undefined,
  temporaryDirectory: tmpdir(),
  processors: Math.min(availableParallelism(), cpuQuota(readLinuxSystemFile)),
  machineProcessors: cpus().length,
  variables: process.env,
  processSpaceId: pidNamespaceId,
};

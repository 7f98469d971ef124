/**
 * Divides the memory budget of a server among its parts. Each part has a weight, a minimum that it needs to work, and
 * a maximum beyond which more is useless. Parts that the server lacks, or that are configured, leave the rest of the
 * budget to the others. All sizes are whole MiB. docs/operate/memory.md has the results for some budgets.
 */

import { apportion, type ShareRequest } from './apportion.ts';

/** The smallest budget of a server with all parts. */
export const MIN_SERVER_BUDGET_MB = 512;

/** What runs in a process and in its children. */
export interface MemoryNeeds {
  /** Statements run in the process itself. */
  readonly hasSql: boolean;
  /** A store on disk, or one whose data is in the heap. */
  readonly store: 'disk' | 'memory' | 'none';
  readonly hasHelpers: boolean;
  readonly hasColumnar: boolean;
}

/** The configured sizes. Zero or absent means a share of the budget. */
export interface MemoryOverrides {
  /** The least size of the heap. */
  readonly heapMb?: number;
  readonly rangeCacheMb?: number;
  readonly blockCacheMb?: number;
  /** The heap limit of every child process. */
  readonly childHeapMb?: number;
  readonly columnarDataMb?: number;
}

/** The helper processes, which run expensive queries. */
export interface QueryWorkerMemoryPlan {
  /** The heap limit of the helper that queries share. */
  readonly heapMb: number;
  /** The number of further helpers, for queries that would block the first one, and the heap limit of each. */
  readonly extraCount: number;
  readonly extraHeapMb: number;
  /** False if the helper is so small that only queries that would block the server should run there. */
  readonly takesHeavyQueries: boolean;
}

/** The parts of a budget, which do not overlap. */
export interface MemoryParts {
  /** Code, thread stacks, queues, and buffers that wait for the garbage collector. */
  readonly reserve: number;
  readonly heap: number;
  readonly rangeCache: number;
  readonly blockCache: number;
  readonly writeBuffers: number;
  readonly helpers: number;
  /** The columnar process, apart from the replicas' data. */
  readonly columnarProcess: number;
  readonly columnarData: number;
}

export interface MemoryPlan {
  readonly budgetMb: number;
  readonly parts: MemoryParts;
  /** The sum of the parts. It exceeds the budget if the minimums and the configured sizes do. */
  readonly plannedMb: number;
  readonly rangeCacheMb: number;
  /** The size of one memtable. */
  readonly writeBufferMb: number;
  /** The recent changes that a store keeps for change feeds. They are part of the reserve. */
  readonly recentChangesMb: number;
  readonly helpers: QueryWorkerMemoryPlan;
  readonly columnarHeapMb: number;
}

type ShareRequests = Readonly<Record<keyof MemoryParts, ShareRequest>>;

const ZERO_SHARE_REQUEST: ShareRequest = { weight: 0, min: 0 };

/** The range cache has an object in the heap for each page, so it is limited to this multiple of the heap. */
const MAX_CACHE_TO_HEAP_RATIO = 4;
/** The storage engine and LevelDB each have an active memtable, and one that is being written out. */
const MEMTABLE_COUNT = 4;
const MAX_RECENT_CHANGES_MB = 32;
/** About what the queues and the freed buffers of a store take under a sustained load of wide rows. */
const BUSY_STORE_RESERVE_MB = 400;

/** What a child process needs in addition to the old generation of its heap. */
const CHILD_OVERHEAD_MB = 24;
const MAX_CHILD_HEAP_MB = 4096;
const MIN_QUERY_WORKER_MB = 72;
const MAX_EXTRA_QUERY_WORKERS = 3;
/** The least share of the helpers' memory that the first one gets. */
const FIRST_QUERY_WORKER_SHARE = 5 / 8;
/** With less for all helpers, a query has far more memory in the server than it would have in a helper. */
const MIN_HEAVY_QUERY_WORKERS_MB = 320;

function fixedSizeOrShare(sizeMb: number, claim: ShareRequest, partMb = sizeMb): ShareRequest {
  return sizeMb > 0 ? { weight: 0, min: Math.ceil(partMb) } : claim;
}

function shareRequestsOf(
  { hasSql, store, hasHelpers, hasColumnar }: MemoryNeeds,
  { heapMb = 0, rangeCacheMb = 0, blockCacheMb = 0, childHeapMb = 0, columnarDataMb = 0 }: MemoryOverrides,
  heapLimitMb: number,
): ShareRequests {
  const onDisk = (claim: ShareRequest): ShareRequest => (store === 'disk' ? claim : ZERO_SHARE_REQUEST);
  const child = (claim: ShareRequest): ShareRequest =>
    fixedSizeOrShare(childHeapMb, claim, childHeapMb + CHILD_OVERHEAD_MB);
  const maxCacheMb = MAX_CACHE_TO_HEAP_RATIO * heapLimitMb;
  const maxChildMb = MAX_CHILD_HEAP_MB + CHILD_OVERHEAD_MB;
  return {
    reserve: { weight: 12, min: store === 'disk' ? 96 : 48, max: 1024 },
    heap: {
      weight: (hasSql ? 44 : 16) + (store === 'memory' ? 100 : 0),
      min: Math.max(heapMb, hasSql ? 176 : 80),
      max: heapLimitMb,
    },
    rangeCache: onDisk(fixedSizeOrShare(rangeCacheMb, { weight: 22, min: 27, max: maxCacheMb })),
    blockCache: onDisk(fixedSizeOrShare(blockCacheMb, { weight: 10, min: 12 })),
    writeBuffers: onDisk({ weight: 6, min: MEMTABLE_COUNT * 8, max: MEMTABLE_COUNT * 64 }),
    helpers: hasHelpers
      ? child({ weight: 18, min: MIN_QUERY_WORKER_MB, max: maxChildMb / FIRST_QUERY_WORKER_SHARE })
      : ZERO_SHARE_REQUEST,
    columnarProcess: hasColumnar ? child({ weight: hasSql ? 11 : 60, min: 80, max: maxChildMb }) : ZERO_SHARE_REQUEST,
    columnarData: hasColumnar
      ? fixedSizeOrShare(columnarDataMb, { weight: hasSql ? 11 : 60, min: 16 })
      : ZERO_SHARE_REQUEST,
  };
}

/** Gives the reserve a quarter of what the minimums leave of the budget, until it is enough for a busy store. */
function withStoreReserve(requests: ShareRequests, budgetMb: number): ShareRequests {
  const spareMb = Object.values(requests).reduce((left, { min }) => left - min, budgetMb);
  const min = Math.min(BUSY_STORE_RESERVE_MB, requests.reserve.min + Math.max(0, Math.floor(spareMb / 4)));
  return { ...requests, reserve: { ...requests.reserve, min } };
}

/** Each further helper gets an eighth of the helpers' memory, and the first one the rest. */
function planQueryWorkerMemory(partMb: number, configuredHeapMb: number): QueryWorkerMemoryPlan {
  if (configuredHeapMb > 0) {
    const heapMb = configuredHeapMb;
    return { heapMb, extraCount: MAX_EXTRA_QUERY_WORKERS, extraHeapMb: heapMb, takesHeavyQueries: true };
  }
  const extraMb = Math.max(MIN_QUERY_WORKER_MB, Math.floor(partMb / 8));
  const extraCount = Math.min(MAX_EXTRA_QUERY_WORKERS, Math.floor((partMb * (1 - FIRST_QUERY_WORKER_SHARE)) / extraMb));
  return {
    heapMb: Math.max(0, partMb - extraCount * extraMb - CHILD_OVERHEAD_MB),
    extraCount,
    extraHeapMb: extraMb - CHILD_OVERHEAD_MB,
    takesHeavyQueries: partMb >= MIN_HEAVY_QUERY_WORKERS_MB,
  };
}

/** `heapLimitMb` is the limit that the JavaScript runtime has set for this process. */
export function planMemory(
  { budgetMb, heapLimitMb }: { readonly budgetMb: number; readonly heapLimitMb: number },
  needs: MemoryNeeds,
  overrides: MemoryOverrides = {},
): MemoryPlan {
  const requests = shareRequestsOf(needs, overrides, heapLimitMb);
  const claims = needs.store === 'disk' ? withStoreReserve(requests, budgetMb) : requests;
  const sizes = apportion(budgetMb, Object.values(claims));
  const entries = Object.keys(claims).map((name, at) => [name, sizes[at]]);
  const parts = Object.fromEntries(entries) as Record<keyof MemoryParts, number>;
  return {
    budgetMb,
    parts,
    plannedMb: sizes.reduce((sum, size) => sum + size, 0),
    rangeCacheMb: Math.floor(parts.rangeCache),
    writeBufferMb: Math.floor(parts.writeBuffers / MEMTABLE_COUNT),
    recentChangesMb: Math.min(MAX_RECENT_CHANGES_MB, Math.floor(parts.reserve / 12)),
    helpers: planQueryWorkerMemory(parts.helpers, overrides.childHeapMb ?? 0),
    columnarHeapMb: Math.max(0, parts.columnarProcess - CHILD_OVERHEAD_MB),
  };
}

/** Returns `share` of the available memory, but all of it up to the smallest budget of a server. */
export function defaultBudgetMb(availableMb: number, share: number): number {
  return Math.floor(Math.max(Math.min(availableMb, MIN_SERVER_BUDGET_MB), availableMb * share));
}

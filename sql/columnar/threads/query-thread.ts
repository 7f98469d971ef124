/** The main function of a query thread, and the messages that it exchanges with the thread that holds the replicas. */

import { type Env, type ParentThreadLink, PeriodicTask, type TableId, TemporaryFiles } from '../../../base/index.ts';
import { serializeError } from '../../offload/failure.ts';
import { unpack } from '../../offload/packing.ts';
import { MemoryAccount } from '../../statement/memory-account.ts';
import { type CrossThreadView, ViewReceiver } from '../storage/portable-view.ts';
import { type CacheBudget, DecodedChunkCache } from '../storage/segments/part-cache.ts';
import type { ExecutionBatchSizes } from '../worker/plan-compiler.ts';
import { VALUE_CODEC } from '../worker/replica.ts';
import { type FragmentWork, runThreadTask, type SharedFragmentData, type ThreadTaskResult } from './fragment-run.ts';
import type { ThreadShare } from './split-view.ts';

/** How often an idle thread gives back cache memory that other threads need. */
const CACHE_TRIM_INTERVAL_MS = 2000;

export interface ThreadSettings {
  /** The thread's number, from 1, which also identifies its cache in the budget. */
  readonly number: number;
  readonly budget: CacheBudget;
  readonly sizes: ExecutionBatchSizes;
  /** The thread's own directory for spill files. */
  readonly temporaryDirectory: string;
}

/** A thread gets its next request only after it has responded to the last one. */
export interface ThreadTaskRequest {
  /** The packed `FragmentWork`. */
  readonly work: Uint8Array;
  readonly data: SharedFragmentData;
  readonly share: ThreadShare;
  readonly views: ReadonlyMap<TableId, CrossThreadView>;
}

export type ThreadMessage =
  | { readonly kind: 'ready' }
  | { readonly kind: 'done'; readonly result: ThreadTaskResult }
  | { readonly kind: 'failed'; readonly failure: Uint8Array }
  | { readonly kind: 'damaged'; readonly replica: number; readonly reason: string };

export function runQueryThread(env: Env, { port, data: settings }: ParentThreadLink): void {
  const { number, budget, sizes, temporaryDirectory: directory } = settings as ThreadSettings;
  const send = (message: ThreadMessage, moved?: readonly ArrayBuffer[]): void => port.send(message, moved);
  const cache = new DecodedChunkCache(budget, number);
  const receiver = new ViewReceiver({
    ...{ disk: env.disk, cache, values: VALUE_CODEC },
    damaged: (replica, reason) => send({ kind: 'damaged', replica, reason }),
  });
  const files = new TemporaryFiles(env.disk, { directory, quotaBytes: Number.MAX_SAFE_INTEGER });

  const respond = async ({ work: packed, data, share, views: portable }: ThreadTaskRequest): Promise<void> => {
    // If this throws, the thread ends, because the sender would no longer know what the thread has received.
    const views = new Map([...portable].map(([id, view]) => [id, receiver.open(view)]));
    try {
      const work = unpack<FragmentWork>(packed);
      const memory = new MemoryAccount(work.memoryBytes, { host: env.host, files });
      const options = { env, memory, sizes, viewAt: (id: TableId) => views.get(id), isInterrupted: () => false };
      const result = await runThreadTask(work, data, share, options);
      send(
        { kind: 'done', result },
        result.rows.map(({ bytes }) => bytes.buffer as ArrayBuffer),
      );
    } catch (error) {
      send({ kind: 'failed', failure: serializeError(error) });
    }
  };
  port.onMessage((request) => void respond(request as ThreadTaskRequest));
  new PeriodicTask({ timers: env.timers, intervalMs: CACHE_TRIM_INTERVAL_MS, round: () => void cache.trim() }).start();
  send({ kind: 'ready' });
}

/**
 * The entry point of a helper process, which runs expensive queries for a server (`sql/offload`) or holds its columnar
 * replicas.
 */

import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  connectToParent,
  MEGABYTE,
  memoryShares,
  parentThreadLink,
  realEnv,
  startThread,
} from '../../../base/index.ts';
import { IN_MEMORY } from '../replica-frames.ts';
import { runQueryThread } from '../threads/query-thread.ts';
import { defaultThreads } from '../threads/thread-pool.ts';
import { QueryWorker } from './query-worker.ts';
import { type BatchSizes, ReplicaStore, type ThreadingOptions } from './replica-store.ts';

/** The only argument of a query thread, which runs the same script as its helper. */
const QUERY_THREAD = 'query-thread';

/** The settings of tests. */
export interface WorkerTestSettings extends BatchSizes {
  /** The number of threads that every query uses wherever it can, however small its tables are. */
  readonly eagerThreads?: number;
}

/** Called once, by a process or thread that a server started, and by the query threads that those start. */
export function runQueryWorker({ eagerThreads, ...sizes }: WorkerTestSettings = {}): void {
  const start = parentThreadLink();
  if (start !== undefined && process.argv[2] === QUERY_THREAD) {
    runQueryThread(realEnv, start);
    return;
  }
  // These signals go to every process of a terminal or service. The server receives them too, and stops its helpers
  // itself.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => undefined);
  const { connection, isInterrupted } = connectToParent();
  const [, script = '', temporaryDirectory = tmpdir(), copiesMegabytes, replicaDirectory = '', wanted] = process.argv;
  const { processors, heapLimitBytes } = realEnv.host;
  const limit = eagerThreads ?? (Number(wanted) || defaultThreads(processors));
  const threading: ThreadingOptions = {
    ...{ env: realEnv, limit, temporaryDirectory, isEager: eagerThreads !== undefined },
    startThread: (settings) => startThread(script, Math.floor(heapLimitBytes / MEGABYTE), settings, [QUERY_THREAD]),
  };
  new QueryWorker({
    env: realEnv,
    connection,
    isInterrupted,
    memoryBytes: memoryShares(realEnv.host).helperStatementsBytes,
    temporaryDirectory,
    store: new ReplicaStore({
      env: realEnv,
      limitBytes: copiesMegabytes === undefined ? Number.POSITIVE_INFINITY : Number(copiesMegabytes) * MEGABYTE,
      directory: replicaDirectory === IN_MEMORY ? undefined : replicaDirectory || join(temporaryDirectory, 'segments'),
      isTemporary: replicaDirectory === '',
      threading: limit > 1 ? threading : undefined,
      ...sizes,
    }),
  });
}

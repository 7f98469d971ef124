/**
 * The entry point of a helper process, which runs expensive queries for a server (`sql/offload`) or holds its columnar
 * replicas.
 */

import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connectToParent, memoryShares, realEnv } from '../../../base/index.ts';
import { Helper } from '../../offload/helper.ts';
import { IN_MEMORY } from '../replica-frames.ts';
import { parseShard } from '../shard.ts';
import { type BatchSizes, ReplicaStore } from './replica-store.ts';

const MEGABYTE = 1 << 20;

/** Called once, by a process or thread that a server started. */
export function runHelper(sizes: BatchSizes = {}): void {
  // These signals go to every process of a terminal or service. The server receives them too, and stops its helpers
  // itself.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => undefined);
  const { connection, isInterrupted } = connectToParent();
  /** A helper has no caches, so queries get that memory too. */
  const { statementsBytes, cacheBytes } = memoryShares(realEnv.host);
  const [, , temporaryDirectory = tmpdir(), copiesMegabytes, copiesDirectory = '', shard = ''] = process.argv;
  new Helper({
    env: realEnv,
    connection,
    isInterrupted,
    memoryBytes: statementsBytes + cacheBytes,
    temporaryDirectory,
    copies: new ReplicaStore({
      env: realEnv,
      limitBytes: copiesMegabytes === undefined ? Number.POSITIVE_INFINITY : Number(copiesMegabytes) * MEGABYTE,
      directory: copiesDirectory === IN_MEMORY ? undefined : copiesDirectory || join(temporaryDirectory, 'segments'),
      isTemporary: copiesDirectory === '',
      shard: parseShard(shard),
      ...sizes,
    }),
  });
}

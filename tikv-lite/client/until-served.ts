/**
 * Waits without a time limit until the cluster serves reads, for components that need data at startup. It logs the wait
 * once.
 */

import { type Key, type Logger, retry, type Timers } from '../../base/index.ts';
import { type Storage, TransactionError } from './storage.ts';

const RETRY_MS = 200;
/** TiKV does not accept an empty key. */
const PROBE_KEY = 'm' as Key;

interface StorageWaitOptions {
  readonly storage: Storage;
  readonly timers: Timers;
  readonly logger?: Logger | undefined;
}

/**
 * Resolves when PD and the store of the first region respond. Retries 'unavailable' and rejects with any other error.
 */
export async function waitUntilStorageReady({ storage, timers, logger }: StorageWaitOptions): Promise<void> {
  await retry(async () => storage.snapshot(await storage.currentTs()).get(PROBE_KEY), {
    timers,
    intervalMs: RETRY_MS,
    shouldRetry: (error) => error instanceof TransactionError && error.kind === 'unavailable',
    onFirstFailure: ({ message }) =>
      logger?.warn({ reason: message }, 'the cluster is not responding yet; waiting for it'),
  });
}

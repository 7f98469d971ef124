/**
 * An idle timeout for incoming snapshots. A dead, frozen or partitioned sender may leave a connection open for ever,
 * and the receiver rejects all other snapshots of the region while it waits.
 */

import { reportIfBug, type Timers, withTimeout } from '../../../base/index.ts';
import { SNAPSHOT_STALL_MS } from '../limits.ts';

/** Yields the chunks, and throws if the next one takes longer than `SNAPSHOT_STALL_MS`. */
export async function* withIdleTimeout(chunks: AsyncIterable<Uint8Array>, timers: Timers): AsyncGenerator<Uint8Array> {
  const iterator = chunks[Symbol.asyncIterator]();
  try {
    for (;;) {
      const next = await withTimeout(timers, SNAPSHOT_STALL_MS, iterator.next());
      if (next === undefined) throw new Error('timed out waiting for the snapshot sender');
      if (next.done === true) return;
      yield next.value;
    }
  } finally {
    // Do not await this: it would not resolve while a read is still waiting for the sender.
    iterator.return?.().catch(reportIfBug);
  }
}

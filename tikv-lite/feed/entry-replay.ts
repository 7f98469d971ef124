/**
 * Reads a registration's earlier changes from the buffer of recent writes, which holds the entries of all regions. After a
 * failover, many regions register at once. The first to decode an entry records its bounds, so that the others skip it.
 */

import { type Key, MIN_KEY, NO_TS, type Ts } from '../../base/index.ts';
import { endOf } from '../kv/key-tree.ts';
import { decodeCommand } from '../raftstore/command-codec.ts';
import type { CommittedChange } from './change-feed.ts';
import { committedVersions } from './committed-versions.ts';
import { MAX_BATCH_BYTES, MAX_BATCH_CHANGES } from './limits.ts';
import type { FeedRegistration } from './region-feed.ts';

interface EntryBounds {
  readonly minKey: Key;
  readonly maxKey: Key;
  readonly maxCommitTs: Ts;
}

export class EntryReplay {
  readonly #bounds = new WeakMap<Uint8Array, EntryBounds>();
  /** The total number of decoded entries. */
  decodedEntries = 0;

  /**
   * Yields at least the requested changes. The caller filters them. Each batch costs an iteration of the event loop, so
   * it holds many entries: a busy store applies more than one in that time.
   */
  async *changesOf(
    blocks: readonly (readonly Uint8Array[])[],
    { range, after }: FeedRegistration,
  ): AsyncGenerator<readonly CommittedChange[], void> {
    const end = endOf(range);
    let batch: CommittedChange[] = [];
    let [work, bytes] = [0, 0];
    for (const entries of blocks) {
      for (const entry of entries) {
        const bounds = this.#bounds.get(entry);
        if (
          bounds !== undefined &&
          (bounds.maxKey < range.start || bounds.minKey >= end || bounds.maxCommitTs <= after)
        )
          continue;
        const changes = this.#decode(entry);
        for (const change of changes) batch.push(change);
        work += Math.max(1, changes.length);
        bytes += entry.length;
        if (work < MAX_BATCH_CHANGES && bytes < MAX_BATCH_BYTES) continue;
        yield batch;
        [batch, work, bytes] = [[], 0, 0];
      }
    }
    if (batch.length > 0) yield batch;
  }

  #decode(entry: Uint8Array): readonly CommittedChange[] {
    this.decodedEntries++;
    const command = decodeCommand(entry);
    const changes = command.kind === 'write' ? committedVersions(command.operations) : [];
    const bounds = { minKey: changes[0]?.key ?? MIN_KEY, maxKey: MIN_KEY, maxCommitTs: NO_TS };
    for (const { key, commitTs } of changes) {
      if (key < bounds.minKey) bounds.minKey = key;
      if (key > bounds.maxKey) bounds.maxKey = key;
      if (commitTs > bounds.maxCommitTs) bounds.maxCommitTs = commitTs;
    }
    this.#bounds.set(entry, bounds);
    return changes;
  }
}

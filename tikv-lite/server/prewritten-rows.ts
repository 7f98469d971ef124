/**
 * Assembles committed changes from TiKV's CDC rows: a PREWRITE has the value and is followed by a COMMIT without it or
 * by a ROLLBACK, while a COMMITTED row is complete. During TiKV's incremental scan, a COMMIT may arrive before its
 * PREWRITE.
 */

import { cdcpb } from '../../base/rpc/index.ts';
import type { CommittedChange } from '../feed/change-feed.ts';
import { changeFromProto } from './convert/feed-events.ts';

const { PREWRITE, COMMIT, ROLLBACK, COMMITTED, INITIALIZED } = cdcpb.Event_LogType;

export class PrewrittenRows {
  readonly #prewrites = new Map<string, cdcpb.Event_Row>();
  readonly #early = new Map<string, cdcpb.Event_Row>();
  #isInitialized = false;

  /** Appends the committed changes to `changes`, and returns whether these rows completed the initial scan. */
  take(rows: readonly cdcpb.Event_Row[], changes: CommittedChange[]): boolean {
    const wasInitialized = this.#isInitialized;
    for (const row of rows) {
      if (row.type === COMMITTED) changes.push(changeFromProto(row));
      else if (row.type === INITIALIZED) this.#isInitialized = true;
      else this.#match(row, changes);
    }
    if (this.#isInitialized) this.#early.clear();
    return this.#isInitialized && !wasInitialized;
  }

  #match(row: cdcpb.Event_Row, changes: CommittedChange[]): void {
    const name = `${row.startTs} ${Buffer.from(row.key).toString('latin1')}`;
    if (row.type === ROLLBACK) this.#prewrites.delete(name);
    else if (row.type === COMMIT) {
      const prewrite = this.#prewrites.get(name);
      if (prewrite === undefined) this.#early.set(name, row);
      else changes.push(changeFromProto({ ...prewrite, commitTs: row.commitTs }));
      this.#prewrites.delete(name);
    } else if (row.type === PREWRITE) {
      const commit = this.#early.get(name);
      // A flush that comes late must not undo a newer one.
      if ((this.#prewrites.get(name)?.generation ?? 0n) > row.generation) return;
      if (commit === undefined) this.#prewrites.set(name, row);
      else changes.push(changeFromProto({ ...row, commitTs: commit.commitTs }));
      this.#early.delete(name);
    }
  }
}

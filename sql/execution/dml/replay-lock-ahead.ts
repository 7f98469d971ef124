/**
 * Reads and locks the keys of replayed rows ahead, with parallel requests to all their regions. The row images name
 * nearly every key that applying them needs, so the rows are then applied in order without further round trips. A key
 * that is missed here is locked when its row is applied.
 */

import type { Key } from '../../../base/index.ts';
import { type Datum, handleLayoutOf } from '../../../engine/index.ts';
import { MIN_ROWS_AHEAD } from '../../schema/table/lock-ahead.ts';
import { uniqueKeyOf } from '../../schema/table/replayed-rows.ts';
import type { RowChanger } from '../../schema/table/row-changer.ts';
import type { RowImage } from '../../schema/table/stored-row.ts';
import type { WriteSession } from '../../schema/table/write-session.ts';

/** Less than the number of tentative locks that a transaction may have. */
const MAX_PRELOCKED_KEYS = 12_000;

export interface BeforeAfterImages {
  readonly before: RowImage | undefined;
  readonly after: RowImage | undefined;
}

export class ReplayLockKeys {
  readonly #session: WriteSession;
  readonly #writtenKeys = new Set<Key>();
  readonly #parentRowKeys = new Set<Key>();

  constructor(session: WriteSession) {
    this.#session = session;
  }

  /** `session` has the time zone of the rows. */
  add(session: WriteSession, changer: RowChanger, rows: readonly BeforeAfterImages[], checksParents: boolean): void {
    for (const { before, after } of rows) {
      if (this.#writtenKeys.size + this.#parentRowKeys.size >= MAX_PRELOCKED_KEYS) return;
      const changed = before && after?.map((value, offset) => (value === undefined ? before[offset] : value));
      const [old, next] = [this.#keysOf(session, changer, before), this.#keysOf(session, changer, changed ?? after)];
      // An update leaves the unique index entries alone that it does not change. The record key comes first.
      for (const [i, key] of old.entries()) if (i === 0 || !next.includes(key)) this.#writtenKeys.add(key);
      for (const key of next) if (!old.includes(key)) this.#writtenKeys.add(key);
      if (!checksParents || before !== undefined || after === undefined) continue;
      for (const key of changer.foreignKeys.parentKeys(session, after as readonly Datum[]) ?? [])
        this.#parentRowKeys.add(key);
    }
  }

  #keysOf(
    { zone }: WriteSession,
    { table, writer: { codec } }: RowChanger,
    image: RowImage | undefined,
  ): readonly Key[] {
    if (image === undefined) return [];
    const values = image as readonly Datum[];
    const has = (offset: number): boolean => (image[offset] ?? null) !== null;
    const isClustered = table.pkIsHandle || table.isCommonHandle;
    const keys =
      isClustered && handleLayoutOf(table).columnOffsets.every(has)
        ? [codec.recordKey(codec.handle(values, 0n, zone))]
        : [];
    for (const index of codec.indexes) {
      if (index.index.unique && index.index.columns.every(({ columnOffset }) => has(columnOffset))) {
        keys.push(uniqueKeyOf(table, index, values, zone));
      }
    }
    return keys;
  }

  /** The caller must call `releaseTentativeLocks` on the session's locks afterwards. */
  async lock(): Promise<void> {
    const { locks, transaction, forUpdateTs, waitTimeoutMs } = this.#session;
    const [first] = this.#writtenKeys;
    if (first === undefined || this.#writtenKeys.size + this.#parentRowKeys.size < MIN_ROWS_AHEAD) return;
    // Tentative locks need the primary key, which the first ordinary lock gives the transaction.
    if (transaction.lockAhead?.isReady !== true)
      await transaction.lockKeys([first], { forUpdateTs, waitTimeoutMs, returnValues: true });
    const parents = [...this.#parentRowKeys].filter((key) => !this.#writtenKeys.has(key));
    const values = await locks.readAhead([...this.#writtenKeys, ...parents]);
    if (values === undefined) return;
    if (!(await locks.lockAhead([...this.#writtenKeys], values)) || !locks.canShareLockParents) return;
    await locks.shareLockAhead(
      new Map(parents.flatMap((key) => (values.has(key) ? [[key, values.get(key) as Uint8Array]] : []))),
    );
  }
}

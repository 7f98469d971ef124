/** Produces the rows that TiKV's change feed sends for an applied Raft entry and for an incremental scan. */

import { type Key, type KeyRange, NO_TS, type Ts } from '../../../base/index.ts';
import type { CommittedChange } from '../../../tikv-lite/feed/change-feed.ts';
import { committedVersions } from '../../../tikv-lite/feed/committed-versions.ts';
import { SCAN_PAGE_SIZE } from '../../../tikv-lite/feed/limits.ts';
import type { FeedRow } from '../../../tikv-lite/feed/region-feed.ts';
import { versionsCommittedAfter } from '../../../tikv-lite/feed/version-scan.ts';
import { rangeAfterPage, rangeContains } from '../../../tikv-lite/kv/key-tree.ts';
import type { KvReader, WriteOperation } from '../../../tikv-lite/kv/kv-engine.ts';
import { toKeyOperations } from '../../../tikv-lite/kv/sorted-batch.ts';
import { familyRange, LOCK_FAMILY, plainUserKey } from '../../../tikv-lite/mvcc/keys.ts';
import { decodeLock, type Lock } from '../../../tikv-lite/mvcc/lock.ts';
import { readTsOf, readValue } from '../../../tikv-lite/mvcc/read.ts';

/** The start_ts of the locks that put or delete a value. TiKV's feed ignores all others. */
export type LockedKeys = Map<Key, Ts>;

/** TiKV stores a longer value apart from its lock and its commit record. */
const SHORT_VALUE_BYTES = 255;
const NO_BYTES = new Uint8Array(0);

export async function lockedKeysIn(view: KvReader, range: KeyRange): Promise<LockedKeys> {
  const locks: LockedKeys = new Map();
  for await (const page of lockPages(view, range)) for (const [key, { startTs }] of page) locks.set(key, startTs);
  return locks;
}

/** Yields the versions committed above `after`, and then a prewrite for each lock. */
export async function* scannedRows(
  view: KvReader,
  range: KeyRange,
  after: Ts,
): AsyncGenerator<readonly FeedRow[], void> {
  for await (const changes of versionsCommittedAfter(view, [range], after)) yield changes.map(committedRow);
  for await (const page of lockPages(view, range))
    yield await Promise.all(page.map(([key, lock]) => prewriteRow(view, key, lock)));
}

/** Returns the rows of an applied entry, and updates `locks`. */
export async function rowsOfWrite(
  reader: KvReader,
  { range, locks }: { readonly range: KeyRange; readonly locks: LockedKeys },
  operations: readonly WriteOperation[],
): Promise<readonly FeedRow[]> {
  const rows: FeedRow[] = [];
  for (const change of committedVersions(operations)) {
    const { key, startTs, commitTs, value } = change;
    if (!rangeContains(range, key)) continue;
    if (locks.get(key) === startTs) {
      locks.delete(key);
      rows.push({ ...committedRow(change), type: 'commit', value: valueIfShort(value), oldValue: undefined });
    } else
      rows.push(committedRow({ ...change, oldValue: await readValue(reader, key, readTsOf((commitTs - 1n) as Ts)) }));
  }
  for (const operation of toKeyOperations(operations.filter(({ key }) => key.startsWith(LOCK_FAMILY)))) {
    const key = plainUserKey(operation.key);
    if (!rangeContains(range, key)) continue;
    const lock = operation.kind === 'put' ? decodeLock(operation.value) : undefined;
    const known = locks.get(key);
    if (lock === undefined) {
      if (known !== undefined) rows.push(newFeedRow('rollback', key, known));
      locks.delete(key);
    } else if (changesValue(lock)) {
      const isRewritten = known === lock.startTs;
      locks.set(key, lock.startTs);
      rows.push(await prewriteRow(reader, key, isRewritten ? { ...lock, value: valueIfShort(lock.value) } : lock));
    }
  }
  return rows;
}

async function* lockPages(view: KvReader, range: KeyRange): AsyncGenerator<readonly (readonly [Key, Lock])[]> {
  for (let rest: KeyRange | undefined = familyRange(LOCK_FAMILY, range); rest !== undefined;) {
    const page = await view.scan(rest, SCAN_PAGE_SIZE, false);
    const locks = page.map(({ key, value }) => [plainUserKey(key), decodeLock(value)] as const);
    yield locks.filter(([, lock]) => changesValue(lock));
    rest = rangeAfterPage(rest, page, SCAN_PAGE_SIZE);
  }
}

function changesValue({ kind }: Lock): boolean {
  return kind === 'put' || kind === 'delete';
}

async function prewriteRow(reader: KvReader, key: Key, lock: Lock): Promise<FeedRow> {
  const { startTs, forUpdateTs, value } = lock;
  const oldValue = await readValue(reader, key, readTsOf(forUpdateTs > startTs ? forUpdateTs : startTs));
  return { ...newFeedRow('prewrite', key, startTs), value, oldValue: undefinedIfEmpty(oldValue) };
}

function committedRow({ key, startTs, commitTs, value, oldValue }: CommittedChange): FeedRow {
  return { ...newFeedRow('committed', key, startTs), commitTs, value, oldValue: undefinedIfEmpty(oldValue) };
}

function newFeedRow(type: FeedRow['type'], key: Key, startTs: Ts): FeedRow {
  return {
    type,
    key,
    startTs,
    commitTs: NO_TS,
    value: undefined,
    oldValue: undefined,
    order: undefined,
    generation: 0,
  };
}

function valueIfShort(value: Uint8Array | undefined): Uint8Array | undefined {
  return value !== undefined && value.length > SHORT_VALUE_BYTES ? NO_BYTES : value;
}

function undefinedIfEmpty(value: Uint8Array | undefined): Uint8Array | undefined {
  return value?.length === 0 ? undefined : value;
}

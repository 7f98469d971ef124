/**
 * Completes a unique index after its backfill. Until the backfill has seen both of two duplicate rows, a writer of one
 * can delete or overwrite the entry of the other. The index then has fewer entries than the table has rows.
 */

import { type IndexInfo, indexRanges, isGlobalIndex, type TableInfo } from '../../../engine/index.ts';
import { RangesScanner, type Scanner, type Snapshot } from '../../../tikv-lite/index.ts';
import { hasPrefix } from '../../schema/table/promoted-key.ts';
import { eachPage, scanRecords } from '../../schema/table/table-scan.ts';
import { TableWriter } from '../../schema/table/table-writer.ts';
import { type IndexLoad, writeIndexEntryForRow } from './index-load.ts';

/**
 * Returns false if the backfill has found any duplicates itself, because they were adjacent in one sorted window. Each
 * partition has its own windows, and they are sorted by whole values, not by prefixes.
 */
export function mayLackIndexEntries(
  index: IndexInfo,
  { hasSeveralWindows }: { readonly hasSeveralWindows: boolean },
): boolean {
  return index.unique && (hasSeveralWindows || hasPrefix(index) || isGlobalIndex(index));
}

/** Adds the missing entries, or throws 1062. Writers cannot add duplicates, so each round leaves fewer of them. */
export async function completeUniqueIndex(load: IndexLoad, table: TableInfo, index: IndexInfo): Promise<void> {
  const { storage, evaluation } = load;
  const count = async (scanner: Scanner): Promise<number> => {
    let pairs = 0;
    await eachPage(scanner, evaluation, (page) => {
      pairs += page.length;
    });
    return pairs;
  };
  for (;;) {
    const snapshot = storage.snapshot(await storage.currentTs());
    const release = snapshot.hold();
    try {
      const entries = await count(new RangesScanner(snapshot, indexRanges(table, index), {}));
      if (entries >= (await count(scanRecords(snapshot, table, {})))) return;
      await addMissingEntries(load, snapshot, new TableWriter(table), index);
    } finally {
      release();
    }
  }
}

function addMissingEntries(load: IndexLoad, snapshot: Snapshot, writer: TableWriter, index: IndexInfo): Promise<void> {
  const { codec, table } = writer;
  const { timeZone } = load.evaluation;
  const [decoder, entries] = [codec.rowDecoder(), codec.indexCodec(index)];
  return eachPage(scanRecords(snapshot, table, {}), load.evaluation, async (page) => {
    const expected = page.map(({ key, value }) => {
      const handle = codec.handleOf(key);
      return { handle, key: entries.encodeKey(decoder.decode(handle, value, timeZone), handle, timeZone) };
    });
    const found = await snapshot.batchGet(expected.map(({ key }) => key));
    for (const { handle, key } of expected) {
      const value = found.get(key);
      if (value === undefined || entries.decodeHandle(key, value) !== handle)
        await writeIndexEntryForRow(load, writer, index, handle);
    }
  });
}

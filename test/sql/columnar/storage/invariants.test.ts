/** Tests that a columnar replica fails an assertion when one of its invariants is broken. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fieldTypes } from '../../../../engine/index.ts';
import type { ColumnTable } from '../../../../sql/columnar/storage/column-table.ts';
import { mergeBlocks, type SealedBlock } from '../../../../sql/columnar/storage/compaction.ts';
import { Dictionary } from '../../../../sql/columnar/storage/dictionary.ts';
import { DeletedRowTracker } from '../../../../sql/columnar/storage/removals.ts';
import { Segment } from '../../../../sql/columnar/storage/segments/segment.ts';
import { changeOf, follow, memoryStorage, replicaOf, tableOf, ts } from './small-tables.ts';

const table = tableOf([fieldTypes.int()]);
const options = { columns: table.columns, oldest: 0, storage: memoryStorage(), dictionaryOf: () => new Dictionary() };

function replicaWithTwoRows(): ColumnTable {
  const replica = replicaOf(table, ts(0));
  follow(replica, [changeOf(table, 1, [10], ts(1)), changeOf(table, 2, [20], ts(1))]);
  replica.advanceResolvedTs(ts(2));
  return replica;
}

/** Returns a segment with two rows, whose footer says that it has `length`. */
function sealedBlock(length = 2): SealedBlock {
  const { footer, file } = replicaWithTwoRows().save().blocks[0]!;
  const segment = new Segment({ footer: { ...footer, length }, file }, options.storage, options.dictionaryOf);
  return { segment, removals: new DeletedRowTracker() };
}

test('a row change fails an assertion if the columnar replica has already applied all commits up to its timestamp', () => {
  const replica = replicaWithTwoRows();
  follow(replica, [changeOf(table, 3, [30], ts(2))]);
  assert.throws(() => replica.advanceResolvedTs(ts(3)), /AssertionError: changes are applied in commit order/);
});

test('a replica row count that differs from the sum over its blocks fails an assertion at the next change', () => {
  const replica = replicaWithTwoRows();
  replica.rows++;
  follow(replica, [changeOf(table, 1, undefined, ts(3))]);
  assert.throws(() => replica.advanceResolvedTs(ts(3)), /AssertionError: the live rows of the blocks add up/);
});

test('removing a row twice fails an assertion', () => {
  const { removals } = sealedBlock();
  removals.add(1, 5);
  assert.throws(() => removals.add(1, 6), /AssertionError: a row is live/);
});

test('merging two live rows with the same key fails an assertion', () => {
  assert.throws(() => mergeBlocks([sealedBlock(), sealedBlock()], options), /AssertionError: a key has at most one/);
});

test('merging a segment that marks a row beyond its end as deleted fails an assertion', () => {
  const block = sealedBlock();
  block.removals.add(2, 0);
  assert.throws(() => mergeBlocks([block], options), /AssertionError: .* exactly the live rows/);
});

test('reading a column that is shorter than its segment fails an assertion', () => {
  assert.throws(() => sealedBlock(3).segment.part(table.columns[0]!.id), /AssertionError: a decoded column/);
});

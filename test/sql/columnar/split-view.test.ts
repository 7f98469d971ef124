/** Tests that the threads' shares of a table have each row once, and keep equal values together. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Datum, fieldTypes } from '../../../engine/index.ts';
import type { TableView } from '../../../sql/columnar/storage/table-view.ts';
import {
  hashedView,
  rangePartitionsOf,
  stripedView,
  type ThreadShare,
} from '../../../sql/columnar/threads/split-view.ts';
import { changeOf, follow, replicaOf, rowsOf, tableOf, ts } from './storage/small-tables.ts';

const THREADS = 3;
const ROWS = 1000;
const table = tableOf([fieldTypes.bigint()]);
const column = table.columns[0]!;

/** Every seventh row has been deleted. */
function viewOf(valueAt: (handle: number) => Datum): TableView {
  const replica = replicaOf(table, ts(0), { blockRows: 10 });
  const handles = Array.from({ length: ROWS }, (_, handle) => handle);
  follow(
    replica,
    handles.map((handle) => changeOf(table, handle, [valueAt(handle)], ts(1))),
  );
  follow(
    replica,
    handles.filter((handle) => handle % 7 === 0).map((handle) => changeOf(table, handle, undefined, ts(2))),
  );
  replica.advanceResolvedTs(ts(2));
  return replica.view(ts(2))!;
}

const clustered = viewOf((handle) => (handle % 300 === 1 ? null : (handle >> 2) - 100));
// Its values also lie below and above those of the other table.
const scattered = viewOf((handle) => (handle % 11 === 0 ? null : ((handle * 7919) % 400) - 200));

function checkShares(split: (view: TableView, share: ThreadShare) => TableView): void {
  const owners = new Map<Datum | undefined, number>();
  for (const view of [clustered, scattered]) {
    const shares = Array.from({ length: THREADS }, (_, index) => rowsOf(split(view, { index, count: THREADS }), table));
    const all = shares.flat().sort(([one], [other]) => Number(one) - Number(other));
    assert.deepEqual(all, rowsOf(view, table));
    for (const [index, rows] of shares.entries()) {
      assert.ok(rows.length > all.length / THREADS / 2, 'the shares are balanced');
      for (const [, value] of rows) assert.equal(owners.get(value) ?? owners.set(value, index).get(value), index);
    }
  }
}

test('splitting a replica by hash assigns each row to exactly one thread', () =>
  checkShares((view, share) => hashedView(view, column.id, column.type, share)));

test('splitting a replica by ranges of a clustered column assigns most blocks without reading their rows', () => {
  assert.equal(rangePartitionsOf(scattered, column.id, THREADS), undefined);
  const stripes = rangePartitionsOf(clustered, column.id, THREADS)!;
  checkShares((view, share) => stripedView(view, column.id, stripes, share));
  const { blocks } = stripedView(clustered, column.id, stripes, { index: 0, count: THREADS });
  assert.ok(blocks.filter(({ rowTest }) => rowTest !== undefined).length < blocks.length / 5);
});

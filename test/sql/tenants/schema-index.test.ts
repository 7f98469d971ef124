import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { realEnv, relieveHeap } from '../../../base/index.ts';
import type { DatabaseInfo, TableInfo } from '../../../engine/index.ts';
import { tablesOf } from '../../../sql/schema/catalog/versions/databases.ts';
import { SchemaIndex } from '../../../sql/schema/catalog/versions/schema-index.ts';

const BY_ID = new SchemaIndex(tablesOf, ({ id }) => [id]);

test('an index that was last used on an old schema version releases its tables if the heap is nearly full', async () => {
  const lineage = {};
  const indexTable = (id: number): WeakRef<TableInfo> => {
    const table = { id } as TableInfo;
    const databases = new Map([['d', { info: {} as DatabaseInfo, tables: new Map([['t', table]]) }]]);
    assert.deepEqual([...BY_ID.entriesOf(databases, lineage).keys()], [id]);
    return new WeakRef(table);
  };
  const dropped = indexTable(1);
  // A WeakRef keeps its target until the end of the turn.
  await nextTurn();
  relieveHeap({ ...realEnv.host, heapUsedBytes: () => realEnv.host.heapLimitBytes });
  realEnv.host.collectGarbage?.();
  assert.equal(dropped.deref(), undefined);
  indexTable(2);
});

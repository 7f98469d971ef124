/** Tests the counting of keys by table and index, and how the dashboard combines the counts of several stores. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeInt64, type IndexId, type Key, keyOf, sum, type TableId, type Ts } from '../../../base/index.ts';
import { HISTORY_RETENTION_MS } from '../../../dashboard/index.ts';
import type { HeatMap } from '../../../dashboard/reports/api.ts';
import { HeatHistory, MAX_TABLES_AND_INDEXES } from '../../../dashboard/reports/heat-history.ts';
import { type HeatRequest, heatMapOf, type StoreHistory } from '../../../dashboard/server/heat-map.ts';
import type { FoundTable } from '../../../dashboard/server/table-names.ts';
import { encodeIntHandle, indexPrefix, recordKey, type TableInfo } from '../../../engine/index.ts';
import { TableTraffic } from '../../../tikv-lite/index.ts';
import { Changes } from '../../../tikv-lite/mvcc/changes.ts';

const ROUND_MS = 10_000;
const READS_EVERYTHING = { seesTable: () => true, readsTable: () => true, readsEverything: true };
const VALUE = new Uint8Array(1);

const row = (table: number, id: number | bigint): Key => recordKey(table as TableId, encodeIntHandle(id));
const entry = (table: number, index: number, rest: string): Key =>
  (indexPrefix(table as TableId, index as IndexId) + rest) as Key;

function committed(keys: readonly Key[]): Changes {
  const changes = new Changes();
  for (const key of keys)
    changes.putVersion(key, undefined, { kind: 'put', startTs: 1n as Ts, commitTs: 2n as Ts, value: VALUE });
  return changes;
}

/** A store with one region. */
class Store {
  nowMs = 0;
  readonly history = new HeatHistory({ nowMs: () => this.nowMs });

  /** Records a round in which each key was used `times` times. All keys are sampled, unless `isSampled` refuses some. */
  round(read: readonly Key[], written: readonly Key[], times: number, isSampled = (_: Key) => true): this {
    for (const key of read) this.history.traffic.noteRead(key, times);
    for (let time = 0; time < times; time++) this.history.traffic.noteWritten(committed(written).operations);
    const samplesOf = (keys: readonly Key[], isWrite: boolean) =>
      keys.filter(isSampled).map((key) => ({ key, first: key, last: key, isWrite, fixedShare: 0, isOnePhase: false }));
    const [keysRead, keysWritten] = [read.length * times, written.length * times];
    const flow = { keysRead, keysWritten, bytesRead: 0, bytesWritten: 0, readRequests: 0, writeRequests: 0 };
    this.nowMs += ROUND_MS;
    this.history.record([{ flow, samples: [...samplesOf(read, false), ...samplesOf(written, true)] }], ROUND_MS);
    return this;
  }

  report(state: StoreHistory['state'] = 'current'): StoreHistory {
    return { address: 'store', state, rounds: this.history.since(0) };
  }
}

function mapOf(
  stores: readonly StoreHistory[],
  request: Partial<HeatRequest> = {},
  info?: Partial<TableInfo>,
): HeatMap {
  const found = info && ({ database: 'd', name: 't', isDropped: false, info: { indexes: [], ...info } } as FoundTable);
  return heatMapOf(
    stores,
    { find: () => found },
    { nowMs: 25_000, spanMs: 30_000, filter: '', access: READS_EVERYTHING, ...request },
  );
}

function busyRanges({ groups }: HeatMap): unknown[][] {
  return groups.flatMap(({ table, part, rows }) =>
    rows
      .filter(({ reads, writes }) => sum([...reads, ...writes]) > 0)
      .map(({ range, reads, writes }) => [table, part, range, reads, writes]),
  );
}

test('a store counts committed versions by table and index, also in sorted batches, and no rollbacks or locks', () => {
  const traffic = new TableTraffic();
  const changes = committed([row(7, 1), entry(7, 2, 'a'), keyOf('mx')]);
  const keys = [entry(7, 2, 'b'), ...Array.from({ length: 100 }, (_, id) => row(id < 70 ? 7 : 8, id + 2))];
  changes.putFirstVersions(
    keys.map((key) => ({ key, value: VALUE })),
    1n as Ts,
    2n as Ts,
  );
  changes.putLockCommit(row(8, 1), undefined, 3n as Ts, 4n as Ts);
  changes.putRollback(row(8, 0), undefined, 5n as Ts, { isProtected: false, collapse: false });
  traffic.noteWritten(changes.operations);
  assert.deepEqual(
    traffic.take().map(({ tableId, indexId, writes }) => [tableId, indexId, writes]),
    [
      [7, 0, 71],
      [7, 2, 2],
      [0, 0, 1],
      [8, 0, 30],
    ],
  );
  assert.deepEqual(traffic.take(), []);
});

test('the heat map separates the tables, indexes and key ranges of one region', () => {
  const store = new Store()
    .round([row(7, -1), row(7, 1000), row(7, 1001), keyOf('mx')], [entry(7, 2, '\x01abc')], 100)
    .round([`${row(7, 1002)}\0\0` as Key, recordKey(7 as TableId, '\0'.repeat(8))], [], 100);
  assert.deepEqual(busyRanges(mapOf([store.report()])), [
    ['Table 7', '', '-128 – -1', [0, 10, 10], [0, 0, 0]],
    ['Table 7', '', '896 – 1,023', [0, 20, 10], [0, 0, 0]],
    ['Table 7', 'index 2', '0x016162630000…', [0, 0, 0], [0, 10, 0]],
  ]);
  assert.equal(mapOf([store.report()]).metadata.reads.total, 100);
  const labels = (sees: boolean, reads: boolean, filter = ''): unknown[] => {
    const access = { seesTable: () => sees, readsTable: () => reads, readsEverything: false };
    const [group] = mapOf([store.report()], { access, filter }, {}).groups;
    return [group?.table, group?.rows[0]?.range, group?.rows[0]?.reads];
  };
  assert.deepEqual(labels(true, true), ['d.t', '-128 – -1', [0, 10, 10]]);
  assert.deepEqual(labels(true, false), ['d.t', '', [0, 30, 20]], 'the labels of ranges are values');
  assert.deepEqual(labels(false, false), ['Table 7', '', [0, 30, 20]]);
  assert.deepEqual(labels(false, false, 'd.t'), [undefined, undefined, undefined], 'a filter finds no hidden name');
});

test('totals do not depend on the samples, and are summed over the stores for the time that is known', () => {
  const rare = row(8, 1);
  const stores = [50, 150].map((times) =>
    new Store().round([], [], 0).round([], [row(7, 1), rare], times, (key) => key !== rare),
  );
  const map = mapOf(stores.map((store) => store.report()));
  const writes = { total: 200, mean: 10, peak: 20, latest: 20 };
  assert.deepEqual(
    map.tables.map((load) => [load.table, load.writes]),
    [
      ['Table 7', writes],
      ['Table 8', writes],
    ],
  );
  assert.deepEqual(
    busyRanges(map).map(([, , range, , rates]) => [range, rates]),
    [
      ['1', [0, 0, 20]],
      ['', [0, 0, 20]],
    ],
  );
});

test('the map ends where a late store has reported, and names a store that does not respond', () => {
  const [prompt, late] = [new Store().round([], [], 0).round([], [], 0), new Store().round([], [], 0)];
  const endOf = ({ startMs, columns, columnMs, unreported }: HeatMap) => [startMs + columns * columnMs, unreported];
  assert.deepEqual(endOf(mapOf([prompt.report(), late.report()])), [10_000, []]);
  assert.deepEqual(endOf(mapOf([prompt.report(), late.report('silent')])), [20_000, ['store']]);
});

test('a table that is busy now is listed, although many others were busier before', () => {
  const others = Array.from({ length: 200 }, (_, table) => row(table + 1, 1));
  const { tables, groups } = mapOf([
    new Store()
      .round(others, [], 1000)
      .round([row(500, 1)], [], 10)
      .report(),
  ]);
  assert.ok(tables.length < others.length);
  for (const list of [tables, groups]) assert.ok(list.some(({ table }) => table === 'Table 500'));
});

test('unsigned keys from 2^63 up are labelled as such, after the others', () => {
  const store = new Store()
    .round([row(7, 1), row(7, 2n ** 63n + 5n), row(7, 2n ** 64n - 1n)], [], 100)
    .round([], [], 0);
  const primary = { primary: true, columns: [{ columnOffset: 0 }] };
  const info = {
    pkIsHandle: true,
    indexes: [primary],
    columns: [{ type: { unsigned: true } }],
  } as unknown as TableInfo;
  assert.deepEqual(
    busyRanges(mapOf([store.report()], {}, info)).map(([, , range]) => range),
    [
      '0 – 1,152,921,504,606,846,975',
      '9,223,372,036,854,775,808 – 10,376,293,541,461,622,783',
      '17,293,822,569,102,704,640 – 18,446,744,073,709,551,615',
    ],
  );
});

test('the history stays within its limits without changing the total of the recorded load', () => {
  const keys = Array.from({ length: 300 }, (_, table) =>
    Array.from({ length: 40 }, (_, id) => recordKey((table + 1) as TableId, encodeInt64(id * 2 ** 40))),
  ).flat();
  const store = new Store().round(keys, [], 20).round([], [], 0);
  const { parts = [], totals = [] } = store.history.since(0)[0] ?? {};
  assert.deepEqual([parts.length, totals.length], [32, MAX_TABLES_AND_INDEXES + 1]);
  assert.ok(parts.every(({ bins }) => bins.length <= 32));
  assert.equal(sum(totals.map(([, , reads]) => reads)), 20 * keys.length);
  assert.equal(mapOf([store.report()]).other.reads.total, 20 * 40 * (300 - MAX_TABLES_AND_INDEXES));
  store.nowMs += HISTORY_RETENTION_MS;
  assert.equal(store.round([], [], 0).history.since(0).length, 1);
});

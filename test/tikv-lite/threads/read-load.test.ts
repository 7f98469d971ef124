import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { IndexId, Key, TableId } from '../../../base/index.ts';
import { indexPrefix, recordPrefix } from '../../../engine/index.ts';
import { ReadLoad, type ReadSum } from '../../../tikv-lite/threads/read-load.ts';
import { HandTimers } from '../../support/hand-timers.ts';

const ROWS = recordPrefix(7 as TableId);
const INDEX = indexPrefix(7 as TableId, 1 as IndexId);

test('the reads of a table and of its index are sent as two sums', () => {
  const timers = new HandTimers();
  const sent: ReadSum[] = [];
  const load = new ReadLoad(timers, (sums) => void sent.push(...sums));
  for (let at = 0; at < 100; at++) {
    load.note(`${ROWS}${at}` as Key, 1, 10);
    load.note(`${INDEX}${at}` as Key, 3, 0);
  }
  timers.ring();
  assert.deepEqual(sent, [
    { from: `${ROWS}0`, keys: 100, bytes: 1000 },
    { from: `${INDEX}0`, keys: 300, bytes: 0 },
  ]);
});

test('reads of many tables are sent in bounded messages, and none is lost', () => {
  const messages: (readonly ReadSum[])[] = [];
  const load = new ReadLoad(new HandTimers(), (sums) => void messages.push(sums));
  for (let table = 1; table <= 1000; table++) load.note(recordPrefix(table as TableId), 1, 0);
  load.flush();
  assert.deepEqual(
    messages.map(({ length }) => length),
    [256, 256, 256, 232],
  );
});

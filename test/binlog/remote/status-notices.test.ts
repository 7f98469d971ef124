import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startStatusPublisher } from '../../../binlog/remote/index.ts';
import { EMPTY_STATUS } from '../../../binlog/serve/served-log.ts';
import { Stores } from '../../tikv-lite/client/stores.ts';

test('three busy binlog nodes publish at most two notices a second together, and announce the last change', async () => {
  const stores = await Stores.open({ seed: 1, stores: 1 });
  const { world } = stores;
  const log = { written: EMPTY_STATUS };
  const seen: number[] = [];
  stores.client().storage.notices.subscribe(['binlog'], () => seen.push(log.written.position));
  for (const name of ['a', 'b', 'c']) {
    startStatusPublisher(log, stores.client().storage, world.machine(name).timers);
    await world.run(130);
  }
  seen.length = 0;
  for (let position = 1; position <= 100; position++) {
    log.written = { ...EMPTY_STATUS, position };
    await world.run(100);
  }
  assert.ok(seen.length >= 9 && seen.length <= 20, `${seen.length} notices`);
  await world.run(1000);
  assert.equal(seen.at(-1), 100);
});

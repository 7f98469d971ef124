import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { keyOf, realEnv, yieldNow } from '../../../base/index.ts';
import { openLevelEngine } from '../../../tikv-lite/index.ts';
import type { PublishedTable, PublishedView } from '../../../tikv-lite/threads/published-view.ts';
import { ReadPublisher } from '../../../tikv-lite/threads/read-publisher.ts';
import { SharedEngine } from '../../../tikv-lite/threads/shared-engine.ts';
import { WriteLog } from '../../../tikv-lite/threads/write-log.ts';
import { temporaryDirectory } from '../kv/temporary-directory.ts';

test('a reader gets the index of each table once, and reads with it', async (context) => {
  const { disk, timers } = realEnv;
  const { path, remove } = await temporaryDirectory();
  const engine = await openLevelEngine({ directory: join(path, 'db'), disk, timers });
  const publisher = new ReadPublisher({ engine, timers, logBytes: 4 << 20, lockedRanges: () => [] });
  const log = new WriteLog(publisher.memory);
  const reader = new SharedEngine({ ...realEnv, log, cacheBytes: 1 << 20, release: (view) => views.release(view) });
  const sent: string[] = [];
  let tables: readonly PublishedTable[] = [];
  const install = async (view: PublishedView | undefined): Promise<void> => {
    await reader.install(view);
    tables = view?.levels.flat() ?? [];
    sent.push(...tables.filter(({ metadata }) => metadata !== undefined).map(({ name }) => name));
  };
  const views = publisher.subscribe({ install });
  context.after(async () => {
    await reader.close();
    views.close();
    publisher.close();
    await engine.close();
    await remove();
  });
  for (const round of [1, 2]) {
    const keys = Array.from({ length: 2000 }, (_, n) => keyOf(`d${round} ${n}`));
    const writes = keys.map((key) => ({ kind: 'put' as const, key, value: Buffer.from(key) }));
    await engine.write(writes, { sync: false });
    await engine.flush();
    while (tables.length < round) await yieldNow(timers);
    assert.ok(reader.catchUp());
    for (const key of keys) assert.equal(Buffer.from(reader.get(key)!).toString(), key);
  }
  assert.deepEqual(sent.toSorted(), tables.map(({ name }) => name).sort());
});

/** Damages every file of a binlog directory, with and without the history from which it can be regenerated. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { realEnv, SeededRandom, type Ts } from '../../../base/index.ts';
import { damagesOf, imageOf, openDamaged, scratchDirectory } from '../../support/file-damage.ts';
import { filesOf, openLog, randomHistory, writeHistory } from './histories.ts';

const history = randomHistory(new SeededRandom(21), 30);

async function damageLog(context: TestContext, hasHistory: boolean): Promise<ReadonlyMap<string, string>> {
  const directory = scratchDirectory(context);
  const write = async (commits: typeof history, reaches?: (ts: Ts) => Promise<boolean>): Promise<Ts> => {
    const log = await openLog(realEnv, { directory, reaches });
    const { resumeAfter } = log;
    await writeHistory(log, commits);
    await log.close();
    return resumeAfter;
  };
  await write(history.slice(0, 12));
  const older = imageOf(directory);
  await write(history);
  const expected = await filesOf(realEnv.disk, directory);
  assert.ok(expected.length >= 3);
  // Without its history, the store still has the transactions of the last second.
  const oldestTs = hasHistory ? 0n : history.at(-1)!.ts - (1000n << 18n);
  return openDamaged(directory, damagesOf(imageOf(directory), [older]), async ({ title, path }) => {
    assert.ok((await write(history, async (ts) => ts >= oldestTs)) >= oldestTs, title);
    // An event with a wrong checksum that cannot be regenerated stays in its file, and readers get an error there.
    const isKept = (file: string): boolean => hasHistory || !title.includes('changed') || !file.startsWith(path);
    assert.deepEqual((await filesOf(realEnv.disk, directory)).filter(isKept), expected.filter(isKept), title);
  });
}

test('any damaged binlog file is regenerated if the store still has the MVCC history', async (context) => {
  assert.deepEqual([...(await damageLog(context, true))], []);
});

test('without MVCC history, a damaged binlog either opens with all events or fails to open', async (context) => {
  const refusals = await damageLog(context, false);
  assert.match(refusals.get('binlog.000001 removed') ?? '', /^binlog.000001 is missing/);
  assert.match(refusals.get('binlog.000002 removed') ?? '', /^binlog.000002 is missing/);
  assert.equal(refusals.get('checkpoint.json from copy 0'), undefined);
});

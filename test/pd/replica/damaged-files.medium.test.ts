/** Damages every file of a PD member's directory. */

import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { realEnv } from '../../../base/index.ts';
import { verifyStandaloneDirectory } from '../../../pd/index.ts';
import type { JournalRecord } from '../../../pd/replica/journal.ts';
import { type MemberInit, openMember } from '../../../pd/replica/open-member.ts';
import { parseInitialCluster } from '../../../pd/rpc/index.ts';
import { type DirectoryImage, damagesOf, imageOf, openDamaged, scratchDirectory } from '../../support/file-damage.ts';

const MEMBERS = parseInitialCluster('pd=127.0.0.1:2379');

function open(directory: string, beginning: MemberInit = { kind: 'group', members: MEMBERS }) {
  return openMember(realEnv, directory, 'pd', beginning);
}

function vote(term: number): JournalRecord {
  return { hardState: { term, vote: 1, commit: 1 }, entries: [] };
}

/** Runs a member twice. It votes in the terms up to 9. */
async function runMember(context: TestContext) {
  const directory = scratchDirectory(context);
  const older: DirectoryImage[] = [];
  for (const first of [2, 6]) {
    const { journal, rounds } = await open(directory);
    await journal.rotate({ ...rounds[0]!, hardState: rounds.at(-1)!.hardState });
    for (let term = first; term < first + 4; term++) {
      await journal.append(vote(term));
      if (term === first) older.push(imageOf(directory));
    }
    await journal.close();
  }
  return { directory, older };
}

test('a PD member remembers its last Raft vote or refuses to start, whichever file is damaged', async (context) => {
  const { directory, older } = await runMember(context);
  const refusals = await openDamaged(directory, damagesOf(imageOf(directory), older), async ({ title }) => {
    const { self, journal, rounds } = await open(directory);
    await journal.close();
    assert.deepEqual([self, rounds.at(-1)?.hardState.term], [MEMBERS[0], 9], title);
  });
  assert.match(refusals.get('member removed') ?? '', /^member is missing/);
  assert.match(refusals.get('journal-1 removed') ?? '', /^journal-1 is missing/);
  assert.match(refusals.get('journal-1 from copy 1') ?? '', /^journal-1 has lost its records/);
  assert.deepEqual(
    [...refusals.keys()].filter((title) => /^journal-(0|end)/.test(title)),
    [],
  );
});

test('a PD member can open its Raft log after an older version has appended to it', async (context) => {
  const { directory } = await runMember(context);
  const recordedEnd = readFileSync(join(directory, 'journal-end'));
  for (let life = 0; life < 3; life++) {
    const { journal, rounds } = await open(directory);
    assert.equal(rounds.at(-1)?.hardState.term, 9 + life);
    await journal.rotate({ ...rounds[0]!, hardState: vote(10 + life).hardState });
    await journal.close();
    writeFileSync(join(directory, 'journal-end'), recordedEnd);
  }
});

test('recovery rebuilds a PD member whose Raft log is incomplete', async (context) => {
  const { directory } = await runMember(context);
  writeFileSync(join(directory, 'journal-1'), '');
  await assert.rejects(open(directory), /--recover-from/);
  const rebuild: MemberInit = { kind: 'rebuild', self: MEMBERS[0]!, source: 'stores', rebuild: async (known) => known };
  await (await open(directory, rebuild)).journal.close();
  assert.equal((await open(directory)).rounds.length, 1);
});

test('the error for a PD directory of a newer format does not advise deleting files', async (context) => {
  const { directory } = await runMember(context);
  const path = join(directory, 'member');
  writeFileSync(path, readFileSync(path, 'utf8').replace(/"format":\d+/, '"format":99'));
  await assert.rejects(open(directory), /format 99, this version reads \d+$/);
  writeFileSync(join(directory, 'cluster'), '{"format":99}');
  await assert.rejects(verifyStandaloneDirectory(realEnv.disk, directory), /format 99, this version reads \d+$/);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Journal, type JournalRecord } from '../../../pd/replica/journal.ts';
import type { Entry } from '../../../raft/index.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';

const CONF_STATE = { voters: [1], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };

function entry(index: number, text: string): Entry {
  return { type: 'EntryNormal', term: 2, index, data: new Uint8Array(Buffer.from(text)) };
}

function round(index: number, text: string): JournalRecord {
  return { hardState: { term: 2, vote: 1, commit: index - 1 }, snapshot: undefined, entries: [entry(index, text)] };
}

const FIRST: JournalRecord = {
  hardState: { term: 1, vote: 0, commit: 1 },
  snapshot: { index: 1, term: 1, confState: CONF_STATE, data: new Uint8Array(Buffer.from('{}')) },
  entries: [],
};

test('after a power cut, the PD journal returns all synced records and none from before its last reset', async () => {
  const world = new SimulatedWorld(3);
  const machine = world.machine('pd');
  const open = () => world.settle(Journal.open(machine.disk, '/pd'));
  await world.settle(machine.disk.makeDirectory('/pd'));
  let { journal, rounds } = await open();
  assert.deepEqual(rounds, []);
  await world.settle(journal.rotate(FIRST));
  let expected = [FIRST];
  for (let life = 0; life < 12; life++) {
    for (let i = 0; i < 5; i++) {
      const next = round(2 + expected.length, `life ${life}, ${'x'.repeat(i * 100)}`);
      await world.settle(journal.append(next));
      expected.push(next);
    }
    // One more append is in flight at the power loss.
    const lost = round(2 + expected.length, 'lost');
    void journal.append(lost).catch(() => undefined);
    machine.crash();
    ({ journal, rounds } = await open());
    if (rounds.length > expected.length) expected.push(lost);
    assert.deepEqual(rounds, expected, `life ${life}`);
    await world.settle(journal.rotate(FIRST));
    expected = [FIRST];
  }
});

test('the preallocated journal accepts appends when the disk is full', async () => {
  const world = new SimulatedWorld(4);
  const { disk } = world.machine('pd');
  await world.settle(disk.makeDirectory('/pd'));
  const { journal } = await world.settle(Journal.open(disk, '/pd'));
  for (let turn = 0; turn < 2; turn++) await world.settle(journal.rotate(FIRST));
  disk.capacityBytes = disk.usedBytes;
  for (let i = 0; i < 100; i++) await world.settle(journal.append(round(2 + i, 'x'.repeat(1000))));
  await world.settle(journal.rotate(FIRST));
  await world.settle(journal.append(round(2, 'more')));
  const { rounds } = await world.settle(Journal.open(disk, '/pd'));
  assert.deepEqual(rounds, [FIRST, round(2, 'more')]);
});

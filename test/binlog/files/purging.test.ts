import assert from 'node:assert/strict';
import { test } from 'node:test';
import { composeTs, SeededRandom } from '../../../base/index.ts';
import { ServedLog } from '../../../binlog/index.ts';
import { GtidSet } from '../../../engine/index.ts';
import { type BinlogSlot, moveSlot, newSlot } from '../../../sql/schema/catalog/binlog-slots.ts';
import { ClusterTime, openClusterClock } from '../../../tikv-lite/client/cluster-time.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';
import { CollectingClient, REQUEST } from '../serve/collecting-client.ts';
import { openLog, randomHistory, SETTINGS, START_MS, UUID, writeHistory } from './histories.ts';

const history = randomHistory(new SeededRandom(9), 200);

async function open(options: Parameters<typeof openLog>[1] = {}) {
  const world = new SimulatedWorld(1);
  const machine = world.machine('node');
  const files = await world.settle(openLog(machine, options));
  const { timers } = machine;
  const log = new ServedLog({ files, timers, serverUuid: UUID, catchUp: () => Promise.resolve() });
  return { world, machine, files, log };
}

test('purging removes binlog files and their index entries, and marks their GTIDs as purged', async () => {
  const { world, machine, files, log } = await open();
  await world.settle(writeHistory(files, history));
  const all = await world.settle(log.files());
  const { executed } = log.written;
  await world.settle(log.purge({ file: all[4]?.name ?? '' }));
  assert.deepEqual(await world.settle(log.files()), all.slice(4));
  const index = Buffer.from((await world.settle(machine.disk.readFile('/binlog/binlog.index'))) ?? []).toString();
  assert.equal(
    index,
    all
      .slice(4)
      .map(({ name }) => `./${name}\n`)
      .join(''),
  );
  assert.ok(!log.written.purged.isEmpty);
  assert.equal(String(log.written.executed), String(executed));
  await assert.rejects(world.settle(log.purge({ file: 'binlog.000001' })), { errno: 1373 });
  const lacking = { ...REQUEST, gtids: GtidSet.of(UUID, 1n, 2n) };
  await assert.rejects(world.settle(log.dump(lacking, new CollectingClient())), {
    errno: 1236,
    message:
      /^Cannot replicate because the source purged required binary logs.*The GTID set sent by the replica is '.*:1-2', and the missing transactions are '/,
  });

  // Up to the file that is being written: it was begun only just now.
  const last = all.at(-1)?.name ?? '';
  await world.settle(log.purge({ file: last }));
  await world.settle(files.close());
  const again = await world.settle(openLog(machine));
  assert.deepEqual(
    again.files.map(({ number }) => number),
    [Number(last.slice(7))],
  );
  assert.equal(String(again.executedGtids), String(executed));
});

test('a binlog file that is being read is not purged', async () => {
  const { world, files, log } = await open();
  await world.settle(writeHistory(files, history));
  const reader = files.read(3, 4);
  await world.settle(log.purge({ beforeMs: START_MS * 2 }));
  assert.equal(files.files[0]?.number, 3);
  await world.settle(reader.close());
  await world.settle(log.purge({ beforeMs: START_MS * 2 }));
  assert.equal(files.files.length, 1);
});

test('files that a replication slot has not read are not purged, unless they exceed the size limit', async () => {
  const keptFrom = (number: number): BinlogSlot => ({
    ...newSlot({ file: `binlog.00000${number}`, position: 4 }),
    position: 900,
  });
  const slots = new Map([
    ['debezium', keptFrom(3)],
    ['canal', keptFrom(5)],
  ]);
  const settings = { ...SETTINGS, slots: 'debezium,canal' };
  const { world, files, log } = await open({ slots: () => Promise.resolve(slots), settings });
  await world.settle(writeHistory(files, history));
  files.applySettings(settings);
  const last = files.files.at(-1)?.number ?? 0;
  assert.ok(last > 9);
  const purge = async (): Promise<number | undefined> => {
    await world.settle(log.purge({ beforeMs: START_MS * 2 }));
    return files.files[0]?.number;
  };
  assert.equal(await purge(), 3);
  slots.delete('debezium');
  assert.equal(await purge(), 5);
  files.applySettings({ ...settings, slotMaxBytes: 5000 });
  assert.equal(await purge(), last);
});

test('a replication slot retains a binlog file for ten minutes after its consumer has finished reading it', () => {
  const reader = (number: number) => ({ file: `binlog.00000${number}`, position: 500, seconds: 7 });
  let slot = moveSlot(newSlot(reader(1)), reader(1), START_MS);
  assert.equal(moveSlot(slot, reader(1), START_MS + 1000), slot);
  slot = moveSlot(slot, reader(2), START_MS + 2000);
  slot = moveSlot(slot, reader(3), START_MS + 500_000);
  assert.deepEqual([slot.file, slot.keptFrom], ['binlog.000003', 'binlog.000001']);
  slot = moveSlot(slot, reader(3), START_MS + 602_000);
  assert.equal(slot.keptFrom, 'binlog.000002');
  slot = moveSlot(slot, reader(1), START_MS + 603_000);
  assert.deepEqual([slot.file, slot.keptFrom, slot.next], ['binlog.000001', 'binlog.000001', undefined]);
});

test('files expire after binlog_expire_logs_seconds', async () => {
  let nowMs = START_MS;
  const clock = { nowMs: () => nowMs, nowMicros: () => nowMs * 1000, monotonicMs: () => 0 };
  const time = new ClusterTime(clock);
  const currentTs = () => time.observe(composeTs(nowMs, 0), undefined, 0);
  const clusterClock = await openClusterClock(clock, { time, currentTs });
  const settings = { ...SETTINGS, expireSeconds: 3600 };
  const { world, files } = await open({ clusterClock, settings });
  await world.settle(writeHistory(files, history));
  files.applySettings(settings);
  await world.run(3000);
  assert.equal(files.files[0]?.number, 1);
  nowMs = START_MS + 3600_000 + 10_000;
  await world.run(3000);
  assert.equal(files.files[0]?.number, 1, 'only the local clock has advanced');
  files.markResolved(currentTs());
  await world.run(3000);
  assert.equal(
    files.files[1]?.seconds,
    files.files.find(({ seconds }) => seconds * 1000 >= START_MS + 10_000)?.seconds,
  );
  nowMs = START_MS * 2;
  files.markResolved(currentTs());
  await world.run(3000);
  assert.equal(files.files.length, 1);
});

test('a binlog reset ends running dumps and removes all old files', async () => {
  const { world, machine, files, log } = await open();
  await world.settle(writeHistory(files, history));
  const dump = world.settle(log.dump({ ...REQUEST, waits: true }, new CollectingClient()));
  await Promise.all([assert.rejects(dump, { errno: 1053 }), world.settle(files.close())]);
  const startTs = composeTs(START_MS * 2, 0);
  const start = { uuid: UUID, purged: 5, firstFile: 30, after: String(startTs) };
  await world.settle(openLog(machine, { startTs, start }));
  machine.crash();
  const again = await world.settle(openLog(machine, { startTs, start }));
  assert.equal(again.resumeAfter, startTs);
  assert.deepEqual(
    (await world.settle(machine.disk.list('/binlog'))).filter((name) => name.startsWith('binlog.0')),
    ['binlog.000030'],
  );
  assert.equal(String(again.executedGtids), `${UUID}:1-5`);
});

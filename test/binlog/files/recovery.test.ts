/** Tests binlog recovery from full or unreliable disks and from interrupted transactions. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createLogger, SeededRandom, type Ts } from '../../../base/index.ts';
import { ServedLog } from '../../../binlog/index.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';
import { CollectingClient, REQUEST } from '../serve/collecting-client.ts';
import { entryOf, filesOf, openLog, randomHistory, SETTINGS, UUID, writeHistory } from './histories.ts';

const history = randomHistory(new SeededRandom(21), 120);

async function open(options: Parameters<typeof openLog>[1] = {}) {
  const world = new SimulatedWorld(2);
  const machine = world.machine('node');
  const files = await world.settle(openLog(machine, options));
  const { timers } = machine;
  const log = new ServedLog({ files, timers, serverUuid: UUID, catchUp: () => Promise.resolve() });
  return { world, machine, files, log };
}

test('a full disk stops the log until there is space again', async () => {
  const calm = await open();
  await calm.world.settle(writeHistory(calm.files, history));
  await calm.world.settle(calm.files.close());

  const { world, machine, files } = await open();
  machine.disk.capacityBytes = 20_000;
  const writing = writeHistory(files, history);
  await world.run(10_000);
  assert.ok(files.isFull);
  machine.disk.capacityBytes = 1e9;
  await world.settle(writing);
  await world.run(3000);
  assert.ok(!files.isFull);
  await world.settle(files.close());
  assert.deepEqual(await world.settle(filesOf(machine.disk)), await calm.world.settle(filesOf(calm.machine.disk)));
});

test('a binlog that is closed on a full disk resumes without losing transactions', async () => {
  const { world, machine, files } = await open();
  machine.disk.capacityBytes = 20_000;
  await world.settle(writeHistory(files, history));
  await world.run(10_000);
  await world.settle(files.close());
  machine.disk.capacityBytes = 1e9;
  const again = await world.settle(openLog(machine));
  await world.settle(writeHistory(again, history));
  assert.equal(String(again.executedGtids), String(files.executedGtids));
});

test('a dump stops with error 1236 at a corrupt event, and does not send it', async () => {
  const { world, machine, files } = await open();
  await world.settle(writeHistory(files, history));
  await world.settle(files.close());
  const disk = machine.disk;
  const damaged = await world.settle(disk.open('/binlog/binlog.000002', { create: false }));
  await world.settle(damaged.write(1000, [Buffer.from('damage')]));
  const again = await world.settle(openLog(machine));
  const log = new ServedLog({ files: again, timers: machine.timers, serverUuid: UUID, catchUp: async () => undefined });
  const client = new CollectingClient();
  await assert.rejects(world.settle(log.dump(REQUEST, client)), {
    errno: 1236,
    message: 'event read from binlog did not pass crc check',
  });
  assert.ok(!Buffer.concat(client.events).includes('damage'));
  assert.deepEqual([...client.files().keys()], ['binlog.000001', 'binlog.000002']);
});

test('a corrupt binlog file is reported after startup, before any client reads it', async () => {
  for (const file of ['binlog.000002', 'binlog.000005']) {
    const { world, machine, files } = await open();
    await world.settle(writeHistory(files, history));
    await world.settle(files.close());
    const damaged = await world.settle(machine.disk.open(`/binlog/${file}`, { create: false }));
    await world.settle(damaged.write(700, [Buffer.from('damage')]));
    const lines: string[] = [];
    const logger = createLogger({ level: 'error', destination: { write: (line: string) => void lines.push(line) } });
    const again = await world.settle(openLog(machine, { logger }));
    await world.run(10_000);
    assert.equal(lines.length, 1);
    assert.match(lines[0] ?? '', new RegExp(`${file} is damaged at \\d{3}\\b`));
    await world.settle(again.close());
  }
});

test('a corrupt last binlog file is regenerated if the store still has its history', async () => {
  const { world, machine, files } = await open();
  await world.settle(writeHistory(files, history));
  await world.settle(files.close());
  const expected = await world.settle(filesOf(machine.disk));
  const last = expected.at(-1)?.split(' ')[0];
  const damaged = await world.settle(machine.disk.open(`/binlog/${last}`, { create: false }));
  await world.settle(damaged.write(700, [Buffer.from('damage')]));
  const asked: Ts[] = [];
  const reaches = async (ts: Ts): Promise<boolean> => asked.push(ts) > 0;
  const again = await world.settle(openLog(machine, { reaches }));
  assert.equal(asked.at(-1), again.resumeAfter);
  await world.settle(writeHistory(again, history));
  await world.settle(again.close());
  assert.deepEqual(await world.settle(filesOf(machine.disk)), expected);
});

test('a corrupt digit in the binlog checkpoint file does not change the binlog files that recovery produces', async () => {
  const { world, machine, files } = await open();
  await world.settle(writeHistory(files, history));
  await world.settle(files.close());
  const expected = await world.settle(filesOf(machine.disk));
  const path = '/binlog/checkpoint.json';
  const text = Buffer.from((await world.settle(machine.disk.readFile(path))) ?? []).toString();
  const changed = text.replace(/("nextNumber":")(\d)/, (_, name, digit) => `${name}${(Number(digit) % 9) + 1}`);
  assert.notEqual(changed, text);
  await world.settle(machine.disk.replaceFile(path, Buffer.from(changed)));
  const again = await world.settle(openLog(machine));
  await world.settle(writeHistory(again, history));
  await world.settle(again.close());
  assert.deepEqual(await world.settle(filesOf(machine.disk)), expected);
});

test('a truncated last binlog file or checkpoint is regenerated with the same events', async () => {
  const losses = {
    'the end of the last file': (last: string) => ({ path: last, keep: 700 }),
    'all transactions of the last file': (last: string) => ({ path: last, keep: 130 }),
    'the checkpoint': () => ({ path: '/binlog/checkpoint.json', keep: 0 }),
  };
  for (const [name, lossOf] of Object.entries(losses)) {
    const { world, machine, files } = await open();
    await world.settle(writeHistory(files, history));
    await world.settle(files.close());
    const expected = await world.settle(filesOf(machine.disk));
    const { path, keep } = lossOf(`/binlog/${expected.at(-1)?.split(' ')[0]}`);
    await world.settle((await world.settle(machine.disk.open(path, { create: false }))).truncate(keep));
    const again = await world.settle(openLog(machine));
    assert.ok(again.files.length >= files.files.length - 1, name);
    await world.settle(writeHistory(again, history));
    await world.settle(again.close());
    assert.deepEqual(await world.settle(filesOf(machine.disk)), expected, name);
  }
});

test('when the index file is lost, binlog files up to a damaged one are no longer served', async () => {
  const { world, machine, files } = await open();
  await world.settle(writeHistory(files, history));
  await world.settle(files.close());
  await world.settle((await world.settle(machine.disk.open('/binlog/binlog.000003', { create: false }))).truncate(50));
  await world.settle(machine.disk.remove('/binlog/binlog.index'));
  const again = await world.settle(openLog(machine));
  assert.equal(again.files[0]?.number, 4);
  assert.equal(String(again.executedGtids), String(files.executedGtids));
});

test('a partly written transaction leaves no events in the binlog', async () => {
  const { world, machine, files, log } = await open();
  const half = history.slice(0, 60);
  await world.settle(writeHistory(files, half));
  const { written } = log;
  const ts = history[119]?.ts ?? assert.fail();
  const entry = entryOf({ ts, settings: SETTINGS, pieces: [100, 100, 100] });
  let pieces = 0;
  const next = (): Promise<Buffer> =>
    ++pieces < 3 ? Promise.resolve(entry.next()) : Promise.reject(new Error('the spool is gone'));
  await assert.rejects(world.settle(Promise.resolve(files.append({ ...entry, next }))), /the spool is gone/);
  assert.deepEqual(log.written.position, written.position);
  assert.throws(() => files.markResolved(ts));
  await world.settle(files.close());
  const again = await world.settle(openLog(machine));
  await world.settle(writeHistory(again, history));
  const calm = await open();
  await calm.world.settle(writeHistory(calm.files, history));
  assert.equal(String(again.executedGtids), String(calm.files.executedGtids));
  assert.deepEqual(
    again.files.map((file) => file.end),
    calm.files.files.map((file) => file.end),
  );
});

test('losing the checkpoint file does not duplicate transactions that share a commit timestamp across binlog files', async () => {
  const commit = { ts: history[0]?.ts ?? assert.fail(), settings: SETTINGS, pieces: [0, 1500] };
  const commits = Array.from({ length: 10 }, () => commit);
  const { world, machine, files } = await open();
  await world.settle(writeHistory(files, commits));
  await world.settle(files.close());
  const expected = await world.settle(filesOf(machine.disk));
  await world.settle(machine.disk.remove('/binlog/checkpoint.json'));
  const again = await world.settle(openLog(machine));
  await world.settle(writeHistory(again, commits));
  await world.settle(again.close());
  assert.deepEqual(await world.settle(filesOf(machine.disk)), expected);
});

test('a power loss during recovery leaves no later file behind the truncated one', async () => {
  for (let seed = 1; seed <= 20; seed++) {
    const world = new SimulatedWorld(seed);
    const machine = world.machine('node');
    const { disk } = machine;
    const files = await world.settle(openLog(machine));
    const firstCheckpoint = await world.settle(disk.readFile('/binlog/checkpoint.json'));
    await world.settle(writeHistory(files, history));
    await world.settle(files.close());
    const expected = await world.settle(filesOf(disk));
    await world.settle(disk.replaceFile('/binlog/checkpoint.json', firstCheckpoint!));
    await world.settle(openLog(machine));
    machine.crash();
    // An old checkpoint makes recovery look for later files.
    const again = await world.settle(openLog(machine, { reaches: async () => false }));
    await world.settle(writeHistory(again, history));
    await world.settle(again.close());
    assert.deepEqual(await world.settle(filesOf(disk)), expected, `seed ${seed}`);
  }
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { SeededRandom, type Ts } from '../../../base/index.ts';
import { EVENT, ServedLog } from '../../../binlog/index.ts';
import { GtidSet, SqlError } from '../../../engine/index.ts';
import type { LogStatus } from '../../../sql/index.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';
import { openLog, randomHistory, UUID, writeHistory } from '../files/histories.ts';
import { CollectingClient, REQUEST } from './collecting-client.ts';

const history = randomHistory(new SeededRandom(3), 120);

async function open() {
  const world = new SimulatedWorld(1);
  const { clock, disk, timers } = world.machine('node');
  const files = await world.settle(openLog({ clock, disk, timers }));
  const log = new ServedLog({ files, timers, serverUuid: UUID, catchUp: () => Promise.resolve() });
  const contents = async (name: string): Promise<Buffer> => {
    const bytes = Buffer.from((await world.settle(disk.readFile(`/binlog/${name}`))) ?? []);
    bytes[21] = 0;
    return bytes;
  };
  return { world, timers, files, log, contents };
}

async function failure(run: Promise<unknown>): Promise<string> {
  return run.then(
    () => 'none',
    (error: unknown) => (error instanceof SqlError ? `${error.errno} ${error.message}` : String(error)),
  );
}

test('a dump delivers the exact bytes of the binlog files, during and after their writing', async () => {
  const { world, files, log, contents } = await open();
  const [early, late] = [new CollectingClient(), new CollectingClient()];
  const following = log.dump({ ...REQUEST, waits: true }, early);
  await world.settle(writeHistory(files, history));
  await world.run(5000);
  early.leave();
  await world.settle(following);
  await world.settle(log.dump(REQUEST, late));
  assert.ok(early.files().size > 3);
  for (const client of [early, late]) {
    for (const [name, bytes] of client.files()) assert.ok(bytes.equals(await contents(name)), name);
  }
});

test('a GTID dump skips the transactions that the client has, and sends a heartbeat in their place', async () => {
  const { world, files, log } = await open();
  await world.settle(writeHistory(files, history));
  const all = new CollectingClient();
  await world.settle(log.dump(REQUEST, all));
  const client = new CollectingClient();
  const known = GtidSet.of(UUID, 1n, 40n);
  await world.settle(log.dump({ ...REQUEST, gtids: known }, client));
  const gtids = (events: CollectingClient): number => events.read().filter(({ type }) => type === EVENT.gtid).length;
  assert.equal(gtids(client), gtids(all) - 40);
  assert.ok(client.read().some(({ type }) => type === EVENT.heartbeat));
});

test('a dump whose GTID set is ahead of the binlog files waits for them to catch up', async () => {
  const { world, timers, files } = await open();
  await world.settle(writeHistory(files, history.slice(0, 40)));
  const log = new ServedLog({
    files,
    timers,
    serverUuid: UUID,
    catchUp: () => writeHistory(files, history),
  });
  const client = new CollectingClient();
  const dump = log.dump({ ...REQUEST, waits: true, gtids: GtidSet.of(UUID, 1n, 60n) }, client);
  await world.run(1000);
  client.leave();
  await world.settle(dump);
  assert.ok(client.read().some(({ type }) => type === EVENT.gtid));
});

test("invalid dump requests fail with error 1236 and MySQL's messages", async () => {
  const { world, files, log } = await open();
  await world.settle(writeHistory(files, history));
  const refusal = (request: object): Promise<string> =>
    world.settle(failure(log.dump({ ...REQUEST, ...request }, new CollectingClient())));
  assert.equal(
    await refusal({ file: 'binlog.000099' }),
    '1236 Could not find first log file name in binary log index file',
  );
  assert.equal(await refusal({ position: 3 }), '1236 Client requested source to start replication from position < 4');
  assert.equal(
    await refusal({ position: 1e6 }),
    '1236 Client requested source to start replication from position > file size',
  );
  assert.equal(
    await refusal({ position: 130 }),
    '1236 binlog truncated in the middle of event; consider out of disk space on source',
  );
  assert.match(
    await refusal({ gtids: GtidSet.of(UUID, 1n, 999n) }),
    /^1236 Replica has more GTIDs than the source has/,
  );
});

test('a snapshot timestamp maps to the binlog position and GTID set of that time', async () => {
  const { world, files, log } = await open();
  const places = new Map<Ts, LogStatus>();
  let next = 0;
  const remember = (): undefined => {
    const before = history[next - 1];
    if (before !== undefined && before.ts !== history[next]?.ts) places.set(before.ts, log.written);
    next++;
  };
  await world.settle(writeHistory(files, history, remember));
  assert.ok(places.size > 50);
  for (const [ts, { file, position, executed }] of places) {
    const found = await world.settle(log.status(ts));
    assert.equal(String(found.executed), String(executed));
    if (found.file === file) assert.equal(found.position, position);
    else assert.ok(found.file < file);
  }
});

test('a slow client misses nothing when the file grows and rotates while it receives a heartbeat', async () => {
  const { world, files, log } = await open();
  await world.settle(writeHistory(files, history.slice(0, 5)));
  const known = log.written.executed;
  const client = new CollectingClient();
  let growth: Promise<unknown> | undefined;
  const slowClient = {
    isGone: false,
    onDisconnect: () => undefined,
    send: async (event: Uint8Array): Promise<void> => {
      client.send(event);
      if (event[4] === EVENT.heartbeat) await (growth ??= writeHistory(files, history));
    },
  };
  await world.settle(log.dump({ ...REQUEST, gtids: known }, slowClient));
  assert.ok(growth !== undefined);
  const punctual = new CollectingClient();
  await world.settle(log.dump({ ...REQUEST, gtids: known }, punctual));
  const gtids = (events: CollectingClient): number => events.read().filter(({ type }) => type === EVENT.gtid).length;
  assert.equal(gtids(client), gtids(punctual));
});

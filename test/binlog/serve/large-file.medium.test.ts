/** Tests reading a large binlog file without scanning it from the beginning. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Ts } from '../../../base/index.ts';
import { EVENT, ServedLog } from '../../../binlog/index.ts';
import { GtidSet } from '../../../engine/index.ts';
import type { DumpClient } from '../../../sql/index.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';
import { entryOf, openLog, SETTINGS, START_TS, UUID } from '../files/histories.ts';
import { CollectingClient, REQUEST } from './collecting-client.ts';

const settings = { ...SETTINGS, maxFileBytes: 2 ** 30 };
const TRANSACTIONS = 300;
const PIECES = [60_000, 60_000];

async function open() {
  const world = new SimulatedWorld(1);
  const machine = world.machine('node');
  const files = await world.settle(openLog(machine, { settings }));
  const log = new ServedLog({ files, timers: machine.timers, serverUuid: UUID, catchUp: () => Promise.resolve() });
  const write = async (count: number): Promise<void> => {
    for (let i = 0; i < count; i++) {
      const ts = (files.resumeAfter + 1n) as Ts;
      await files.append(entryOf({ ts, settings, pieces: PIECES }));
      files.markResolved(ts);
    }
  };
  return { world, machine, files, log, write };
}

test('timestamps and GTIDs are found in a large binlog file without reading all of it', async () => {
  const { world, machine, files, log, write } = await open();
  await world.settle(write(TRANSACTIONS));
  await world.settle(files.close());
  const again = await world.settle(openLog(machine, { settings }));
  for (const opened of [files, again, again]) {
    for (const [number, limitMs] of [
      [150, 60_000],
      [299, 60_000],
      [1, 60_000],
      [0, 60_000],
    ] as const) {
      const place = await world.settle(opened.coordinatesAt((START_TS + BigInt(number)) as Ts), limitMs);
      assert.equal(String(place.executed), number === 0 ? '' : `${UUID}:${number === 1 ? '1' : `1-${number}`}`);
    }
  }
  const client = new CollectingClient();
  const before = world.queue.nowMs;
  const served = new ServedLog({
    files: again,
    timers: machine.timers,
    serverUuid: UUID,
    catchUp: async () => undefined,
  });
  await world.settle(served.dump({ ...REQUEST, gtids: GtidSet.of(UUID, 1n, 290n) }, client));
  assert.ok(world.queue.nowMs - before < 1, 'few reads');
  const types = client.read().map(({ type }) => type);
  assert.deepEqual(types.slice(0, 5), [
    EVENT.rotate,
    EVENT.formatDescription,
    EVENT.previousGtids,
    EVENT.heartbeat,
    EVENT.gtid,
  ]);
  assert.equal(types.filter((type) => type === EVENT.gtid).length, 10);
  assert.equal(log.written.position, served.written.position);
});

test('a dump client that stops reading does not block others', async () => {
  const { world, files, log, write } = await open();
  let sent = 0;
  let release: () => void = () => undefined;
  const stuck: DumpClient = {
    isGone: false,
    onDisconnect: () => undefined,
    send: () => {
      sent++;
      return new Promise((resolve) => {
        release = resolve;
      });
    },
  };
  const dumps = Array.from({ length: 10 }, () => log.dump(REQUEST, stuck));
  await world.run(10);
  const reader = new CollectingClient();
  await world.settle(write(TRANSACTIONS));
  await world.settle(log.dump(REQUEST, reader));
  assert.equal(reader.events.at(-1)?.readUInt32LE(13), files.files[0]?.end);
  assert.equal(sent, dumps.length);
  release();
});

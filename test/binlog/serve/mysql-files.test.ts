/**
 * Tests serving a binlog file written by MySQL 9.7. `mysql-9.7.events` holds MySQL's SHOW BINLOG EVENTS output for it.
 */

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { ServedLog } from '../../../binlog/index.ts';
import type { ShowBinlogEventsRow } from '../../../sql/index.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';
import { openFiles, UUID } from '../files/histories.ts';
import { CollectingClient, REQUEST } from './collecting-client.ts';

const directory = join(import.meta.dirname, '../../../../test/binlog/serve');
const file = await readFile(join(directory, 'mysql-9.7.binlog'));
const expected = (await readFile(join(directory, 'mysql-9.7.events'), 'utf8')).trimEnd().split('\n');

async function open() {
  const world = new SimulatedWorld(1);
  const { clock, disk, timers } = world.machine('node');
  const files = await world.settle(openFiles({ clock, disk, timers }, [file]));
  return { world, log: new ServedLog({ files, timers, serverUuid: UUID, catchUp: () => Promise.resolve() }) };
}

async function printed(lines: AsyncIterable<ShowBinlogEventsRow>): Promise<readonly string[]> {
  const texts: string[] = [];
  for await (const { position, type, serverId, end, info } of lines) {
    texts.push([position, type, serverId, end, JSON.stringify(info)].join(' '));
  }
  return texts;
}

test('SHOW BINLOG EVENTS names and describes events as MySQL does', async () => {
  const { world, log } = await open();
  assert.deepEqual(await world.settle(printed(log.events({}))), expected);
  // A position inside an event starts at the next event.
  for (const position of [198, 197, 130]) {
    assert.deepEqual(await world.settle(printed(log.events({ position }))), expected.slice(2));
  }
  assert.deepEqual(await world.settle(printed(log.events({ position: 1e8 }))), []);
  await assert.rejects(world.settle(printed(log.events({ file: 'binlog.000002' }))), { errno: 1220 });
});

test('a binlog dump sends the bytes of the binlog file unchanged', async () => {
  const { world, log } = await open();
  const client = new CollectingClient();
  await world.settle(log.dump(REQUEST, client));
  assert.ok(client.files().get('binlog.000001')?.equals(file));
});

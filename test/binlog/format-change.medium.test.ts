/** A binlog in an event format of Shoal 0.8.0 or earlier keeps its files, and continues in a new one. */

import assert from 'node:assert/strict';
import { readFile, rm, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { BASELINE_EVENT_FORMAT, createLogger, NEWEST_EVENT_FORMAT, realEnv } from '../../base/index.ts';
import { readCheckpoint, writeCheckpoint } from '../../binlog/files/checkpoint.ts';
import { FILE_FLAGS_OFFSET, readHead } from '../../binlog/files/listed-files.ts';
import { readEvents } from '../../binlog/format/event-reader.ts';
import { EVENT, isGtidEvent } from '../../binlog/format/event-types.ts';
import { Shoal } from '../../embedded/index.ts';
import { binlogSettingsKey, decodeBinlogSettings, encodeBinlogRecord, inTransaction } from '../../sql/index.ts';
import { unpackDirectory } from '../support/packed-directory.ts';
import { eventually } from '../upgrade/followers.ts';
import { openServedNodes, type ServedNode } from './remote/served-nodes.ts';

/** The transactions in the only file of each fixture. */
const OLD_TRANSACTIONS = 33;

async function readLog(directory: string, number: number): Promise<Buffer> {
  const bytes = await readFile(join(directory, `binlog.00000${number}`));
  bytes[FILE_FLAGS_OFFSET] = 0;
  return bytes;
}

function transactionStarts(file: Buffer): readonly number[] {
  return [...readEvents(file)].filter(({ type }) => isGtidEvent(type)).map(({ at }) => at);
}

/** Unpacks a directory, and moves its checkpoint back to the start of the log. */
async function killedBeforeCheckpoint(t: TestContext, commit: string) {
  const dataDir = await unpackDirectory(join(import.meta.dirname, '..', '..', '..', 'test', 'upgrade', commit));
  t.after(() => rm(dataDir, { recursive: true }));
  const directory = join(dataDir, 'binlog');
  const saved = (await readCheckpoint(realEnv.disk, directory)) ?? assert.fail();
  const { head } = await readHead({ ...realEnv, directory, logger: createLogger({ level: 'silent' }) }, 1);
  const rewound = { ...saved, ts: saved.startTs, position: head, nextNumber: 1n, sequence: 0 };
  await writeCheckpoint(realEnv.disk, directory, rewound);
  /** Commits one transaction, and returns the number of GTIDs. */
  const write = async (name: string): Promise<number> => {
    await using db = await Shoal.create({ dataDir });
    await db.query(`CREATE DATABASE ${name}`);
    return Number(/:1-(\d+)$/.exec(String((await db.query('SHOW MASTER STATUS')).rows[0]?.['Executed_Gtid_Set']))?.[1]);
  };
  return { directory, old: await readLog(directory, 1), write };
}

for (const commit of ['6807d3b8', '60241362'])
  test(`the events of ${commit} after its last checkpoint stay as they are`, async (t) => {
    const { directory, old, write } = await killedBeforeCheckpoint(t, commit);
    const gtids = await write('one');
    const kept = await readLog(directory, 1);
    assert.deepEqual(kept.subarray(0, old.length), old);
    assert.deepEqual(
      [...readEvents(kept, old.length)].map(({ type }) => type),
      [EVENT.rotate],
    );
    assert.equal(transactionStarts(await readLog(directory, 2)).length, gtids - OLD_TRANSACTIONS);
    assert.equal(await write('two'), gtids + 1);
    assert.equal((await readCheckpoint(realEnv.disk, directory))?.settings.eventFormat, NEWEST_EVENT_FORMAT);
  });

test('the commits that 0.8.0 has not logged follow in a file of their own, with the same GTIDs', async (t) => {
  const { directory, old, write } = await killedBeforeCheckpoint(t, '60241362');
  const starts = transactionStarts(old);
  assert.equal(starts.length, OLD_TRANSACTIONS);
  // The write of the 21st transaction is torn.
  await truncate(join(directory, 'binlog.000001'), starts[20]! + 100);
  const gtids = await write('one');
  assert.deepEqual((await readLog(directory, 1)).subarray(0, starts[20]), old.subarray(0, starts[20]));
  const counts = await Promise.all([1, 2, 3].map(async (at) => transactionStarts(await readLog(directory, at)).length));
  assert.deepEqual(counts, [20, OLD_TRANSACTIONS - 20, gtids - OLD_TRANSACTIONS]);
});

/** Returns three stopped nodes that have logged 0, 1 and 2 of the last two commits, as a release of format 7 would. */
async function stoppedAtDifferentPositions(t: TestContext) {
  const cluster = await openServedNodes();
  t.after(cluster.close);
  const { sql, catalog, directory, binlog } = cluster.server;
  await binlog.close();
  const names = ['behind', 'between', 'complete'];
  const nodes: ServedNode[] = [];
  for (const name of names) nodes.push(await cluster.add(name));
  await sql.query('CREATE DATABASE d');
  for (const [at, node] of nodes.entries()) {
    if (at > 0) await sql.query(`CREATE TABLE d.t${at} (id INT)`);
    await node.node.status();
    await node.stop();
    const saved = (await readCheckpoint(realEnv.disk, join(directory, names[at]!))) ?? assert.fail();
    await writeCheckpoint(realEnv.disk, join(directory, names[at]!), {
      ...saved,
      settings: { ...saved.settings, eventFormat: 7 },
    });
  }
  await inTransaction(catalog.storage, async (transaction) => {
    const settings = decodeBinlogSettings((await transaction.get(binlogSettingsKey)) ?? assert.fail());
    transaction.put(binlogSettingsKey, encodeBinlogRecord({ ...settings, eventFormat: 7 }));
  });
  /** Waits until all nodes have logged one more commit, and returns the number of transactions in each file. */
  const requireIdenticalFiles = async (): Promise<readonly number[]> => {
    await sql.query('CREATE TABLE d.later (id INT)');
    for (const node of nodes) await eventually(() => node.node.status());
    const count = (await nodes[0]!.node.files()).length;
    for (const node of nodes) await node.stop();
    const numbers = Array.from({ length: count }, (_, at) => at + 1);
    const [first = [], ...others] = await Promise.all(
      names.map((name) => Promise.all(numbers.map((number) => readLog(join(directory, name), number)))),
    );
    for (const files of others) assert.deepEqual(files, first);
    const saved = await readCheckpoint(realEnv.disk, join(directory, 'behind'));
    assert.equal(saved?.settings.eventFormat, BASELINE_EVENT_FORMAT);
    return first.map((file) => transactionStarts(file).length);
  };
  return { cluster, nodes, requireIdenticalFiles };
}

test('the nodes that lack old events copy them from the one that has all', async (t) => {
  const { nodes, requireIdenticalFiles } = await stoppedAtDifferentPositions(t);
  for (const node of nodes) await node.start();
  assert.deepEqual(await requireIdenticalFiles(), [3, 1]);
});

test('a node with more old events replaces its files if it returns after the others have gone on', async (t) => {
  const { cluster, nodes, requireIdenticalFiles } = await stoppedAtDifferentPositions(t);
  const expected = cluster.ctl.addresses.splice(0);
  await nodes[1]!.start();
  await nodes[1]!.node.status();
  cluster.ctl.addresses.push(...expected);
  for (const node of [nodes[2]!, nodes[0]!]) await node.start();
  assert.deepEqual(await requireIdenticalFiles(), [2, 1, 1]);
});

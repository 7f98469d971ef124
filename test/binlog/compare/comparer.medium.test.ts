/** Tests how binlog nodes find a difference between their files, stop serving, and are rebuilt. */

import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type Disk, pause, realEnv } from '../../../base/index.ts';
import { LogFiles } from '../../../binlog/files/log-files.ts';
import { checkBinlogs, rebuildBinlogs } from '../../../cli/ctl/binlog.ts';
import { openSql } from '../../../sql/index.ts';
import type { ChangeFeed } from '../../../tikv-lite/index.ts';
import { SqlHarness } from '../../sql/support/sql-harness.ts';
import { type NodeFaults, openServedNodes, type ServedNode } from '../remote/served-nodes.ts';
import { CollectingClient, REQUEST } from '../serve/collecting-client.ts';

const DIFFERS = { errno: 1598, message: /differs between the binlog nodes/ };

/** Alters the changes with the word `planted`, for as long as `isOn` says so. */
function plantingFeed(isOn: () => boolean): (feed: ChangeFeed) => ChangeFeed {
  const alter = (value: Uint8Array | undefined): Uint8Array | undefined =>
    value && isOn()
      ? Buffer.from(Buffer.from(value).toString('latin1').replace('planted', 'PLANTED'), 'latin1')
      : value;
  return (feed) => ({
    subscribe: ({ listener, ...request }) =>
      feed.subscribe({
        ...request,
        listener: {
          changes: (changes) => listener.changes(changes.map((change) => ({ ...change, value: alter(change.value) }))),
          resolved: (ts) => listener.resolved(ts),
        },
      }),
  });
}

/** Opens a node for each letter. Those with `w` get a wrong row in the first of two files. */
async function openCluster(t: TestContext, kinds: string, { setup = [] as string[], faults = {} as NodeFaults } = {}) {
  const cluster = await openServedNodes();
  t.after(cluster.close);
  const { sql, directory } = cluster.server;
  let isPlanting = true;
  const nodes: ServedNode[] = [];
  for (const [i, kind] of [...kinds].entries())
    nodes.push(await cluster.add(`node${i}`, kind === 'w' ? { feed: plantingFeed(() => isPlanting) } : faults));
  const run = async (...statements: readonly string[]): Promise<void> => {
    for (const statement of statements) await sql.query(statement);
    for (const { node } of nodes) {
      await node.status();
      for (const { name } of node.openLogs) await node.status(undefined, name);
    }
  };
  await run(...setup, 'CREATE DATABASE d', 'CREATE TABLE d.t (id INT PRIMARY KEY, s MEDIUMTEXT)');
  if (setup.length > 0) for (const { node } of nodes) await node.status(undefined, 'mariadb');
  await run("INSERT INTO d.t VALUES (1, 'planted')", 'FLUSH BINARY LOGS', "INSERT INTO d.t VALUES (2, 'later')");
  isPlanting = false;
  const statesOf = (logs: Awaited<ReturnType<typeof checkBinlogs>>, name = 'binlog'): readonly (string | undefined)[] =>
    nodes.map(({ address }) => logs.find(({ node, log }) => node === address && log === name)?.state);
  return {
    ...cluster,
    nodes: nodes as [ServedNode, ServedNode, ServedNode],
    run,
    statesOf,
    plant: async () => {
      isPlanting = true;
      await run("INSERT INTO d.t VALUES (8, 'planted')");
      isPlanting = false;
    },
    states: async () => statesOf(await checkBinlogs(cluster.ctl)),
    only: ({ address }: ServedNode) => cluster.client({ isUsable: (one) => one === address, isPassive: true }),
    /** Restarts nodes with files that are not known to have been written as the commits happened. */
    unconfirm: async (...indexes: readonly number[]) => {
      for (const i of indexes) {
        await nodes[i]!.stop();
        await rm(join(directory, `node${i}`, 'confirmed'));
        await nodes[i]!.start();
      }
    },
    firstFile: (folder: string) => readFile(join(directory, folder, 'binlog.000001')),
  };
}

test('a node that differs from the majority stops serving, also after a restart, until it is rebuilt', async (t) => {
  const cluster = await openCluster(t, 'rrw', { setup: ['SET GLOBAL binlog_mariadb = ON'] });
  const [right, , wrong] = cluster.nodes;
  const gateway = cluster.client({ ownAddress: wrong.address });
  const follower = new CollectingClient();
  const followed = assert.rejects(gateway.dump({ ...REQUEST, waits: true }, follower), DIFFERS);
  while (follower.events.length === 0) await pause(realEnv.timers, 5);

  const checked = await checkBinlogs(cluster.ctl);
  for (const log of ['binlog', 'mariadb'])
    assert.deepEqual(cluster.statesOf(checked, log), ['majority', 'majority', 'outvoted']);
  let position = 0;
  for await (const event of right.node.events({})) if (event.type === 'Write_rows') position = event.position;
  for (const { log, firstDifference } of checked)
    if (log === 'binlog') assert.equal(firstDifference, `binlog.000001:${position}`);
  assert.deepEqual(
    cluster.nodes.map(({ comparer }) => comparer.isWithholding),
    [false, false, true],
  );
  await cluster.run("INSERT INTO d.t VALUES (3, 'after the verdict')");
  await followed;
  const again = new CollectingClient();
  await gateway.dump(REQUEST, again);
  assert.ok(Buffer.concat(again.events).includes('planted'));

  await wrong.stop();
  await wrong.start();
  const direct = cluster.only(wrong);
  for (const log of ['', 'mariadb']) await assert.rejects(direct.status(undefined, log), DIFFERS);
  await assert.rejects(direct.dump(REQUEST, new CollectingClient()), DIFFERS);

  const rebuilt = await rebuildBinlogs(cluster.ctl, undefined);
  assert.deepEqual(
    rebuilt.map(({ state }) => state),
    Array(6).fill('identical'),
  );
  await cluster.run("INSERT INTO d.t VALUES (4, 'after the rebuild')");
  assert.deepEqual(await direct.status(), await right.node.status());
  assert.deepEqual(await cluster.states(), ['identical', 'identical', 'identical']);
  assert.ok((await cluster.firstFile('node2-replaced')).includes('PLANTED'));
  assert.ok(!(await readdir(cluster.server.directory)).includes('node2-verdicts.json'));
});

test('the operator can choose a copy that the majority has outvoted', async (t) => {
  const cluster = await openCluster(t, 'rww');
  assert.deepEqual(await cluster.states(), ['outvoted', 'majority', 'majority']);
  await assert.rejects(rebuildBinlogs(cluster.ctl, '127.0.0.1:1'), /no binlog node has the address/);
  const rebuilt = await rebuildBinlogs(cluster.ctl, cluster.nodes[0].address);
  assert.deepEqual(cluster.statesOf(rebuilt), ['identical', 'identical', 'identical']);
  for (const folder of ['node1', 'node2']) assert.ok((await cluster.firstFile(folder)).includes('planted'));
  for (const node of cluster.nodes) await cluster.only(node).status();
});

test('rebuilt copies are never served against the original, and do not outvote it', async (t) => {
  const cluster = await openCluster(t, 'rww');
  const [original, rebuilt] = cluster.nodes;
  await cluster.unconfirm(1, 2);
  await assert.rejects(cluster.only(rebuilt).status(), DIFFERS);
  assert.ok(rebuilt.comparer.isWithholding);
  assert.deepEqual(await cluster.states(), ['majority', 'outvoted', 'outvoted']);
  await original.stop();
  assert.deepEqual(await cluster.states(), ['failed', 'outvoted', 'outvoted']);
  await original.start();
  assert.deepEqual(cluster.statesOf(await rebuildBinlogs(cluster.ctl, undefined)), Array(3).fill('identical'));
  for (const folder of ['node0', 'node1', 'node2']) assert.ok((await cluster.firstFile(folder)).includes('planted'));
  for (const { node } of cluster.nodes) assert.ok(node.openLogs[0]?.isConfirmed);
});

test('the majority among copies of unknown origin decides nothing, even if an earlier release has let it', async (t) => {
  const cluster = await openCluster(t, 'rww');
  assert.deepEqual(await cluster.states(), ['outvoted', 'majority', 'majority']);
  for (const node of cluster.nodes) await node.stop();
  await cluster.unconfirm(0, 1, 2);
  await cluster.states();
  assert.deepEqual(await cluster.states(), ['tied', 'tied', 'tied']);
  await assert.rejects(rebuildBinlogs(cluster.ctl, undefined), /no majority .* --from/);
  const rebuilt = await rebuildBinlogs(cluster.ctl, cluster.nodes[0].address);
  assert.deepEqual(cluster.statesOf(rebuilt), Array(3).fill('identical'));
});

test('copies of unknown origin get a vote once all nodes have been found equal', async (t) => {
  const cluster = await openCluster(t, 'rrr');
  const confirmed = (): readonly unknown[] => cluster.nodes.map(({ node }) => node.openLogs[0]?.isConfirmed);
  await cluster.unconfirm(0, 1, 2);
  await cluster.nodes[2].stop();
  await cluster.states();
  assert.deepEqual(confirmed(), [false, false, undefined]);
  await cluster.nodes[2].start();
  await cluster.run();
  await cluster.states();
  assert.deepEqual(confirmed(), [true, true, true]);
});

for (const kinds of ['rr', 'rw']) {
  test(`a dump with a checksum fails over only to an equal copy: ${kinds}`, async (t) => {
    const cluster = await openCluster(t, kinds);
    await cluster.run('RESET MASTER');
    await cluster.plant();
    const [first] = cluster.nodes;
    const client = new CollectingClient();
    const has = (text: string): boolean => Buffer.concat(client.events).includes(text);
    const request = { ...REQUEST, file: 'binlog.000001', waits: true, prefixChecksum: 0 };
    const followed = cluster.client({ ownAddress: first.address }).dump(request, client);
    const ended =
      kinds === 'rr' ? followed : assert.rejects(followed, { errno: 1236, message: /differs from the copy/ });
    while (!has('planted')) await pause(realEnv.timers, 5);
    await first.stop();
    await cluster.server.sql.query("INSERT INTO d.t VALUES (9, 'after the failover')");
    while (kinds === 'rr' && !has('after the failover')) await pause(realEnv.timers, 5);
    if (kinds === 'rr') client.leave();
    await ended;
    assert.equal(has('after the failover'), kinds === 'rr');
  });
}

test('two nodes that disagree both stop, until a third one decides or the operator chooses', async (t) => {
  const cluster = await openCluster(t, 'rwr');
  const [right, , third] = cluster.nodes;
  await third.stop();
  assert.deepEqual(await cluster.states(), ['tied', 'tied', 'failed']);
  await assert.rejects(cluster.client().status(), DIFFERS);
  await assert.rejects(rebuildBinlogs(cluster.ctl, undefined), /no majority .* --from/);
  await third.start();
  assert.deepEqual(await cluster.states(), ['majority', 'outvoted', 'majority']);

  // The verdict of the outvoted node lets the other one serve alone.
  await third.stop();
  await right.stop();
  await right.start();
  assert.deepEqual(await cluster.states(), ['majority', 'outvoted', 'failed']);
  assert.deepEqual(cluster.statesOf(await rebuildBinlogs(cluster.ctl, right.address)), [
    'identical',
    'identical',
    'failed',
  ]);
});

test('RESET MASTER ends a tie', async (t) => {
  const cluster = await openCluster(t, 'rw');
  assert.deepEqual(await cluster.states(), ['tied', 'tied']);
  const { storage } = cluster.server.sql.session.session.server;
  const binlog = cluster.client();
  const sql = SqlHarness.over(
    await openSql({ env: realEnv, storage, binlog, version: '0.1.0', systemTimeZone: 'UTC', variables: {} }),
  );
  try {
    await assert.rejects(sql.query('SHOW MASTER STATUS'), DIFFERS);
    await sql.query('RESET MASTER');
    await sql.query('SHOW MASTER STATUS');
  } finally {
    await sql.close();
  }
  await cluster.run();
  assert.deepEqual(await cluster.states(), ['identical', 'identical']);
});

test('a node has no vote on a file that it has purged, and one that joins later is compared', async (t) => {
  const cluster = await openCluster(t, 'rwr');
  const [right, wrong, third] = cluster.nodes;
  await third.node.purge({ file: 'binlog.000002' });
  assert.deepEqual(await cluster.states(), ['tied', 'tied', 'identical']);
  await assert.rejects(rebuildBinlogs(cluster.ctl, undefined), /no majority/);
  await wrong.node.purge({ file: 'binlog.000002' });
  assert.deepEqual(await cluster.states(), ['identical', 'identical', 'identical']);

  await cluster.server.forget();
  cluster.nodes.push(await cluster.add('late'));
  await cluster.run("INSERT INTO d.t VALUES (3, 'after the join')");
  assert.deepEqual(await cluster.states(), Array(4).fill('identical'));
  await cluster.only(right).status();
});

test('of two nodes, the one with a damaged file loses', async (t) => {
  const cluster = await openCluster(t, 'rr');
  const damaged = cluster.nodes[1];
  await cluster.server.forget();
  await cluster.run("INSERT INTO d.t VALUES (3, 'after the collection')");
  await damaged.stop();
  const bytes = await cluster.firstFile('node1');
  bytes.write('P', bytes.indexOf('planted'));
  await writeFile(join(cluster.server.directory, 'node1', 'binlog.000001'), bytes);
  await damaged.start();
  await checkBinlogs(cluster.ctl);
  assert.deepEqual(await cluster.states(), ['majority', 'outvoted']);
  assert.deepEqual(cluster.statesOf(await rebuildBinlogs(cluster.ctl, undefined)), ['identical', 'identical']);
});

test('a rebuild installs its copy even if the log was being opened when the copy ended', async (t) => {
  const cluster = await openCluster(t, 'rrw');
  const { node } = cluster.nodes[2];
  assert.deepEqual(await cluster.states(), ['majority', 'majority', 'outvoted']);
  const [open, reopen] = [LogFiles.open.bind(LogFiles), node.reopen.bind(node)];
  const replaceFile = realEnv.disk.replaceFile.bind(realEnv.disk);
  const openings = new EventEmitter();
  t.mock.method(realEnv.disk, 'replaceFile', async (path: string, contents: Uint8Array) => {
    if (path.endsWith(join('node2-rebuilt', 'checkpoint.json'))) {
      t.mock.method(LogFiles, 'open').mock.mockImplementationOnce(async (options) => {
        openings.emit('begun');
        await once(openings, 'missed');
        return open(options);
      });
      await Promise.all([once(openings, 'begun'), reopen('binlog')]);
      t.mock.method(node, 'reopen', (name: string) => reopen(name).then(() => void openings.emit('missed')));
    }
    await replaceFile(path, contents);
  });
  const rebuilt = await rebuildBinlogs(cluster.ctl, undefined);
  assert.deepEqual(cluster.statesOf(rebuilt), ['identical', 'identical', 'identical']);
  assert.equal(openings.listenerCount('missed'), 0);
  assert.ok((await cluster.firstFile('node2')).includes('planted'));
});

test('a comparison reads only what was logged since the last one', async (t) => {
  let readBytes = 0;
  const open: Disk['open'] = async (path, options) => {
    const file = await realEnv.disk.open(path, options);
    const read = file.read.bind(file);
    file.read = (position, length, into) => {
      readBytes += length;
      return read(position, length, into);
    };
    return file;
  };
  const cluster = await openCluster(t, 'rr', {
    faults: { disk: Object.assign(Object.create(realEnv.disk), { open }) },
  });
  await cluster.run("INSERT INTO d.t VALUES (3, REPEAT('.', 2000000))");
  for (const node of cluster.nodes) await node.stop();
  for (const node of cluster.nodes) await node.start();
  await cluster.run();
  assert.deepEqual(await cluster.states(), ['identical', 'identical']);
  assert.ok(readBytes > 4_000_000);
  readBytes = 0;
  await cluster.run("INSERT INTO d.t VALUES (4, 'more')");
  assert.deepEqual(await cluster.states(), ['identical', 'identical']);
  assert.equal(readBytes, 0);
});

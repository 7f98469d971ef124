/** Tests how the layout of a data directory is detected, and that each change of its markers can be interrupted. */

import assert from 'node:assert/strict';
import { dirname } from 'node:path/posix';
import { test } from 'node:test';
import { MemoryDisk } from '../../../base/index.ts';
import { eraseLocalNode, finishBinlogMove, readLayout, serverDirectories } from '../../../cli/data-directory/layout.ts';

const RECORD = '{"format":1,"stores":2,"sharesPort":true,"isInCluster":false}';

async function diskWith(files: Readonly<Record<string, string>>): Promise<MemoryDisk> {
  const disk = new MemoryDisk();
  await disk.makeDirectory('/d');
  for (const [name, text] of Object.entries(files)) {
    await disk.makeDirectory(dirname(`/d/${name}`));
    await disk.replaceFile(`/d/${name}`, Buffer.from(text));
  }
  return disk;
}

test('the marker files tell the layouts apart', async () => {
  for (const [files, kind, nodes] of [
    [{}, 'single-server', 1],
    [{ STORE: '', 'pd/cluster': '' }, 'single-server', 1],
    [{ NODE: '' }, 'node', 1],
    [{ STORE: '', 'pd/member': '' }, 'separate-role', 1],
    [{ STORES: '3\n' }, 'local-nodes', 3],
    [{ STORES: '2\n', LOCAL_NODES: RECORD, NODE: '' }, 'local-nodes', 2],
    [{ LOCAL_NODES: RECORD, NODE: '' }, 'local-nodes', 1],
    [{ LOCAL_NODES: RECORD.replace('false', 'true'), NODE: '' }, 'node', 1],
  ] as const) {
    const layout = await readLayout(await diskWith(files), '/d');
    assert.deepEqual([layout.kind, layout.localNodes?.count ?? 1], [kind, nodes], JSON.stringify(files));
  }
});

test('the binlog is in log/ only if an earlier release has put it there', async () => {
  for (const [name, expected] of [
    ['binlog/binlog.index', '/d'],
    ['log/slow.log', '/d'],
    ['log/binlog-audit.log', '/d'],
    ['log/binlog/binlog.index', '/d/log'],
  ] as const) {
    const layout = await readLayout(await diskWith({ STORES: '2', [name]: '' }), '/d');
    assert.equal(serverDirectories(layout).binlog, expected, name);
  }
});

test('a move of the binlog that an earlier release has begun is completed', async () => {
  const disk = await diskWith({ STORES: '2', 'log/binlog/binlog.index': '', 'binlog-verdicts.json': '' });
  await finishBinlogMove(disk, serverDirectories(await readLayout(disk, '/d')));
  assert.deepEqual(await disk.list('/d'), ['STORES', 'log']);
  assert.deepEqual(await disk.list('/d/log'), ['binlog', 'binlog-verdicts.json']);
});

test('erasing a local node keeps only its statement logs', async () => {
  const disk = await diskWith({ 'a/STORE': '', 'a/kv/1': '', 'a/log/audit.log': '', 'b/STORE': '', 'b/raft/1': '' });
  for (const name of ['a', 'b', 'b']) await eraseLocalNode(disk, `/d/${name}`);
  assert.deepEqual([await disk.list('/d'), await disk.list('/d/a')], [['a'], ['log']]);
});

test('data without the identity of a store is never erased', async () => {
  const disk = await diskWith({ 'damaged/kv/1': '', 'joining/kv/1': '', 'joining/JOIN': '' });
  for (const name of ['damaged', 'joining']) await eraseLocalNode(disk, `/d/${name}`);
  assert.deepEqual([await disk.list('/d'), await disk.list('/d/damaged/kv')], [['damaged'], ['1']]);
});

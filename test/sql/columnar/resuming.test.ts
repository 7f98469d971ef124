/** Tests a columnar replica that resumes from its files while the server sends it further changes. */

import assert from 'node:assert/strict';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { MemoryDisk } from '../../../base/index.ts';
import { fieldTypes, Json } from '../../../engine/index.ts';
import type { ReplicaCommand } from '../../../sql/columnar/replica-frames.ts';
import { ColumnTable } from '../../../sql/columnar/storage/column-table.ts';
import { pack } from '../../../sql/offload/packing.ts';
import { encodePairs } from '../../../sql/offload/pairs.ts';
import { DIRECTORY, FedReplica } from './fed-replicas.ts';
import { encodedRow, keyOfRow, rowsOf, tableOf, ts } from './storage/small-tables.ts';

const table = tableOf([fieldTypes.int()]);

/** Opens replicas over files with two rows. `order` records the responses as they arrive. */
async function overFiles() {
  const disk = new MemoryDisk();
  const first = new FedReplica(disk, table);
  await first.load(new Map([1, 2].map((id) => [id, [id]])));
  await first.replicas.untilIdle();
  const fed = new FedReplica(disk, table);
  const answers: unknown[] = [];
  const order = async (copy: number, kind: ReplicaCommand, body: unknown = table): Promise<void> => {
    answers.push([kind, (await fed.send(kind, pack(body), copy)).resumedTs]);
  };
  return { fed, answers, order };
}

test('a schema change is acknowledged only after the columnar replica has been reloaded from its files', async () => {
  const { fed, answers, order } = await overFiles();
  await Promise.all([order(1, 'resume', { table }), order(1, 'define')]);
  assert.deepEqual(answers, [
    ['resume', ts(1)],
    ['define', undefined],
  ]);
  assert.equal(rowsOf(fed.replicas.view(table.id, ts(1)), table).length, 2);
});

test('a columnar replica that is dropped while loading from disk does not overwrite a new one of the same table', async () => {
  const { fed, order } = await overFiles();
  await Promise.all([order(1, 'resume', { table }), order(1, 'end'), order(2, 'begin', { table, baseTs: ts(5) })]);
  assert.deepEqual(fed.replicas.view(table.id, ts(5))?.blocks, []);
  assert.deepEqual(await fed.paths(), []);
});

test('the initial load of a replica fails if it contains a key twice', async () => {
  const pairs = (handles: readonly number[]): Buffer =>
    encodePairs(handles.map((id) => ({ key: keyOfRow(table, id), value: encodedRow(table, [id]) })));
  for (const pages of [[[1, 2, 1]], [[1, 2], [2]]]) {
    const fed = new FedReplica(new MemoryDisk(), table);
    await fed.send('begin', pack({ table, baseTs: ts(1) }));
    const acks = await Promise.all(pages.map((page) => fed.send('load', pairs(page))));
    assert.match(String(acks.at(-1)?.failure), /a key twice/);
  }
});

async function diskWithFilesOf(version: string): Promise<MemoryDisk> {
  const packed = join(import.meta.dirname, '..', '..', '..', '..', 'test', 'sql', 'columnar', `files-of-${version}`);
  const directory = `${DIRECTORY}/table-${table.id}`;
  const disk = new MemoryDisk();
  for (const name of await readdir(packed)) {
    await disk.replaceFile(`${directory}/${name.replace('.gz', '')}`, gunzipSync(await readFile(join(packed, name))));
  }
  return disk;
}

test('the Arrow files of version 0.7.0 are replaced by a rebuilt replica', async () => {
  const directory = `${DIRECTORY}/table-${table.id}`;
  const disk = await diskWithFilesOf('0.7.0');
  assert.deepEqual(await disk.list(directory), ['1.arrow', 'blocks']);
  const fed = new FedReplica(disk, table);
  assert.equal(await fed.resume(), undefined);
  await fed.load(new Map([[3, [3]]]));
  await fed.replicas.untilIdle();
  assert.deepEqual(await disk.list(directory), ['1.segment', 'manifest']);
  fed.check();
});

test('a replica of version 0.12.0 is loaded, and compaction converts its JSON documents to the binary encoding', async () => {
  const documents = tableOf([fieldTypes.json()]);
  const fed = new FedReplica(await diskWithFilesOf('0.12.0'), documents);
  fed.model = new Map([
    [1, [new Json(['größe', 1.5])]],
    [2, [null]],
    [3, [Json.true]],
  ]);
  fed.nowMs = 1;
  const kinds = () => fed.view()!.blocks.map((block) => block.summary(documents.columns[0]!.id)?.kind);
  assert.equal(await fed.resume(), ts(1));
  assert.deepEqual(kinds(), ['values']);
  fed.check();
  await fed.commit([]);
  await fed.replicas.untilIdle();
  assert.deepEqual(kinds(), ['texts']);
  fed.check();
});

test('compaction pauses after each step for as long as the step took', async (t) => {
  const fed = new FedReplica(await diskWithFilesOf('0.12.0'), tableOf([fieldTypes.json()]));
  fed.nowMs = 1;
  await fed.resume();
  const { compact } = ColumnTable.prototype;
  const steps = t.mock.method(ColumnTable.prototype, 'compact', function (this: ColumnTable) {
    fed.nowMs += 100;
    return compact.call(this);
  });
  await fed.commit([]);
  await fed.commit([], 99);
  assert.equal(steps.mock.callCount(), 1);
  await fed.commit([], 1);
  assert.equal(steps.mock.callCount(), 2);
});

/** Tests a columnar replica that resumes from its files while the server sends it further changes. */

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { realEnv } from '../../../base/index.ts';
import { fieldTypes } from '../../../engine/index.ts';
import { decodeReplicaAck, orderBytes, type ReplicaCommand } from '../../../sql/columnar/replica-frames.ts';
import { ReplicaFiles } from '../../../sql/columnar/worker/replica-files.ts';
import { ReplicaStore } from '../../../sql/columnar/worker/replica-store.ts';
import { pack } from '../../../sql/offload/packing.ts';
import { ColumnTable, decodeChanges, encodeChanges } from '../../../tikv-lite/index.ts';
import { changeOf, rowsOf, tableOf, ts } from '../../tikv-lite/columnar/small-tables.ts';

const table = tableOf([fieldTypes.int()]);

/** Opens replicas over files with one row per handle. `order` records the responses as they arrive. */
async function overFiles(t: TestContext, handles: readonly number[]) {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-resuming-'));
  t.after(() => rm(directory, { recursive: true }));
  const saved = new ColumnTable(table, ts(1));
  saved.load(decodeChanges(Buffer.from(encodeChanges(handles.map((id) => changeOf(table, id, [id], ts(1)))))).rows);
  await new ReplicaFiles(realEnv.disk, directory, table.id).write(saved.save());
  const copies = new ReplicaStore({ env: realEnv, limitBytes: 1 << 30, directory });
  const answers: unknown[] = [];
  const order = async (copy: number, kind: ReplicaCommand, body: unknown = table): Promise<void> => {
    const answer = await copies.receive(copy, Buffer.concat([orderBytes(kind), pack(body)]));
    answers.push([kind, decodeReplicaAck(answer).resumedTs]);
  };
  return { copies, answers, order };
}

test('a change of the schema is answered after the files are read', async (t) => {
  const { copies, answers, order } = await overFiles(t, [1, 2]);
  await Promise.all([order(1, 'resume'), order(1, 'define')]);
  assert.deepEqual(answers, [
    ['resume', ts(1)],
    ['define', undefined],
  ]);
  assert.equal(rowsOf(copies.view(table.id, ts(1)), table).length, 2);
});

test('a copy that ends while its files are read does not take the place of the next', async (t) => {
  const { copies, order } = await overFiles(t, [1, 2]);
  await Promise.all([order(1, 'resume'), order(1, 'end'), order(2, 'begin', { table, baseTs: ts(5) })]);
  assert.deepEqual(copies.view(table.id, ts(5)), { blocks: [] });
});

test('files that have a row twice are not gone on with', async (t) => {
  const { answers, order } = await overFiles(t, [1, 2, 1]);
  await order(1, 'resume');
  assert.deepEqual(answers, [['resume', undefined]]);
});

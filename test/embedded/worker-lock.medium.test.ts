/** A worker thread that ends without `close` must not keep its data directory locked. */

import { deepEqual, rejects } from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { Worker } from 'node:worker_threads';
import { Shoal } from '../../embedded/index.ts';

const WORKER = `
const { parentPort, workerData: { library, dataDir } } = require('node:worker_threads');
import(library).then(async ({ Shoal }) => {
  const db = await Shoal.create({ dataDir });
  await db.run('CREATE TABLE item (id INT); INSERT INTO item VALUES (7)');
  parentPort.once('message', () => {}).postMessage('open');
});`;

const ENDINGS: Readonly<Record<string, (worker: Worker) => unknown>> = {
  ends: (worker) => worker.postMessage('end'),
  'is terminated': (worker) => worker.terminate(),
};

for (const [name, end] of Object.entries(ENDINGS)) {
  test(`a directory is locked until the worker that opened it ${name}`, async (t) => {
    const dataDir = await mkdtemp(join(tmpdir(), 'shoal-worker-'));
    const library = new URL('../../program/index.mjs', import.meta.url).href;
    const worker = new Worker(WORKER, { eval: true, execArgv: [], workerData: { library, dataDir } });
    t.after(() => worker.terminate().then(() => rm(dataDir, { recursive: true })));
    await once(worker, 'message');
    await rejects(Shoal.create({ dataDir }), /in use/);
    await Promise.all([once(worker, 'exit'), end(worker)]);
    await using db = await Shoal.create({ dataDir });
    deepEqual((await db.query('SELECT id FROM item')).rows, [{ id: 7 }]);
  });
}

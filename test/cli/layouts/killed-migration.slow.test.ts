/** Kills a server after each durable step of the migration of its local nodes. */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { startRole } from '../../support/role-process.ts';
import { assertIntact, assertSingleServer, openFixture } from './stored-layouts.ts';

/** They have the form of `KILL_AFTER` in `kill-at-file.cts`. */
const STEPS = [
  '1:LOCAL_NODES',
  // The first node has received the snapshot of the other's region.
  '1:snapshot/[^/]+',
  '1:store-2/kv',
  '1:store-2/STORE',
  '1:STORES',
  '1:pd/tso',
  '1:pd/cluster',
  '1:pd/journal-0',
  '1:/binlog',
  '1:/columnar',
];

for (const step of STEPS)
  test(`a migration that is killed after ${step} continues`, async (context) => {
    const site = await openFixture(context, 'cores');
    const flags = ['--data-dir', site.directory, '--sql-port', `${site.sqlPort}`, '--status-port', '0'];
    const starting = startRole('start', flags, {
      nodeArguments: ['--require', join(import.meta.dirname, 'kill-at-file.cjs')],
      environment: { KILL_AFTER: step },
      capturesErrors: true,
    });
    await assert.rejects(
      starting.then((server) => server.end('SIGTERM')),
      /ended before it was ready.*killed at the step/s,
    );
    await site.server().ready();
    await assertIntact(site);
    await assertSingleServer(site);
  });

/** Tests that a binlog which follows one that was switched off never uses a GTID for a second time. */

import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { endLog } from '../../binlog/index.ts';
import { GtidSet } from '../../engine/index.ts';
import { openLoggedServer } from './statements/logged-server.ts';

const FOREIGN = '99999999-2222-3333-4444-555555555555:7';

/** Ends the log, deletes its files, and starts the next one. */
async function switchOffAndOn(t: TestContext, { knowsEnd }: { readonly knowsEnd: boolean }) {
  const server = await openLoggedServer();
  const { binlog, sql } = server;
  await server.log(['SET GLOBAL binlog_mariadb = ON', 'CREATE DATABASE d', 'FLUSH BINARY LOGS', 'CREATE DATABASE e']);
  await server.log([`SET gtid_next = '${FOREIGN}'`, 'BEGIN', 'COMMIT', 'SET gtid_next = AUTOMATIC']);
  const [before, sideBefore] = [await binlog.status(), await binlog.status(undefined, 'mariadb')];
  await binlog.close();
  await endLog(sql.session.session.server.storage, knowsEnd ? before : undefined);
  await rm(join(server.directory, 'log'), { recursive: true });
  const next = await server.openNode();
  t.after(() => next.close().then(server.close));
  return { before, sideBefore, next, uuid: next.serverUuid };
}

test('the next binlog continues the numbering and the executed set, although the files are gone', async (t) => {
  const { before, sideBefore, next, uuid } = await switchOffAndOn(t, { knowsEnd: true });
  const { file, executed, purged } = await next.status();
  assert.equal(String(before.executed), String(GtidSet.parse(`${uuid}:1-2,${FOREIGN}`)));
  assert.equal(String(executed), String(GtidSet.parse(`${uuid}:1-3,${FOREIGN}`)));
  assert.deepEqual([file, String(purged)], ['binlog.000003', String(executed)]);
  const side = (await next.status(undefined, 'mariadb')).executed;
  assert.equal(String(side.minus(sideBefore.executed)), String(side));
  assert.ok(!side.isEmpty);
});

test('if the end of the former binlog is unknown, the next one skips all GTIDs that it may have used', async (t) => {
  const { before, next, uuid } = await switchOffAndOn(t, { knowsEnd: false });
  assert.ok((await next.status()).purged.lastTransactionNumber(uuid) > before.executed.lastTransactionNumber(uuid));
});

/** Migrates with the account of a managed service, which may take neither the global read lock nor the backup lock. */

import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import type { Server } from '../dumps/programs.ts';
import { migrate } from './bad-input.ts';
import { rowsOf, type Source, type Target, waitUntil, withServer } from './servers.ts';

/** The tables have no keys, so a row that is both copied and replicated shows as a difference. */
async function write({ connection }: Server, isDone: () => boolean): Promise<void> {
  for (let n = 0; !isDone(); await delay(10))
    await connection.query(`INSERT INTO moves.log VALUES (${++n}); INSERT INTO moves.old VALUES (${n})`);
}

export function moveWithoutGlobalLock(source: Source, target: Target): Promise<void> {
  return withServer(target.port, async (shoal) => {
    await source.connection.query(`REVOKE RELOAD, BACKUP_ADMIN, XA_RECOVER_ADMIN ON *.* FROM mover; CREATE DATABASE moves;
      CREATE TABLE moves.log (n INT); CREATE TABLE moves.old (n INT) ENGINE = MyISAM; BEGIN; INSERT INTO moves.log VALUES (0)`);
    let isDone = false;
    const writing = withServer(source.port, (writer) => write(writer, () => isDone));
    const copy = migrate(shoal, source.url, '--databases', 'moves');
    const waiting = "SELECT 1 FROM information_schema.PROCESSLIST WHERE INFO LIKE 'LOCK TABLES%' AND TIME = 0";
    await waitUntil('the lock waits for the open transaction', async () => (await rowsOf(source, waiting)).length > 0);
    await withServer(source.port, ({ connection }) => connection.query('CREATE TABLE moves.late SELECT 1 AS n'));
    await source.connection.query('COMMIT');
    const output = await copy.expect(0).finally(() => (isDone = true));
    await writing;
    assert.match(output, /definitions or accounts are being changed/);
    await shoal.connection.query('SET GLOBAL require_secure_transport = ON');
    assert.match(await migrate(shoal, '--cutover').expect(0), /SOURCE_SSL = 1/);
    for (const table of ['log', 'old', 'late']) {
      const totals = `SELECT COUNT(*), SUM(n) FROM moves.${table}`;
      assert.deepEqual(await rowsOf(shoal, totals), await rowsOf(source, totals));
    }
  });
}

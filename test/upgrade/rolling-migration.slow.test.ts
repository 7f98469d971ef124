/**
 * Upgrades three nodes of 0.19.0 that hold tables of 0.18.0, under writes to those tables. `SHOAL_TEST_CHECKOUT` may name a
 * built 0.19.0.
 */

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { LOOPBACK, NodeProcess } from '../support/cluster-process.ts';
import { freePorts } from '../support/free-ports.ts';
import { unpackDirectory } from '../support/packed-directory.ts';
import { startRole } from '../support/role-process.ts';
import { startServer } from '../support/server-process.ts';
import { findVersion, withBuiltVersion } from './earlier-versions.ts';
import { eventually, query } from './followers.ts';
import { checksumsOf, connect, FIXTURES, rowsOf } from './stored-contents.ts';

/** Changes one row after the other, beginning with `first`, until `isDone`. Returns their number. */
async function renameRows(node: NodeProcess, first: number, isDone: () => boolean): Promise<number> {
  const connection = await connect(node);
  let count = 0;
  do {
    const n = first + count++;
    await connection.query(`UPDATE large.names SET name = 'new${n}\u00a0' WHERE name = 'k${n}'`);
  } while (!isDone() && count < 3000);
  await connection.end();
  return count;
}

test('a rolling upgrade migrates tables that both releases write, and their binlog backup restores', async (t) => {
  await withBuiltVersion(findVersion('60b0ee131'), process.env['SHOAL_TEST_CHECKOUT'], async (earlier) => {
    const directory = await mkdtemp(join(tmpdir(), 'shoal-rolling-'));
    const fixture = await unpackDirectory(join(FIXTURES, 'migrations', 'backup-0.19.0'));
    const ports = await freePorts(9);
    const upgraded = new Set<number>();
    const nodes = [0, 1, 2].map((i) => {
      const joins = i === 0 ? [] : ['--join', `${LOOPBACK.host}:${ports[0]}`];
      return new NodeProcess(`node${i}`, LOOPBACK, join(directory, `node${i}`), ports.slice(3 * i), (args) =>
        startRole('start', [...args, ...joins], { checkout: upgraded.has(i) ? undefined : earlier }),
      );
    }) as [NodeProcess, NodeProcess, NodeProcess];
    t.after(async () => {
      await Promise.all(nodes.map((node) => node.end('SIGKILL')));
      for (const each of [directory, fixture]) await rm(each, { recursive: true, maxRetries: 5 });
    });
    const upgrade = async (i: 0 | 1 | 2): Promise<void> => {
      await nodes[i].end('SIGTERM');
      upgraded.add(i);
      await nodes[i].start();
    };
    for (const node of nodes) await node.start();
    const target = `'local://${join(directory, 'backup')}'`;
    await query(nodes[0].url, `RESTORE DATABASE large FROM 'local://${fixture}'`);
    await query(nodes[0].url, `BACKUP LOGS TO ${target}`);
    await query(nodes[0].url, `BACKUP DATABASE * TO ${target}`);
    assert.match(JSON.stringify(await query(nodes[0].url, 'CHECK TABLE large.names FOR UPGRADE')), /rebuild required/);

    let isMigrated = false;
    const written = await Promise.all([
      renameRows(nodes[0], 1, () => isMigrated),
      upgrade(2)
        .then(() => renameRows(nodes[2], 6000, () => true))
        .finally(() => {
          isMigrated = true;
        }),
    ]);
    // The earlier release reads and writes what the migration has left.
    await query(nodes[2].url, 'ADMIN CHECK TABLE large.twins, large.links');
    await query(nodes[0].url, 'ADMIN CHECK TABLE large.names, large.twins, large.links');
    await query(nodes[0].url, "UPDATE large.twins SET n = -1 WHERE name = 'はし999'");
    await upgrade(1);
    await upgrade(0);

    const connection = await connect(nodes[0]);
    const summary = `SELECT COUNT(*), SUM(name LIKE 'new%'), (SELECT COUNT(*) FROM large.twins WHERE n = -1) FROM large.names`;
    assert.deepEqual(await rowsOf(connection, summary), [['12000', String(written[0] + written[1]), '2']]);
    const expected = await checksumsOf(connection, 'large');
    await connection.end();
    const [changed] = await query(nodes[0].url, 'SELECT NOW(6) AS at');
    await eventually(async () => {
      const [status] = await query(nodes[0].url, 'SHOW BACKUP LOGS STATUS');
      assert.ok(new Date(status?.['Shipped_until']) > changed?.['at']);
    });
    await Promise.all(nodes.map((node) => node.end('SIGKILL')));

    const server = await startServer();
    t.after(() => server.stop());
    const restored = await connect(server);
    await restored.query(`RESTORE DATABASE * FROM ${target} RESTORED_TS = 'end'`);
    assert.deepEqual(await checksumsOf(restored, 'large'), expected);
    await restored.end();
  });
});

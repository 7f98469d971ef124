/** Tests migration to TiKV: a backup is taken from a running Shoal server and restored through a gateway on TiKV. */

import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createConnection } from 'mysql2/promise';
import { startServer } from '../../support/server-process.ts';
import { ask, type Gateway, run } from './gateways.ts';

const OLD = [
  'CREATE DATABASE moved',
  "CREATE TABLE moved.item (id INT PRIMARY KEY AUTO_INCREMENT, name VARCHAR(40) NOT NULL, price DECIMAL(8,2), kind ENUM('a','b'), KEY (name))",
  "INSERT INTO moved.item (name, price, kind) VALUES ('tea', 3.20, 'a'), ('scones', 4.80, 'b'), ('é', NULL, NULL)",
  'CREATE VIEW moved.cheap AS SELECT name FROM moved.item WHERE price < 4',
  "CREATE USER keeper IDENTIFIED BY 'secret'",
  'GRANT SELECT, INSERT ON moved.* TO keeper',
  'SET PERSIST max_execution_time = 54321',
];

/** Into a cluster without tables. */
export async function moveBackup(gateway: Gateway): Promise<void> {
  const directory = mkdtempSync(join(tmpdir(), 'shoal-moving-'));
  const server = await startServer();
  try {
    const old = await createConnection({ host: '127.0.0.1', port: server.sqlPort, user: 'root' });
    for (const statement of OLD) await run(old, statement);
    await old.query(`BACKUP DATABASE * TO 'local://${directory}'`);
    const root = await gateway.connect();
    await root.query(`RESTORE DATABASE * FROM 'local://${directory}'`);
    const sums = 'CHECKSUM TABLE moved.item';
    assert.deepEqual(await ask(root, sums), await ask(old, sums));
    assert.deepEqual(await ask(root, 'SELECT name FROM moved.cheap'), [['tea']]);
    await Promise.all([old.end(), root.end()]);
    const keeper = await createConnection({ uri: gateway.url, user: 'keeper', password: 'secret', database: 'moved' });
    await run(keeper, "INSERT INTO item (name) VALUES ('new')");
    assert.deepEqual(await ask(keeper, "SELECT id > 3 FROM item WHERE name = 'new'"), [['1']]);
    await keeper.end();
  } finally {
    await server.stop();
    rmSync(directory, { recursive: true });
  }
}

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startSqlServer } from './sql-server.ts';

test('SET GLOBAL max_connections applies at once, and allows one extra connection for an administrator', async () => {
  const server = await startSqlServer();
  try {
    const root = await server.connect();
    await root.query("CREATE USER guest IDENTIFIED BY 'x'");
    await root.query('SET GLOBAL max_connections = 2');
    const guest = { user: 'guest', password: 'x' };
    const second = await server.connect(guest);
    await assert.rejects(server.connect(guest), { errno: 1040 });
    await second.changeUser(guest);
    const administrator = await server.connect();
    await assert.rejects(server.connect(), { errno: 1040 });
    await administrator.query('SET GLOBAL max_connections = 4');
    await server.connect(guest);
  } finally {
    await server.close();
  }
});

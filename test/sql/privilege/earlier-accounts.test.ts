/**
 * Tests accounts stored by versions without privilege checks: root keeps all privileges, and the others have only their
 * grants.
 */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf } from '../../../base/index.ts';
import { changeKeys } from '../../../sql/metadata/metadata-transaction.ts';
import { startSqlServer } from '../session/sql-server.ts';
import { openTestStorage } from '../support/test-storage.ts';

/** As the first version wrote them; `app` was made by CREATE USER and GRANT, `guest` by CREATE USER alone. */
const RECORDS: Readonly<Record<string, string>> = {
  'root@localhost':
    '{"user":"root","host":"localhost","plugin":"caching_sha2_password","authentication":"","locked":false,"requireTls":false,"expired":false,"isRole":false,"grants":[{"schema":"*","object":"*","privileges":["ALL PRIVILEGES"],"columns":{},"grantOption":true}],"roles":[],"defaultRoles":[]}',
  'app@%':
    '{"user":"app","host":"%","plugin":"caching_sha2_password","authentication":"","locked":false,"requireTls":false,"expired":false,"isRole":false,"grants":[{"schema":"d","object":"*","privileges":["SELECT"],"columns":{},"grantOption":false}],"roles":[],"defaultRoles":[]}',
  'guest@%':
    '{"user":"guest","host":"%","plugin":"caching_sha2_password","authentication":"","locked":false,"requireTls":false,"expired":false,"isRole":false,"grants":[],"roles":[],"defaultRoles":[]}',
};

test('accounts that earlier versions stored can log in and keep their privileges', async () => {
  const storage = await openTestStorage();
  await changeKeys(
    storage,
    Object.entries(RECORDS).map(([name, text]) => ({ key: keyOf(`mshoal:account:${name}`), value: Buffer.from(text) })),
  );
  const server = await startSqlServer(undefined, { storage });
  const root = await server.connect();
  for (const sql of [
    'CREATE DATABASE d',
    'CREATE TABLE d.t (a INT)',
    'CREATE USER other@localhost',
    'GRANT ALL ON *.* TO other@localhost WITH GRANT OPTION',
    'SET GLOBAL max_connections = 100',
    'FLUSH PRIVILEGES',
    'DROP USER other@localhost',
  ]) {
    await root.query(sql);
  }
  const app = await server.connect({ user: 'app', database: 'd' });
  await app.query('SELECT * FROM t');
  await assert.rejects(app.query('INSERT INTO t VALUES (1)'), { errno: 1142 });
  const guest = await server.connect({ user: 'guest' });
  await assert.rejects(guest.query('SELECT * FROM d.t'), { errno: 1142 });
  await assert.rejects(server.connect({ user: 'guest', database: 'd' }), { errno: 1044 });
  await server.close();
});

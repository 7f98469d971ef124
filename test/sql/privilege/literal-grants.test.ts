/** With partial_revokes, database grants are not patterns. */

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { startSqlServer } from '../session/sql-server.ts';

const server = await startSqlServer();
after(() => server.close());
const root = await server.connect({ multipleStatements: true });
await root.query(`CREATE DATABASE app_1; CREATE DATABASE appx1; CREATE TABLE app_1.t (n INT); CREATE TABLE appx1.t (n INT);
  CREATE USER tenant, quoted, everywhere; CREATE ROLE prefix; GRANT SELECT ON app_1.* TO tenant WITH GRANT OPTION;
  GRANT SELECT ON \`app%\`.* TO prefix; GRANT prefix TO tenant; SET DEFAULT ROLE ALL TO tenant;
  GRANT SELECT ON \`app\\_1\`.* TO quoted; GRANT SELECT ON *.* TO everywhere;
  CREATE DEFINER = tenant VIEW app_1.other AS SELECT * FROM appx1.t`);

test('a grant covers only the database that it names, also in open sessions, roles and views', async () => {
  const [tenant, quoted] = [await server.connect({ user: 'tenant' }), await server.connect({ user: 'quoted' })];
  for (const table of ['appx1.t', 'app_1.other']) await tenant.query(`SELECT * FROM ${table}`);
  await root.query('SET GLOBAL partial_revokes = ON');
  await tenant.query('SELECT * FROM app_1.t');
  await assert.rejects(tenant.query('SELECT * FROM appx1.t'), { errno: 1142 });
  await assert.rejects(tenant.query('SELECT * FROM app_1.other'), { errno: 1356 });
  await assert.rejects(tenant.query('GRANT SELECT ON appx1.* TO quoted'), { errno: 1044 });
  await assert.rejects(quoted.query('SELECT * FROM app_1.t'), { errno: 1142 });
  await root.query('SET GLOBAL partial_revokes = OFF');
  await tenant.query('SELECT * FROM appx1.t');
});

test('a partial revoke is refused, also with IF EXISTS or beside a privilege that can be revoked', async () => {
  await root.query('SET GLOBAL partial_revokes = ON; GRANT INSERT ON app_1.* TO everywhere');
  for (const privileges of ['SELECT', 'IF EXISTS SELECT', 'SELECT, INSERT', 'ALL'])
    await assert.rejects(root.query(`REVOKE ${privileges} ON app_1.* FROM everywhere`), { errno: 1235 }, privileges);
  await root.query('REVOKE INSERT ON app_1.* FROM everywhere');
});

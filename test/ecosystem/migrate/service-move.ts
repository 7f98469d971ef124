/** Migrates from imitations of managed services, with their accounts, privileges and housekeeping, on a real MySQL. */

import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { createConnection } from 'mysql2/promise';
import type { Server } from '../dumps/programs.ts';
import { migrate } from './bad-input.ts';
import { rowsOf, SOURCE_PASSWORD, type Source, type Target, waitUntil, withServer } from './servers.ts';

const HEARTBEAT_INTERVAL_MS = 200;
const WRITES = 'INSERT, UPDATE, DELETE, CREATE, DROP, ALTER, LOCK TABLES, EVENT, TRIGGER';
const ADMIN_PRIVILEGES = `${WRITES}, SELECT, SHOW VIEW, CREATE USER, REPLICATION SLAVE, REPLICATION CLIENT`;

interface Service {
  /** The provider's accounts, which must not be copied. */
  readonly users: readonly string[];
  readonly setUp: string;
  /** The databases that the customer's administrator may not change. */
  readonly restricted: readonly string[];
  readonly housekeeping: string;
  readonly warning: RegExp;
}

const HEARTBEAT = 'INSERT INTO mysql.heartbeat VALUES (1, 0) ON DUPLICATE KEY UPDATE value = value + 1';
const SERVICES: readonly Service[] = [
  {
    users: ['rdsadmin@localhost', 'rdsrepladmin'],
    setUp: `CREATE TABLE mysql.rds_configuration (name VARCHAR(100) PRIMARY KEY, value VARCHAR(100));
      INSERT INTO mysql.rds_configuration VALUES ('binlog retention hours', NULL);
      CREATE TABLE mysql.rds_heartbeat2 (id INT PRIMARY KEY, value BIGINT); CREATE TABLE mysql.rds_sysinfo (name CHAR(25))`,
    restricted: [],
    housekeeping: `SET binlog_format = STATEMENT; USE mysql;
      INSERT INTO mysql.rds_heartbeat2 (id, value) VALUES (1, UNIX_TIMESTAMP()) ON DUPLICATE KEY UPDATE value = value + 1;
      UPDATE rds_heartbeat2 SET value = value + 1; INSERT INTO rds_sysinfo VALUES ('txn_key');
      DELETE FROM mysql.rds_sysinfo WHERE name = 'txn_key'; FLUSH BINARY LOGS`,
    warning: /purges its binlog.*rds_set_configuration\('binlog retention hours'/,
  },
  {
    users: ['cloudsqlreplica', 'cloudsqlimport@localhost'],
    setUp: 'CREATE ROLE cloudsqlsuperuser; GRANT cloudsqlsuperuser TO admin',
    restricted: ['mysql', 'sys'],
    housekeeping: HEARTBEAT,
    warning: /belong to Cloud SQL/,
  },
  {
    users: ['azure_superuser@localhost'],
    setUp: 'SET GLOBAL binlog_expire_logs_seconds = 0',
    restricted: [],
    housekeeping: `${HEARTBEAT}; FLUSH PRIVILEGES`,
    warning: /purges its binlog.*raise binlog_expire_logs_seconds/,
  },
  {
    users: ['ociadmin@localhost', 'ocirpl'],
    setUp: 'CREATE DATABASE mysql_audit; CREATE TABLE mysql_audit.filters (n INT)',
    restricted: ['mysql', 'sys', 'mysql_audit'],
    housekeeping: 'INSERT INTO mysql_audit.filters VALUES (1)',
    warning: /belong to HeatWave: .*mysql_audit/,
  },
  {
    users: ['repluser', "metrics_user_telegraf@'::1'"],
    setUp: "SET GLOBAL sql_mode = 'ANSI,STRICT_ALL_TABLES', GLOBAL sql_require_primary_key = ON",
    restricted: ['mysql', 'sys', 'metrics_user_telegraf'],
    housekeeping: HEARTBEAT,
    warning: /belong to Aiven/,
  },
];

/** The accounts that the administrator creates inherit its partial revokes. */
async function asAdmin({ connection }: Server, sql: string): Promise<void> {
  await connection.changeUser({ user: 'admin' });
  await connection.query(sql);
  await connection.changeUser({ user: 'root' });
}

async function moveFrom(service: Service, source: Source, shoal: Server): Promise<void> {
  const users = service.users.join();
  const revokes = service.restricted.map((database) => `REVOKE ${WRITES} ON ${database}.* FROM admin;`).join('');
  await source.connection.query(`DROP USER IF EXISTS mover, admin, reader; CREATE USER admin, ${users}; GRANT ALL ON *.* TO ${users};
    GRANT ${ADMIN_PRIVILEGES} ON *.* TO admin WITH GRANT OPTION; ${revokes} ${service.setUp}`);
  await asAdmin(
    source,
    `CREATE USER mover IDENTIFIED BY '${SOURCE_PASSWORD}';
      GRANT SELECT, SHOW VIEW, TRIGGER, EVENT, LOCK TABLES, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO mover`,
  );
  let isDone = false;
  const housekeeping = withServer(source.port, async ({ connection }) => {
    for (; !isDone; await delay(HEARTBEAT_INTERVAL_MS)) await connection.query(service.housekeeping);
  });
  try {
    assert.match(await migrate(shoal, source.url).expect(0), service.warning);
    await asAdmin(
      source,
      'CREATE USER reader; GRANT SELECT, EVENT ON *.* TO reader; INSERT INTO shop.orders VALUES ()',
    );
    await migrate(shoal, '--cutover').expect(0);
  } finally {
    isDone = true;
    await housekeeping;
  }
  assert.deepEqual(await rowsOf(shoal, 'TABLE shop.orders'), await rowsOf(source, 'TABLE shop.orders'));
  const copied = await rowsOf(
    shoal,
    "SELECT User FROM mysql.user WHERE User NOT RLIKE '^(root|mysql|cloudsqlsuper)' ORDER BY 1",
  );
  assert.deepEqual(copied.flat(), ['admin', 'mover', 'reader']);
  await source.connection.query(`DROP USER IF EXISTS ${users}, cloudsqlsuperuser; DROP TABLE IF EXISTS mysql.rds_configuration;
    DROP DATABASE IF EXISTS mysql_audit`);
  await shoal.connection.query(
    'DROP DATABASE shop; DROP USER IF EXISTS admin, mover, reader, cloudsqlsuperuser; RESET MASTER',
  );
}

/** The source has partial_revokes on, so its grant on `app_1` does not cover `appx1`. */
async function keepGrantsLiteral(source: Source, shoal: Server): Promise<void> {
  await source.connection.query(`CREATE USER tenant; GRANT SELECT ON app_1.* TO tenant; CREATE DATABASE appx1;
    CREATE TABLESPACE shared; CREATE TABLE appx1.t (id INT PRIMARY KEY) TABLESPACE shared`);
  await shoal.connection.query(
    'RESET PERSIST; SET GLOBAL partial_revokes = OFF; CREATE USER own; GRANT SELECT ON `own%`.* TO own',
  );
  assert.match(await migrate(shoal, source.url).expect(1), /would disable a pattern on the target/);
  await shoal.connection.query('DROP USER own');
  await migrate(shoal, source.url, '--check').expect(0);
  assert.deepEqual(await rowsOf(shoal, 'SELECT IF(@@partial_revokes, "on", "off")'), [['off']]);
  assert.match(await migrate(shoal, source.url).expect(0), /<TABLESPACE> option ignored/);
  const tenant = await createConnection({ host: '127.0.0.1', port: shoal.port, user: 'tenant' });
  await assert.rejects(
    tenant.query('SELECT * FROM appx1.t').finally(() => tenant.end()),
    { errno: 1142 },
  );
  await migrate(shoal, '--abandon').expect(0);
  await source.connection.query('DROP USER tenant; DROP DATABASE appx1; DROP TABLESPACE shared');
  await shoal.connection.query('DROP DATABASE shop; DROP DATABASE appx1; DROP USER tenant, mover; RESET MASTER');
}

/** What only looks like a service's restrictions or housekeeping is still refused. */
async function refuseOthers(source: Source, shoal: Server): Promise<void> {
  await source.connection.query(`REVOKE TRIGGER ON shop.* FROM mover; CREATE USER clerk; GRANT UPDATE ON *.* TO clerk;
    REVOKE UPDATE ON mysql.* FROM clerk`);
  const report = await migrate(shoal, source.url, '--check').expect(1);
  assert.match(report, /GRANT TRIGGER ON `shop`\.\* TO/);
  assert.match(report, /account clerk@%: Shoal has no partial revokes/);
  await source.connection.query(`GRANT TRIGGER ON shop.* TO mover; DROP USER clerk;
    CREATE FUNCTION shop.place() RETURNS INT DETERMINISTIC BEGIN INSERT INTO shop.orders VALUES (); RETURN 1; END`);
  await migrate(shoal, source.url).expect(0);
  await source.connection.query('SET binlog_format = STATEMENT; UPDATE mysql.heartbeat SET value = shop.place()');
  const errno = 'SELECT LAST_ERROR_NUMBER FROM performance_schema.replication_applier_status_by_worker';
  await waitUntil('the channel stops', async () => (await rowsOf(shoal, errno)).join() === '13117');
}

export function moveFromServices(source: Source, target: Target): Promise<void> {
  return withServer(target.port, async (shoal) => {
    await source.connection.query(`SET GLOBAL partial_revokes = ON; CREATE TABLE mysql.heartbeat (id INT PRIMARY KEY, value BIGINT);
      CREATE DATABASE shop; CREATE TABLE shop.orders (id INT AUTO_INCREMENT PRIMARY KEY)`);
    for (const service of SERVICES) await moveFrom(service, source, shoal);
    await keepGrantsLiteral(source, shoal);
    await refuseOthers(source, shoal);
  });
}

/** The schema and the random statements. None of them returns a time, or rows in an unspecified order. */

import type { Comparison } from './comparison.ts';

export const TABLES = ['d.t0', 'd.t1', 'd.t2'] as const;
export const PRIVILEGES = ['SELECT', 'INSERT', 'UPDATE', 'DELETE'] as const;

const VARIABLES: Readonly<Record<string, readonly string[]>> = {
  wait_timeout: ['1000', '2000'],
  div_precision_increment: ['2', '7'],
  auto_increment_increment: ['1', '3'],
  time_zone: ["'+00:00'", "'+03:00'"],
  read_only: ['ON', 'OFF'],
  mandatory_roles: ["'reader'", "''"],
  activate_all_roles_on_login: ['ON', 'OFF'],
  binlog_expire_logs_seconds: ['864000', '1728000'],
  tidb_gc_life_time: ["'5h'", "'6h'"],
  tidb_ttl_scan_batch_size: ['100', '200'],
};

export const SETUP: readonly string[] = [
  'CREATE DATABASE d',
  'CREATE DATABASE elsewhere',
  ...['TINYINT UNSIGNED', 'SMALLINT', 'BIGINT'].map(
    (type, i) => `CREATE TABLE d.t${i} (id ${type} AUTO_INCREMENT PRIMARY KEY, u INT UNIQUE, n INT NOT NULL DEFAULT 0)`,
  ),
  'CREATE TABLE d.log (id INT AUTO_INCREMENT PRIMARY KEY, n BIGINT)',
  'CREATE TABLE d.total (id INT PRIMARY KEY, n INT)',
  'INSERT INTO d.total VALUES (0, 0)',
  "CREATE TABLE d.visit (id INT PRIMARY KEY, at TIMESTAMP) TTL = at + INTERVAL 1 HOUR TTL_JOB_INTERVAL = '2s'",
  'CREATE EVENT d.later ON SCHEDULE AT NOW() + INTERVAL 1 HOUR DO DELETE FROM d.total',
  'CREATE PROCEDURE d.p(x INT) INSERT INTO d.log (n) VALUES (x)',
  'CREATE FUNCTION d.f(x INT) RETURNS INT DETERMINISTIC RETURN x',
  'CREATE VIEW d.v AS SELECT 0 AS n',
  'CREATE USER app',
  'CREATE ROLE reader',
  'GRANT SELECT ON d.* TO reader',
  'GRANT EXECUTE ON d.* TO app',
  ...TABLES.map((table) => `GRANT ${PRIVILEGES.join()} ON ${table} TO app`),
];

export const SETTINGS_QUERIES: readonly string[] = [
  `SELECT ${Object.keys(VARIABLES).map((name) => `@@GLOBAL.${name}`)}, @@GLOBAL.super_read_only`,
  'SELECT * FROM performance_schema.persisted_variables ORDER BY 1',
  'SHOW GRANTS FOR app',
  'SHOW CREATE RESOURCE GROUP batch',
];

export function dataStatement(run: Comparison, table: string = run.pick(TABLES)): string {
  const small = (): number => 1 + run.random.below(25);
  const rows = Array.from({ length: 1 + run.random.below(4) }, () => `(${run.pick([small(), 'NULL'])}, ${small()})`);
  return run.pick([
    `INSERT INTO ${table} (n) VALUES (d.f(${small()}))`,
    `INSERT INTO ${table} (u, n) VALUES ${rows}`,
    `INSERT IGNORE INTO ${table} (u, n) VALUES ${rows}`,
    `REPLACE INTO ${table} (u, n) VALUES ${rows}`,
    `INSERT INTO ${table} (u, n) VALUES ${rows} ON DUPLICATE KEY UPDATE n = n + 1`,
    `INSERT INTO ${table} (id, n) VALUES ${rows}`,
    `INSERT INTO ${table} (n) SELECT n FROM ${run.pick(TABLES)} ORDER BY id LIMIT ${run.random.below(6)}`,
    `UPDATE ${table} SET id = id + 3 ORDER BY id DESC LIMIT 1`,
    `UPDATE ${table} SET n = n + 1 WHERE n < ${small()} ORDER BY id`,
    `DELETE FROM ${table} ORDER BY id DESC LIMIT 2`,
    `CALL d.p(${small()})`,
    `SELECT * FROM ${table} ORDER BY id`,
    'SELECT LAST_INSERT_ID(), 1 / 3, @@wait_timeout, @@time_zone, CURRENT_ROLE()',
    'SELECT * FROM d.v',
  ]);
}

export function tableChange(run: Comparison, table: string): string {
  return run.pick([
    `TRUNCATE TABLE ${table}`,
    `ALTER TABLE ${table} AUTO_INCREMENT = ${1 + run.random.below(80)}`,
    `ALTER TABLE ${table} ADD COLUMN extra INT DEFAULT 7`,
    `ALTER TABLE ${table} DROP COLUMN extra`,
    `ALTER TABLE ${table} ADD INDEX by_n (n)`,
    `ALTER TABLE ${table} DROP INDEX by_n`,
    `ALTER TABLE ${table} MODIFY n ${run.pick(['INT', 'DECIMAL(12)'])} NOT NULL DEFAULT 0`,
    `ALTER TABLE ${table} AUTO_ID_CACHE = 1`,
  ]);
}

export function schemaChanges(run: Comparison): readonly string[] {
  const [table, number] = [run.pick(TABLES), run.newNumber()];
  const security = `SQL SECURITY ${run.pick(['DEFINER', 'INVOKER'])}`;
  const body = `${dataStatement(run).replace(/^(CALL|SELECT).*/, 'DO 0')}; INSERT INTO d.log (n) VALUES (LAST_INSERT_ID() + x)`;
  return run.pick([
    [tableChange(run, table)],
    [tableChange(run, table)],
    ['RENAME TABLE d.t1 TO d.swap, d.t2 TO d.t1, d.swap TO d.t2'],
    [`RENAME TABLE ${table} TO elsewhere.t`, `RENAME TABLE elsewhere.t TO ${table}`],
    ['DROP PROCEDURE d.p', `CREATE PROCEDURE d.p(x INT) ${security} BEGIN ${body}; END`],
    ['DROP FUNCTION d.f', `CREATE FUNCTION d.f(x INT) RETURNS INT DETERMINISTIC RETURN x + ${number}`],
    [
      'DROP TRIGGER IF EXISTS d.note',
      `CREATE TRIGGER d.note AFTER INSERT ON ${table} FOR EACH ROW INSERT INTO d.log (n) VALUES (NEW.id)`,
    ],
    [`CREATE OR REPLACE ${security} VIEW d.v AS SELECT SUM(id) AS n FROM ${table}`],
  ]);
}

export function settingChange(run: Comparison): string {
  const [name, values] = run.pick(Object.entries(VARIABLES));
  const privilege = `${run.pick(PRIVILEGES)} ON ${run.pick(TABLES)}`;
  return run.pick([
    `SET GLOBAL ${name} = ${run.pick(values)}`,
    `SET GLOBAL ${name} = ${run.pick([...values, 'DEFAULT'])}`,
    `SET PERSIST ${name} = ${run.pick(values)}`,
    `GRANT ${privilege} TO app`,
    `REVOKE ${privilege} FROM app`,
    run.pick(['GRANT reader TO app', 'REVOKE reader FROM app', 'SET DEFAULT ROLE ALL TO app']),
    run.pick(['CREATE RESOURCE GROUP batch RU_PER_SEC = 500', 'DROP RESOURCE GROUP batch']),
  ]);
}

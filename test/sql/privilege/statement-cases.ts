/**
 * Privilege cases for every kind of statement: the exact privileges that MySQL 8.0 requires, and its error without
 * them. `statements.medium.test.ts` and `contexts.slow.test.ts` run them on Shoal, and `against.ts` on a MySQL server.
 *
 * The account is `u@localhost`. The fixture has the table `d.t (a INT PRIMARY KEY, b INT)`, a similar table `d.s`, the
 * view `d.v` of both columns of `d.t`, the account `other@localhost` and the role `part`.
 */

import type { Statement } from '../../../parser/index.ts';

export interface StatementCase {
  readonly kind: Statement['kind'];
  readonly sql: string;
  /** Done by root beforehand. */
  readonly before?: readonly string[];
  /** Done by root once the account has its privileges. */
  readonly afterGrants?: readonly string[];
  /** Done by the account beforehand, in the same session. */
  readonly first?: readonly string[];
  /** The required privileges, each as `PRIVILEGE ON level`. Empty if any account may run the statement. */
  readonly needs: readonly string[];
  /** The error when the account has none of them. */
  readonly refusal?: string;
  /** With temporary tables named `t`, `s` and `v`, the statement uses those and needs no privilege. */
  readonly usesTemporary?: boolean;
  /** The error of the statement itself, once it is allowed. */
  readonly error?: number;
  /** The error of Shoal, which has no such feature; with `onlyHere` the statement is unknown to MySQL. */
  readonly missing?: number;
  readonly onlyHere?: boolean;
  /** The contexts in which MySQL 8.0 has a quirk of its own, which a comment names. Only Shoal is run in them. */
  readonly notOnMysqlIn?: RegExp;
}

const onTable = (command: string, table: string): string =>
  `1142 ${command} command denied to user 'u'@'localhost' for table '${table}'`;
const onDatabase = (database: string): string =>
  `1044 Access denied for user 'u'@'localhost' to database '${database}'`;
const globally = (privileges: string): string =>
  `1227 Access denied; you need (at least one of) the ${privileges} privilege(s) for this operation`;
const onRoutine = (command: string, name: string): string =>
  `1370 ${command} command denied to user 'u'@'localhost' for routine '${name}'`;

const anybody = (kind: Statement['kind'], sql: string, more: Partial<StatementCase> = {}): StatementCase => ({
  kind,
  sql,
  needs: [],
  ...more,
});

const TRIGGER = 'CREATE TRIGGER d.g BEFORE INSERT ON t FOR EACH ROW SET NEW.b = 9';
const EVENT = 'CREATE DEFINER = other@localhost EVENT d.e ON SCHEDULE EVERY 1 DAY DISABLE DO SELECT 1';

/** In the body of a procedure or event, MySQL asks for the privilege on the permanent table of a temporary table's name. */
const DESCRIBED_IN_BODIES = /^procedure|event/;
/** Without the privilege, MySQL replies to PREPARE with a plain OK and prepares nothing. */
const NOT_PREPARED = { notOnMysqlIn: /binary|PREPARE/ };

const ROWS: readonly StatementCase[] = [
  {
    kind: 'query',
    sql: 'SELECT * FROM d.t',
    usesTemporary: true,
    needs: ['SELECT ON d.t'],
    refusal: onTable('SELECT', 't'),
  },
  {
    kind: 'query',
    sql: 'SELECT a FROM d.t',
    usesTemporary: true,
    needs: ['SELECT (a) ON d.t'],
    refusal: onTable('SELECT', 't'),
  },
  {
    kind: 'query',
    sql: 'SELECT 1 FROM d.t WHERE b = 1',
    usesTemporary: true,
    needs: ['SELECT (b) ON d.t'],
    refusal: onTable('SELECT', 't'),
  },
  {
    kind: 'query',
    sql: 'SELECT * FROM d.v',
    usesTemporary: true,
    needs: ['SELECT ON d.v'],
    refusal: onTable('SELECT', 'v'),
  },
  { kind: 'query', sql: 'TABLE d.t', usesTemporary: true, needs: ['SELECT ON d.t'], refusal: onTable('SELECT', 't') },
  {
    kind: 'query',
    sql: 'SELECT (SELECT MAX(a) FROM d.s) FROM d.t',
    usesTemporary: true,
    needs: ['SELECT ON d.t', 'SELECT ON d.s'],
    refusal: onTable('SELECT', 't'),
  },
  {
    kind: 'query',
    sql: 'SELECT * FROM d.t FOR UPDATE',
    usesTemporary: true,
    needs: ['SELECT ON d.t', 'UPDATE ON d.t'],
    refusal: onTable('SELECT', 't'),
  },
  {
    kind: 'query',
    sql: 'SELECT * FROM (SELECT * FROM d.t FOR UPDATE) q',
    usesTemporary: true,
    needs: ['SELECT ON d.t', 'DELETE ON d.t'],
    refusal: onTable('SELECT', 't'),
  },
  {
    kind: 'query',
    sql: 'WITH T AS (SELECT 1) SELECT COUNT(*) FROM d.t',
    usesTemporary: true,
    needs: ['SELECT ON d.t'],
    refusal: onTable('SELECT', 't'),
  },
  {
    kind: 'query',
    sql: 'SELECT d.f()',
    before: ['CREATE FUNCTION d.f() RETURNS INT RETURN 1'],
    needs: ['EXECUTE ON FUNCTION d.f'],
    refusal: onRoutine('execute', 'd.f'),
  },
  {
    kind: 'query',
    sql: 'SELECT * FROM d.nothing',
    needs: ['SELECT ON d.*'],
    refusal: onTable('SELECT', 'nothing'),
    error: 1146,
  },
  {
    kind: 'query',
    sql: 'SELECT * FROM nowhere.t',
    // It reports the table as missing, not the database.
    notOnMysqlIn: /function|trigger/,
    needs: ['SELECT ON *.*'],
    refusal: onTable('SELECT', 't'),
    error: 1049,
  },
  { kind: 'query', sql: 'SELECT * FROM mysql.user', needs: ['SELECT ON mysql.*'], refusal: onTable('SELECT', 'user') },
  {
    kind: 'query',
    sql: 'SELECT * FROM information_schema.innodb_trx',
    needs: ['PROCESS ON *.*'],
    refusal: globally('PROCESS'),
  },
  anybody('query', 'SELECT * FROM information_schema.tables'),
  anybody('query', 'SELECT * FROM performance_schema.session_variables'),
  {
    kind: 'insert',
    sql: 'INSERT INTO d.t VALUES (9, 9)',
    usesTemporary: true,
    needs: ['INSERT ON d.t'],
    refusal: onTable('INSERT', 't'),
  },
  {
    kind: 'insert',
    sql: 'INSERT INTO d.t (a) VALUES (9)',
    usesTemporary: true,
    needs: ['INSERT (a) ON d.t'],
    refusal: onTable('INSERT', 't'),
  },
  {
    kind: 'insert',
    sql: 'INSERT INTO d.t SELECT a + 20, b FROM d.s',
    usesTemporary: true,
    needs: ['INSERT ON d.t', 'SELECT ON d.s'],
    refusal: onTable('INSERT', 't'),
  },
  {
    kind: 'insert',
    sql: 'INSERT INTO d.t VALUES (1, 9) ON DUPLICATE KEY UPDATE b = b + 4',
    usesTemporary: true,
    needs: ['INSERT ON d.t', 'UPDATE ON d.t', 'SELECT ON d.t'],
    refusal: onTable('INSERT, UPDATE', 't'),
  },
  {
    kind: 'insert',
    sql: 'REPLACE INTO d.t VALUES (1, 9)',
    usesTemporary: true,
    needs: ['INSERT ON d.t', 'DELETE ON d.t'],
    refusal: onTable('INSERT, DELETE', 't'),
  },
  {
    kind: 'update',
    sql: 'UPDATE d.t SET b = 4',
    usesTemporary: true,
    needs: ['UPDATE (b) ON d.t'],
    refusal: onTable('UPDATE', 't'),
  },
  {
    kind: 'update',
    sql: 'UPDATE d.t SET b = 4 WHERE a = 1',
    usesTemporary: true,
    needs: ['UPDATE ON d.t', 'SELECT (a) ON d.t'],
    refusal: onTable('UPDATE', 't'),
  },
  {
    kind: 'update',
    sql: 'UPDATE d.t, d.s SET d.t.b = 4 WHERE d.t.a = d.s.a',
    usesTemporary: true,
    needs: ['UPDATE ON d.t', 'SELECT ON d.t', 'SELECT ON d.s'],
    refusal: onTable('SELECT', 't'),
  },
  {
    kind: 'delete',
    sql: 'DELETE FROM d.t',
    usesTemporary: true,
    needs: ['DELETE ON d.t'],
    refusal: onTable('DELETE', 't'),
  },
  {
    kind: 'delete',
    sql: 'DELETE d.t FROM d.t JOIN d.s',
    usesTemporary: true,
    needs: ['DELETE ON d.t', 'SELECT ON d.t', 'SELECT ON d.s'],
    refusal: onTable('SELECT', 't'),
  },
  {
    kind: 'load-data',
    sql: "LOAD DATA INFILE '/nothing/there' INTO TABLE d.t",
    needs: ['FILE ON *.*', 'INSERT ON d.t'],
    refusal: "1045 Access denied for user 'u'@'localhost' (using password: NO)",
    error: 13,
    missing: 1290,
  },
  {
    kind: 'explain',
    sql: 'EXPLAIN SELECT * FROM d.t',
    usesTemporary: true,
    needs: ['SELECT ON d.t'],
    refusal: onTable('SELECT', 't'),
  },
  {
    kind: 'explain',
    sql: 'EXPLAIN SELECT * FROM d.v',
    usesTemporary: true,
    needs: ['SELECT ON d.v', 'SHOW VIEW ON d.v', 'SELECT ON d.t'],
    refusal: onTable('SELECT', 'v'),
  },
  {
    kind: 'delete',
    sql: 'DELETE FROM d.t RETURNING b',
    usesTemporary: true,
    needs: ['DELETE ON d.t', 'SELECT (b) ON d.t'],
    refusal: onTable('DELETE', 't'),
    onlyHere: true,
  },
  {
    kind: 'batch',
    sql: 'BATCH LIMIT 2 DELETE FROM d.t',
    usesTemporary: true,
    needs: ['DELETE ON d.t', 'SELECT ON d.t'],
    refusal: onTable('DELETE', 't'),
    onlyHere: true,
  },
  {
    kind: 'handler',
    sql: 'HANDLER d.t OPEN',
    usesTemporary: true,
    needs: ['SELECT ON d.t'],
    refusal: onTable('SELECT', 't'),
  },
];

const SCHEMA: readonly StatementCase[] = [
  { kind: 'create-database', sql: 'CREATE DATABASE new', needs: ['CREATE ON new.*'], refusal: onDatabase('new') },
  {
    kind: 'alter-database',
    sql: 'ALTER DATABASE d CHARACTER SET latin1',
    needs: ['ALTER ON d.*'],
    refusal: onDatabase('d'),
  },
  {
    kind: 'alter-database',
    sql: 'ALTER DATABASE d SET TIFLASH REPLICA 0',
    needs: ['ALTER ON d.*'],
    refusal: onDatabase('d'),
    onlyHere: true,
  },
  { kind: 'drop-database', sql: 'DROP DATABASE d', needs: ['DROP ON d.*'], refusal: onDatabase('d') },
  {
    kind: 'drop-database',
    sql: 'DROP DATABASE nowhere',
    needs: ['DROP ON *.*'],
    refusal: onDatabase('nowhere'),
    error: 1008,
  },
  { kind: 'create-table', sql: 'CREATE TABLE d.n (a INT)', needs: ['CREATE ON d.*'], refusal: onTable('CREATE', 'n') },
  {
    kind: 'create-table',
    sql: 'CREATE TABLE d.n AS SELECT * FROM d.t',
    needs: ['CREATE ON d.*', 'INSERT ON d.*', 'SELECT ON d.t'],
    refusal: onTable('INSERT, CREATE', 'n'),
  },
  {
    kind: 'create-table',
    sql: 'CREATE TABLE d.n (a INT, FOREIGN KEY (a) REFERENCES d.t (a))',
    needs: ['CREATE ON d.*', 'REFERENCES ON d.t'],
    refusal: onTable('CREATE', 'n'),
  },
  {
    kind: 'create-table',
    sql: 'CREATE TEMPORARY TABLE d.n (a INT)',
    needs: ['CREATE TEMPORARY TABLES ON d.*'],
    refusal: onDatabase('d'),
  },
  {
    kind: 'create-table-like',
    sql: 'CREATE TABLE d.n LIKE d.t',
    needs: ['CREATE ON d.*', 'SELECT ON d.t'],
    refusal: onTable('CREATE', 'n'),
  },
  {
    kind: 'alter-table',
    sql: 'ALTER TABLE d.t ADD c INT',
    usesTemporary: true,
    needs: ['ALTER ON d.t'],
    refusal: onTable('ALTER', 't'),
  },
  {
    kind: 'alter-table',
    sql: 'ALTER TABLE d.t RENAME TO d.n',
    needs: ['ALTER ON d.t', 'DROP ON d.t', 'CREATE ON d.*', 'INSERT ON d.*'],
    refusal: onTable('DROP, ALTER', 't'),
  },
  {
    kind: 'rename-table',
    sql: 'RENAME TABLE d.t TO d.n',
    needs: ['ALTER ON d.t', 'DROP ON d.t', 'CREATE ON d.*', 'INSERT ON d.*'],
    refusal: onTable('DROP, ALTER', 't'),
  },
  {
    kind: 'drop-table',
    sql: 'DROP TABLE d.t, d.s',
    usesTemporary: true,
    needs: ['DROP ON d.t', 'DROP ON d.s'],
    refusal: onTable('DROP', 't'),
  },
  {
    kind: 'drop-table',
    sql: 'DROP TABLE d.nothing',
    needs: ['DROP ON d.*'],
    refusal: onTable('DROP', 'nothing'),
    error: 1051,
  },
  anybody('drop-table', 'DROP TEMPORARY TABLE IF EXISTS d.nothing'),
  {
    kind: 'truncate-table',
    sql: 'TRUNCATE TABLE d.t',
    usesTemporary: true,
    needs: ['DROP ON d.t'],
    refusal: onTable('DROP', 't'),
  },
  {
    kind: 'create-index',
    sql: 'CREATE INDEX i ON d.t (b)',
    usesTemporary: true,
    needs: ['INDEX ON d.t'],
    refusal: onTable('INDEX', 't'),
  },
  {
    kind: 'drop-index',
    sql: 'DROP INDEX i ON d.t',
    usesTemporary: true,
    before: ['CREATE INDEX i ON d.t (b)'],
    needs: ['INDEX ON d.t'],
    refusal: onTable('INDEX', 't'),
  },
  {
    kind: 'create-view',
    sql: 'CREATE VIEW d.n AS SELECT a FROM d.t',
    needs: ['CREATE VIEW ON d.*', 'SELECT ON d.t'],
    refusal: onTable('CREATE VIEW', 'n'),
  },
  {
    kind: 'create-view',
    sql: 'CREATE OR REPLACE VIEW d.v AS SELECT 1',
    needs: ['CREATE VIEW ON d.v', 'DROP ON d.v'],
    refusal: onTable('CREATE VIEW', 'v'),
  },
  {
    kind: 'create-view',
    sql: 'CREATE DEFINER = other@localhost VIEW d.n AS SELECT 1',
    needs: ['CREATE VIEW ON d.*', 'SET_USER_ID ON *.*'],
    refusal: onTable('CREATE VIEW', 'n'),
  },
  {
    kind: 'drop-view',
    sql: 'DROP VIEW d.n',
    before: ['CREATE DEFINER = other@localhost VIEW d.n AS SELECT 1'],
    needs: ['DROP ON d.n'],
    refusal: onTable('DROP', 'n'),
  },
  {
    kind: 'create-program',
    sql: 'CREATE PROCEDURE d.p() SELECT 1',
    needs: ['CREATE ROUTINE ON d.*'],
    refusal: onDatabase('d'),
  },
  {
    kind: 'create-program',
    sql: 'CREATE EVENT d.e ON SCHEDULE EVERY 1 DAY DO SELECT 1',
    needs: ['EVENT ON d.*'],
    refusal: onDatabase('d'),
  },
  {
    kind: 'create-program',
    sql: 'CREATE TRIGGER d.g BEFORE INSERT ON t FOR EACH ROW SET NEW.b = 9',
    needs: ['TRIGGER ON d.t'],
    refusal: onTable('TRIGGER', 't'),
  },
  {
    kind: 'drop-program',
    sql: 'DROP TRIGGER d.g',
    before: [TRIGGER],
    needs: ['TRIGGER ON d.t'],
    refusal: onTable('TRIGGER', 't'),
  },
  {
    kind: 'alter-program',
    sql: "ALTER DEFINER = other@localhost EVENT d.e COMMENT 'x'",
    before: [EVENT],
    needs: ['EVENT ON d.*', 'SET_USER_ID ON *.*'],
    refusal: globally('SUPER or SET_USER_ID'),
  },
  { kind: 'drop-program', sql: 'DROP EVENT d.e', before: [EVENT], needs: ['EVENT ON d.*'], refusal: onDatabase('d') },
  {
    kind: 'drop-view',
    sql: 'DROP VIEW d.v',
    needs: ['DROP ON d.v', 'SYSTEM_USER ON *.*'],
    refusal: onTable('DROP', 'v'),
  },
  {
    kind: 'alter-program',
    sql: "ALTER PROCEDURE d.p COMMENT 'x'",
    needs: ['ALTER ROUTINE ON d.*'],
    refusal: onRoutine('alter routine', 'd.p'),
    error: 1305,
  },
  {
    kind: 'drop-program',
    sql: 'DROP PROCEDURE d.p',
    needs: ['ALTER ROUTINE ON d.*'],
    refusal: onRoutine('alter routine', 'd.p'),
    error: 1305,
  },
  {
    kind: 'sequence',
    sql: 'CREATE SEQUENCE d.n',
    needs: ['CREATE ON d.*'],
    refusal: onTable('CREATE', 'n'),
    missing: 1235,
    onlyHere: true,
  },
];

const ACCOUNTS: readonly StatementCase[] = [
  {
    kind: 'create-user',
    sql: 'CREATE USER new@localhost',
    needs: ['CREATE USER ON *.*'],
    refusal: globally('CREATE USER'),
  },
  {
    kind: 'alter-user',
    sql: "ALTER USER other@localhost IDENTIFIED BY 'x'",
    needs: ['CREATE USER ON *.*'],
    refusal: globally('CREATE USER'),
  },
  anybody('alter-user', "ALTER USER u@localhost IDENTIFIED BY 'x'"),
  anybody('alter-user', "ALTER USER CURRENT_USER() IDENTIFIED BY 'x'"),
  {
    kind: 'alter-user',
    sql: "ALTER USER u@localhost IDENTIFIED WITH mysql_native_password BY 'x'",
    needs: ['CREATE USER ON *.*'],
    refusal: globally('CREATE USER'),
  },
  {
    kind: 'alter-user',
    sql: 'ALTER USER u@localhost RESOURCE GROUP `default`',
    needs: ['CREATE USER ON *.*'],
    refusal: globally('CREATE USER'),
    onlyHere: true,
  },
  {
    kind: 'alter-user',
    sql: 'ALTER USER root@localhost ACCOUNT UNLOCK',
    needs: ['CREATE USER ON *.*', 'SYSTEM_USER ON *.*'],
    refusal: globally('CREATE USER'),
  },
  {
    kind: 'drop-user',
    sql: 'DROP USER other@localhost',
    needs: ['CREATE USER ON *.*'],
    refusal: globally('CREATE USER'),
  },
  {
    kind: 'rename-user',
    sql: 'RENAME USER other@localhost TO new@localhost',
    needs: ['CREATE USER ON *.*'],
    refusal: globally('CREATE USER'),
  },
  {
    kind: 'create-role',
    sql: 'CREATE ROLE new',
    needs: ['CREATE ROLE ON *.*'],
    refusal: globally('CREATE USER, CREATE ROLE'),
  },
  {
    kind: 'drop-role',
    sql: 'DROP ROLE part',
    needs: ['DROP ROLE ON *.*'],
    refusal: globally('CREATE USER, DROP ROLE'),
  },
  // It takes the account from the session that parsed the procedure.
  anybody('set-password', "SET PASSWORD = 'x'", { notOnMysqlIn: /^procedure as definer/ }),
  {
    kind: 'set-password',
    sql: "SET PASSWORD FOR other@localhost = 'x'",
    needs: ['UPDATE ON mysql.*'],
    refusal: onDatabase('mysql'),
  },
  {
    kind: 'grant',
    sql: 'GRANT SELECT ON d.t TO other@localhost',
    needs: ['SELECT ON d.t', 'GRANT OPTION ON d.t'],
    refusal: onTable('SELECT, GRANT', 't'),
  },
  {
    kind: 'grant',
    sql: 'GRANT SELECT ON d.* TO other@localhost',
    needs: ['SELECT ON d.*', 'GRANT OPTION ON d.*'],
    refusal: onDatabase('d'),
  },
  {
    kind: 'grant',
    sql: 'GRANT SELECT ON *.* TO other@localhost',
    needs: ['SELECT ON *.*', 'GRANT OPTION ON *.*'],
    refusal: "1045 Access denied for user 'u'@'localhost' (using password: NO)",
  },
  {
    kind: 'grant',
    sql: 'GRANT CONNECTION_ADMIN ON *.* TO other@localhost',
    needs: ['CONNECTION_ADMIN ON *.*', 'GRANT OPTION ON *.*'],
    refusal: globally('GRANT OPTION'),
  },
  {
    kind: 'revoke',
    sql: 'REVOKE SELECT ON d.t FROM other@localhost',
    before: ['GRANT SELECT ON d.t TO other@localhost'],
    needs: ['SELECT ON d.t', 'GRANT OPTION ON d.t'],
    refusal: onTable('SELECT, GRANT', 't'),
  },
  {
    kind: 'revoke',
    sql: 'REVOKE ALL PRIVILEGES, GRANT OPTION FROM other@localhost',
    needs: ['CREATE USER ON *.*'],
    refusal: globally('CREATE USER'),
  },
  {
    kind: 'grant-roles',
    sql: 'GRANT part TO other@localhost',
    needs: ['ROLE_ADMIN ON *.*'],
    refusal: globally('WITH ADMIN, ROLE_ADMIN, SUPER'),
  },
  {
    kind: 'revoke-roles',
    sql: 'REVOKE part FROM other@localhost',
    before: ['GRANT part TO other@localhost'],
    needs: ['ROLE_ADMIN ON *.*'],
    refusal: globally('WITH ADMIN, ROLE_ADMIN, SUPER'),
  },
  anybody('grant-proxy', 'GRANT PROXY ON other@localhost TO other@localhost', { error: 1698 }),
  anybody('revoke-proxy', 'REVOKE PROXY ON other@localhost FROM other@localhost', { error: 1698 }),
  // An event fails to write its outcome afterwards.
  anybody('set-role', 'SET ROLE ALL', { notOnMysqlIn: /event/ }),
  anybody('set-role', 'SET ROLE part', { error: 3530 }),
  anybody('set-default-role', 'SET DEFAULT ROLE NONE TO u@localhost'),
  {
    kind: 'set-default-role',
    sql: 'SET DEFAULT ROLE NONE TO other@localhost',
    needs: ['CREATE USER ON *.*'],
    refusal: globally('CREATE USER'),
  },
];

const SHOWN: readonly StatementCase[] = [
  {
    kind: 'show',
    sql: 'SHOW COLUMNS FROM d.t',
    notOnMysqlIn: DESCRIBED_IN_BODIES,
    usesTemporary: true,
    needs: ['SELECT ON d.t'],
    refusal: onTable('SELECT', 't'),
  },
  {
    kind: 'show',
    sql: 'SHOW INDEX FROM d.t',
    notOnMysqlIn: DESCRIBED_IN_BODIES,
    usesTemporary: true,
    needs: ['TRIGGER ON d.t'],
    refusal: onTable('SELECT', 't'),
  },
  // PREPARE checks the privilege before it looks for the table.
  ...['STATS_META', 'STATS_HEALTHY', 'ANALYZE STATUS'].map((what) =>
    anybody('show', `SHOW ${what}`, { onlyHere: true }),
  ),
  anybody('show', 'SHOW COLUMNS FROM d.nothing', { error: 1146, notOnMysqlIn: /binary|PREPARE/ }),
  {
    kind: 'show',
    sql: 'SHOW CREATE TABLE d.t',
    usesTemporary: true,
    needs: ['INSERT ON d.*'],
    refusal: onTable('SHOW', 't'),
  },
  {
    kind: 'show',
    sql: 'SHOW CREATE TABLE d.v',
    usesTemporary: true,
    needs: ['SHOW VIEW ON d.v'],
    refusal: onTable('SHOW', 'v'),
  },
  {
    kind: 'show',
    sql: 'SHOW CREATE VIEW d.v',
    needs: ['SELECT ON d.v', 'SHOW VIEW ON d.v'],
    refusal: onTable('SELECT', 'v'),
  },
  { kind: 'show', sql: 'SHOW CREATE DATABASE d', needs: ['INDEX ON d.s'], refusal: onDatabase('d') },
  { kind: 'show', sql: 'SHOW TABLES FROM d', needs: ['INDEX ON d.s'], refusal: onDatabase('d') },
  { kind: 'show', sql: 'SHOW TABLE STATUS FROM d', needs: ['EXECUTE ON d.*'], refusal: onDatabase('d') },
  { kind: 'show', sql: 'SHOW EVENTS FROM d', needs: ['EVENT ON d.*'], refusal: onDatabase('d') },
  {
    kind: 'show',
    sql: 'SHOW CREATE TRIGGER d.g',
    before: [TRIGGER],
    needs: ['TRIGGER ON d.t'],
    refusal: globally('TRIGGER'),
  },
  { kind: 'show', sql: 'SHOW CREATE EVENT d.e', before: [EVENT], needs: ['EVENT ON d.*'], refusal: onDatabase('d') },
  {
    kind: 'show',
    sql: 'SHOW PLACEMENT FOR TABLE d.t',
    needs: ['INDEX ON d.t'],
    refusal: onTable('SELECT', 't'),
    onlyHere: true,
  },
  anybody('show', 'SHOW DATABASES'),
  anybody('show', 'SHOW VARIABLES'),
  anybody('show', 'SHOW PROCESSLIST'),
  anybody('show', 'SHOW GRANTS'),
  {
    kind: 'show',
    sql: 'SHOW GRANTS FOR other@localhost',
    needs: ['SELECT ON mysql.*'],
    refusal: onTable('SELECT', 'user'),
  },
  {
    kind: 'show',
    sql: 'SHOW CREATE USER other@localhost',
    // It fails with 1100.
    notOnMysqlIn: /function|trigger/,
    needs: ['SELECT ON mysql.*'],
    refusal: onDatabase('mysql'),
  },
  { kind: 'show', sql: 'SHOW ENGINE INNODB STATUS', needs: ['PROCESS ON *.*'], refusal: globally('PROCESS') },
  {
    kind: 'show',
    sql: 'SHOW MASTER STATUS',
    needs: ['REPLICATION CLIENT ON *.*'],
    refusal: globally('SUPER, REPLICATION CLIENT'),
  },
  { kind: 'show', sql: 'SHOW REPLICAS', needs: ['REPLICATION SLAVE ON *.*'], refusal: globally('REPLICATION SLAVE') },
  {
    kind: 'describe-table',
    sql: 'DESCRIBE d.t',
    notOnMysqlIn: DESCRIBED_IN_BODIES,
    usesTemporary: true,
    needs: ['UPDATE (b) ON d.t'],
    refusal: onTable('SELECT', 't'),
  },
  anybody('help', "HELP 'x'"),
  anybody('get-diagnostics', 'GET DIAGNOSTICS @a = NUMBER'),
  anybody('comment', '/* are you there? */'),
];

const SERVER: readonly StatementCase[] = [
  {
    kind: 'set',
    sql: 'SET GLOBAL max_connections = 150',
    ...NOT_PREPARED,
    needs: ['SYSTEM_VARIABLES_ADMIN ON *.*'],
    refusal: globally('SUPER or SYSTEM_VARIABLES_ADMIN'),
  },
  {
    kind: 'set',
    sql: 'SET SESSION sql_log_bin = 1',
    needs: ['SESSION_VARIABLES_ADMIN ON *.*'],
    refusal: globally('SUPER, SYSTEM_VARIABLES_ADMIN or SESSION_VARIABLES_ADMIN'),
  },
  {
    kind: 'set',
    sql: "SET GLOBAL mandatory_roles = ''",
    ...NOT_PREPARED,
    needs: ['SYSTEM_VARIABLES_ADMIN ON *.*', 'ROLE_ADMIN ON *.*'],
    refusal: globally('SUPER or SYSTEM_VARIABLES_ADMIN'),
  },
  anybody('set', 'SET SESSION sort_buffer_size = 300000'),
  {
    kind: 'set',
    sql: 'SET @a = (SELECT MAX(a) FROM d.t)',
    usesTemporary: true,
    needs: ['SELECT ON d.t'],
    refusal: onTable('SELECT', 't'),
  },
  {
    kind: 'set-transaction',
    sql: 'SET GLOBAL TRANSACTION READ WRITE',
    ...NOT_PREPARED,
    needs: ['SYSTEM_VARIABLES_ADMIN ON *.*'],
    refusal: globally('SUPER or SYSTEM_VARIABLES_ADMIN'),
  },
  {
    kind: 'do',
    sql: 'DO (SELECT MAX(a) FROM d.t)',
    usesTemporary: true,
    needs: ['SELECT ON d.t'],
    refusal: onTable('SELECT', 't'),
  },
  { kind: 'call', sql: 'CALL d.p()', needs: ['EXECUTE ON d.*'], refusal: onRoutine('execute', 'd.p'), error: 1305 },
  {
    kind: 'call',
    sql: 'CALL d.p((SELECT MAX(a) FROM d.t))',
    before: ['CREATE PROCEDURE d.p(x INT) DO x'],
    needs: ['EXECUTE ON PROCEDURE d.p', 'SELECT ON d.t'],
    refusal: onRoutine('execute', 'd.p'),
  },
  { kind: 'use', sql: 'USE d', needs: ['INDEX ON d.s'], refusal: onDatabase('d') },
  { kind: 'use', sql: 'USE nowhere', needs: ['CREATE ON *.*'], refusal: onDatabase('nowhere'), error: 1049 },
  {
    kind: 'prepare',
    sql: "PREPARE s FROM 'SELECT * FROM d.t'",
    usesTemporary: true,
    needs: ['SELECT ON d.t'],
    refusal: onTable('SELECT', 't'),
  },
  anybody('execute', 'EXECUTE s', { first: ["PREPARE s FROM 'SELECT 1'"] }),
  anybody('deallocate', 'DEALLOCATE PREPARE s', { first: ["PREPARE s FROM 'SELECT 1'"] }),
  anybody('signal', "SIGNAL SQLSTATE '01000'"),
  anybody('resignal', 'RESIGNAL', { error: 1645 }),
  anybody('kill', 'KILL 4000000000', { error: 1094 }),
  anybody('start-transaction', 'START TRANSACTION'),
  anybody('commit', 'COMMIT'),
  anybody('rollback', 'ROLLBACK'),
  anybody('savepoint', 'SAVEPOINT a'),
  anybody('rollback-to-savepoint', 'ROLLBACK TO a', { first: ['START TRANSACTION', 'SAVEPOINT a'] }),
  anybody('release-savepoint', 'RELEASE SAVEPOINT a', { first: ['START TRANSACTION', 'SAVEPOINT a'] }),
  {
    kind: 'xa',
    sql: 'XA RECOVER',
    needs: ['XA_RECOVER_ADMIN ON *.*'],
    refusal: '1401 XAER_RMERR: Fatal error occurred in the transaction branch - check your data for consistency',
  },
  {
    kind: 'lock-tables',
    sql: 'LOCK TABLES d.t READ',
    usesTemporary: true,
    needs: ['LOCK TABLES ON d.*', 'SELECT ON d.t'],
    refusal: onDatabase('d'),
  },
  anybody('unlock-tables', 'UNLOCK TABLES'),
  {
    kind: 'lock-instance',
    sql: 'LOCK INSTANCE FOR BACKUP',
    needs: ['BACKUP_ADMIN ON *.*'],
    refusal: globally('BACKUP_ADMIN'),
  },
  {
    kind: 'unlock-instance',
    sql: 'UNLOCK INSTANCE',
    needs: ['BACKUP_ADMIN ON *.*'],
    refusal: globally('BACKUP_ADMIN'),
  },
  {
    kind: 'analyze-table',
    sql: 'ANALYZE TABLE d.t',
    usesTemporary: true,
    needs: ['SELECT ON d.t', 'INSERT ON d.t'],
    refusal: onTable('SELECT, INSERT', 't'),
  },
  {
    kind: 'table-maintenance',
    sql: 'CHECK TABLE d.t',
    usesTemporary: true,
    needs: ['INDEX ON d.t'],
    refusal: onTable('SELECT', 't'),
  },
  {
    kind: 'table-maintenance',
    sql: 'OPTIMIZE TABLE d.t',
    usesTemporary: true,
    needs: ['SELECT ON d.t', 'INSERT ON d.t'],
    refusal: onTable('SELECT, INSERT', 't'),
  },
  {
    kind: 'flush',
    sql: 'FLUSH PRIVILEGES',
    needs: ['RELOAD ON *.*'],
    refusal: globally('RELOAD'),
  },
  { kind: 'flush', sql: 'FLUSH STATUS', needs: ['FLUSH_STATUS ON *.*'], refusal: globally('RELOAD or FLUSH_STATUS') },
  {
    kind: 'reset',
    sql: 'RESET PERSIST max_connections',
    before: ['SET PERSIST max_connections = 150'],
    needs: ['SYSTEM_VARIABLES_ADMIN ON *.*'],
    refusal: globally('SUPER or SYSTEM_VARIABLES_ADMIN'),
  },
  {
    kind: 'purge-binary-logs',
    sql: "PURGE BINARY LOGS BEFORE '2000-01-01'",
    needs: ['BINLOG_ADMIN ON *.*'],
    refusal: globally('SUPER or BINLOG_ADMIN'),
  },
  {
    kind: 'binlog',
    sql: "BINLOG 'AAAA'",
    // It is a syntax error in a body.
    notOnMysqlIn: /^(procedure|function|trigger|event)/,
    needs: ['BINLOG_ADMIN ON *.*'],
    refusal: globally('SUPER, BINLOG_ADMIN or REPLICATION_APPLIER'),
    error: 1149,
    missing: 1235,
  },
  {
    kind: 'replication',
    sql: 'STOP REPLICA',
    needs: ['REPLICATION_SLAVE_ADMIN ON *.*'],
    refusal: globally('SUPER or REPLICATION_SLAVE_ADMIN'),
  },
  {
    kind: 'set-resource-group',
    sql: 'SET RESOURCE GROUP USR_default',
    needs: ['RESOURCE_GROUP_USER ON *.*'],
    refusal: globally('RESOURCE_GROUP_ADMIN OR RESOURCE_GROUP_USER'),
  },
  {
    kind: 'resource-group',
    sql: 'DROP RESOURCE GROUP IF EXISTS none',
    needs: ['RESOURCE_GROUP_ADMIN ON *.*'],
    refusal: globally('RESOURCE_GROUP_ADMIN'),
    onlyHere: true,
  },
  {
    kind: 'binding',
    sql: 'CREATE BINDING USING SELECT 1',
    needs: ['SUPER ON *.*'],
    refusal: globally('SUPER'),
    onlyHere: true,
  },
  { kind: 'show', sql: 'SHOW GLOBAL BINDINGS', needs: ['SUPER ON *.*'], refusal: globally('SUPER'), onlyHere: true },
  {
    kind: 'query-watch',
    sql: "QUERY WATCH ADD RESOURCE GROUP default ACTION DRYRUN SQL TEXT EXACT TO 'SELECT 5'",
    needs: ['RESOURCE_GROUP_ADMIN ON *.*'],
    refusal: globally('RESOURCE_GROUP_ADMIN'),
    onlyHere: true,
  },
  {
    kind: 'placement-policy',
    sql: 'DROP PLACEMENT POLICY IF EXISTS none',
    needs: ['SUPER ON *.*'],
    refusal: globally('SUPER'),
    onlyHere: true,
  },
  {
    kind: 'set-config',
    sql: 'SET CONFIG pd `leader-schedule-limit` = 4',
    needs: ['SUPER ON *.*'],
    refusal: globally('SUPER'),
    missing: 1235,
    onlyHere: true,
  },
  {
    kind: 'admin',
    sql: 'ADMIN SHOW DDL',
    needs: ['SUPER ON *.*'],
    refusal: globally('SUPER'),
    onlyHere: true,
  },
  {
    kind: 'backup',
    sql: 'STOP BACKUP LOGS',
    needs: ['BACKUP_ADMIN ON *.*'],
    refusal: globally('SUPER or BACKUP_ADMIN'),
    missing: 1235,
    onlyHere: true,
  },
  {
    kind: 'backup',
    sql: "PURGE BACKUPS FROM 'local:///backups' RETENTION = '1d'",
    needs: ['BACKUP_ADMIN ON *.*'],
    refusal: globally('SUPER or BACKUP_ADMIN'),
    missing: 1235,
    onlyHere: true,
  },
  {
    kind: 'backup',
    sql: "SHOW BACKUPS FROM 'local:///backups'",
    needs: ['BACKUP_ADMIN ON *.*'],
    refusal: globally('SUPER or BACKUP_ADMIN'),
    missing: 1235,
    onlyHere: true,
  },
  {
    kind: 'flashback-table',
    sql: 'FLASHBACK TABLE d.t TO u',
    afterGrants: ['TRUNCATE TABLE d.t'],
    needs: ['SELECT ON d.t', 'DROP ON d.t', 'INSERT ON d.*', 'CREATE ON d.u'],
    refusal: onTable('SELECT, DROP', 't'),
    onlyHere: true,
  },
  {
    kind: 'flashback-database',
    sql: 'FLASHBACK DATABASE never',
    needs: ['SELECT ON never.*', 'DROP ON never.*', 'INSERT ON never.*', 'CREATE ON never.*'],
    refusal: onDatabase('never'),
    error: 1105,
    onlyHere: true,
  },
  {
    kind: 'flashback-to-timestamp',
    sql: 'FLASHBACK TABLE d.t TO TIMESTAMP NOW(6)',
    needs: ['SELECT ON d.t', 'INSERT ON d.t', 'UPDATE ON d.t', 'DELETE ON d.t'],
    refusal: onTable('SELECT, INSERT, UPDATE, DELETE', 't'),
    onlyHere: true,
  },
  {
    kind: 'split',
    sql: 'SPLIT TABLE d.t BY (5)',
    needs: ['SELECT ON d.t', 'INSERT ON d.t'],
    refusal: onTable('SELECT, INSERT', 't'),
    missing: 1235,
    onlyHere: true,
  },
  {
    kind: 'other',
    sql: 'ALTER INSTANCE RELOAD TLS',
    needs: ['CONNECTION_ADMIN ON *.*'],
    refusal: globally('CONNECTION_ADMIN'),
  },
  anybody('other', "INSTALL COMPONENT 'file://x'", { error: 1142, missing: 1235 }),
];

export const STATEMENT_CASES: readonly StatementCase[] = [...ROWS, ...SCHEMA, ...ACCOUNTS, ...SHOWN, ...SERVER];

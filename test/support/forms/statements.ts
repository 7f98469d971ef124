/** The forms of all statements. A new kind of statement does not compile until it has an entry. */

import type { Statement } from '../../../parser/index.ts';
import { ALTER_TABLE_FORMS } from './alter-table.ts';
import { createTable, type Form, type Forms, form, formsIn } from './form.ts';

/** Returns a form whose statements run in one session. */
function session(...statements: readonly string[]): Form {
  return form(statements);
}

/** Concurrent inserts have positive numbers, so the forms change only their own rows. */
const INSERT = 'INSERT INTO w.t (n) VALUES (0)';
const DELETE = 'DELETE FROM w.t WHERE n = 0';
const QUERY = 'SELECT COUNT(*) FROM w.t WHERE n = 0';

function withUser(...statements: readonly string[]): Form {
  return form('CREATE USER guest', ...statements, 'DROP USER guest');
}

function withRole(...statements: readonly string[]): Form {
  return withUser('CREATE ROLE visitor', 'GRANT visitor TO guest', ...statements, 'DROP ROLE visitor');
}

function inTransaction(...statements: readonly string[]): Form {
  return session('BEGIN', INSERT, ...statements, 'COMMIT', DELETE);
}

const PROCEDURE = `CREATE PROCEDURE w.p() ${INSERT}`;
const VIEW = 'CREATE VIEW w.v AS SELECT id, n FROM w.t';
const PREPARED = session(`PREPARE s FROM '${INSERT}'`, 'EXECUTE s', 'DEALLOCATE PREPARE s', DELETE);
const TABLE_LOCK = session('LOCK TABLES w.t WRITE', INSERT, DELETE, 'ALTER TABLE w.t FORCE', 'UNLOCK TABLES');
const PROXY = withUser("GRANT PROXY ON ''@'' TO guest", "REVOKE PROXY ON ''@'' FROM guest");

export const SCHEMA_FORMS = {
  'create-database': [form('CREATE DATABASE y', 'DROP DATABASE y')],
  'alter-database': [
    form('ALTER DATABASE w CHARACTER SET utf8mb4'),
    { ...form('ALTER DATABASE w READ ONLY = 1', 'ALTER DATABASE w READ ONLY = 0'), effect: 'refuses inserts' },
  ],
  'drop-database': [form('RENAME TABLE w.t TO x.t', 'DROP DATABASE w', 'CREATE DATABASE w', 'RENAME TABLE x.t TO w.t')],
  'create-table': [
    form('CREATE TABLE x.copy (PRIMARY KEY (id)) AUTO_INCREMENT = 70 SELECT id, n FROM w.t', 'DROP TABLE x.copy'),
    session('CREATE TEMPORARY TABLE w.own SELECT id FROM w.t', 'DROP TEMPORARY TABLE w.own'),
  ],
  'create-table-like': [form('CREATE TABLE x.twin LIKE w.t', 'INSERT INTO x.twin (n) VALUES (0)', 'DROP TABLE x.twin')],
  'drop-table': [{ ...form('DROP TABLE w.t', createTable()[2] ?? ''), effect: 'removes rows' }],
  'alter-table': formsIn(ALTER_TABLE_FORMS),
  'rename-table': [
    form('RENAME TABLE w.t TO x.t', 'RENAME TABLE x.t TO w.t'),
    form('RENAME TABLE w.t TO x.t, x.t TO w.moved, w.moved TO w.t'),
  ],
  'truncate-table': [{ ...form('TRUNCATE TABLE w.t'), effect: 'removes rows' }],
  'flashback-table': [
    form('DROP TABLE w.t', 'FLASHBACK TABLE w.t'),
    form('DROP TABLE w.t', 'FLASHBACK TABLE w.t TO moved', 'RENAME TABLE w.moved TO w.t'),
  ],
  'flashback-database': [form('DROP DATABASE w', 'FLASHBACK DATABASE w')],
  'create-index': [form('CREATE UNIQUE INDEX by_both ON w.t (id, n)', 'DROP INDEX by_both ON w.t')],
  'drop-index': [form('DROP INDEX by_n ON w.t', 'CREATE INDEX by_n ON w.t (n)')],
  'create-view': [
    form(VIEW, 'ALTER VIEW w.v AS SELECT n FROM w.t', 'INSERT INTO w.v VALUES (0)', DELETE, 'DROP VIEW w.v'),
  ],
  'drop-view': [form(VIEW, 'DROP VIEW w.v')],
  'create-program': [
    form('CREATE TRIGGER w.same BEFORE INSERT ON w.t FOR EACH ROW SET NEW.n = NEW.n', 'DROP TRIGGER w.same'),
    form('CREATE EVENT w.e ON SCHEDULE EVERY 1 DAY DISABLE DO DO 0', 'DROP EVENT w.e'),
  ],
  'alter-program': [form(PROCEDURE, "ALTER PROCEDURE w.p COMMENT 'changed'", 'DROP PROCEDURE w.p')],
  'drop-program': [form('CREATE FUNCTION w.f() RETURNS INT NO SQL RETURN 1', 'SELECT w.f()', 'DROP FUNCTION w.f')],
  sequence: [{ ...form('CREATE SEQUENCE w.s'), errno: 1235 }],
} as const satisfies Readonly<Record<string, Forms>>;

export const STATEMENT_FORMS: { readonly [K in Statement['kind']]: Forms } = {
  ...SCHEMA_FORMS,
  'placement-policy': { excluded: "TiKV refuses policies, and the simulated gateways have no access to PD's rules." },

  query: [form(QUERY), session('BEGIN', 'SELECT COUNT(*) >= 0 FROM w.t FOR UPDATE', 'COMMIT')],
  insert: [form('INSERT INTO w.t (n) SELECT 0 FROM w.t ORDER BY id LIMIT 3', DELETE)],
  update: [form(INSERT, 'UPDATE w.t SET id = id + 1000000007 WHERE n = 0', DELETE)],
  delete: [form(INSERT, `${DELETE} RETURNING id`)],
  'load-data': [form('SET GLOBAL local_infile = ON', "LOAD DATA LOCAL INFILE '0' INTO TABLE w.t (n)", DELETE)],
  batch: [form(INSERT, INSERT, `BATCH ON w.t.id LIMIT 1 ${DELETE}`)],
  handler: [session('HANDLER w.t OPEN AS h', 'HANDLER h READ by_n FIRST', 'HANDLER h CLOSE')],
  explain: [form('EXPLAIN SELECT 1')],
  'flashback-to-timestamp': { excluded: 'It names a time, and the deployments have different clocks.' },
  binlog: {
    excluded: 'Its events come from a binlog with the same table ids, and the simulated servers have no decoder.',
  },

  'create-user': [withUser()],
  'alter-user': [withUser('ALTER USER guest ACCOUNT LOCK')],
  'drop-user': [withUser('SHOW GRANTS FOR guest')],
  'rename-user': [withUser('RENAME USER guest TO host', 'RENAME USER host TO guest')],
  'create-role': [withRole()],
  'drop-role': [withRole('SHOW GRANTS FOR guest')],
  'set-password': [withUser("SET PASSWORD FOR guest = ''")],
  grant: [withUser('GRANT SELECT (n) ON w.t TO guest', 'SHOW GRANTS FOR guest')],
  revoke: [withUser('GRANT ALL ON w.* TO guest', 'REVOKE INSERT ON w.* FROM guest', 'SHOW GRANTS FOR guest')],
  'grant-roles': [withRole('SHOW GRANTS FOR guest USING visitor')],
  'revoke-roles': [withRole('REVOKE visitor FROM guest', 'SHOW GRANTS FOR guest')],
  'grant-proxy': [PROXY],
  'revoke-proxy': [PROXY],
  'set-default-role': [withRole('SET DEFAULT ROLE visitor TO guest')],
  'set-role': [session('SET ROLE NONE', 'SELECT CURRENT_ROLE()')],

  'analyze-table': [form('ANALYZE TABLE w.t')],
  'table-maintenance': [form('CHECK TABLE w.t', 'CHECKSUM TABLE w.t', 'OPTIMIZE TABLE w.t', 'REPAIR TABLE w.t')],
  flush: [form('FLUSH PRIVILEGES', 'FLUSH TABLES'), session('FLUSH TABLES WITH READ LOCK', QUERY, 'UNLOCK TABLES')],
  reset: [form('RESET PERSIST IF EXISTS wait_timeout')],
  'resource-group': [form('CREATE RESOURCE GROUP spare RU_PER_SEC = 500', 'DROP RESOURCE GROUP spare')],
  'set-resource-group': [form('SET RESOURCE GROUP `default`')],
  binding: [form(`CREATE GLOBAL BINDING FOR ${QUERY} USING ${QUERY}`, QUERY, `DROP GLOBAL BINDING FOR ${QUERY}`)],
  admin: [form('ADMIN CHECK TABLE w.t')],
  kill: [{ ...form('KILL 4000000000'), errno: 1094 }],
  other: [{ ...form('CREATE TABLESPACE space'), errno: 1235 }],
  'query-watch': { excluded: 'It returns an id that is unique in the cluster.' },
  'purge-binary-logs': { excluded: 'The binlogs are compared from their beginning.' },
  replication: { excluded: 'It needs a source. The simulator has one in the scenario jobs.' },
  backup: { excluded: 'The simulated servers have no backup service.' },
  split: { excluded: 'A single server has no regions.' },
  'set-config': { excluded: 'It changes PD and the stores, which a single server does not have.' },

  'start-transaction': [session('START TRANSACTION WITH CONSISTENT SNAPSHOT', QUERY, 'COMMIT')],
  commit: [inTransaction('COMMIT AND CHAIN')],
  rollback: [inTransaction('ROLLBACK')],
  xa: [session("XA START 'x'", INSERT, "XA END 'x'", "XA PREPARE 'x'", "XA COMMIT 'x'", DELETE)],
  savepoint: [inTransaction('SAVEPOINT s')],
  'rollback-to-savepoint': [inTransaction('SAVEPOINT s', INSERT, 'ROLLBACK TO s')],
  'release-savepoint': [inTransaction('SAVEPOINT s', 'RELEASE SAVEPOINT s')],
  'set-transaction': [session('SET TRANSACTION ISOLATION LEVEL READ COMMITTED', INSERT, DELETE)],
  'lock-tables': [TABLE_LOCK],
  'unlock-tables': [session('LOCK TABLES w.t READ', QUERY, 'UNLOCK TABLES')],
  'lock-instance': [session('LOCK INSTANCE FOR BACKUP', INSERT, DELETE, 'UNLOCK INSTANCE')],
  'unlock-instance': [form('UNLOCK INSTANCE')],

  show: [form('SHOW CREATE TABLE w.t', 'SHOW TABLES FROM w')],
  'describe-table': [form('DESCRIBE w.t')],
  help: [form("HELP 'nothing'")],
  set: [session('SET insert_id = 2000000011', INSERT, DELETE)],
  use: [session('USE w', 'SELECT DATABASE()', 'USE d')],
  do: [form('DO LAST_INSERT_ID(7)')],
  call: [form(PROCEDURE, 'CALL w.p()', DELETE, 'DROP PROCEDURE w.p')],
  prepare: [PREPARED],
  execute: [PREPARED],
  deallocate: [PREPARED],
  signal: [{ ...form("SIGNAL SQLSTATE '45000'"), errno: 1644 }],
  resignal: [{ ...form('RESIGNAL'), errno: 1645 }],
  'get-diagnostics': [session(INSERT, 'GET DIAGNOSTICS @count = ROW_COUNT', 'SELECT @count', DELETE)],
  comment: [form('/* nothing */')],
};

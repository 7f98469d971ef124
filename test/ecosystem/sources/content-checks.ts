/** Checks that every kind of change arrives unaltered. Each check starts in an empty database that is replicated. */

import assert from 'node:assert/strict';
import { connect, firstRow, linesOf, type ReplicaPair } from './replica-pair.ts';
import type { SourceName, TestServer } from './servers.ts';

export interface CheckContext {
  readonly pair: ReplicaPair;
  /** The default database of both connections. */
  readonly database: string;
  readonly sourceName: SourceName;
  readonly source: TestServer;
  readonly replica: TestServer;
}

export interface Check {
  readonly name: string;
  /** The default is all sources. */
  readonly sources?: readonly SourceName[];
  /** Afterwards the database is compared, unless it returns 'differs'. */
  run(context: CheckContext): Promise<'differs' | undefined> | Promise<void>;
}

export const MYSQL: readonly SourceName[] = ['mysql8', 'mysql84', 'mysql9'];

const ALL_TYPES = `CREATE TABLE types (id INT AUTO_INCREMENT PRIMARY KEY, ti TINYINT UNSIGNED, mi MEDIUMINT, bi BIGINT UNSIGNED,
  de DECIMAL(30, 8), db DOUBLE, bt BIT(11), y YEAR, d DATE, dt DATETIME(6), ts TIMESTAMP(3) NULL, tm TIME(2), c CHAR(70),
  l VARCHAR(20) CHARACTER SET latin1, bn BINARY(4), tx MEDIUMTEXT, bl BLOB, e ENUM('a', 'b'), s SET('x', 'y'), j JSON, g POINT,
  df INT DEFAULT 7, v INT AS (mi + 1) VIRTUAL, st INT AS (mi * 2) STORED, UNIQUE (mi), KEY (c))`;
const TYPE_CHANGES = [
  `INSERT INTO types (ti, mi, bi, de, db, bt, y, d, dt, ts, tm, c, l, bn, tx, bl, e, s, j, g) VALUES
    (255, -8388608, 18446744073709551615, -1234567890123.12345678, 1.25, b'10000000001', 2155, '1000-01-01',
     '2024-02-29 23:59:59.999999', '2038-01-19 03:14:07.123', '-838:59:58.99', '😀 ü', 'é', 'a', REPEAT('ß', 40000), x'00ff', 'b',
     'x,y', '{"a": [1, 2.5, null]}', POINT(1, 2))`,
  'INSERT INTO types (mi) VALUES (1), (2), (3)',
  "UPDATE types SET c = 'changed', mi = mi + 10, j = '[1]' WHERE id > 2",
  'UPDATE types SET id = 100, ti = 1 WHERE id = 1',
  'DELETE FROM types WHERE id = 2',
  'CREATE TABLE keyless (a INT, b TEXT)',
  "INSERT INTO keyless VALUES (1, 'x'), (1, 'x'), (2, NULL), (3, 'y')",
  'UPDATE keyless SET a = 5 WHERE a = 1 LIMIT 1',
  'DELETE FROM keyless WHERE a = 2',
];
const LARGE_TRANSACTION = [
  'CREATE TABLE large (id INT PRIMARY KEY, filler VARCHAR(600))',
  'BEGIN',
  "INSERT INTO large VALUES (0, REPEAT('x', 500))",
  ...Array.from(
    { length: 13 },
    (_, i) => `INSERT INTO large SELECT id + ${2 ** i}, CONCAT(id, REPEAT('y', 500)) FROM large`,
  ),
  'DELETE FROM large WHERE id % 3 = 0',
  'COMMIT',
];

function script(name: string, statements: readonly string[], sources?: readonly SourceName[]): Check {
  return { name, run: ({ pair }) => pair.onSource(...statements), ...(sources && { sources }) };
}

export const CONTENT_CHECKS: readonly Check[] = [
  ...['FULL', 'MINIMAL', 'NOBLOB'].map((image) =>
    script(`all types with ${image} row images`, [`SET binlog_row_image = ${image}`, ALL_TYPES, ...TYPE_CHANGES]),
  ),
  script('a large transaction', LARGE_TRANSACTION),
  script(
    'compressed transactions',
    ['SET binlog_transaction_compression = ON', ALL_TYPES, ...TYPE_CHANGES, ...LARGE_TRANSACTION],
    MYSQL,
  ),
  script(
    'compressed events',
    [
      'SET GLOBAL log_bin_compress = ON, GLOBAL log_bin_compress_min_len = 10',
      ALL_TYPES,
      ...TYPE_CHANGES,
      'SET GLOBAL log_bin_compress = OFF',
    ],
    ['mariadb', 'mariadb11'],
  ),
  script(
    'a binlog without checksums',
    [
      'SET GLOBAL binlog_checksum = NONE',
      ALL_TYPES,
      ...TYPE_CHANGES,
      'SET GLOBAL binlog_checksum = CRC32',
      'DELETE FROM keyless',
    ],
    [...MYSQL, 'mariadb', 'mariadb11'],
  ),
  script(
    'vectors',
    [
      'CREATE TABLE t (id INT PRIMARY KEY, v VECTOR(3), c CHAR(2))',
      "INSERT INTO t VALUES (1, TO_VECTOR('[1,2,3]'), 'é')",
    ],
    ['mysql9'],
  ),
  ...['FULL', 'MINIMAL'].map((image) =>
    script(
      `partial JSON updates with ${image} row images`,
      [
        `SET binlog_row_image = ${image}, binlog_row_value_options = PARTIAL_JSON`,
        'CREATE TABLE t (id INT PRIMARY KEY, a JSON, n INT, b JSON)',
        `SET @d = JSON_OBJECT('long', REPEAT('x', 300), 'list', JSON_ARRAY(1, 2, 3), 'a b', 'some text')`,
        'INSERT INTO t VALUES (1, @d, 0, @d), (2, @d, 0, @d), (3, NULL, 0, @d)',
        `UPDATE t SET b = JSON_REPLACE(b, '$."a b"', 'less', '$.list[1]', 9)`,
        `UPDATE t SET a = JSON_REMOVE(a, '$.list[0]', '$."a b"'), n = 1`,
        `UPDATE t SET a = JSON_SET(a, '$.new', 1, '$.list[5]', 2), b = '[]' WHERE id = 2`,
      ],
      MYSQL,
    ),
  ),
  script('DDL between rows', [
    'CREATE TABLE t (id INT PRIMARY KEY, a INT)',
    'INSERT INTO t VALUES (1, 1), (2, 2)',
    "ALTER TABLE t ADD COLUMN b VARCHAR(9) DEFAULT 'é' AFTER id, ADD INDEX (a)",
    "INSERT INTO t VALUES (3, 'x', 3)",
    'ALTER TABLE t MODIFY a BIGINT',
    'CREATE TABLE copy AS SELECT * FROM t',
    'CREATE TABLE IF NOT EXISTS t (x INT)',
    'CREATE TABLE same LIKE t',
    'RENAME TABLE t TO u, same TO t',
    'CREATE VIEW v AS SELECT id FROM u',
    'CREATE TEMPORARY TABLE own (a INT)',
    'DROP TEMPORARY TABLE own',
    'TRUNCATE copy',
    'ANALYZE TABLE u',
    'OPTIMIZE TABLE u',
    'FLUSH PRIVILEGES',
    'FLUSH ERROR LOGS',
    'FLUSH BINARY LOGS',
    'CREATE TABLE parts (id INT PRIMARY KEY) PARTITION BY HASH (id) PARTITIONS 3',
    'INSERT INTO parts SELECT id FROM u',
    'UPDATE parts SET id = id + 10',
    'CREATE TABLE plain (a INT) ENGINE = MyISAM',
    'INSERT INTO plain VALUES (1), (2)',
    'DROP TABLE IF EXISTS t, missing',
  ]),
  script('savepoints and XA', [
    'CREATE TABLE t (id INT PRIMARY KEY)',
    ...[
      'BEGIN',
      'INSERT INTO t VALUES (1)',
      'SAVEPOINT a',
      'INSERT INTO t VALUES (2)',
      'ROLLBACK TO a',
      'INSERT INTO t VALUES (3)',
      'COMMIT',
    ],
    ...["XA START 'a'", 'INSERT INTO t VALUES (4)', "XA END 'a'", "XA PREPARE 'a'", "XA COMMIT 'a'"],
    ...["XA START 'a'", 'INSERT INTO t VALUES (5)', "XA END 'a'", "XA PREPARE 'a'", "XA ROLLBACK 'a'"],
    ...["XA START 'b', 'c', 7", 'INSERT INTO t VALUES (6)', "XA END 'b', 'c', 7", "XA COMMIT 'b', 'c', 7 ONE PHASE"],
  ]),
  script('a cascade that changes a later row of the same event, without a primary key', [
    'CREATE TABLE t (id INT UNIQUE, up INT, FOREIGN KEY (up) REFERENCES t (id) ON DELETE SET NULL)',
    'INSERT INTO t VALUES (1, NULL), (2, 1), (3, 2)',
    'DELETE FROM t ORDER BY id LIMIT 2',
  ]),
  {
    name: 'triggers, cascades and events',
    run: async ({ pair, database }) => {
      await pair.onSource(
        'CREATE TABLE parent (id INT PRIMARY KEY)',
        'CREATE TABLE child (id INT PRIMARY KEY, p INT, FOREIGN KEY (p) REFERENCES parent (id) ON DELETE CASCADE ON UPDATE SET NULL)',
        'CREATE TABLE audit (id INT)',
        'CREATE TRIGGER noted AFTER INSERT ON parent FOR EACH ROW INSERT INTO audit VALUES (NEW.id)',
        'CREATE PROCEDURE fill() BEGIN INSERT INTO parent VALUES (1), (2), (3); INSERT INTO child VALUES (1, 1), (2, 2), (3, 3); END',
        'CALL fill()',
        'DELETE FROM parent WHERE id = 1',
        'UPDATE parent SET id = 9 WHERE id = 2',
        "CREATE EVENT e ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO INSERT INTO audit VALUES (0)",
        'ALTER EVENT e ENABLE',
      );
      await pair.catchUp();
      const status = `SELECT status FROM information_schema.events WHERE event_schema = '${database}'`;
      assert.deepEqual(await linesOf(pair.replica, status), ['["SLAVESIDE_DISABLED"]']);
    },
  },
  {
    name: 'accounts',
    sources: [...MYSQL, 'shoal'],
    run: async ({ pair, database }) => {
      await pair.onSource(
        'CREATE TABLE t (a INT)',
        `CREATE USER ${database} IDENTIFIED BY 'secret'`,
        `CREATE USER IF NOT EXISTS ${database} IDENTIFIED BY 'other'`,
        `GRANT SELECT ON t TO ${database}`,
      );
      await pair.catchUp();
      const grants = `SHOW GRANTS FOR ${database}`;
      assert.deepEqual(await linesOf(pair.replica, grants), await linesOf(pair.source, grants));
      const hash = `SELECT HEX(authentication_string) FROM mysql.user WHERE user = '${database}'`;
      assert.deepEqual(await linesOf(pair.replica, hash), await linesOf(pair.source, hash));
    },
  },
  {
    name: 'tagged GTIDs, across restarts and back to the source',
    sources: ['mysql84'],
    run: async ({ pair, replica, database }) => {
      const insert = `INSERT INTO ${database}.t VALUES (1)`;
      await pair.onSource(
        "SET gtid_next = 'AUTOMATIC:first'",
        'CREATE TABLE t (n INT)',
        insert,
        'SET gtid_next = AUTOMATIC',
      );
      await pair.catchUp();
      await pair.onReplica('STOP REPLICA');
      // After the purge, the source refuses a replica that does not report its tagged GTIDs.
      await pair.onSource('FLUSH BINARY LOGS');
      await pair.onSource(`PURGE BINARY LOGS TO '${(await pair.sourceEnd()).file}'`);
      await replica.crash();
      await pair.reconnect();
      await pair.onSource("SET gtid_next = 'AUTOMATIC:second'", insert, 'SET gtid_next = AUTOMATIC', insert);
      await pair.onReplica('START REPLICA');
      await pair.verify(database);
      const { gtids } = await pair.sourceEnd();
      assert.deepEqual(await linesOf(pair.replica, `SELECT GTID_SUBTRACT('${gtids}', @@gtid_executed)`), ['[""]']);
      await followReplica(pair, "SET gtid_next = 'AUTOMATIC:back'", insert, 'SET gtid_next = AUTOMATIC');
    },
  },
  {
    name: 'a virtual column that the source logs as NULL is computed',
    sources: MYSQL,
    run: async ({ pair, database }) => {
      await pair.onSource(
        'CREATE TABLE t (n INT, j JSON NOT NULL, size INT AS (JSON_LENGTH(j)), KEY (size))',
        'CREATE TRIGGER counts BEFORE INSERT ON t FOR EACH ROW SET NEW.n = 1',
        'INSERT IGNORE INTO t () VALUES ()',
      );
      await pair.verify(database);
    },
  },
  {
    name: 'the source follows its replica afterwards',
    sources: MYSQL,
    run: async ({ pair, database }) => {
      await pair.onReplica('STOP REPLICA');
      await pair.onSource('CREATE TABLE t (id INT PRIMARY KEY, n INT)', 'INSERT INTO t VALUES (1, 0)');
      for (let i = 0; i < 50; i++) await pair.onSource('UPDATE t SET n = n + 1');
      await pair.onSource(
        'CREATE TABLE copy AS SELECT * FROM t',
        'ALTER TABLE copy ADD k INT AUTO_INCREMENT PRIMARY KEY',
      );
      const before = String((await firstRow(pair.replica, 'SELECT @@gtid_executed AS g'))['g']);
      await pair.onReplica('START REPLICA');
      await pair.catchUp();
      const { gtids } = await pair.sourceEnd();
      const extra = await firstRow(
        pair.replica,
        `SELECT GTID_SUBTRACT(@@gtid_executed, '${before},${gtids}') AS g, GTID_SUBSET('${gtids}', @@gtid_executed) AS complete`,
      );
      assert.deepEqual({ ...extra }, { g: '', complete: 1 });
      await followReplica(pair, `UPDATE ${database}.t SET n = -1`);
    },
  },
];

/** Makes changes on the replica, and lets the source replicate them from there. */
async function followReplica(pair: ReplicaPair, ...changes: readonly string[]): Promise<void> {
  const before = (await firstRow(pair.replica, 'SELECT @@gtid_executed AS g'))['g'];
  const earlier = (await firstRow(pair.source, `SELECT GTID_SUBTRACT('${before}', @@gtid_executed) AS g`))['g'];
  await pair.onReplica('STOP REPLICA', ...changes);
  const after = (await firstRow(pair.replica, 'SELECT @@gtid_executed AS g'))['g'];
  await pair.onSource(
    `SET GLOBAL gtid_purged = '+${earlier}'`,
    `CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PORT = ${pair.replicaPort}, SOURCE_USER = 'root', SOURCE_AUTO_POSITION = 1`,
    'START REPLICA',
  );
  const waiter = await connect(pair.sourcePort);
  const { timedOut } = await firstRow(waiter, `SELECT WAIT_FOR_EXECUTED_GTID_SET('${after}', 120) AS timedOut`);
  waiter.destroy();
  assert.equal(timedOut, 0, JSON.stringify(await firstRow(pair.source, 'SHOW REPLICA STATUS')));
  await pair.onSource('STOP REPLICA', 'RESET REPLICA ALL');
  await pair.onReplica('START REPLICA');
}

/** Checks that replicated DDL has the source's meaning where Shoal's own differs, or that it stops the channel. */

import assert from 'node:assert/strict';
import { createConnection } from 'mysql2/promise';
import { type Check, MYSQL } from './content-checks.ts';
import { linesOf } from './replica-pair.ts';

const DEFINITIONS = [
  'SELECT table_name, column_name, ordinal_position, is_nullable, column_default, extra, collation_name FROM information_schema.columns',
  'SELECT table_name, index_name, column_name FROM information_schema.statistics',
  'SELECT table_name, constraint_type FROM information_schema.table_constraints',
];

function same(name: string, script: string): Check {
  return {
    name: `meaning: ${name}`,
    sources: MYSQL,
    async run({ pair }) {
      await pair.onSource(...script.split(';'), "SET time_zone = '+00:00'");
      await pair.catchUp();
      for (const query of DEFINITIONS.map((select) => `${select} WHERE table_schema = DATABASE()`))
        assert.deepEqual(await linesOf(pair.replica, query), await linesOf(pair.source, query));
    },
  };
}

function stops(name: string, script: string, reason: RegExp): Check {
  return {
    name: `meaning: the channel stops at ${name}`,
    sources: MYSQL,
    async run({ pair }) {
      await pair.onSource(...script.split(';'));
      assert.match(String((await pair.until('Last_SQL_Errno', 13_121))['Last_SQL_Error']), reason);
      return 'differs' as const;
    },
  };
}

const SWEDISH_TABLE = 'CREATE TABLE t (n INT, s CHAR(2) COLLATE utf8mb4_swedish_ci)';
const KEY_SUBPARTITIONS = `PARTITION BY LIST (n) SUBPARTITION BY KEY (s) SUBPARTITIONS 2
  (PARTITION p0 VALUES IN (0), PARTITION p1 VALUES IN (1))`;
const FILL = "INSERT INTO t VALUES (0, 'a'), (0, 'å'), (0, 'z'), (1, 'b'), (1, 'ö')";

export const MEANING_CHECKS: readonly Check[] = [
  {
    name: 'meaning: a GRANT that changes the account',
    sources: ['mariadb', 'mariadb11'],
    async run({ pair, database, replica }) {
      await pair.onSource(
        'CREATE TABLE t (id INT PRIMARY KEY)',
        "CREATE USER rotated IDENTIFIED BY 'first'",
        `GRANT SELECT ON ${database}.* TO rotated IDENTIFIED BY 'second' REQUIRE SSL WITH MAX_USER_CONNECTIONS 2`,
      );
      await pair.catchUp();
      assert.match(
        String(await linesOf(pair.replica, 'SHOW CREATE USER rotated')),
        /REQUIRE SSL WITH MAX_USER_CONNECTIONS 2/,
      );
      const login = {
        host: '127.0.0.1',
        port: replica.port,
        user: 'rotated',
        database,
        ssl: { rejectUnauthorized: false },
      };
      await assert.rejects(createConnection({ ...login, password: 'first' }), { errno: 1045 });
      await (await createConnection({ ...login, password: 'second' })).end();
      await pair.onSource('DROP USER rotated');
    },
  },
  same(
    'foreign keys that the source ignores',
    `CREATE TABLE p (id INT PRIMARY KEY); CREATE TABLE c (a INT); ALTER TABLE c ADD p INT REFERENCES p (id) ON DELETE SET NULL FIRST;
    CREATE TABLE m (a INT, b INT, KEY (a, b)) ENGINE=MyISAM;
    ALTER TABLE m ADD FOREIGN KEY (a) REFERENCES p (id) ON DELETE CASCADE, ADD FOREIGN KEY (b) REFERENCES missing (id);
    INSERT INTO p VALUES (1); INSERT INTO c VALUES (1, 1); INSERT INTO m VALUES (1, 2); DELETE FROM p`,
  ),
  same(
    'TIMESTAMP columns without explicit defaults',
    `CREATE TABLE t (id INT, n TIMESTAMP NULL); INSERT INTO t VALUES (1, NULL); ALTER TABLE t ADD z TIMESTAMP NOT NULL;
    SET explicit_defaults_for_timestamp = OFF, sql_mode = ''; CREATE TABLE u (a TIMESTAMP NULL, b TIMESTAMP(3));
    ALTER TABLE t ADD a TIMESTAMP(6) AFTER id, ADD b TIMESTAMP; ALTER TABLE t MODIFY n TIMESTAMP`,
  ),
  same(
    'a generated invisible key',
    `SET sql_generate_invisible_primary_key = ON; CREATE TABLE t (a BIGINT, b BIGINT);
    ALTER TABLE t MODIFY b BIGINT FIRST, ADD c BIGINT FIRST; INSERT INTO t VALUES (7, 8, 9)`,
  ),
  same(
    'conversions of existing values',
    `SET sql_mode = ''; CREATE TABLE t (a BIT(8), b BIT(8), c CHAR(2), d FLOAT, e TIME, f ENUM('x'), g JSON, h INT) CHARSET latin1;
    INSERT INTO t VALUES (200, 200, '65', 1.1, '00:00:02', NULL, NULL, 20200229); ALTER TABLE t MODIFY b BIT(4);
    ALTER TABLE t MODIFY a VARBINARY(5), MODIFY c BIT(8), MODIFY d VARBINARY(30), MODIFY e BIT(8), MODIFY h DATE,
      MODIFY f ENUM('x') NOT NULL, MODIFY g JSON NOT NULL; ALTER TABLE t CONVERT TO CHARACTER SET DEFAULT`,
  ),
  same(
    'the order of new AUTO_INCREMENT values',
    `CREATE TABLE t (a INT NOT NULL, b INT NOT NULL, UNIQUE (a, b DESC)) PARTITION BY HASH (a) PARTITIONS 2;
    INSERT INTO t VALUES (3, 1), (1, 1), (1, 2), (2, 1), (2, 2); ALTER TABLE t ADD id INT AUTO_INCREMENT, ADD KEY (id)`,
  ),
  same(
    'stored values from another time zone',
    `SET time_zone = '+05:30'; CREATE TABLE t (id INT PRIMARY KEY, at TIMESTAMP NULL, h INT AS (HOUR(at)) STORED, n INT);
    INSERT INTO t (id, at) VALUES (1, '2030-01-01 01:00'); SET time_zone = '-08:00', binlog_row_image = MINIMAL;
    UPDATE t SET n = 1; ALTER TABLE t ADD v INT AS (id + 1); ALTER TABLE t MODIFY n INT NOT NULL`,
  ),
  same(
    'a copy of the table in a zone with a repeated hour',
    `INSERT INTO mysql.time_zone VALUES (9001, 'N'); INSERT INTO mysql.time_zone_name VALUES ('Europe/Oslo', 9001);
    INSERT INTO mysql.time_zone_transition_type VALUES (9001, 0, 3600, 0, 'CET'), (9001, 1, 7200, 1, 'CEST');
    INSERT INTO mysql.time_zone_transition VALUES (9001, 1743296400, 1), (9001, 1761440400, 0);
    CREATE TABLE copied (n INT, at TIMESTAMP NULL, h INT AS (HOUR(at)) STORED); CREATE TABLE kept LIKE copied;
    INSERT INTO copied (at) VALUES ('2025-10-26 01:30'); INSERT INTO kept (at) VALUES ('2025-10-26 01:30');
    SET time_zone = 'Europe/Oslo'; ALTER TABLE copied MODIFY n BIGINT; ALTER TABLE kept ADD m INT, ADD KEY (at);
    CREATE TABLE defaulted (n INT, at TIMESTAMP DEFAULT '2025-10-26 02:30:00+01:00'); ALTER TABLE defaulted COMMENT 'moved';
    SET binlog_row_image = MINIMAL; INSERT INTO defaulted (n) VALUES (1); ALTER TABLE defaulted ALTER at SET DEFAULT NULL`,
  ),
  same(
    'a change in place, which checks no old value again',
    `SET time_zone = '+02:00'; CREATE TABLE t (zero DATE NOT NULL, at TIMESTAMP NULL, n INT, CHECK (HOUR(at) = 9));
    INSERT IGNORE INTO t VALUES (0, '2030-01-01 09:00', 1); ALTER TABLE t ADD KEY ((n + 1))`,
  ),
  same(
    'BLACKHOLE and system tables',
    `CREATE TABLE t (a INT) ENGINE=BLACKHOLE; INSERT INTO t VALUES (1);
    UPDATE mysql.user SET max_updates = max_updates + 1 WHERE user = 'mysql.sys'; TRUNCATE mysql.time_zone_leap_second`,
  ),
  same(
    'the truncation of KEY partitions that have the same rows',
    `${SWEDISH_TABLE} ${KEY_SUBPARTITIONS}; ${FILL}; CREATE TABLE u (s CHAR(2)) PARTITION BY KEY (s) PARTITIONS 2;
    INSERT INTO u SELECT s FROM t; ALTER TABLE t TRUNCATE PARTITION p0; ALTER TABLE u TRUNCATE PARTITION p0`,
  ),
  stops(
    'the exchange of a KEY partition that has other rows',
    `${SWEDISH_TABLE} PARTITION BY KEY (s) PARTITIONS 2; ${FILL}; CREATE TABLE u LIKE t;
    ALTER TABLE u REMOVE PARTITIONING; ALTER TABLE t EXCHANGE PARTITION p0 WITH TABLE u`,
    /utf8mb4_swedish_ci to other partitions/,
  ),
  stops(
    'the truncation of a KEY subpartition that has other rows',
    `${SWEDISH_TABLE} ${KEY_SUBPARTITIONS}; ${FILL}; ALTER TABLE t TRUNCATE PARTITION p0sp0`,
    /utf8mb4_swedish_ci to other partitions/,
  ),
  stops(
    'a conversion that differs',
    "CREATE TABLE t (a TIME); INSERT INTO t VALUES ('00:20:20'); ALTER TABLE t MODIFY a YEAR",
    /column 'a' has a value that MySQL converts differently from time to year/,
  ),
  stops(
    'the numbering of a MyISAM table',
    'CREATE TABLE t (a INT PRIMARY KEY) ENGINE=MyISAM; INSERT INTO t VALUES (2), (1); ALTER TABLE t ADD id SERIAL',
    /MyISAM numbers the rows/,
  ),
  stops(
    'a string that it cannot store',
    "CREATE TABLE t (a CHAR(1) CHARSET ucs2); INSERT INTO t VALUES (x'D800')",
    /unchanged in ucs2/,
  ),
];

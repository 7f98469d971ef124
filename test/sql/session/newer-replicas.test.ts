/** What MySQL 8.4 and 9 need as replicas. The `replica` suite checks the same with real servers. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Shoal } from '../../../embedded/index.ts';
import { DEFAULT_PARSER_MODE, withNewlyReservedNamesQuoted } from '../../../parser/index.ts';

const REFUSED = [
  ["CREATE USER u IDENTIFIED WITH mysql_native_password BY 'secret'", 1524],
  ['CREATE TABLE a (id DOUBLE AUTO_INCREMENT PRIMARY KEY)', 1063],
  ['CREATE TABLE b (t TEXT, h CHAR(32) AS (MD5(t)))', 3763],
  ["CREATE VIEW c AS SELECT SHA1('a')", 1305],
  ['CREATE PROCEDURE p() BEGIN DO 1; SHOW SLAVE STATUS; END', 1064],
] as const;

test('strict compatibility refuses what the announced version of MySQL would', async () => {
  for (const mysqlVersion of ['8.0', '8.4'] as const) {
    await using db = await Shoal.create({ mysqlVersion });
    for (const sql of ['CREATE DATABASE d', 'USE d', 'SET shoal_strict_compatibility = ON']) await db.query(sql);
    for (const [sql, errno] of REFUSED) {
      if (mysqlVersion === '8.4') await assert.rejects(db.query(sql), { errno }, sql);
      else await db.query(sql);
    }
  }
});

test('only names are quoted for newer versions, and a result column keeps its name', () => {
  const quoted = (sql: string): string => withNewlyReservedNamesQuoted(sql, DEFAULT_PARSER_MODE);
  assert.equal(
    quoted("CREATE TABLE d.library (Manual INT COMMENT 'manual ü', `sets` INT, $a$ INT) /* external */"),
    "CREATE TABLE d.library (`Manual` INT COMMENT 'manual ü', `sets` INT, `$a$` INT) /* external */",
  );
  assert.equal(
    quoted('CREATE VIEW v AS SELECT manual, library(a) FROM t GROUP BY GROUPING SETS ((a))'),
    'CREATE VIEW v AS SELECT `manual`, `library`(a) AS `library(a)` FROM t GROUP BY GROUPING SETS ((a))',
  );
});

test('only the compression that the protocol has is advertised', async () => {
  await using db = await Shoal.create();
  await db.query("SET GLOBAL protocol_compression_algorithms = 'zlib,uncompressed'");
  await assert.rejects(db.query("SET GLOBAL protocol_compression_algorithms = 'zlib,zstd,uncompressed'"), {
    errno: 1235,
  });
  await db.query('SET GLOBAL protocol_compression_algorithms = DEFAULT');
  assert.doesNotMatch(JSON.stringify(await db.query('SELECT @@protocol_compression_algorithms')), /zstd/);
});

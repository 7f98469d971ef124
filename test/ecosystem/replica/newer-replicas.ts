/** MySQL 8.4 and 9 follow a Shoal that announces 8.4, and strict compatibility refuses what would stop one of them. */

import assert from 'node:assert/strict';
import { startServer } from '../../support/server-process.ts';
import { AttachedReplica, connect } from './attached-replica.ts';

const RESERVED = ['manual', 'parallel', 'qualify', 'tablesample', 'library', 'external', 'sets', '$a$b'];

/** Uses a word as every kind of name. */
function statementsNaming(word: string): readonly string[] {
  return [
    'CREATE DATABASE ~',
    'USE ~',
    `CREATE TABLE ~ (~ INT PRIMARY KEY, n INT AS (~ + 1), KEY ~ (n), CONSTRAINT ~ CHECK (~ > 0)) COMMENT '~'`,
    'CREATE TABLE child (id INT, FOREIGN KEY (id) REFERENCES ~.~ (~))',
    'CREATE TABLE parts (id INT) PARTITION BY LIST (id) (PARTITION ~ VALUES IN (1))',
    'ALTER TABLE parts ADD ~ INT',
    'CREATE INDEX ~ ON parts (~)',
    'CREATE TABLE copy LIKE ~',
    'CREATE FUNCTION ~(~ INT) RETURNS INT DETERMINISTIC ~: BEGIN RETURN ~ + 1; END ~',
    'CREATE PROCEDURE ~() BEGIN DECLARE ~ INT; SET ~ = ~(1); SELECT ~.~ INTO ~ FROM ~ AS ~ LIMIT 1; END',
    'CREATE TRIGGER ~ BEFORE INSERT ON ~ FOR EACH ROW SET NEW.~ = NEW.~ + 1',
    'CREATE EVENT ~ ON SCHEDULE EVERY 1 DAY DISABLE DO CALL ~()',
    'CREATE VIEW v AS SELECT ~ + 1, ~(~) AS ~ FROM ~',
    'INSERT INTO ~ (~) VALUES (1)',
    'CREATE TABLE filled SELECT ~ FROM ~',
    'CREATE USER ~',
    'GRANT SELECT (~) ON ~.~ TO ~',
    'CREATE ROLE ~@h',
    'GRANT ~@h TO ~',
    'SET DEFAULT ROLE ~@h TO ~',
    'ANALYZE TABLE ~',
    'ALTER TABLE parts TRUNCATE PARTITION ~',
    'ALTER TABLE parts REMOVE PARTITIONING',
    'ALTER TABLE parts DROP COLUMN ~',
    'DROP EVENT ~',
    'DROP USER ~',
  ].map((sql) => sql.replaceAll('~', () => word));
}

const HARMLESS = [
  'CREATE TABLE parent (a INT, b INT, KEY (a, b))',
  'CREATE TABLE child (a INT, FOREIGN KEY (a) REFERENCES parent (a))',
  "CREATE PROCEDURE hash() SELECT MD5('a')",
  'FLUSH HOSTS',
];

/** Each stops MySQL 9, and those that do not use a hash function also stop 8.4. */
const REFUSED = [
  "CREATE USER old IDENTIFIED WITH mysql_native_password BY 'secret'",
  'GRANT SET_USER_ID ON *.* TO root@localhost',
  'CREATE TABLE counter (id DOUBLE AUTO_INCREMENT PRIMARY KEY)',
  'CREATE PROCEDURE status() SHOW SLAVE STATUS',
  'CREATE TABLE hashed (a TEXT, h CHAR(32) AS (MD5(a)))',
  "CREATE VIEW hashes AS SELECT SHA1('a') AS h",
];

async function follow(port: number, replica: AttachedReplica, version: '8.4' | '9'): Promise<void> {
  const source = await connect(port);
  try {
    await source.query('SET shoal_strict_compatibility = ON');
    for (const word of RESERVED) {
      for (const sql of statementsNaming(word)) await source.query(sql);
      await replica.verify(word);
      assert.deepEqual(await replica.queryRow(`SELECT * FROM \`${word}\`.v`), { [`${word} + 1`]: 3, [word]: 3 });
    }
    for (const sql of ['CREATE DATABASE d', 'USE d', ...HARMLESS]) await source.query(sql);
    await replica.verify('d');
    for (const sql of REFUSED) await assert.rejects(source.query(sql), sql);
    await source.query('SET shoal_strict_compatibility = OFF');
    for (const sql of REFUSED) {
      await source.query(sql);
      assert.match(JSON.stringify((await source.query('SHOW WARNINGS'))[0]), /replicas cannot follow/, sql);
      if (version === '8.4' && /MD5|SHA1/.test(sql)) await replica.catchUp();
      else await assert.rejects(replica.catchUp(), /the replica stopped/, sql);
      await replica.restart();
    }
  } finally {
    await source.end();
  }
}

export async function checkNewerReplica(version: '8.4' | '9'): Promise<void> {
  const shoal = await startServer();
  try {
    const replica = await AttachedReplica.start(shoal.sqlPort, { version });
    await follow(shoal.sqlPort, replica, version).finally(() => replica.stop());
  } finally {
    await shoal.stop();
  }
}

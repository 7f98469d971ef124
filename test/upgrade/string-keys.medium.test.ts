/**
 * Tests the string keys that Shoal 0.18.0 wrote, during and after their migration. `string-keys/*.sql` made the tables.
 * Those named `by_…` have the rows of `plain`, which has no index on its strings and gives the expected results.
 */

import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { realEnv, withResolvers } from '../../base/index.ts';
import { Shoal } from '../../embedded/index.ts';
import { type BackedServer, openBackedServer } from '../backup/backed-server.ts';
import { unpackDirectory } from '../support/packed-directory.ts';
import { eventually } from './followers.ts';
import { FIXTURES } from './stored-contents.ts';

const UNIQUE_TABLES = ['unique', 'primary', 'descending', 'expression', 'hash', 'range', 'global'].map(
  (kind) => `by_${kind}`,
);
const TABLES = [...UNIQUE_TABLES, 'by_prefix', 'by_pair'];
const NAMES = [
  'paris',
  'Paris\u00a0',
  'rome\u3000',
  'oslo',
  'bern',
  'bern \t',
  '10 kg',
  '10\u00a0kg2',
  '',
  'zug',
  'none',
];

interface Database {
  query(sql: string): Promise<{ readonly rows: readonly object[] }>;
}

async function openFixture(t: TestContext, database: string): Promise<Shoal> {
  const dataDir = await unpackDirectory(join(FIXTURES, 'string-keys', 'data'));
  const db = await Shoal.create({ dataDir });
  t.after(() => db.close().then(() => rm(dataDir, { recursive: true })));
  await db.query(`USE ${database}`);
  return db;
}

async function openEmptyServer(t: TestContext): Promise<{ server: BackedServer; backup: string }> {
  const directory = await unpackDirectory(join(FIXTURES, 'string-keys', 'backup'));
  const server = await openBackedServer(realEnv.disk, '22222222-2222-2222-2222-222222222222');
  t.after(() => server[Symbol.asyncDispose]().then(() => rm(directory, { recursive: true })));
  return { server, backup: `'local://${directory}'` };
}

/** Takes the DDL lock of each outdated table that appears, before its migration can. Returns the function that frees them. */
function holdMigrations({ layer: { catalog } }: BackedServer): () => void {
  const held = withResolvers();
  catalog.listeners.add(({ added }) => {
    for (const { info } of added)
      if (info.oldFormat !== undefined && info.job === undefined)
        void catalog.withDefinitions([info.id], { timeoutMs: 600_000 }, () => held.promise);
  });
  return held.resolve;
}

async function valuesOf(db: Database, sql: string): Promise<string> {
  return (await db.query(sql)).rows.flatMap(Object.values).join();
}

async function checkMessages(db: Database, table: string): Promise<readonly unknown[]> {
  return (await db.query(`CHECK TABLE ${table}`)).rows.map((row) => Object.values(row)[3]);
}

/** In each query, `$` stands for the table. */
const QUERIES = [
  ...NAMES.flatMap((name) => [
    ...['=', '<=>', '<>', '<', '<=', '>', '>='].map((is) => `SELECT id FROM $ WHERE name ${is} '${name}' ORDER BY id`),
    `SELECT id FROM $ WHERE name LIKE '${name}%' ORDER BY id`,
    `SELECT id FROM $ WHERE name = '${name}' AND n > 1 ORDER BY n, id`,
    `SELECT id FROM $ WHERE LOWER(name) = '${name}' ORDER BY id`,
  ]),
  "SELECT id FROM $ WHERE name IN ('paris', 'bern', 'zug') ORDER BY name DESC",
  "SELECT id FROM $ WHERE (name, n) IN (('paris', 5), ('bern', 2), ('oslo', 9)) ORDER BY id",
  "SELECT id FROM $ WHERE name = 'bern' OR name > 'rome' OR name = 'oslo' ORDER BY id",
  'SELECT id FROM $ WHERE n = 2 ORDER BY name',
  'SELECT id FROM $ ORDER BY name, n LIMIT 6',
  'SELECT HEX(MIN(name)), HEX(MAX(name)), COUNT(DISTINCT name) FROM $',
  "SELECT t.id FROM (SELECT 'paris' AS v UNION SELECT 'oslo') AS s STRAIGHT_JOIN $ ON name = v COLLATE utf8mb4_unicode_ci ORDER BY 1",
];

async function checkQueries(db: Database, queries: readonly string[]): Promise<void> {
  for (const query of queries) {
    const expected = await valuesOf(db, query.replace('$', 'plain AS t'));
    for (const table of TABLES) {
      const hint = table === 'by_primary' || table === 'by_range' ? '' : 'FORCE INDEX (k)';
      const sql = query.replace('$', `${table} AS t ${hint}`);
      assert.equal(await valuesOf(db, sql), expected, sql);
    }
  }
}

async function checkWrites(db: Database): Promise<void> {
  for (const table of UNIQUE_TABLES) {
    for (const name of ['paris', 'paris\u00a0', 'paris\u3000', 'rome', 'rome\u00a0', 'bern', '', 'zug']) {
      await assert.rejects(db.query(`INSERT INTO ${table} VALUES (20, '${name}', 0)`), { errno: 1062 }, table + name);
      await assert.rejects(db.query(`UPDATE ${table} SET name = '${name}' WHERE id = 6`), { errno: 1062 });
    }
    await assert.rejects(db.query(`INSERT INTO ${table} VALUES (20, 'a\u00a0', 0), (21, 'b', 0), (22, 'a', 0)`), {
      errno: 1062,
    });
    await db.query('BEGIN');
    await db.query(`INSERT IGNORE INTO ${table} VALUES (20, 'paris', 0), (21, 'new\u00a0', 0), (22, 'new', 0)`);
    await db.query(`INSERT INTO ${table} VALUES (23, 'oslo', 0) ON DUPLICATE KEY UPDATE n = 30`);
    await db.query(`REPLACE INTO ${table} VALUES (24, 'zug', 40)`);
    await db.query(`UPDATE ${table} SET name = 'paris', n = 10 WHERE name = 'paris'`);
    await db.query(`DELETE FROM ${table} WHERE name IN ('bern', '', '10 kg')`);
    const rows = await valuesOf(db, `SELECT CONCAT(id, ':', n) FROM ${table} ORDER BY id`);
    assert.equal(rows, '1:10,2:4,3:30,5:1,6:5,8:3,21:0,24:40', table);
    await db.query('ROLLBACK');
  }
  await db.query('BEGIN');
  await db.query("INSERT INTO child VALUES (20, 'paris'), (21, 'rome\u00a0')");
  await assert.rejects(db.query("INSERT INTO child VALUES (22, 'bern \t\t')"), { errno: 1452 });
  await db.query("DELETE FROM parent WHERE name IN ('paris', 'rome', 'bern')");
  assert.equal(await valuesOf(db, 'SELECT id FROM child ORDER BY id'), '3,5,6,7,8,9,10');
  await db.query('ROLLBACK');
}

async function checkManyRows(db: Database): Promise<void> {
  assert.equal(await valuesOf(db, "SELECT n FROM many WHERE state = 'new' ORDER BY n LIMIT 4"), '1,3,5,7');
  assert.equal(await valuesOf(db, "SELECT n FROM many WHERE state = 'old' ORDER BY n DESC LIMIT 3"), '3000,2998,2996');
  assert.equal(await valuesOf(db, "SELECT MIN(n), MAX(n) FROM many WHERE state = 'new'"), '1,2999');
  assert.equal(await valuesOf(db, 'SELECT n FROM many ORDER BY state, n LIMIT 1499, 3'), '2999,2,4');
  await db.query('ANALYZE TABLE many');
  assert.equal(await valuesOf(db, 'SELECT COUNT(*) FROM many GROUP BY state'), '1500,1500');
  assert.equal(await valuesOf(db, 'SELECT MAX(n) FROM many GROUP BY state ORDER BY state'), '2999,3000');
  assert.equal(await valuesOf(db, 'SELECT COUNT(*) FROM (SELECT DISTINCT state FROM many) AS d'), '2');
}

test('the tables of 0.18.0 are migrated when their directory is opened', async (t) => {
  const db = await openFixture(t, 'places');
  for (const table of [...TABLES, 'parent', 'child', 'many', 'words', 'links'])
    assert.deepEqual(await checkMessages(db, table), ['OK'], table);
  await checkQueries(db, QUERIES);
  await checkWrites(db);
  await checkManyRows(db);
  assert.equal(await valuesOf(db, "SELECT id FROM twins.kana WHERE name = 'はし' ORDER BY id"), '1,2');
  assert.equal(await valuesOf(db, 'SELECT zh FROM words ORDER BY zh'), '安,鑫,赵');
  await db.query("INSERT INTO words (id, ja) VALUES (4, 'ばし'), (5, 'ハシ'), (6, 'ab')");
  assert.match(await valuesOf(db, "EXPLAIN SELECT * FROM by_hash WHERE name = 'paris'"), /by_hash,p\d,const/);
});

test('a migration copies each outdated table once, and a second start copies nothing', async (t) => {
  const dataDir = await unpackDirectory(join(FIXTURES, 'string-keys', 'data'));
  t.after(() => rm(dataDir, { recursive: true }));
  for (let start = 0; start < 2; start++) {
    await using db = await Shoal.create({ dataDir });
    await eventually(async () => {
      const copies = `SELECT COUNT(*), SUM(row_count), SUM(table_name = 'plain') FROM information_schema.ddl_jobs
        WHERE job_type = 'migrate table' AND db_name = 'places'`;
      assert.equal(await valuesOf(db, copies), `14,${11 * 10 + 3000 + 3 + 2},0`);
    });
  }
});

test('until a restored table is migrated, queries are answered correctly, and writers wait for it', async (t) => {
  const { server, backup } = await openEmptyServer(t);
  const release = holdMigrations(server);
  t.after(release);
  const db = server.sql;
  await db.query(`RESTORE DATABASE places, twins FROM ${backup} BACKUP_TS = 'newest'`);
  await db.query('USE places');
  await checkQueries(db, QUERIES);
  await checkManyRows(db);
  assert.equal(await valuesOf(db, "SELECT id FROM twins.kana WHERE name = 'はし' ORDER BY id"), '1,2');
  assert.equal(await valuesOf(db, "SELECT n FROM twins.codes WHERE name = 'a' ORDER BY n"), '1,2');
  assert.equal(await valuesOf(db, 'SELECT COUNT(*) FROM twins.codes GROUP BY name ORDER BY name'), '2,1');
  assert.equal(await valuesOf(db, 'SELECT COUNT(*) FROM twins.tags AS a LEFT JOIN twins.tags AS b USING (name)'), '5');
  assert.equal(await valuesOf(db, 'SELECT zh FROM words ORDER BY zh'), '安,鑫,赵');
  assert.equal(
    await valuesOf(db, "SELECT id FROM links WHERE JSON_VALUE(doc, '$.code' RETURNING CHAR(9)) = 'ab3'"),
    '',
  );
  await db.query('CREATE TABLE alike LIKE by_hash');
  await db.query('INSERT INTO alike SELECT * FROM plain');
  const before = await valuesOf(db, 'SELECT NOW(6)');

  await db.query('SET lock_wait_timeout = 1');
  for (const sql of [
    "INSERT INTO by_unique VALUES (20, 'paris', 0)",
    "SELECT * FROM by_primary WHERE name = 'paris' FOR UPDATE",
    'LOCK TABLES by_hash WRITE',
    'CREATE INDEX n ON by_pair (n)',
  ])
    await assert.rejects(db.query(sql), { errno: 1205 }, sql);
  assert.equal(server.layer.migrator.status.tablesLeft, 17);

  await db.query('SET lock_wait_timeout = DEFAULT');
  const waiting = assert.rejects(db.query("INSERT INTO by_unique VALUES (20, 'paris', 0)"), { errno: 1062 });
  release();
  await waiting;
  await checkWrites(db);
  await db.query("DELETE FROM by_primary WHERE name IN ('paris', 'rome')");
  assert.equal(await valuesOf(db, `SELECT id FROM by_primary AS OF TIMESTAMP '${before}' WHERE name = 'paris'`), '1');
  await db.query(`FLASHBACK TABLE by_primary TO TIMESTAMP '${before}'`);
  assert.equal(await valuesOf(db, 'SELECT id FROM by_primary ORDER BY id'), '1,2,3,4,5,6,7,8,9,10');
  assert.deepEqual(await checkMessages(db, 'by_primary, alike'), ['OK', 'OK']);
});

test('a restore replays the duplicates in a binlog of 0.18.0', async (t) => {
  const { server, backup } = await openEmptyServer(t);
  const db = server.sql;
  await db.query(`RESTORE DATABASE * FROM ${backup} RESTORED_TS = 'end'`);
  await db.query(`RESTORE DATABASE twins AS again FROM ${backup} RESTORED_TS = 'end'`);
  for (const database of ['twins', 'again']) {
    assert.equal(await valuesOf(db, `SELECT id FROM ${database}.tags WHERE name = 'rome' ORDER BY id`), '3,4');
    assert.equal(await valuesOf(db, `SELECT COUNT(*) FROM ${database}.late WHERE name = 'a'`), '2');
    assert.match(String(await checkMessages(db, `${database}.late`)), /'former_primary' was a primary key/);
  }
  await db.query('USE places');
  await checkWrites(db);
  assert.doesNotMatch((await server.rows('SHOW BINLOG EVENTS')).join(), /MIGRATE|ALTER/);
});

test('a key with duplicates keeps its rows and refuses further ones, until ALTER TABLE restores it', async (t) => {
  const db = await openFixture(t, 'twins');
  assert.deepEqual(await checkMessages(db, 'tags'), [
    "Index 'k' was a unique key until a migration found duplicates. Change or delete them, and run ALTER TABLE `tags` FORCE.",
    "Index 'k' has the duplicate entry 'paris' in the row with id = '1'.",
    "Index 'k' has the duplicate entry 'Paris<U+00A0>' in the row with id = '2'.",
    "Index 'k' has the duplicate entry 'rome' in the row with id = '3'.",
    "Index 'k' has the duplicate entry 'rome<U+00A0>' in the row with id = '4'.",
    'Change or delete the duplicates before the rebuild',
  ]);
  assert.equal(await valuesOf(db, "SELECT n FROM codes WHERE name = 'a' ORDER BY n"), '1,2');
  await db.query("UPDATE tags SET n = 1, name = UPPER(name) WHERE name = 'paris'");
  await db.query("INSERT INTO codes VALUES ('B', 0), ('c', 4) ON DUPLICATE KEY UPDATE n = n + 10");
  await db.query("INSERT IGNORE INTO codes VALUES ('c', 0), ('d', 5), ('D', 0)");
  await db.query("REPLACE INTO codes VALUES ('d', 6)");
  await db.query('INSERT INTO kana VALUES (3, NULL), (4, NULL)');
  for (const sql of [
    "INSERT INTO kana VALUES (5, 'かき'), (6, 'カキ')",
    "INSERT INTO codes VALUES ('b\u00a0', 0)",
    "INSERT INTO late SELECT 'A'",
    "UPDATE codes SET name = 'b' WHERE name = 'c'",
    "UPDATE tags SET name = 'rome' WHERE id = 1",
    ...['tags', 'codes', 'kana', 'late'].map((table) => `ALTER TABLE ${table} FORCE`),
  ])
    await assert.rejects(db.query(sql), { errno: 1062 }, sql);

  await db.query("UPDATE tags SET name = CONCAT('other', id) WHERE id IN (2, 4)");
  await db.query("DELETE FROM codes WHERE HEX(name) = '61E38080'");
  await db.query('DELETE FROM kana WHERE id = 2');
  await db.query('DELETE FROM late LIMIT 1');
  await db.query('ALTER TABLE tags ENGINE = InnoDB');
  await db.query('ALTER TABLE codes FORCE');
  await db.query('ALTER TABLE kana DROP KEY k, ADD UNIQUE k (name)');
  await db.query('ALTER TABLE late ADD PRIMARY KEY (name)');
  assert.deepEqual(await checkMessages(db, 'tags, codes, kana, late'), ['OK', 'OK', 'OK', 'OK']);
  assert.match(await valuesOf(db, 'SHOW CREATE TABLE tags'), /UNIQUE KEY `k`/);
  assert.match(await valuesOf(db, 'SHOW CREATE TABLE codes'), /PRIMARY KEY \(`name`\)\n/);
  assert.equal(await valuesOf(db, 'SELECT n FROM codes ORDER BY name'), '1,13,4,6');
});

test('a writer of a suspended key waits for a transaction that has written an equal value', async (t) => {
  const db = await openFixture(t, 'twins');
  await using other = await db.session();
  await db.query('BEGIN');
  await db.query("INSERT INTO codes VALUES ('new\u00a0', 20)");
  const waiting = assert.rejects(other.query("INSERT INTO twins.codes VALUES ('new', 21)"), { errno: 1062 });
  await eventually(async () =>
    assert.equal(await valuesOf(db, 'SELECT COUNT(*) FROM performance_schema.data_lock_waits'), '1'),
  );
  await db.query('COMMIT');
  await waiting;
  assert.equal(await valuesOf(db, "SELECT n FROM codes WHERE name = 'new'"), '20');
});

test('indexes on JSON_VALUE of 0.18.0 become case-sensitive', async (t) => {
  const db = await openFixture(t, 'places');
  const find = (code: string): Promise<string> =>
    valuesOf(db, `SELECT id FROM links WHERE JSON_VALUE(doc, '$.code' RETURNING CHAR(9)) = '${code}'`);
  const insert = `INSERT INTO links (id, doc) VALUES (3, '{"code": "ab3"}')`;
  await db.query(insert);
  assert.deepEqual([await find('aB3'), await find('ab3')], ['1', '3']);
  assert.deepEqual(await checkMessages(db, 'links'), ['OK']);
});

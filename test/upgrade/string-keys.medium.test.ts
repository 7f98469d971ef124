/**
 * Tests the string keys that Shoal 0.18.0 wrote, before and after their rebuild. `string-keys/*.sql` made the tables.
 * Those named `by_…` have the rows of `plain`, which has no index on its strings and gives the expected results.
 */

import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { Shoal } from '../../embedded/index.ts';
import { unpackDirectory } from '../support/packed-directory.ts';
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

type Database = Pick<Shoal, 'query'>;

async function openFixture(t: TestContext, database: string): Promise<Shoal> {
  const dataDir = await unpackDirectory(join(FIXTURES, 'string-keys', 'data'));
  const db = await Shoal.create({ dataDir });
  t.after(() => db.close().then(() => rm(dataDir, { recursive: true })));
  await db.query(`USE ${database}`);
  return db;
}

async function valuesOf(db: Database, sql: string): Promise<string> {
  return (await db.query(sql)).rows.flatMap(Object.values).join();
}

async function checkMessages(db: Database, table: string): Promise<readonly unknown[]> {
  return (await db.query(`CHECK TABLE ${table}`)).rows.map((row) => row['Msg_text']);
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

test('indexes of 0.18.0 give correct results before and after ALTER TABLE … FORCE rebuilds them', async (t) => {
  const db = await openFixture(t, 'places');
  await checkQueries(db, QUERIES);
  await checkWrites(db);
  await checkManyRows(db);
  await db.query('CREATE TABLE later (name VARCHAR(20))');
  await db.query("INSERT INTO later VALUES ('paris'), ('rome\u00a0')");
  await db.query('ALTER TABLE later ADD FOREIGN KEY (name) REFERENCES parent (name)');
  await db.query('DROP TABLE later');
  await db.query('CREATE TABLE alike LIKE by_hash');
  assert.deepEqual(await checkMessages(db, 'alike'), ['OK']);
  for (const table of [...TABLES, 'parent', 'child', 'many']) {
    const messages = await checkMessages(db, table);
    assert.match(String(messages[0]), /^Index '\w+' has the key format of an earlier version.* FORCE\.$/, table);
    assert.equal(messages.at(-1), 'OK');
    await db.query(`ALTER TABLE ${table} FORCE`);
    assert.deepEqual(await checkMessages(db, table), ['OK'], table);
  }
  await checkQueries(
    db,
    QUERIES.filter((query) => !/[<>]/.test(query)),
  );
  await checkWrites(db);
  await checkManyRows(db);
});

test('a writer of a legacy index waits for a transaction that has written an equal value', async (t) => {
  const db = await openFixture(t, 'places');
  await using other = await db.session();
  for (const table of ['by_unique', 'by_hash']) {
    await db.query('BEGIN');
    await db.query(`INSERT INTO ${table} VALUES (20, 'new\u00a0', 0)`);
    const waiting = assert.rejects(other.query(`INSERT INTO places.${table} VALUES (21, 'new\u3000', 0)`), {
      errno: 1062,
    });
    await db.query('COMMIT');
    await waiting;
    assert.equal(await valuesOf(db, `SELECT id FROM ${table} WHERE name = 'new'`), '20');
  }
});

test('duplicates of 0.18.0 stay readable and writable, CHECK TABLE names them, and a rebuild drops none', async (t) => {
  const db = await openFixture(t, 'twins');
  assert.equal(await valuesOf(db, "SELECT id FROM tags WHERE name = 'paris' ORDER BY id"), '1,2');
  assert.equal(await valuesOf(db, "SELECT n FROM codes WHERE name = 'a' ORDER BY n"), '1,2');
  assert.equal(await valuesOf(db, 'SELECT COUNT(*) FROM (SELECT DISTINCT name FROM tags) AS d'), '2');
  assert.equal(await valuesOf(db, 'SELECT COUNT(*), MIN(n) FROM codes GROUP BY name ORDER BY name'), '2,1,1,3');
  assert.equal(await valuesOf(db, 'SELECT COUNT(*) FROM tags AS a LEFT JOIN tags AS b USING (name)'), '8');
  assert.equal(await valuesOf(db, 'SELECT n FROM tags GROUP BY name'), '0,0');
  await db.query("UPDATE tags SET n = 1, name = UPPER(name) WHERE name = 'paris'");
  await db.query('UPDATE codes SET n = n + 10');
  assert.deepEqual((await checkMessages(db, 'tags')).slice(1), [
    "Index 'k' has the duplicate entry 'PARIS' in the row with id = '1'.",
    "Index 'k' has the duplicate entry 'PARIS<U+00A0>' in the row with id = '2'.",
    "Index 'k' has the duplicate entry 'rome' in the row with id = '3'.",
    "Index 'k' has the duplicate entry 'rome<U+00A0>' in the row with id = '4'.",
    'Change or delete the duplicates before the rebuild',
  ]);
  assert.match(String(await checkMessages(db, 'codes')), /partitioning.*entry 'a<U\+3000>'\./);
  assert.match(String(await checkMessages(db, 'kana')), /sort order.*'はし'.*'ハシ'/);
  for (const [table, rows] of Object.entries({ tags: '4', codes: '3', kana: '2' })) {
    await assert.rejects(db.query(`ALTER TABLE ${table} FORCE`), { errno: 1062 });
    assert.equal(await valuesOf(db, `SELECT COUNT(*) FROM ${table}`), rows);
  }
  await db.query("UPDATE tags SET name = CONCAT('other', id) WHERE id IN (2, 4)");
  await db.query("DELETE FROM codes WHERE HEX(name) = '61E38080'");
  await db.query('ALTER TABLE tags ENGINE = InnoDB');
  await db.query('ALTER TABLE codes FORCE');
  assert.deepEqual(await checkMessages(db, 'tags, codes'), ['OK', 'OK']);
  assert.equal(await valuesOf(db, 'SELECT n FROM codes ORDER BY name'), '11,13');
});

test('Japanese and Chinese columns of 0.18.0 keep their order until they are rebuilt', async (t) => {
  const db = await openFixture(t, 'places');
  const lookups = "SELECT id FROM words WHERE ja = 'はし' UNION ALL SELECT id FROM words WHERE zh = '鑫'";
  assert.equal(await valuesOf(db, lookups), '1,3');
  assert.equal(await valuesOf(db, 'SELECT zh FROM words ORDER BY zh'), '安,赵,鑫');
  assert.match(await valuesOf(db, 'CHECK TABLE words FOR UPGRADE'), /Index 'ja'.*Index 'zh'.*Column 'ja'/);
  await db.query('ALTER TABLE words FORCE');
  assert.deepEqual(await checkMessages(db, 'words'), ['OK']);
  await db.query("INSERT INTO words (id, ja) VALUES (4, 'ばし'), (5, 'ハシ'), (6, 'ab')");
  assert.equal(await valuesOf(db, lookups), '1,3');
  assert.equal(await valuesOf(db, 'SELECT zh FROM words WHERE id < 4 ORDER BY zh'), '安,鑫,赵');
});

test('indexes on JSON_VALUE of 0.18.0 give case-sensitive results, and accept other cases once rebuilt', async (t) => {
  const db = await openFixture(t, 'places');
  const find = (code: string): Promise<string> =>
    valuesOf(db, `SELECT id FROM links WHERE JSON_VALUE(doc, '$.code' RETURNING CHAR(9)) = '${code}'`);
  const insert = `INSERT INTO links (id, doc) VALUES (3, '{"code": "ab3"}')`;
  await db.query('ALTER TABLE links ADD note INT, ALGORITHM = INSTANT');
  assert.deepEqual([await find('aB3'), await find('ab3')], ['1', '']);
  assert.equal(await valuesOf(db, "SELECT id FROM links WHERE code = 'ab3'"), '1');
  await assert.rejects(db.query(insert), { errno: 1062 });
  assert.match(String(await checkMessages(db, 'links')), /^Index 'k' .* FORCE\.,OK$/);
  await db.query('ALTER TABLE links FORCE');
  await db.query(insert);
  assert.deepEqual([await find('aB3'), await find('ab3')], ['1', '3']);
  assert.deepEqual(await checkMessages(db, 'links'), ['OK']);
});

/** Tests ranges and orders on the primary key columns at the end of a secondary index's entries. */

import { after, before, test } from 'node:test';
import { PlanChecker } from './plan-checker.ts';

const HIGH = 2n ** 63n;
const COLUMNS = 'state INT, owner INT, note INT';
const KEYS = 'KEY (state), KEY (owner DESC)';
const VALUES = 'n % 3, IF(n % 2 = 0, NULL, n % 400), n';

let checker: PlanChecker;

before(async () => {
  const table = (name: string, type: string, id: string) => ({
    name,
    columns: `id ${type} NOT NULL, ${COLUMNS}`,
    keys: `PRIMARY KEY (id), ${KEYS}`,
    row: `${id}, ${VALUES}`,
    rowCount: 1200,
  });
  checker = await PlanChecker.open([
    table('plain_ids', 'INT', 'n - 100'),
    table('low_ids', 'BIGINT UNSIGNED', 'n'),
    table('high_ids', 'BIGINT UNSIGNED', `IF(n > 600, ${HIGH} + (n - 601), n)`),
    table('one_high_id', 'BIGINT UNSIGNED', `IF(n = 1001, ${2n * HIGH - 1n}, n)`),
    {
      ...table('split_ids', 'BIGINT UNSIGNED', `IF(n % 7 = 0, ${HIGH} + n, n)`),
      partitions: 'PARTITION BY KEY (id) PARTITIONS 2',
    },
    {
      name: 'pairs',
      columns: `code VARCHAR(8) NOT NULL, id INT NOT NULL, ${COLUMNS}`,
      keys: `PRIMARY KEY (code, id), ${KEYS}`,
      row: `CONCAT('c', n % 5), n, ${VALUES}`,
      rowCount: 1200,
    },
  ]);
});

after(() => checker.close());

const TABLES = ['plain_ids', 'low_ids', 'high_ids', 'one_high_id', 'split_ids'];

test('keyset pagination by primary key within one secondary index value reads only one page of rows', async () => {
  for (const table of TABLES) {
    for (const locking of ['', 'FOR UPDATE']) {
      const page = (rest: string): Promise<void> =>
        checker.examines(90, `SELECT * FROM ${table} WHERE ${rest} LIMIT 5 ${locking}`);
      await page('state = 1 AND id > 590 ORDER BY id');
      await page(`state = 1 AND id < ${HIGH + 5n} ORDER BY id DESC`);
      await page('(state, id) > (1, 590) ORDER BY state, id');
      await page('(state, id) < (1, 9) ORDER BY state DESC, id DESC');
      await page('owner IS NULL AND id >= 595 ORDER BY id');
    }
  }
  await checker.examines(5, "SELECT * FROM pairs WHERE state = 1 AND code = 'C3' AND id > 900 ORDER BY id LIMIT 5");
  await checker.examines(
    50,
    "SELECT * FROM pairs WHERE state = 1 AND (code, id) > ('c3', 1150) ORDER BY code, id LIMIT 5",
  );
});

test('an index delivers the order of unsigned primary keys on both sides of 2^63', async () => {
  for (const table of TABLES) {
    for (const order of ['state, id', 'state DESC, id DESC', 'owner, id DESC', 'owner DESC, id']) {
      await checker.examines(20, `SELECT * FROM ${table} ORDER BY ${order} LIMIT 7`);
      await checker.agrees(`SELECT id FROM ${table} ORDER BY ${order} LIMIT 1100`);
      await checker.agrees(`SELECT id FROM ${table} WHERE id % 40 = 1 OR id % 40 = 15 ORDER BY ${order} LIMIT 25`);
    }
    await checker.examines(4, `SELECT MIN(id), MAX(id) FROM ${table} WHERE state = 2`);
  }
});

test('every kind of primary key condition returns the correct rows when a secondary index is scanned', async () => {
  const conditions = [
    ...['<', '<=', '>', '>=', '<>'].flatMap((operator) =>
      ['-1', '599.5', `${HIGH - 1n}`, `${HIGH}`, `${2n * HIGH - 1n}`, '1e30', 'NULL'].map(
        (value) => `id ${operator} ${value}`,
      ),
    ),
    'id IS NULL',
    'id IS NOT NULL',
    'id <=> 7',
    `id NOT IN (7, ${HIGH + 6n})`,
    `id BETWEEN 500 AND ${HIGH + 50n}`,
    `(id < 10 OR id = ${HIGH + 6n} OR id > ${HIGH + 500n})`,
  ];
  for (const table of TABLES) {
    for (const condition of conditions)
      await checker.agrees(`SELECT id FROM ${table} WHERE owner IN (7, 201, 207) AND ${condition}`);
  }
});

test('a loose index scan skips the NULL entries at the start of the index', async () => {
  await checker.run('CREATE TABLE sparse AS SELECT id, IF(id % 4 = 0, id, NULL) AS tag FROM plain_ids');
  await checker.rows('ALTER TABLE sparse ADD PRIMARY KEY (id), ADD KEY (tag)');
  await checker.rows('ANALYZE TABLE sparse');
  await checker.examines(20, 'SELECT tag, MIN(id) FROM sparse GROUP BY tag ORDER BY tag LIMIT 3');
});

test('a loose index scan finds the least and greatest primary key of each group', async () => {
  for (const table of TABLES) {
    await checker.examines(30, `SELECT state, MIN(id), MAX(id) FROM ${table} GROUP BY state`);
    await checker.agrees(`SELECT state, MIN(id) FROM ${table} WHERE id > 700 GROUP BY state`);
  }
  await checker.examines(20, 'SELECT owner, MIN(id) FROM low_ids WHERE owner = 7 OR owner IS NULL GROUP BY owner');
});

test('an index scan reads NULL entries only if the conditions can match NULL', async () => {
  await checker.examines(12, 'SELECT note FROM low_ids WHERE owner IN (7, 9) OR owner <=> 11');
  await checker.examines(0, 'SELECT note FROM low_ids WHERE owner IS NULL AND owner < 5');
});

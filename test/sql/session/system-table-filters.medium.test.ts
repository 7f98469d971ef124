/** Filters and join keys that are pushed into system tables must save work, and must never change a result. */

import assert from 'node:assert/strict';
import { after, before, type TestContext, test } from 'node:test';
import type { Connection, RowDataPacket } from 'mysql2/promise';
import { IdAllocator } from '../../../sql/coordination/ids/id-allocator.ts';
import { AccountAccess } from '../../../sql/schema/privilege/account-access.ts';
import { StatisticsManager } from '../../../sql/schema/statistics/statistics-manager.ts';
import { PlanCache } from '../../../sql/session/plan-cache/plan-cache.ts';
import { type SqlServer, startSqlServer } from './sql-server.ts';

const COLUMNS = 'id INT AUTO_INCREMENT PRIMARY KEY, parent INT, code CHAR(3) UNIQUE';

const FIXTURE = [
  ...['app', 'App', 'other'].flatMap((database) => [
    `CREATE DATABASE ${database}`,
    `USE ${database}`,
    `CREATE TABLE item (${COLUMNS})`,
    `CREATE TABLE Item (${COLUMNS}, FOREIGN KEY (parent) REFERENCES item (id))`,
    `CREATE TABLE \`ítem\` (${COLUMNS}, FOREIGN KEY (parent) REFERENCES Item (id))`,
    'CREATE TABLE part (id INT) PARTITION BY HASH (id) PARTITIONS 2',
    'CREATE VIEW recent AS SELECT id FROM app.item',
    'CREATE TRIGGER on_item BEFORE INSERT ON item FOR EACH ROW DO 1',
    'CREATE TRIGGER on_part BEFORE INSERT ON part FOR EACH ROW DO 1',
    'CREATE FUNCTION twice(a INT) RETURNS INT DETERMINISTIC RETURN 2 * a',
  ]),
  'USE app',
  'INSERT INTO part VALUES (1), (2), (3)',
  'ANALYZE TABLE part',
  'ANALYZE TABLE part UPDATE HISTOGRAM ON id',
  'CREATE TABLE wanted (name VARCHAR(64) COLLATE utf8mb4_0900_ai_ci, exact VARCHAR(64) COLLATE utf8mb3_bin)',
  "INSERT INTO wanted VALUES ('ITEM', 'item '), (NULL, NULL), ('missing', 'missing')",
  'CREATE USER limited',
  'GRANT SELECT ON wanted TO limited',
  'GRANT SELECT (id), TRIGGER ON item TO limited',
  'GRANT ALL ON other.* TO limited',
];

let server: SqlServer;
let root: Connection;
let limited: Connection;

before(async () => {
  server = await startSqlServer();
  root = await server.connect();
  for (const statement of FIXTURE) await root.query(statement);
  limited = await server.connect({ user: 'limited', database: 'app' });
  for (const connection of [root, limited]) await connection.query("SET @name = 'Item'");
});
after(() => server.close());

/** In the queries below, `#name` stands for that table of information_schema. */
function filtered(query: string): string {
  return query.replace(/#(\w+)/g, 'information_schema.$1');
}

/** No filter moves below a LIMIT. */
function unfiltered(query: string): string {
  return query.replace(/#(\w+)/g, '(SELECT * FROM information_schema.$1 LIMIT 1000000)');
}

async function rowsOf(connection: Connection, sql: string, values?: string[]): Promise<string[]> {
  const options = { sql, rowsAsArray: true };
  const [rows] = await (values === undefined
    ? connection.query<RowDataPacket[]>(options)
    : connection.execute<RowDataPacket[]>(options, values));
  return rows.map((row) => JSON.stringify(row));
}

async function assertSameRows(query: string): Promise<void> {
  for (const connection of [root, limited]) {
    const expected = await rowsOf(connection, unfiltered(query));
    assert.deepEqual((await rowsOf(connection, filtered(query))).sort(), expected.sort(), query);
    if (connection === root) assert.notDeepEqual(expected, [], query);
  }
}

test('filters on names in system tables respect collations and the privileges of the account', async () => {
  for (const condition of [
    "table_schema = DATABASE() AND table_name = 'item'",
    "'App' = table_schema AND table_name = 'item  '",
    "table_name = 'ITEM' COLLATE utf8mb4_0900_ai_ci",
    "table_name COLLATE utf8mb3_general_ci IN ('ITEM', 'PART')",
    "table_name IN ('item', 'item ', NULL, 'ítem') AND table_name <> 'ítem'",
    "table_name = BINARY 'item ' OR table_name = BINARY 'part'",
    "LOWER(table_schema) = 'app' AND table_name LIKE '_tem'",
    "table_schema NOT IN ('app', 'sys') AND table_name <=> @name",
    "(table_schema = 'app' AND table_name = 'item') OR (table_schema = 'other' AND table_name = 'part')",
    "(table_schema = 'app' AND table_name = 'item') OR table_type = 'VIEW'",
    "(table_schema, table_name) IN (('app', 'part'), ('other', 'Item'))",
    "table_schema = 'app' AND table_name = 0",
    "table_schema = 'app' AND NOT (table_name = 'item' AND engine IS NULL)",
    'table_name = (SELECT MIN(exact) FROM wanted)',
    "table_schema = 'information_schema' AND table_name = 'TABLES'",
  ]) {
    await assertSameRows(`SELECT table_schema, table_name, table_type FROM #tables t WHERE ${condition}`);
  }
});

test('each information_schema table returns the correct rows when filtered by its name columns', async () => {
  for (const query of [
    "#columns t WHERE table_name = 'item' AND column_name IN ('ID', 'Code')",
    "#statistics t WHERE table_schema = 'other' AND table_name = 'Item'",
    "#key_column_usage t WHERE constraint_schema = 'other' AND referenced_table_name = 'item'",
    "#referential_constraints t WHERE constraint_schema = 'other' AND table_name = 'Item'",
    "#partitions t WHERE table_name = 'part'",
    "#schemata t WHERE schema_name IN ('app', 'sys', 'other')",
    "#view_table_usage t WHERE table_schema = 'app' AND table_name = 'item' AND view_schema = 'other'",
    "#triggers t WHERE trigger_schema = 'app' AND event_object_table = 'item' AND trigger_name = 'on_item'",
    "#routines t WHERE routine_schema = 'other' AND routine_name = 'TWICE'",
    "#parameters t WHERE specific_schema = 'other' AND specific_name = 'twice'",
    "#column_statistics t WHERE schema_name = 'app' AND table_name = 'part'",
  ]) {
    await assertSameRows(`SELECT * FROM ${query}`);
  }
});

test('join keys that filter a system table do not change the result of any kind of join', async () => {
  const one = "t.table_schema = 'app' AND t.table_name IN ('item', 'recent')";
  const same = 's.table_schema = t.table_schema AND s.table_name = t.table_name';
  for (const query of [
    `t.table_name, s.index_name FROM #tables t JOIN #statistics s ON ${same} WHERE ${one}`,
    `t.table_name, s.index_name FROM #statistics s STRAIGHT_JOIN #tables t ON ${same} WHERE ${one}`,
    `t.table_name, s.index_name FROM #tables t LEFT JOIN #statistics s ON ${same} WHERE ${one}`,
    `t.table_name, s.index_name FROM #statistics s LEFT JOIN #tables t ON ${same} AND ${one}`,
    `t.table_name FROM #tables t WHERE ${one} AND NOT EXISTS (SELECT 1 FROM #statistics s WHERE ${same})`,
    `s.index_name FROM #statistics s WHERE NOT EXISTS (SELECT 1 FROM #tables t WHERE ${same} AND ${one})`,
    't.table_name FROM #tables t WHERE table_name IN (SELECT exact FROM wanted)',
    'exact FROM wanted WHERE exact NOT IN (SELECT table_name FROM #tables t)',
    't.table_name FROM wanted JOIN #tables t ON t.table_name COLLATE utf8mb3_general_ci = CONVERT(name USING utf8mb3) COLLATE utf8mb3_general_ci',
    `s.table_schema FROM #tables t JOIN #statistics s ON BINARY s.table_name = BINARY t.table_name WHERE ${one}`,
    'k.column_name FROM wanted JOIN #key_column_usage k ON k.referenced_table_name <=> exact',
    `t.table_name, v.table_name FROM wanted JOIN (#tables t LEFT JOIN #views v USING (table_name)) ON t.table_name = exact`,
    `r.table_name, c.constraint_type FROM #referential_constraints r STRAIGHT_JOIN #table_constraints c
       ON c.table_name = r.table_name STRAIGHT_JOIN #tables t ON t.table_name = c.table_name WHERE t.table_name = 'Item'`,
    `exact, (SELECT COUNT(*) FROM #tables t JOIN #statistics s ON ${same} WHERE t.table_name = exact LIMIT 1) FROM wanted`,
    // The first input has too many rows to supply its keys.
    'COUNT(*) FROM #tables t STRAIGHT_JOIN #columns c ON c.table_name = t.table_name',
  ]) {
    await assertSameRows(`SELECT ${query}`);
  }
});

test('a system table column has the same value whichever other columns are selected', async () => {
  for (const table of ['tables', 'partitions', 'statistics', 'referential_constraints']) {
    const from = `FROM information_schema.${table} WHERE table_name IN ('Item', 'part', 'recent', 'TABLES')`;
    const [rows, fields] = await root.query<RowDataPacket[]>(`SELECT * ${from}`);
    for (const { name } of fields) {
      const expected = rows.map((row) => JSON.stringify([row[name]]));
      assert.deepEqual(await rowsOf(root, `SELECT ${name} ${from}`), expected, `${table}.${name}`);
    }
  }
});

test('a condition reports no warning or error about a table that the account may not see', async () => {
  const from = "FROM information_schema.tables WHERE table_schema = 'App'";
  assert.deepEqual(await rowsOf(limited, `SELECT 1 ${from} AND table_name = 0`), []);
  assert.deepEqual(await rowsOf(limited, 'SHOW WARNINGS'), []);
  assert.deepEqual(await rowsOf(limited, `SELECT 1 ${from} AND JSON_LENGTH(table_name)`), []);
  await assert.rejects(root.query(`SELECT 1 ${from} AND JSON_LENGTH(table_name)`), { errno: 3141 });
  const tables = await rowsOf(root, `SELECT 1 ${from} AND table_name = 0`);
  assert.equal((await rowsOf(root, 'SHOW WARNINGS')).length, tables.length);
});

/** Returns the number of tables that the query's scans visit, each of which needs a privilege check. */
async function visitedTables(t: TestContext, query: string, values?: string[]): Promise<number> {
  const { mock } = t.mock.method(AccountAccess.prototype, 'seesTable');
  await rowsOf(root, filtered(query), values);
  const count = mock.callCount();
  mock.restore();
  return count;
}

test('a system table query visits only the tables named in its equalities and join keys', async (t) => {
  const one = "k.table_schema = DATABASE() AND k.table_name = 'Item'";
  const same = (alias: string): string =>
    `${alias}.constraint_schema = k.table_schema AND ${alias}.table_name = k.table_name`;
  const pairs = Array.from({ length: 200 }, (_, i) => `(table_schema = 'app' AND table_name = 'absent_${i}')`);
  const cases: readonly (readonly [visits: number, query: string, values?: string[]])[] = [
    [6, 'SELECT * FROM #columns WHERE table_schema = DATABASE()'],
    [2, 'SELECT * FROM #columns WHERE table_schema = ? AND table_name IN (?, ?)', ['app', 'item', 'part']],
    [2, `SELECT * FROM #columns WHERE ${pairs.join(' OR ')} OR (table_schema = 'other' AND table_name = 'item')`],
    [2, `SELECT * FROM #key_column_usage k JOIN #table_constraints c ON ${same('c')} WHERE ${one}`],
    [2, `SELECT * FROM #key_column_usage k LEFT JOIN #table_constraints c ON ${same('c')} WHERE ${one}`],
    [
      3,
      `SELECT * FROM #referential_constraints r STRAIGHT_JOIN #table_constraints c
         ON c.constraint_schema = r.constraint_schema AND c.table_name = r.table_name
         STRAIGHT_JOIN #key_column_usage k ON ${same('c')} WHERE ${one}`,
    ],
    [3, 'SELECT * FROM #columns WHERE table_name IN (SELECT exact FROM wanted)'],
    [1, 'SHOW INDEX FROM item'],
  ];
  for (const [visits, query, values] of cases) assert.equal(await visitedTables(t, query, values), visits, query);
});

test('non-equality filters on names are applied before the system table rows are built', async (t) => {
  const { mock } = t.mock.method(StatisticsManager.prototype, 'summary');
  const cases: readonly (readonly [tables: number, query: string, values?: string[]])[] = [
    [3, 'SELECT * FROM #tables WHERE table_schema = COALESCE(NULL, SCHEMA()) AND table_name = @name'],
    [3, 'SELECT * FROM #tables WHERE table_schema = ? AND table_name LIKE ?', ['app', '_tem']],
    [2, "SELECT * FROM #tables WHERE LOWER(table_schema) = 'app' AND BINARY table_name = 'item'"],
    [1, "SHOW TABLE STATUS LIKE 'item'"],
  ];
  for (const [tables, query, values] of cases) {
    mock.resetCalls();
    await rowsOf(root, filtered(query), values);
    assert.equal(mock.callCount(), tables, query);
  }
});

test('a condition is not evaluated on the name of a table that the account may not see', async () => {
  // An error in the early test would keep all tables, and the variable would count them.
  const failsOnHidden = "JSON_LENGTH(IF(table_name = 'part', table_name, '[]'))";
  await limited.query('SET @rows = 0');
  await limited.query(
    filtered(`SELECT 1 FROM #tables WHERE (@rows := @rows + 1) AND table_schema = 'app' AND ${failsOnHidden}`),
  );
  assert.deepEqual(await rowsOf(limited, 'SELECT @rows'), ['[0]']);
});

test('statistics and AUTO_INCREMENT counters are read only for the columns that need them', async (t) => {
  const counters = t.mock.method(IdAllocator.prototype, 'peek').mock;
  const summaries = t.mock.method(StatisticsManager.prototype, 'summary').mock;
  const reads = async (select: string): Promise<readonly number[]> => {
    for (const mock of [counters, summaries]) mock.resetCalls();
    await rowsOf(root, filtered(`SELECT ${select} WHERE table_schema = 'other'`));
    return [counters.callCount(), summaries.callCount()];
  };
  assert.deepEqual(await reads('table_name, table_type, table_comment FROM #tables'), [0, 0]);
  assert.deepEqual(await reads('index_name FROM #statistics'), [0, 0]);
  assert.deepEqual(await reads('partition_name FROM #partitions'), [0, 0]);
  assert.deepEqual(await reads('auto_increment FROM #tables'), [3, 0]);
  assert.deepEqual(await reads('table_rows, data_length FROM #tables'), [0, 4]);
});

test('SHOW reuses its plan for other tables, also under LOCK TABLES, and sees changes to the schema and to grants', async (t) => {
  const fields = async (connection: Connection, table: string): Promise<unknown[]> =>
    (await connection.query<RowDataPacket[]>(`SHOW COLUMNS FROM ${table}`))[0].map((row) => row['Field']);
  await fields(root, 'item');
  await fields(root, 'item');
  await root.query('LOCK TABLES part READ');
  const { mock } = t.mock.method(PlanCache.prototype, 'find');
  assert.deepEqual(await fields(root, 'part'), ['id']);
  assert.equal(mock.calls.filter(({ result }) => result !== undefined).length, 1);
  await root.query('UNLOCK TABLES');
  assert.deepEqual(await fields(limited, 'item'), ['id']);
  await root.query('GRANT SELECT (code) ON item TO limited');
  assert.deepEqual(await fields(limited, 'item'), ['id', 'code']);
  await root.query('RENAME TABLE part TO bits');
  await root.query('ALTER TABLE bits ADD added INT');
  assert.deepEqual(await fields(root, 'bits'), ['id', 'added']);
  assert.deepEqual(await rowsOf(root, "SHOW TABLES LIKE 'part'"), []);
});

test('a SHOW statement counts as one query, whether or not its plan is cached', async () => {
  const counts: number[] = [];
  while (counts.length < 4) {
    const [[row]] = await root.query<RowDataPacket[]>("SHOW GLOBAL STATUS LIKE 'Queries'");
    counts.push(Number(row?.['Value']));
  }
  assert.deepEqual(
    counts.map((count) => count - (counts[0] ?? 0)),
    [0, 1, 2, 3],
  );
});

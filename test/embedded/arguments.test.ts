/** Arguments of the library that could lose or change data without an error. */

import { deepEqual, equal, rejects } from 'node:assert/strict';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { runInNewContext } from 'node:vm';
import { createConnection, createPool } from 'mysql2/promise';
import { type CreateOptions, prepared, Shoal } from '../../embedded/index.ts';

async function scratch(t: TestContext): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-arguments-'));
  t.after(() => rm(directory, { recursive: true }));
  return directory;
}

function warningsOf(t: TestContext): () => string[] {
  const { mock } = t.mock.method(process, 'emitWarning', () => {});
  return () => mock.calls.map((call) => String(call.arguments[0]));
}

test('an embedded database accepts its data directory as a path or as a file URL', async (t) => {
  const path = join(await scratch(t), 'data');
  const first = await Shoal.create(path, { database: 'shop' });
  await first.run('CREATE TABLE item (id INT); INSERT INTO item VALUES (1)');
  await first.close();
  await using second = await Shoal.create(pathToFileURL(path));
  deepEqual((await second.query('SELECT id FROM shop.item')).rows, [{ id: 1 }]);
});

test('an unknown option is an error', async () => {
  for (const name of ['datadir', 'data_dir', 'dbPath', 'storage', 'url', 'timezone', 'constructor'])
    await rejects(Shoal.create({ [name]: 'x' }), { name: 'TypeError', message: /the options are dataDir, / }, name);
  for (const given of [7, ['x'], '', 'idb://x', { dataDir: true }])
    await rejects(Shoal.create(given as CreateOptions), TypeError);
  await using db = await Shoal.create();
  const unknown = { name: 'TypeError', message: /unknown option 'misspelled'/ };
  const options = { misspelled: true } as object;
  await rejects(db.import(Buffer.from('a\n1\n'), options), unknown);
  await rejects(async () => db.changes(options), unknown);
  await rejects(async () => db.faults.next('deadlock', options), unknown);
});

test('memoryBudgetMb limits the memory of statements, and an impossible value is an error', async () => {
  for (const memoryBudgetMb of ['1024', 600.5, Number.NaN, null])
    await rejects(Shoal.create({ memoryBudgetMb } as CreateOptions), TypeError);
  for (const memoryBudgetMb of [0, -1, 511, 2 ** 40]) await rejects(Shoal.create({ memoryBudgetMb }), RangeError);
  await using db = await Shoal.create({ memoryBudgetMb: 512 });
  // The pattern would need 200 MB to be compiled.
  await rejects(db.query("SELECT 'a' REGEXP REPEAT('a', 1000000)"), { errno: 1037 });
});

test('setup functions that differ only in captured variables do not share a cached database', async (t) => {
  const directory = await scratch(t);
  await mkdir(join(directory, 'node_modules'));
  t.mock.method(process, 'cwd', () => directory);
  let runs = 0;
  const withTable = (name: string, options = {}): (() => Promise<Shoal>) =>
    prepared((db) => {
      runs++;
      return db.run(`CREATE TABLE ${name} (a INT)`);
    }, options);
  const tableOf = async (fresh: () => Promise<Shoal>): Promise<unknown> => {
    await using db = await fresh();
    return (await db.query('SHOW TABLES')).rows[0]?.['Tables_in_test'];
  };
  equal(await tableOf(withTable('cat')), 'cat');
  equal(await tableOf(withTable('dog')), 'dog');
  for (const name of ['ant', 'bee']) equal(await tableOf(withTable(name)), name);
  runs = 0;
  for (const key of ['elk', 'fox', 'elk']) equal(await tableOf(withTable(key, { key })), key);
  equal(runs, 2);
});

test('the mysql2 driver and db.query() return the same dates in a named time zone', async (t) => {
  const warnings = warningsOf(t);
  const now = new Date('2030-07-01T00:00:00Z');
  for (const timeZone of ['Asia/Kolkata', 'Pacific/Marquesas', 'Pacific/Chatham']) {
    await using db = await Shoal.create({ timeZone, now: () => now.getTime() });
    const connection = await createConnection(db.mysql2);
    deepEqual((await connection.query('SELECT NOW() AS at, NOW() = ? AS isSame', [now]))[0], [{ at: now, isSame: 1 }]);
    await connection.end();
  }
  equal(warnings().length, 0);
});

test('the mysql2 driver converts dates on both sides of a daylight saving change', async () => {
  await using db = await Shoal.create({ timeZone: 'Pacific/Chatham', now: () => Date.parse('2030-07-01T00:00:00Z') });
  const at = new Date('2030-01-15T00:00:00Z');
  const pool = createPool(db.mysql2);
  await pool.query('CREATE TABLE t (at DATETIME)');
  await pool.query('INSERT INTO t VALUES (?)', [at]);
  await pool.query('INSERT INTO t SET ?', [{ at }]);
  await pool.query('INSERT INTO t VALUES ?', [[[at]]]);
  await pool.execute('INSERT INTO t VALUES (?)', [at]);
  const sql = 'SELECT DISTINCT at, CAST(at AS CHAR) AS local FROM t';
  const expected = [{ at, local: '2030-01-15 13:45:00' }];
  deepEqual((await db.query(sql)).rows, expected);
  for (const [rows] of await Promise.all([pool.query(sql), pool.execute(sql)])) deepEqual(rows, expected);
  await pool.end();
  const named = await createConnection({ ...db.mysql2, namedPlaceholders: true, dateStrings: true });
  deepEqual((await named.query('SELECT MAX(at) AS at FROM t WHERE at = :at', { at }))[0], [
    { at: '2030-01-15 13:45:00' },
  ]);
  await named.end();
});

test('binary query parameters are passed as bytes, and objects that JSON cannot represent are refused', async () => {
  await using db = await Shoal.create();
  const { buffer } = Uint8Array.of(1, 2, 255);
  const values = [buffer, new DataView(buffer, 1), runInNewContext('Uint8Array.of(7)'), {}];
  const { rows } = await db.query('SELECT HEX(?) AS a, HEX(?) AS b, HEX(?) AS c, ? AS d', values);
  deepEqual(rows, [{ a: '0102FF', b: '02FF', c: '07', d: '{}' }]);
  for (const value of [new Map([[1, 2]]), new Set([1]), Promise.resolve(1), /x/, new Blob(['x']), { inner: new Map() }])
    await rejects(db.query('SELECT ?', [value]), { name: 'TypeError', message: /is not a valid SQL/ });
});

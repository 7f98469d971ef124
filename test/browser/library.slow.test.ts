/**
 * The browser build in Chromium. Its substitutes for Node's modules could differ from them, so it must also give the same
 * results as the library for Node on the SQL corpus. The functions that `evaluate` gets run in the page.
 */

import { deepEqual, equal, match } from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, test } from 'node:test';
import * as nodeLibrary from '../../embedded/index.ts';
import { FILES, parseCases } from '../sql/cases/case-file.ts';
import { buildForBrowsers, serveDirectory } from '../support/browser-page.ts';
import { launchChromium } from '../support/chromium.ts';

type Library = typeof nodeLibrary;

const CASES = join(import.meta.dirname, '..', '..', '..', 'test', 'sql', 'cases');

const directory = await mkdtemp(join(tmpdir(), 'shoal-browser-'));
await buildForBrowsers(directory);
// The policy forbids eval and WebAssembly.
const site = await serveDirectory(directory, { 'content-security-policy': "default-src 'self'" });
const browser = await launchChromium();
after(async () => {
  await browser.close();
  await site[Symbol.asyncDispose]();
  await rm(directory, { recursive: true });
});
const page = await browser.newPage({ timezoneId: 'America/St_Johns', locale: 'tr-TR' });
const uncaught: Error[] = [];
page.on('pageerror', (error) => uncaught.push(error));
afterEach(() => deepEqual(uncaught.splice(0), []));
await page.goto(site.url);
const library = await page.evaluateHandle<Library>("import('/browser.mjs')");

test('queries, transactions, resets, forks, change streams and templates work in a browser', async () => {
  const seen = await library.evaluate(async ({ prepared }) => {
    const fresh = prepared((db) =>
      db.run('CREATE TABLE item (id INT PRIMARY KEY, stock INT); INSERT INTO item VALUES (1, 3)'),
    );
    const db = await fresh();
    const changes = db.changes()[Symbol.asyncIterator]();
    const fork = await db.fork();
    await db.transaction((session) => session.sql`UPDATE item SET stock = stock - ${1}`);
    await db.transaction((session) => session.run('DELETE FROM item; SELEC')).catch(() => undefined);
    const change = (await changes.next()).value.after;
    const stock = async (of: typeof db): Promise<unknown> =>
      (await of.query('SELECT stock FROM item')).rows[0]?.['stock'];
    const stocks = [await stock(db), await stock(fork), await stock(await fresh())];
    await db.reset();
    stocks.push(await stock(db));
    await db.close();
    return { change, stocks, globals: ['Buffer', 'process'].filter((name) => name in globalThis) };
  });
  deepEqual(seen, { change: { id: 1, stock: 2 }, stocks: [2, 3, 3, 3], globals: [] });
});

test('a session waits for the lock of another, and errors have a code and a stack', async () => {
  const seen = await library.evaluate(async function lockTwice({ Shoal, SqlError }) {
    const db = await Shoal.create();
    await db.run('CREATE TABLE t (id INT PRIMARY KEY); BEGIN; INSERT INTO t VALUES (1)');
    const waiting = (await db.session()).query('INSERT INTO t VALUES (1)').catch((error) => error);
    await db.run('DO SLEEP(0.02); COMMIT');
    const error = await waiting;
    return [error instanceof SqlError, error.code, error.stack.includes('lockTwice')];
  });
  deepEqual(seen, [true, 'ER_DUP_ENTRY', true]);
});

test('a database snapshot can be transferred between Node and the browser', async () => {
  await using first = await nodeLibrary.Shoal.create();
  await first.run("CREATE TABLE t (name TEXT); INSERT INTO t VALUES ('Grüße')");
  await (await first.snapshot()).save(join(directory, 'seed'));
  const bytes = await library.evaluate(async ({ Shoal, Snapshot }) => {
    const db = await Shoal.create({ from: await Snapshot.fromBytes(await (await fetch('/seed')).arrayBuffer()) });
    await db.query("UPDATE t SET name = CONCAT(name, '😀')");
    return [...(await (await db.snapshot()).toBytes())];
  });
  await using second = await nodeLibrary.Shoal.create({
    from: await nodeLibrary.Snapshot.fromBytes(Uint8Array.from(bytes)),
  });
  deepEqual((await second.query('SELECT name FROM t')).rows, [{ name: 'Grüße😀' }]);
});

test('features that need a disk, a socket or a process fail with an explanation in a browser', async () => {
  const messages = await library.evaluate(async ({ Shoal, Snapshot }) => {
    const db = await Shoal.create();
    await db.run('CREATE TABLE t (id INT); SET GLOBAL local_infile = 1');
    const attempts = [
      () => Shoal.create('data'),
      () => db.listen(),
      async () => db.mysql2,
      async () => (await db.snapshot()).save('file'),
      () => Snapshot.load('file'),
      () => db.query("LOAD DATA LOCAL INFILE 'file' INTO TABLE t"),
      () => db.query('ALTER TABLE t SET TIFLASH REPLICA 1'),
    ];
    const outcomes: string[] = [];
    for (const attempt of attempts) outcomes.push(await attempt().then(() => `succeeded: ${attempt}`, String));
    return outcomes;
  });
  for (const message of messages) match(message, /not available in the browser build|in a browser/);
});

test('the library runs in a web worker', async () => {
  const worker = `import { Shoal } from './browser.mjs';
    postMessage((await (await Shoal.create()).query('SELECT 6 * 7 AS n')).rows[0].n);`;
  await writeFile(join(directory, 'worker.mjs'), worker);
  const start =
    "new Promise((onmessage, onerror) => Object.assign(new Worker('/worker.mjs', { type: 'module' }), { onmessage, onerror }))";
  equal(await page.evaluate(`${start}.then(({ data }) => data)`), 42);
});

/** Returns one line for each statement, with its result or error and its warnings. */
async function outcomesOf({ Shoal }: Library, statements: readonly string[]): Promise<string[]> {
  const db = await Shoal.create({ now: () => 1_700_000_000_000, seed: 1 });
  const asText = (value: unknown): string =>
    JSON.stringify(value, (_, part) => (typeof part === 'bigint' ? `${part}n` : part));
  const outcomes: string[] = [];
  for (const sql of statements) {
    const result = await db.query(sql, [], { rowMode: 'array' }).then(asText, (error) => `${error.code} ${error}`);
    outcomes.push(`${sql} → ${result} ${asText((await db.query('SHOW WARNINGS')).rows)}`);
  }
  await db.close();
  return outcomes;
}

async function assertSameAsInNode(statements: readonly string[]): Promise<readonly string[]> {
  const [actual, expected] = await Promise.all([
    library.evaluate(outcomesOf, statements),
    outcomesOf(nodeLibrary, statements),
  ]);
  const differing = (lines: readonly string[]): unknown =>
    lines.filter((_, i) => actual[i] !== expected[i]).slice(0, 3);
  deepEqual(differing(actual), differing(expected));
  return actual;
}

test('hashes, ciphers, compression, character sets, time zones, accounts and spilling are the same as in Node', async () => {
  await using db = await nodeLibrary.Shoal.create();
  const { rows: charsets } = await db.query<{ Charset: string }>('SHOW CHARACTER SET');
  const text = "'Grüße, 世界, こんにちは, 안녕, мир 😀'";
  const zones = ['Europe/Berlin', 'America/Sao_Paulo', 'Australia/Lord_Howe', 'Asia/Kathmandu'];
  const outcomes = await assertSameAsInNode([
    `SELECT MD5(${text}), SHA1(''), SHA2(${text}, 224), SHA2('a', 256), SHA2('a', 384), SHA2('a', 512), CRC32(${text})`,
    `SELECT COMPRESS(REPEAT(${text}, 99)), UNCOMPRESS(COMPRESS(${text})), UNCOMPRESS(x'05000000789c00'), TO_BASE64(${text})`,
    ...['ecb', 'cbc', 'cfb1', 'cfb8', 'cfb128', 'ofb'].flatMap((mode) => [
      `SET block_encryption_mode = 'aes-192-${mode}', @iv = REPEAT('iv', 8)`,
      `SELECT AES_ENCRYPT(${text}, 'k', @iv), AES_DECRYPT(AES_ENCRYPT(${text}, 'k', @iv), 'k', @iv), AES_DECRYPT('x', 'k', @iv)`,
    ]),
    "SELECT AES_ENCRYPT('a', 'k', @iv, 'hkdf', 'salt', 'info'), AES_ENCRYPT('a', 'k', @iv, 'pbkdf2_hmac', 'salt', 1000)",
    ...charsets.map(
      ({ Charset: name }) => `SELECT HEX(CONVERT(${text} USING ${name})), CONVERT(x'a4a2c3' USING ${name})`,
    ),
    ...zones.map(
      (zone) =>
        `SELECT CONVERT_TZ('2018-11-04 03:30', 'UTC', '${zone}'), CONVERT_TZ('1975-07-01', '${zone}', 'SYSTEM')`,
    ),
    "SELECT 1 / 3, 123456789012345678901234567890.5 * 1.25, FORMAT(1234.5, 2, 'de_DE'), UPPER('i'), LENGTH(RANDOM_BYTES(9))",
    "CREATE USER a IDENTIFIED BY 'x', b IDENTIFIED WITH mysql_native_password BY 'x', c IDENTIFIED WITH sha256_password BY 'x'",
    "SELECT user, authentication_string FROM mysql.user WHERE user IN ('a', 'b', 'c')",
    'SET cte_max_recursion_depth = 100000, sort_buffer_size = 65536, tmp_table_size = 65536',
    'CREATE TABLE big (id INT PRIMARY KEY, note CHAR(64))',
    'INSERT INTO big WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 5000) SELECT i, SHA2(i, 256) FROM n',
    'SELECT SUM(r * id) FROM (SELECT id, ROW_NUMBER() OVER (ORDER BY REPEAT(note, 20)) AS r FROM big) ranked',
    'CREATE INDEX by_note ON big (note)',
    'CHECKSUM TABLE big',
  ]);
  deepEqual(
    outcomes.filter((line) => !line.includes('→ {"rows"')),
    [],
  );
});

for (const name of (await readdir(CASES)).filter((file) => file.endsWith('.test'))) {
  const statements = parseCases(await readFile(join(CASES, name), 'utf8')).map(({ sql }) => sql);
  // A browser has no server files, and the shards of random ids depend on the real time.
  if (statements.some((sql) => sql.includes(FILES) || /AUTO_RANDOM|SHARD_ROW_ID_BITS/i.test(sql))) continue;
  test(`${name} has the same results as in Node`, async () => void (await assertSameAsInNode(statements)));
}

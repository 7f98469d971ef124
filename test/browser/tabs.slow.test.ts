/**
 * Databases in IndexedDB, shared by tabs of Chromium. The tab that opened a database first leads. The scripts are strings
 * that run in a page, where `db` is the open database.
 */

import { deepEqual, equal, match, ok } from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, test } from 'node:test';
import type { Page } from 'playwright-core';
import { buildForBrowsers, serveDirectory } from '../support/browser-page.ts';
import { launchChromiumProfile } from '../support/chromium.ts';

const FAILOVERS = 30;

const directory = await mkdtemp(join(tmpdir(), 'shoal-tabs-'));
await buildForBrowsers(directory);
const site = await serveDirectory(directory, { 'content-security-policy': "default-src 'self'" });
let context = await launchChromiumProfile(join(directory, 'profile'));
const problems: string[] = [];
const tabs = new Set<Page>();
afterEach(async () => {
  for (const tab of tabs) await tab.close();
  tabs.clear();
  deepEqual(problems.splice(0), []);
});
after(async () => {
  await context.close();
  await site[Symbol.asyncDispose]();
  await rm(directory, { recursive: true });
});

/** Runs the body of an async function, and returns its result or a description of its error. */
function run<T = string>(tab: Page, body: string): Promise<T> {
  return tab.evaluate(`(async () => { ${body} })().catch((error) => 'failed: ' + error.code + ' ' + error.message)`);
}

async function newTab(page?: Page): Promise<Page> {
  const tab = page ?? (await context.newPage());
  tabs.add(tab);
  tab.on('pageerror', (error) => problems.push(String(error.stack)));
  tab.on('console', (message) => message.type() === 'warning' && problems.push(message.text()));
  await tab.goto(site.url);
  await run(tab, "Object.assign(globalThis, await import('/browser.mjs'))");
  return tab;
}

async function openTab(name: string, script = '', page?: Page): Promise<Page> {
  const tab = await newTab(page);
  const open = `globalThis.db = await Shoal.create('idb://${name}');
    globalThis.column = async (sql) => (await db.query(sql, [], { rowMode: 'array' })).rows.flat();`;
  equal(await run(tab, `${open} ${script}`), undefined);
  return tab;
}

async function crash(tab: Page): Promise<void> {
  const crashed = tab.waitForEvent('crash');
  // The command gets no response.
  void (await context.newCDPSession(tab)).send('Page.crash').catch(() => undefined);
  await crashed;
  await tab.close();
}

const CREATE = "await db.run('CREATE TABLE t (id INT PRIMARY KEY AUTO_INCREMENT, v LONGBLOB)');";

test('committed data survives a restart of the browser, and uncommitted data does not', async () => {
  await openTab(
    'grüße',
    `${CREATE} await db.run("INSERT INTO t VALUES (1, 'a'); CREATE TABLE gone SELECT 1; DROP TABLE gone");
     await db.run("BEGIN; INSERT INTO t VALUES (2, 'b')")`,
  );
  await context.close();
  context = await launchChromiumProfile(join(directory, 'profile'));
  const tab = await openTab('grüße');
  deepEqual(await run(tab, "return [await column('SELECT id FROM t'), await column('SHOW TABLES')]"), [[1], ['t']]);
});

test('a commit writes the same records, however much is stored', async () => {
  const tab = await openTab('cost', CREATE);
  const measure = `const { put } = IDBObjectStore.prototype;
    const sizes = [];
    IDBObjectStore.prototype.put = function (value, key) {
      sizes.push(value.byteLength);
      return put.call(this, value, key);
    };
    await db.query("INSERT INTO t VALUES (?, 'x')", [globalThis.id = (globalThis.id ?? 0) - 1]);
    IDBObjectStore.prototype.put = put;
    return sizes;`;
  const small = await run(tab, measure);
  await run(tab, "await db.query('INSERT INTO t (v) VALUES ?', [Array(2000).fill(['x'.repeat(1000)])])");
  deepEqual(await run(tab, measure), small);
  equal(small.length, 2);
});

test('a follower gets the same values and errors as the leader', async () => {
  const script = `const describe = (value) => [value?.constructor?.name, typeof value?.readUInt8, String(value), value?.x];
    const values = [new Date(1e12), 2n ** 63n, 10n ** 30n, Uint8Array.of(65), { a: [1] }, 1.5, null, 'é'];
    const sql = "SELECT ?, ?, ?, ?, CAST(? AS JSON), ?, ?, ?, POINT(1, 2), STRING_TO_VECTOR('[1]')";
    const { rows, fields } = await db.query(sql, values, { rowMode: 'array' });
    const error = await db.run('DO 1;\\nSELEC').catch((error) => error);
    const mistake = await db.query('SELECT ?', [1, 2]).catch((error) => error);
    return [rows[0].map(describe), fields, error instanceof SqlError, { ...error }, error.message, mistake instanceof TypeError];`;
  const [leader, follower] = [await openTab('values'), await openTab('values')];
  const expected = await run<{ line?: number }[]>(leader, script);
  deepEqual([expected[2], expected[3]?.line, expected[5]], [true, 2, true]);
  deepEqual(await run(follower, script), expected);
});

test('tabs have their own transactions, and closing a tab releases its locks', async () => {
  const leader = await openTab('locks', `${CREATE} await db.run("INSERT INTO t VALUES (1, 'a'), (2, 'a')")`);
  const overHttp = `let session = null;
    for (const query of ['BEGIN', "UPDATE t SET v = 'b' WHERE id = 2"]) {
      const request = { method: 'POST', headers: { authorization: 'Basic ' + btoa('root:') }, body: JSON.stringify({ query, session }) };
      const response = await (await db.fetch('http://localhost/psdb.v1alpha1.Database/Execute', request)).json();
      if (response.error) throw response.error;
      session = response.session;
    }`;
  const follower = await openTab('locks', `await db.run("BEGIN; UPDATE t SET v = 'b' WHERE id = 1"); ${overHttp}`);
  deepEqual(await run(leader, "return column('SELECT CHAR(ASCII(v) USING ascii) FROM t')"), ['a', 'a']);
  for (const id of [1, 2])
    match(await run(leader, `await db.query('SELECT * FROM t WHERE id = ${id} FOR UPDATE NOWAIT')`), /NOWAIT/);
  await crash(follower);
  equal(await run(leader, `return (await db.query("DELETE FROM t WHERE v = 'a'")).affectedRows`), 2);
});

test('after a failover, nothing of an ended transaction or a lost session runs in silence', async () => {
  const leader = await openTab('failover', CREATE);
  const inTransaction = await openTab('failover', "await db.run('BEGIN; INSERT INTO t VALUES ()')");
  const withSettings = await openTab('failover', `await db.run("SET time_zone = '+09:00'")`);
  const busy = await openTab(
    'failover',
    `globalThis.changes = db.changes()[Symbol.asyncIterator]();
     await db.run('INSERT INTO t (id) VALUES (7)');
     await changes.next();
     globalThis.session = await db.session();
     globalThis.interrupted = db.query('DO SLEEP(600)');
     interrupted.catch(() => {})`,
  );
  await leader.close();
  match(await run(busy, 'await interrupted'), /PROTOCOL_CONNECTION_LOST .*leading tab closed during/);
  match(await run(busy, "await session.query('DO 1')"), /PROTOCOL_CONNECTION_LOST/);
  equal(
    await run(busy, "await db.run('INSERT INTO t (id) VALUES (8)'); return (await changes.next()).value.after.id"),
    8,
  );
  for (const sql of ['INSERT INTO t VALUES ()', 'INSERT INTO t VALUES ()', 'COMMIT'])
    match(await run(inTransaction, `await db.query('${sql}')`), /until ROLLBACK/);
  deepEqual(await run(inTransaction, "await db.query('ROLLBACK'); return column('SELECT id FROM t')"), [7, 8]);
  match(await run(withSettings, "await db.query('DO 1')"), /variables/);
  deepEqual(await run(withSettings, "return column('SELECT @@time_zone')"), ['SYSTEM']);
});

test('LAST_INSERT_ID() and SET TRANSACTION survive a failover', async () => {
  const leader = await openTab('portable', CREATE);
  const follower = await openTab('portable', "await db.run('INSERT INTO t VALUES (); SET TRANSACTION READ ONLY')");
  await run(follower, 'globalThis.session = await db.session()');
  await leader.close();
  match(await run(follower, "await session.query('DO SLEEP(600)')"), /PROTOCOL_CONNECTION_LOST/);
  match(await run(follower, "await db.query('DELETE FROM t')"), /READ ONLY/);
  deepEqual(await run(follower, "return column('SELECT LAST_INSERT_ID()')"), [1]);
});

test('a deleted database is served by no tab, and the next tab starts a new one', async () => {
  const watch = `globalThis.failure = (async () => { for await (const _ of db.live('TABLE t')); })().catch((error) => error.message);
    globalThis.changes = db.changes()[Symbol.asyncIterator]();
    globalThis.end = changes.next().catch((error) => error.message);`;
  const open = [await openTab('logout', `${CREATE} await db.run('INSERT INTO t VALUES ()'); ${watch}`)];
  open.push(await openTab('logout', watch), await openTab('logout', watch));
  await run(
    await newTab(),
    "await new Promise((onsuccess) => Object.assign(indexedDB.deleteDatabase('shoal/logout'), { onsuccess }))",
  );
  for (const tab of open)
    for (const script of ['return failure', 'return end', "await db.query('TABLE t')"])
      match(await run(tab, script), /the database was deleted/);
  const next = await openTab('logout', CREATE);
  deepEqual(await run(next, "return column('SELECT COUNT(*) FROM t')"), [0]);
});

/** Opens a tab whose clock is some days ahead. */
async function openLater(name: string, days: number): Promise<Page> {
  const tab = await context.newPage();
  await tab.addInitScript(`{ const { now } = Date; Date.now = () => now() + ${days} * 86400e3; }`);
  return openTab(name, '', tab);
}

const SAVE = "await db.query('REPLACE INTO t VALUES (1, ?)', [crypto.getRandomValues(new Uint8Array(60000))]);";

/** Waits until IndexedDB has at most `count` values of the size that SAVE writes. */
async function untilCollected(tab: Page, name: string, count: number): Promise<void> {
  const script = `const resultOf = (request) => new Promise((done) => (request.onsuccess = () => done(request.result)));
    const stored = await resultOf(indexedDB.open('shoal/${name}'));
    for (const end = performance.now() + 20000; performance.now() < end; ) {
      const values = await resultOf(stored.transaction('pairs').objectStore('pairs').getAll());
      if (values.filter(({ byteLength }) => byteLength >= 60000).length <= ${count}) return stored.close();
    }
    return 'the old versions remain'`;
  equal(await run(tab, script), undefined);
}

test('a short visit collects the garbage of earlier ones', async () => {
  await (await openTab('visits', `${CREATE} ${SAVE.repeat(3)}`)).close();
  await untilCollected(await openLater('visits', 1), 'visits', 1);
});

/** Each deletion makes room for a small write, and each refused write leaves garbage. */
const REFUSALS_AND_DELETIONS = `for (let id = 1; id <= 40; id++) {
  await db.query('DELETE FROM t WHERE id = ?', [id]);
  for (let attempt = 0; attempt < 3; attempt++) await db.query('INSERT INTO t VALUES ()').catch(() => {});
}`;

for (const [name, fill, free] of [
  ['versions', SAVE, ''],
  ['delete', SAVE, "await db.transaction((it) => it.query('DELETE FROM t'))"],
  ['truncate', SAVE.replace('(1,', '(NULL,'), "await db.query('TRUNCATE t')"],
  ['after-refusals', SAVE.replace('(1,', '(NULL,'), `${REFUSALS_AND_DELETIONS} await db.query('TRUNCATE t')`],
  ['drop', SAVE.replace('(1,', '(NULL,'), "await db.run('DROP TABLE t')"],
  ['reset', SAVE.replace('(1,', '(NULL,'), 'await db.reset(empty)'],
] as const)
  test(`a full quota can be freed: ${name}`, async () => {
    await context.close();
    context = await launchChromiumProfile(join(directory, `full-${name}`));
    const devtools = await context.newCDPSession(await newTab());
    await devtools.send('Storage.overrideQuotaForOrigin', { origin: new URL(site.url).origin, quotaSize: 3e6 });
    const tab = await openTab('full', `${CREATE} globalThis.empty = await db.snapshot()`);
    for (let attempt = 0; attempt < 5; attempt++) match(await run(tab, `for (;;) ${fill}`), /ER_DISK_FULL/);
    equal(await run(tab, free), undefined);
    await tab.close();
    const later = await openLater('full', 1);
    await untilCollected(later, 'full', 1);
    equal(await run(later, `${CREATE.replace('TABLE', 'TABLE IF NOT EXISTS')} ${SAVE.repeat(10)}`), undefined);
    await devtools.send('Storage.overrideQuotaForOrigin', { origin: new URL(site.url).origin });
  });

test('opening a stored database asks for persistent storage, and does not wait for the decision', async () => {
  const script = `let requests = 0;
    navigator.storage.persist = () => new Promise(() => requests++);
    await (await Shoal.create()).close();
    const inMemory = requests;
    await (await Shoal.create('idb://persistent')).close();
    return [inMemory, requests]`;
  deepEqual(await run(await newTab(), script), [0, 1]);
});

test('a tab learns when the leader does not respond, and when it does again', async () => {
  const leader = await context.newCDPSession(await openTab('paused'));
  const tab = await newTab();
  await leader.send('Debugger.enable');
  await leader.send('Debugger.pause');
  const open = `return new Promise((resolve) => {
    globalThis.report = resolve;
    Shoal.create('idb://paused', { onLeaderWait: (isWaiting) => report(isWaiting) });
  })`;
  equal(await run(tab, open), true);
  await run(tab, 'globalThis.next = new Promise((resolve) => (report = resolve))');
  await leader.send('Debugger.disable');
  equal(await run(tab, 'return next'), false);
});

test('a follower can take a snapshot, fork and reset, and a new database starts from a snapshot', async () => {
  const leader = await openTab('copies', `${CREATE} await db.run('INSERT INTO t VALUES ()')`);
  const follower = await openTab('copies');
  const counts = await run(
    follower,
    `const count = async (of) => (await of.query('SELECT COUNT(*) AS n FROM t')).rows[0].n;
     const from = await db.snapshot();
     await db.run('INSERT INTO t VALUES ()');
     const fork = await db.fork();
     const existing = await count(await Shoal.create('idb://copies', { from }));
     await (await Shoal.create('idb://seeded', { from })).close();
     await db.reset(from);
     return [await count(fork), existing, await count(await Shoal.create('idb://seeded')), await count(db)]`,
  );
  deepEqual(counts, [2, 2, 1, 1]);
  deepEqual(await run(leader, "const ids = await column('SELECT id FROM t'); await db.close(); return ids"), [1]);
  deepEqual(await run(follower, "return (await (await db.session()).query('SELECT id FROM t')).rows"), [{ id: 1 }]);
});

test('a full quota fails the commit, loses nothing, and leaves the database readable', async () => {
  const tab = await openTab('quota', `${CREATE} await db.run('INSERT INTO t VALUES ()')`);
  const [devtools, origin] = [await context.newCDPSession(await newTab()), new URL(site.url).origin];
  await devtools.send('Storage.overrideQuotaForOrigin', { origin, quotaSize: 1 });
  // Chromium remembers the free space of its last check, so only a large write is sure to notice.
  const fill =
    "for (;;) await db.query('INSERT INTO t (v) VALUES (?)', [crypto.getRandomValues(new Uint8Array(60000))])";
  match(await run(tab, fill), /ER_DISK_FULL .*storage quota/);
  const stored = await run(tab, "return column('SELECT id FROM t')");
  await tab.close();
  const reopened = await openTab('quota');
  deepEqual(await run(reopened, "return column('SELECT id FROM t')"), stored);
  await devtools.send('Storage.overrideQuotaForOrigin', { origin });
  equal(await run(reopened, "return (await db.query('INSERT INTO t VALUES ()')).affectedRows"), 1);
});

test('unavailable storage, newer data, a deleted database and other settings are errors that name the cause', async () => {
  const tab = await openTab('refusals', CREATE);
  const attempts = [
    ["await Shoal.create('idb://refusals', { timeZone: 'Asia/Tokyo' })", /SHOAL_TAB_MISMATCH .*time zone UTC/],
    ["await Shoal.create('idb://')", /name of the database/],
    ["await Shoal.create('idb://a', { seed: 1 })", /cannot be used with idb/],
    ['db.faults', /db.faults/],
    [
      `(await new Promise((onsuccess) => Object.assign(indexedDB.open('shoal/newer', 99), { onsuccess }))).target.result.close();
       await Shoal.create('idb://newer')`,
      /SHOAL_NEWER_VERSION .*newer version of Shoal/,
    ],
    [
      `await new Promise((onsuccess) => Object.assign(indexedDB.deleteDatabase('shoal/refusals'), { onsuccess }));
       await db.query('INSERT INTO t (id) VALUES (1)')`,
      /IndexedDB: the database was deleted/,
    ],
    [
      "Object.defineProperty(globalThis, 'indexedDB', { value: undefined }); await Shoal.create('idb://a')",
      /SHOAL_STORAGE_UNAVAILABLE .*IndexedDB/,
    ],
    [
      "Object.defineProperty(navigator, 'locks', { value: undefined }); await Shoal.create('idb://a')",
      /SHOAL_STORAGE_UNAVAILABLE .*HTTPS/,
    ],
  ] as const;
  for (const [script, reason] of attempts) match(await run(tab, script), reason);
});

test('a web worker shares the database with the page', async () => {
  const worker = `import { Shoal } from './browser.mjs';
    await (await Shoal.create('idb://worker')).query('INSERT INTO t (id) VALUES (42)');`;
  await writeFile(join(directory, 'worker.mjs'), worker);
  const tab = await openTab('worker', `${CREATE} globalThis.worker = new Worker('/worker.mjs', { type: 'module' })`);
  equal(await run(tab, "for await (const { rows } of db.live('SELECT id FROM t')) if (rows[0]) return rows[0].id"), 42);
});

/** Writes single rows, and pairs of rows in transactions, until `stop` is called. */
const WRITER = `
  globalThis.queries = ['SELECT COUNT(*), MAX(id) FROM w', 'SELECT * FROM totals ORDER BY tab'];
  globalThis.lives = queries.map((sql) => db.live(sql));
  for (const live of lives)
    live.subscribe(({ error, rows }) => {
      if (error) throw error;
      if (rows.some(({ balance }) => Number(balance ?? 0) !== 0)) throw new Error('half of a transaction is visible');
    });
  let isStopped = false;
  const writing = (async () => {
    for (let n = 0; !isStopped; n++) {
      const id = tab * 1e6 + 2 * n;
      const insert = (on, id, amount) => on.query('INSERT INTO w VALUES (?, ?, ?)', [id, tab, amount]);
      try {
        if (n % 2 === 0) await insert(db, id, 0);
        else await db.transaction((session) => insert(session, id, 1).then(() => insert(session, id + 1, -1)));
        await acknowledge(id);
      } catch (error) {
        if (error.code !== 'PROTOCOL_CONNECTION_LOST') throw error;
      }
    }
  })();
  globalThis.stop = () => ((isStopped = true), writing);`;

test(`three tabs write while the leader closes or crashes ${FAILOVERS} times, and no acknowledged row is lost`, async (t) => {
  const acknowledged = new Set<number>();
  let onAcknowledged = (_id: number): void => {};
  await context.exposeFunction('acknowledge', (id: number) => {
    acknowledged.add(id);
    onAcknowledged(id);
  });
  const schema = `await db.run(\`CREATE TABLE w (id BIGINT PRIMARY KEY, tab INT, amount INT, KEY (tab));
    CREATE VIEW totals AS SELECT tab, COUNT(*) AS n, SUM(amount) AS balance FROM w GROUP BY tab\`);`;
  const writers: { number: number; tab: Page }[] = [];
  for (let number = 0; number < FAILOVERS + 3; number++) {
    if (number >= 3) {
      const { tab } = writers.shift()!;
      await (number % 2 === 0 ? tab.close() : crash(tab));
    }
    writers.push({
      number,
      tab: await openTab('chaos', `${number === 0 ? schema : ''} const tab = ${number}; ${WRITER}`),
    });
    const silent = new Set(writers.map((writer) => writer.number));
    await new Promise<void>((resolve) => {
      onAcknowledged = (id) => silent.delete(Math.floor(id / 1e6)) && silent.size === 0 && resolve();
    });
  }
  for (const { tab } of writers) equal(await run(tab, 'await stop()'), undefined);
  const untilCurrent = `for (const [at, live] of lives.entries()) {
      const fresh = JSON.stringify((await db.query(queries[at])).rows);
      for await (const { rows } of live) if (JSON.stringify(rows) === fresh) break;
    }`;
  for (const { tab } of writers) equal(await run(tab, untilCurrent), undefined);
  for (const { tab } of writers.splice(0)) await crash(tab);
  const last = await openTab('chaos');
  const stored = new Set(await run<number[]>(last, "return column('SELECT id FROM w')"));
  deepEqual(
    [...acknowledged].filter((id) => !stored.has(id)),
    [],
  );
  deepEqual(await run(last, "await db.run('ADMIN CHECK TABLE w'); return column('SELECT SUM(amount) FROM w')"), ['0']);
  ok(acknowledged.size > 3 * FAILOVERS);
  t.diagnostic(`${acknowledged.size} acknowledged commits, ${stored.size} rows`);
});

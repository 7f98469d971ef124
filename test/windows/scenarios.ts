/** What a user does with the package on Windows. It runs there, in a project that has the package installed. */

import { deepEqual, equal, match, ok, rejects } from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, existsSync, mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import { type TestContext, test as unlimitedTest } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { type Connection, createConnection } from 'mysql2/promise';
import type * as Library from '../../embedded/index.ts';
import { startNodes } from '../support/node-cluster.ts';
import { type ServerProcess, startServer } from '../support/server-process.ts';

equal(process.platform, 'win32');
const { Shoal, Snapshot, prepared }: typeof Library = createRequire(resolve('package.json'))('shoal');
const checkout = resolve('node_modules', 'shoal');
const repository = join(import.meta.dirname, '..', '..', '..');

const ITEMS =
  "CREATE TABLE item (id INT PRIMARY KEY AUTO_INCREMENT, name TEXT); INSERT INTO item (name) VALUES ('tea'), ('süß')";
const NAMES = 'SELECT name FROM item ORDER BY id';

const LIMIT_MS = 600_000;

function test(name: string, run: (t: TestContext) => Promise<void>): void {
  void unlimitedTest(name, { timeout: LIMIT_MS }, run);
}

/** Runs the installed command through cmd.exe. Wine's cmd.exe cannot run the `shoal.cmd` that npm makes. */
async function shoal(line: string, input = ''): Promise<string> {
  const running = promisify(execFile)(`node node_modules\\shoal\\dist\\cli\\shoal.cjs ${line}`, { shell: true });
  running.child.stdin?.end(input);
  return (await running).stdout;
}

async function serve(t: TestContext, name: string, ...extraArguments: string[]): Promise<ServerProcess> {
  const server = await startServer({ checkout, dataDirectory: resolve(name), extraArguments });
  t.after(() => server.kill());
  return server;
}

/** Windows does not reveal a client's user, so root needs the password in the server's directory. */
async function connect(
  t: TestContext,
  directory: string,
  address: { port: number } | { socketPath: string },
): Promise<Connection> {
  const password = readFileSync(join(directory, 'root-password'), 'utf8').trim();
  const connection = await createConnection({
    host: '127.0.0.1',
    user: 'root',
    password,
    multipleStatements: true,
    ...address,
  });
  connection.on('error', () => undefined);
  t.after(() => connection.destroy());
  await connection.query('CREATE DATABASE IF NOT EXISTS shop; USE shop');
  return connection;
}

async function column(on: Connection | Library.Shoal, sql: string): Promise<unknown[]> {
  const rows = on instanceof Shoal ? (await on.query(sql)).rows : [(await on.query(sql))[0]].flat();
  return rows.flatMap(Object.values);
}

async function until(isDone: () => Promise<boolean> | boolean): Promise<void> {
  for (const endMs = performance.now() + LIMIT_MS / 4; !(await isDone()); await delay(100))
    ok(performance.now() < endMs, `this never held: ${isDone}`);
}

async function readsColumnarReplica(on: Connection | Library.Shoal): Promise<void> {
  await column(on, 'ALTER TABLE item SET TIFLASH REPLICA 1');
  await until(async () => (await column(on, 'SELECT available FROM information_schema.tiflash_replica'))[0] === 1);
  deepEqual(await column(on, 'SELECT /*+ READ_FROM_STORAGE(TIFLASH[item]) */ MAX(id) FROM item'), [2]);
}

test('the library in memory, with a snapshot file, an import and a cached setup', async () => {
  await using db = await Shoal.create();
  await db.run(ITEMS);
  await (await db.snapshot()).save(resolve('items.snapshot'));
  await using copy = await Shoal.create({ from: await Snapshot.load('items.snapshot') });
  deepEqual(await column(copy, NAMES), ['tea', 'süß']);
  mkdirSync('setup');
  writeFileSync('setup\\prices.csv', 'id,price\r\n1,3\r\n');
  const fresh = prepared((it) => it.import(resolve('setup\\prices.csv')), { files: [resolve('setup\\*.csv')] });
  deepEqual(await column(await fresh(), 'TABLE prices'), [1, 3]);
});

test('the library on disk, which is locked, reset and opened again', async () => {
  const db = await Shoal.create(resolve('library'));
  await db.run(ITEMS);
  const before = await db.snapshot();
  await db.run('DELETE FROM item');
  await db.reset(before);
  await readsColumnarReplica(db);
  await rejects(Shoal.create('LIBRARY'), /in use/);
  await rejects(shoal('start --data-dir library --sql-port 0 --status-port 0'), /in use by another process/);
  await rejects(db.listen('shoal.sock'), /named pipe/);
  await db.close();
  await using again = await Shoal.create('library');
  deepEqual(await column(again, NAMES), ['tea', 'süß']);
});

test('a file is replaced although a reader has it open for a moment', async () => {
  await using db = await Shoal.create();
  const snapshot = await db.snapshot();
  const reader = openSync('open.snapshot', 'w+');
  await Promise.all([snapshot.save('open.snapshot'), delay(1000).then(() => closeSync(reader))]);
  await Snapshot.load('open.snapshot');
});

test('shoal start, the shell, an import, an export, a backup and its restore', async (t) => {
  const [source, target] = [await serve(t, 'source'), await serve(t, 'target')];
  const login = `-P ${source.sqlPort} --data-dir source`;
  await shoal(`shell ${login}`, `CREATE DATABASE shop;\r\nUSE shop;\r\n${ITEMS};\r\n`);
  writeFileSync('orders.csv', '\ufeffid,note\r\n1,"two\r\nlines"\r\n2,grün\r\n');
  await shoal(`import "${resolve('orders.csv')}" ${login} -D shop`);
  await shoal(`export item "${resolve('item.csv')}" ${login} -D shop`);
  match(readFileSync('item.csv', 'utf8'), /2,süß/);
  await shoal(`backup "${resolve('backups')}" ${login}`);
  const connection = await connect(t, 'source', { port: source.sqlPort });
  await connection.query("INSERT INTO item (name) VALUES ('jam')");
  await connection.query('BACKUP DATABASE * TO ?', [`local:///${resolve('backups').replaceAll('\\', '/')}`]);
  await shoal('verify backups');
  await shoal(`restore backups -P ${target.sqlPort} --data-dir target`);
  const restored = await shoal(
    `shell -P ${target.sqlPort} --data-dir target -D shop -e "${NAMES}; SELECT note FROM orders WHERE id = 2"`,
  );
  match(restored, /tea\s+süß\s+jam[\s\S]*grün/);
});

test('a named pipe, the helper process, a columnar replica, and files and logs with drive letters', async (t) => {
  const socketPath = `\\\\.\\pipe\\shoal-${process.pid}`;
  mkdirSync('files');
  await serve(t, 'features', '--socket', socketPath, '--secure-file-priv', resolve('files'));
  const connection = await connect(t, 'features', { socketPath });
  await connection.query(`${ITEMS}; SELECT BENCHMARK(1000, 1)`);
  await readsColumnarReplica(connection);
  await connection.query('SELECT * FROM item INTO OUTFILE ?', [resolve('FILES\\item.txt')]);
  await rejects(connection.query('SELECT 1 INTO OUTFILE ?', [resolve('files\\..\\item.txt')]), { errno: 1290 });
  await rejects(connection.query('LOAD DATA INFILE ? INTO TABLE item', [resolve('files\\missing')]), /errno 2 /);
  const log = resolve('files\\logs\\general.log');
  await connection.query('SET GLOBAL general_log_file = ?, GLOBAL general_log = ON', [log]);
  await connection.query("DO 'logged'");
  await until(() => existsSync(log) && readFileSync(log, 'utf8').includes('logged'));
  await rejects(connection.query('SET GLOBAL general_log_file = ?', [resolve('general.log')]));
});

test('a killed server restarts with every acknowledged row, also if its process id is in use again', async (t) => {
  let acknowledged = 0;
  for (let round = 0; round < 3; round++) {
    const server = await serve(t, 'killed');
    const connection = await connect(t, 'killed', { port: server.sqlPort });
    await connection.query('CREATE TABLE IF NOT EXISTS t (id INT PRIMARY KEY, pad LONGBLOB); ADMIN CHECK TABLE t');
    deepEqual(await column(connection, `SELECT COUNT(*) FROM t WHERE id <= ${acknowledged}`), [acknowledged]);
    // The rows are large enough for LevelDB to write and compact tables.
    const write = async (): Promise<void> => {
      await connection.query('REPLACE INTO t VALUES (?, REPEAT(RANDOM_BYTES(1000), 200))', [acknowledged + 1]);
      acknowledged++;
    };
    for (let count = 0; count < 150; count++) await write();
    // The last write is not awaited, because Wine sometimes keeps the sockets of a killed process open.
    write().catch(() => undefined);
    await server.kill();
    connection.destroy();
    const lock = join(server.dataDirectory, 'LOCK');
    writeFileSync(lock, readFileSync(lock, 'utf8').replace(/^\d+/, `${process.pid}`));
  }
});

test('three nodes form a cluster', async (t) => {
  const cluster = await startNodes(3, { checkout, environment: { SHOAL_RAFT_ELECTION_TIMEOUT_MS: '5000' } });
  t.after(() => cluster.stop());
  const [first, , last] = cluster.nodes;
  ok(first !== undefined && last !== undefined);
  await (await connect(t, first.directory, { port: first.sqlPort })).query(ITEMS);
  deepEqual(await column(await connect(t, last.directory, { port: last.sqlPort }), NAMES), ['tea', 'süß']);
});

test('npm start in a built checkout', async (t) => {
  const line = `npm start -- --json --data-dir "${resolve('from-checkout')}" --sql-port 0 --status-port 0`;
  const npm = spawn(line, { cwd: repository, shell: true, stdio: ['ignore', 'pipe', 'inherit'] });
  const exited = once(npm, 'exit');
  let sql: { readonly port: number; readonly pid: number } | undefined;
  for await (const text of createInterface({ input: npm.stdout })) {
    if (text.includes('"role":"sql"')) sql = JSON.parse(text);
    if (text.includes('"ready"')) break;
  }
  ok(sql !== undefined);
  deepEqual(await column(await connect(t, 'from-checkout', { port: sql.port }), 'SELECT 1'), [1]);
  process.kill(sql.pid);
  await exited;
});

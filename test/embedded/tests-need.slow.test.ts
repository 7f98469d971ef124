/** Tests the embedded features for application tests: a frozen clock, seeded randomness and injected failures. */

import { deepEqual, equal, match, notEqual, rejects } from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { createPool } from 'mysql2/promise';
import { Shoal } from '../../embedded/index.ts';

const LIBRARY = join(import.meta.dirname, '..', '..', 'embedded', 'index.js');

/** Runs a program in a child process and returns its output once it exits. */
async function run(program: string, directory = tmpdir()): Promise<string> {
  const text = `import { Shoal, prepared } from ${JSON.stringify(LIBRARY)};\n${program}`;
  const child = spawn(process.execPath, ['--input-type=module', '--eval', text], { cwd: directory });
  let output = '';
  child.stdout.on('data', (chunk) => (output += chunk));
  child.stderr.on('data', (chunk) => (output += chunk));
  await once(child, 'close');
  return output;
}

test('under fake timers, NOW() and DEFAULT CURRENT_TIMESTAMP use the fake time, and statements do not hang', async (context) => {
  const db = await Shoal.create();
  await db.run('CREATE TABLE visit (id INT PRIMARY KEY, at DATETIME(3) DEFAULT CURRENT_TIMESTAMP(3))');
  context.mock.timers.enable({
    apis: ['Date', 'setTimeout', 'setInterval', 'setImmediate'],
    now: Date.parse('2030-01-01'),
  });
  await db.query('INSERT INTO visit (id) VALUES (1)');
  context.mock.timers.setTime(Date.parse('2020-02-02T10:00:00.5Z'));
  await db.query('INSERT INTO visit (id) VALUES (2)');
  const { rows } = await db.query('SELECT at, at = NOW(3) AS now FROM visit ORDER BY id');
  deepEqual(rows, [
    { at: new Date('2030-01-01'), now: 0 },
    { at: new Date('2020-02-02T10:00:00.5Z'), now: 1 },
  ]);
  equal((await db.query('SELECT SLEEP(0.01) AS s')).rows[0]?.['s'], 0);
  const fork = await db.fork();
  equal((await fork.query('SELECT COUNT(*) AS n FROM visit')).rows[0]?.['n'], 2);
  await fork.close();
  await db.close();
});

test('a loop of statements yields to the event loop', async () => {
  await using db = await Shoal.create();
  await db.run('CREATE TABLE job (id INT PRIMARY KEY, done BOOL); INSERT INTO job VALUES (1, FALSE)');
  const worker = createPool(db.mysql2);
  setTimeout(() => void worker.query('UPDATE job SET done = TRUE'), 5);
  for (let isDone = false; !isDone;) {
    isDone = (await db.query('SELECT * FROM job WHERE done')).rows.length > 0;
    await db.query('INSERT INTO job (id) SELECT MAX(id) + 1 FROM job');
  }
  await worker.end();
});

test('the same seed gives the same results of RAND() and RANDOM_BYTES()', async () => {
  const draw = async (seed: number) => {
    await using db = await Shoal.create({ seed });
    return (await db.query('SELECT RAND() AS r, RAND() AS s, UUID_SHORT() > 0 AS u, HEX(RANDOM_BYTES(4)) AS b')).rows;
  };
  deepEqual(await draw(7), await draw(7));
  notEqual(JSON.stringify(await draw(7)), JSON.stringify(await draw(8)));
});

test('an injected deadlock rolls back the transaction, and a lock wait timeout only the statement', async () => {
  await using db = await Shoal.create();
  await db.run('CREATE TABLE item (id INT PRIMARY KEY)');
  const pool = createPool(db.mysql2);
  const connection = await pool.getConnection();
  await connection.beginTransaction();
  await connection.query('INSERT INTO item VALUES (1)');
  db.faults.next('lock-wait-timeout', { on: /VALUES \(2\)/ });
  await rejects(connection.query('INSERT INTO item VALUES (2)'), { code: 'ER_LOCK_WAIT_TIMEOUT', errno: 1205 });
  await connection.query('INSERT INTO item VALUES (3)');
  db.faults.next('deadlock', { on: /commit/i });
  await rejects(connection.commit(), { code: 'ER_LOCK_DEADLOCK', errno: 1213 });
  deepEqual((await db.query('SELECT * FROM item')).rows, []);
  await connection.execute('INSERT INTO item VALUES (?)', [4]);
  equal((await db.query('SELECT * FROM item')).rows.length, 1);
  await pool.end();
});

test('an injected connection loss discards the write, and a lost response leaves it committed', async () => {
  await using db = await Shoal.create();
  await db.run('CREATE TABLE item (id INT PRIMARY KEY)');
  const pool = createPool(db.mysql2);
  db.faults.next('connection-lost');
  await rejects(pool.query('INSERT INTO item VALUES (1)'), { code: 'PROTOCOL_CONNECTION_LOST' });
  db.faults.next('answer-lost');
  await rejects(pool.query('INSERT INTO item VALUES (2)'), { code: 'PROTOCOL_CONNECTION_LOST' });
  db.faults.next('connection-lost');
  await rejects(db.query('INSERT INTO item VALUES (3)'), { code: 'PROTOCOL_CONNECTION_LOST' });
  deepEqual((await db.query('SELECT * FROM item')).rows, [{ id: 2 }]);
  await pool.end();
});

test('an injected disk delay slows down a commit', async () => {
  await using db = await Shoal.create();
  await db.run('CREATE TABLE item (id INT PRIMARY KEY)');
  db.faults.slowDisk(60);
  const startedMs = performance.now();
  await db.query('INSERT INTO item VALUES (1)');
  equal(performance.now() - startedMs >= 59, true);
});

test('open databases, pools and listeners do not keep the process alive', async () => {
  const output = await run(`
    import { createRequire } from 'node:module';
    const db = await Shoal.create();
    const pool = createRequire(${JSON.stringify(import.meta.filename)})('mysql2/promise').createPool(db.mysql2);
    await db.listen();
    await db.session().then((session) => session.query('SELECT GET_LOCK("x", 1)'));
    console.log((await pool.query('SELECT SLEEP(0.2) AS slept'))[0]);
  `);
  equal(output, '[ { slept: 0 } ]\n');
});

test('a cached database setup runs once for four test workers, and again when an input file changes', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-prepared-'));
  await writeFile(join(directory, 'package.json'), '{}');
  await rm(join(directory, 'node_modules'), { recursive: true, force: true });
  const worker = `
    import { readFile, mkdir } from 'node:fs/promises';
    await mkdir('node_modules', { recursive: true });
    const fresh = prepared(async (db) => { console.log('prepares'); await db.run(await readFile('a.sql', 'utf8')) }, { files: ['*.sql'] });
    const [one, other] = await Promise.all([fresh(), fresh()]);
    await one.run('DROP TABLE item');
    console.log((await other.query('SELECT * FROM item')).rows.length);
  `;
  await writeFile(join(directory, 'a.sql'), 'CREATE TABLE item (id INT); INSERT INTO item VALUES (1), (2)');
  const together = await Promise.all([1, 2, 3, 4].map(() => run(worker, directory)));
  deepEqual(together.join('').split('\n').sort(), ['', '2', '2', '2', '2', 'prepares']);
  await writeFile(join(directory, 'a.sql'), 'CREATE TABLE item (id INT)');
  match(await run(worker, directory), /prepares\n0\n/);
  await rm(directory, { recursive: true });
});

/** Tests statements that access server-side files: allowed locations, required privileges, and KILL during file I/O. */

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdir, mkdtemp, readFile, realpath, rm, stat, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, sep } from 'node:path';
import { Readable } from 'node:stream';
import { after, before, test } from 'node:test';
import type { Connection, ResultSetHeader } from 'mysql2/promise';
import { pause, realEnv, realOutsideFiles } from '../../../base/index.ts';
import { type SqlServer, startSqlServer } from './sql-server.ts';

let outside: string;
let folder: string;
let server: SqlServer;
let connection: Connection;

async function serverWith(variables: Readonly<Record<string, string | null>>): Promise<SqlServer> {
  return startSqlServer(undefined, { variables, outsideFiles: realOutsideFiles });
}

before(async () => {
  outside = await realpath(await mkdtemp(join(tmpdir(), 'shoal-files-')));
  folder = join(outside, 'in');
  await mkdir(folder);
  await writeFile(join(outside, 'secret'), '1\n');
  server = await serverWith({ secure_file_priv: `${folder}${sep}` });
  connection = await server.connect({ rowsAsArray: true, multipleStatements: true });
  await connection.query('CREATE DATABASE db; USE db; CREATE TABLE t (a INT)');
});

after(async () => {
  await server.close();
  await rm(outside, { recursive: true });
});

async function value(sql: string, from = connection): Promise<unknown> {
  const [rows] = await from.query(sql);
  return (rows as unknown[][])[0]?.[0];
}

test('secure_file_priv is checked after symbolic links are resolved', async () => {
  await symlink(join(outside, 'secret'), join(folder, 'out'));
  await symlink(outside, join(folder, 'up'));
  for (const name of ['out', 'up/secret', '../secret', '../in-beside', 'up/new']) {
    const path = join(folder, '.') + sep + name;
    await assert.rejects(connection.query(`LOAD DATA INFILE '${path}' INTO TABLE t`), { errno: 1290 }, name);
    await assert.rejects(connection.query(`SELECT 1 INTO OUTFILE '${path}'`), { errno: 1290 }, name);
    assert.equal(await value(`SELECT LOAD_FILE('${path}')`), null, name);
  }
  await symlink(folder, join(outside, 'into'));
  await connection.query(`SELECT 5 INTO OUTFILE '${join(outside, 'into', 'five')}'`);
  assert.equal(await readFile(join(folder, 'five'), 'utf8'), '5\n');
});

test('without the FILE privilege, server files can be neither read nor written', async () => {
  await writeFile(join(folder, 'one'), '1\n');
  await connection.query("CREATE USER reader IDENTIFIED BY 'p'; GRANT SELECT, INSERT ON db.* TO reader");
  const reader = await server.connect({ user: 'reader', password: 'p', database: 'db', rowsAsArray: true });
  const path = join(folder, 'one');
  await assert.rejects(reader.query(`LOAD DATA INFILE '${path}' INTO TABLE t`), { errno: 1045 });
  await assert.rejects(reader.query(`LOAD XML INFILE '${path}' INTO TABLE t`), { errno: 1045 });
  await assert.rejects(reader.query("SELECT 1 INTO OUTFILE '/x'"), { errno: 1227 });
  assert.equal(await value(`SELECT LOAD_FILE('${path}')`, reader), null);
  assert.equal(String(await value(`SELECT LOAD_FILE('${path}')`)), '1\n');
});

test('secure_file_priv allows no path when it is NULL, and every path when it is empty', async () => {
  const none = await serverWith({ secure_file_priv: null });
  const all = await serverWith({ secure_file_priv: '', datadir: `${outside}${sep}` });
  try {
    const closed = await none.connect({ rowsAsArray: true });
    assert.equal(await value('SELECT @@secure_file_priv', closed), null);
    await assert.rejects(closed.query(`SELECT 1 INTO OUTFILE '${join(folder, 'n')}'`), { errno: 1290 });
    assert.equal(await value(`SELECT LOAD_FILE('${join(outside, 'secret')}')`, closed), null);
    const open = await all.connect({ rowsAsArray: true });
    assert.equal(await value('SELECT @@secure_file_priv', open), '');
    // Names that are not absolute are those of the data directory.
    assert.equal(String(await value("SELECT LOAD_FILE('secret')", open)), '1\n');
    await open.query("SELECT 1 INTO OUTFILE 'in/relative'");
    assert.equal(await readFile(join(folder, 'relative'), 'utf8'), '1\n');
    await assert.rejects(open.query("SELECT 1 INTO OUTFILE 'none/x'"), { errno: 1 });
  } finally {
    await none.close();
    await all.close();
  }
});

test('LOAD_FILE returns NULL with a warning for a file above max_allowed_packet', async () => {
  await writeFile(join(folder, 'long'), 'x'.repeat(2000));
  await connection.query('SET GLOBAL max_allowed_packet = 1024');
  const other = await server.connect({ rowsAsArray: true });
  await connection.query('SET GLOBAL max_allowed_packet = DEFAULT');
  assert.equal(await value(`SELECT LOAD_FILE('${join(folder, 'long')}')`, other), null);
  const [warnings] = await other.query('SHOW WARNINGS');
  assert.deepEqual(warnings, [
    ['Warning', 1301, 'Result of load_file() was larger than max_allowed_packet (1024) - truncated'],
  ]);
});

/** What becomes of a statement that is killed once `isUnderWay`. */
async function killed(sql: string, isUnderWay: () => Promise<boolean>): Promise<void> {
  const id = await value('SELECT CONNECTION_ID()');
  const ended = assert.rejects(connection.query(sql), { errno: 1317 });
  while (!(await isUnderWay())) await pause(realEnv.timers, 5);
  const other = await server.connect();
  await other.query(`KILL QUERY ${id}`);
  await ended;
  assert.equal(await value('SELECT 1'), 1);
}

test('KILL ends a running SELECT … INTO OUTFILE', async () => {
  await connection.query(
    'CREATE TABLE n (i INT PRIMARY KEY); INSERT INTO n WITH RECURSIVE r AS (SELECT 1 i UNION ALL SELECT i + 1 FROM r WHERE i < 1000) SELECT i FROM r',
  );
  const path = join(folder, 'large');
  const size = (): Promise<number> =>
    stat(path).then(
      (it) => it.size,
      () => 0,
    );
  await killed(`SELECT a.i, b.i, c.i FROM n a, n b, n c INTO OUTFILE '${path}'`, async () => (await size()) > 100_000);
});

test('KILL ends a LOAD DATA that waits on an idle named pipe, and the next load can read that pipe', async () => {
  const path = join(folder, 'pipe');
  spawnSync('mkfifo', [path]);
  const sql = `LOAD DATA INFILE '${path}' INTO TABLE t`;
  const isWaiting = async (): Promise<boolean> => {
    const other = await server.connect({ rowsAsArray: true });
    const count = await value(
      "SELECT COUNT(*) FROM information_schema.processlist WHERE info LIKE 'LOAD DATA INFILE%'",
      other,
    );
    await other.end();
    return count === 1;
  };
  await killed(sql, isWaiting);
  const loaded = connection.query(sql);
  await writeFile(path, '7\n8\n');
  const [{ info }] = (await loaded) as unknown as [ResultSetHeader];
  assert.equal(info, 'Records: 2  Deleted: 0  Skipped: 0  Warnings: 0');
});

test('LOAD XML LOCAL reads a file of the client', async () => {
  await connection.query('SET GLOBAL local_infile = 1; CREATE TABLE x (a INT, b VARCHAR(9) NOT NULL)');
  const [result] = await connection.query({
    sql: "LOAD XML LOCAL INFILE 'x' INTO TABLE x ROWS IDENTIFIED BY '<item>' IGNORE 1 ROWS",
    infileStreamFactory: () =>
      Readable.from(['<item a="0"/><item a="1" b="one"/>', '<item><a>x</a></item>'].map(Buffer.from)),
  });
  assert.equal((result as ResultSetHeader).info, 'Records: 2  Deleted: 0  Skipped: 0  Warnings: 2');
});

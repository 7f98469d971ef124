/** Tests `shoal import` and `shoal export` against a real server, including processes that are killed in the middle. */

import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { type Connection, createConnection } from 'mysql2/promise';
import { type ServerProcess, startServer } from '../support/server-process.ts';

const MAIN = join(import.meta.dirname, '..', '..', 'cli', 'shoal.cjs');

let directory: string;
let server: ServerProcess;
let connection: Connection;

async function start(): Promise<void> {
  server = await startServer({ dataDirectory: join(directory, 'data') });
  connection = await createConnection({
    uri: server.url,
    rowsAsArray: true,
    multipleStatements: true,
    dateStrings: true,
    supportBigNumbers: true,
  });
  connection.on('error', () => {});
}

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'shoal-transfer-'));
  await start();
  await connection.query('CREATE DATABASE d; CREATE DATABASE killed');
  await writeFile(
    join(directory, 'large.csv'),
    `id,name\n${'1234567,some text of an ordinary length\n'.repeat(2_000_000)}`,
  );
});

after(async () => {
  connection.destroy();
  await server.stop();
  await rm(directory, { recursive: true, force: true });
});

interface Ended {
  readonly code: number | null;
  readonly output: string;
  readonly errors: string;
}

function shoal(args: readonly string[], input = ''): Promise<Ended> & { readonly child: ChildProcess } {
  const child = spawn(process.execPath, [MAIN, ...args, '--port', String(server.sqlPort)], { cwd: directory });
  child.stdin.end(input);
  const ended = Promise.all([once(child, 'close'), text(child.stdout), text(child.stderr)]);
  return Object.assign(
    ended.then(([[code], output, errors]) => ({ code: code as number | null, output, errors })),
    { child },
  );
}

async function rowsOf(sql: string): Promise<unknown[][]> {
  return (await connection.query(sql))[0] as unknown[][];
}

async function untilImportRuns(isRunning: boolean): Promise<void> {
  const running = "SELECT 1 FROM information_schema.PROCESSLIST WHERE INFO LIKE 'IMPORT INTO%'";
  while ((await rowsOf(running)).length > 0 !== isRunning) await connection.query('DO SLEEP(0.02)');
}

test('shoal import creates a table from a file, and prints the detected settings', async () => {
  await writeFile(join(directory, 'My items.csv'), 'id;zip\n1;01067\n');
  const { code, output } = await shoal(['import', 'My items.csv']);
  assert.match(
    output,
    /^Format: csv, utf-8, separator ";", with a header\n {2}BIGINT +id\n.*\nNote: .*\nImported 1 row into test.My_items.\n$/,
  );
  assert.equal(code, 0);
  assert.deepEqual(await rowsOf('TABLE test.My_items'), [[1, '01067']]);
});

test('an account with only CREATE and INSERT can import from standard input', async () => {
  await connection.query("CREATE USER loader IDENTIFIED BY 'secret'; GRANT CREATE, INSERT ON d.* TO loader");
  const args = [
    'import',
    '-',
    '--user',
    'loader',
    '--password',
    'secret',
    '-D',
    'd',
    '--table',
    'größen',
    '--no-header',
  ];
  const refused = await shoal(args, '01/02/2024\n');
  assert.match(refused.errors, /^shoal: line 1: .* --date-order dmy or --date-order mdy\n$/);
  assert.equal(refused.code, 1);
  assert.equal((await shoal([...args, '--date-order', 'dmy'], '01/02/2024\n')).code, 0);
  assert.deepEqual(await rowsOf('TABLE d.größen'), [['2024-02-01']]);
});

test('shoal import writes the new table and its rows to the binlog as one transaction', async () => {
  const [[file, position]] = (await rowsOf('SHOW MASTER STATUS')) as [[string, number]];
  await shoal(['import', '-', '-D', 'd', '--table', 'logged', '--primary-key', 'id'], 'id\n1\n2\n');
  // This statement waits until the binlog has every earlier commit.
  await rowsOf('SHOW MASTER STATUS');
  const events = await rowsOf(`SHOW BINLOG EVENTS IN '${file}' FROM ${position}`);
  assert.deepEqual(
    events.map(([, , type]) => type),
    ['Gtid', 'Query', 'Query', 'Table_map', 'Write_rows', 'Xid'],
  );
  assert.match(String(events[2]?.[5]), /CREATE TABLE .*`logged`.*PRIMARY KEY.* START TRANSACTION$/s);
});

test('an export can be imported again', async () => {
  await connection.query(`
    CREATE TABLE d.one (id BIGINT UNSIGNED, price DECIMAL(30,2), f FLOAT, day DATE, at DATETIME(6), s TEXT);
    INSERT INTO d.one VALUES (18446744073709551615, -1234567890123456789012.34, 1.2345678, '2024-02-29', '2024-01-02 03:04:05.000006', ' ü 😀'),
      (0, NULL, NULL, NULL, NULL, ''), (1, 0, 0, '1000-01-01', '9999-12-31', 'a,"b"\r\n'), (2, 0, 0, NULL, NULL, NULL)`);
  for (const format of ['csv', 'jsonl', 'parquet']) {
    assert.equal((await shoal(['export', 'd.one', `one.${format}`])).errors, `Exported 4 rows to one.${format}.\n`);
    await connection.query(`CREATE TABLE d.from_${format} LIKE d.one`);
    assert.equal(
      (await shoal(['import', `one.${format}`, '-D', 'd', '--table', `from_${format}`, '--append'])).errors,
      '',
    );
    assert.deepEqual(await rowsOf(`SELECT *, f + 0 FROM d.from_${format}`), await rowsOf('SELECT *, f + 0 FROM d.one'));
  }
});

test('vectors keep their values and formats through export and import', async () => {
  const columns = '(id INT, packed VECTOR(2), written VECTOR(2))';
  await connection.query(`CREATE TABLE d.vectors ${columns};
    INSERT INTO d.vectors VALUES (1, x'0000803f00000040', '[0.1,-3e38]'), (2, NULL, NULL)`);
  for (const format of ['csv', 'jsonl', 'parquet']) {
    await shoal(['export', 'd.vectors', `vectors.${format}`]);
    await connection.query(`CREATE TABLE d.vectors_${format} ${columns}`);
    const { errors } = await shoal([
      'import',
      `vectors.${format}`,
      '-D',
      'd',
      '--table',
      `vectors_${format}`,
      '--append',
    ]);
    assert.deepEqual(
      await rowsOf(`TABLE d.vectors_${format}`),
      await rowsOf('TABLE d.vectors'),
      `${format}: ${errors}`,
    );
  }
});

test('export --spreadsheet escapes text that a spreadsheet would run as a formula', async () => {
  const query = "SELECT '=1+1' AS `@a`, -5 AS b, ' -2+3' AS c, 'a=b' AS d";
  assert.equal((await shoal(['export', query, 'sheet.csv', '--spreadsheet'])).code, 0);
  assert.equal(await readFile(join(directory, 'sheet.csv'), 'utf8'), "\ufeff'@a,b,c,d\n'=1+1,-5,' -2+3,a=b\n");
  const refused = await shoal(['export', query, 'formulas.csv']);
  assert.match(refused.errors, /^shoal: the header has "@a", .* --spreadsheet, .* --allow-formulas\n$/);
  assert.deepEqual([refused.code, (await readdir(directory)).filter((name) => name.startsWith('formulas'))], [1, []]);
  const { output, errors } = await shoal(['export', query, '--allow-formulas']);
  assert.deepEqual([output, errors], ['@a,b,c,d\n=1+1,-5," -2+3",a=b\n', '']);
});

test('export --spreadsheet escapes text that a spreadsheet would read as a number or a date', async () => {
  const query = "SELECT '0042', '2E3', '1-2', 'SEPT2', 'true', '5 apples', 42, DATE '2024-01-02'";
  const { output } = await shoal(['export', query, '--spreadsheet', '--no-header']);
  assert.equal(output.trim(), "'0042,'2E3,'1-2,'SEPT2,'true,5 apples,42,2024-01-02");
});

test('an export includes invisible columns, and fails at a date that Parquet cannot hold', async () => {
  await connection.query(`CREATE TABLE d.partly (größe INT INVISIBLE, at TIMESTAMP);
    INSERT IGNORE INTO d.partly (größe, at) VALUES (5, '0000-00-00')`);
  assert.equal((await shoal(['export', 'd.partly'])).output, 'größe,at\n5,0000-00-00 00:00:00\n');
  assert.match(
    (await shoal(['export', 'd.partly', 'partly.parquet'])).errors,
    /cannot hold the date .* of column 'at' at row 1/,
  );
});

test('a Parquet export uses the server time zone, and keeps row order and TIMESTAMP instants', async (context) => {
  // The last two rows have the same local time in Berlin.
  await connection.query(`SET time_zone = '+00:00'; SET GLOBAL time_zone = 'Europe/Berlin';
    CREATE TABLE d.seen (id INT, at TIMESTAMP); CREATE TABLE d.seen_again LIKE d.seen;
    INSERT INTO d.seen VALUES (1, '2024-10-26 21:00'), (2, '2024-10-26 23:00'), (3, '2024-10-27 00:30'), (4, '2024-10-27 01:30')`);
  context.after(() => connection.query('SET GLOBAL time_zone = DEFAULT'));
  await shoal(['export', "SELECT * FROM d.seen WHERE at >= '2024-10-27' ORDER BY id DESC;", 'seen.parquet']);
  await shoal(['import', 'seen.parquet', '-D', 'd', '--table', 'seen_again', '--append']);
  assert.deepEqual(
    await rowsOf('TABLE d.seen_again'),
    await rowsOf('SELECT * FROM d.seen WHERE id > 1 ORDER BY id DESC'),
  );
});

test('a failed export leaves no file, and an existing file is replaced only on request', async () => {
  const files = await readdir(directory);
  assert.equal((await shoal(['export', 'SELECT id - 1 FROM d.one', 'failed.csv'])).code, 1);
  assert.deepEqual(await readdir(directory), files);
  assert.match((await shoal(['export', 'd.one', 'sheet.csv'])).errors, /already exists.*--overwrite/);
  assert.equal((await shoal(['export', 'd.one', 'sheet.csv', '--overwrite'])).code, 0);
});

for (const signal of ['SIGINT', 'SIGKILL'] as const) {
  test(`an import that gets ${signal} leaves no table`, async () => {
    const command = shoal(['import', 'large.csv', '-D', 'killed']);
    await untilImportRuns(true);
    command.child.kill(signal);
    assert.equal((await command).code, signal === 'SIGINT' ? 130 : null);
    await untilImportRuns(false);
    assert.deepEqual(await rowsOf('SHOW TABLES FROM killed'), []);
  });
}

test('an import whose server is killed leaves no table, and can be repeated', async () => {
  const command = shoal(['import', 'large.csv', '-D', 'killed']);
  await untilImportRuns(true);
  await server.kill();
  assert.equal((await command).code, 1);
  await start();
  assert.deepEqual(await rowsOf('SHOW TABLES FROM killed'), []);
  assert.equal((await shoal(['import', '-', '-D', 'killed', '--table', 'large'], 'id\n1\n')).code, 0);
});

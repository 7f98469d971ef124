/** Tests the shell as a user sees it, in a pseudo-terminal. It needs `python3` and `less`. */

import { deepEqual, doesNotMatch, equal, match } from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { type Connection, createConnection, type RowDataPacket } from 'mysql2/promise';
import { type ServerProcess, startServer } from '../support/server-process.ts';
import { KEYS, Terminal } from '../support/terminal.ts';

const MAIN = join(import.meta.dirname, '..', '..', 'cli', 'shoal.cjs');
const SCHEMA = `CREATE DATABASE shop; USE shop;
CREATE TABLE customer (id INT PRIMARY KEY, full_name VARCHAR(20), \`order\` INT);
CREATE TABLE cupboard (id INT PRIMARY KEY, fullness INT);
INSERT INTO customer VALUES (1, '日本語', 1), (2, 'abc', 2);
CREATE USER app IDENTIFIED BY 'sesame'; GRANT SELECT ON shop.* TO app`;
const numbers = (count: number): string =>
  `WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ${count}) SELECT i FROM n`;

let directory: string;
let server: ServerProcess;
let admin: Connection;

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'shoal-terminal-'));
  server = await startServer({ extraArguments: ['--secure-file-priv', directory] });
  admin = await createConnection({ uri: server.url, multipleStatements: true });
  await admin.query(SCHEMA);
});

after(async () => {
  await admin.end();
  await server.stop();
  await rm(directory, { recursive: true, force: true });
});

function shoal(command: string, args: readonly string[], environment: Record<string, string> = {}): Terminal {
  const line = [process.execPath, MAIN, command, '-P', String(server.sqlPort), ...args];
  return new Terminal(line, directory, { HOME: directory, ...environment });
}

async function openShell(environment: Record<string, string> = {}): Promise<Terminal> {
  const terminal = shoal('shell', ['shop'], environment);
  await terminal.expect('', /shoal shop>$/);
  return terminal;
}

async function connectionIdOf(terminal: Terminal): Promise<string> {
  await terminal.expect('status\r', /Pager: .*\n\nshoal shop\*?>$/);
  return terminal.lines.findLast((line) => line.startsWith('Connection id'))!.replace(/\D/g, '');
}

async function rowsOf(sql: string): Promise<unknown> {
  return (await admin.query<RowDataPacket[]>({ sql, rowsAsArray: true }))[0];
}

test('Tab completes keywords, tables, columns and files', async () => {
  await using terminal = await openShell();
  await terminal.expect('sel\t * FR\t cu\t', /> select \* FROM cu\ncupboard +customer\nshoal shop> select \* FROM cu$/);
  await terminal.expect('s\t c WHERE c.f\t', /FROM customer c WHERE c\.full_name$/);
  await terminal.expect(" = 'abc' AND ord\t", /AND `order`$/);
  await terminal.expect(' = 2;\r', /1 row in set.*\n\nshoal shop>$/);
  await terminal.expect('CREATE TABLE drawer (id INT);\r', /Query OK.*\n\nshoal shop>$/);
  await terminal.expect(`SELECT full FROM cupboard${KEYS.left.repeat(14)}\t`, /SELECT fullness FROM cupboard$/);
  await terminal.expect(`${KEYS.ctrlC}DROP TABLE dr\t`, /> DROP TABLE drawer$/);
  await writeFile(join(directory, 'answer.sql'), 'SELECT 42 AS answer');
  await terminal.expect(`${KEYS.ctrlC}source ans\t\r`, /source answer\.sql\n[\s\S]*\| +42 \|/);
});

test('a delimiter that looks like a table name is pointed out', async () => {
  await using terminal = await openShell();
  await terminal.expect('\\d customer\r', /The delimiter is now customer/);
});

test('a statement of several lines is one entry of the history, also in the next shell', async () => {
  const entry = /shoal shop> SELECT 1 AS first,\n {9}-> 2 AS second;$/;
  await using terminal = await openShell();
  await terminal.expect('SELECT 1 AS first,\r2 AS second;\r', /1 row in set.*\n\nshoal shop>$/);
  await terminal.expect(KEYS.up, entry);
  await terminal.expect(
    `${KEYS.ctrlA}${KEYS.up}DO 0; \r`,
    /DO 0; SELECT 1 AS first,\n {9}-> 2 AS second;\nQuery OK[\s\S]*row in set.*\n\nshoal shop>$/,
  );
  await terminal.expect("CREATE USER other IDENTIFIED BY 'hidden';\r", /hidden';\nQuery OK/);
  terminal.type(KEYS.ctrlD);
  equal(await terminal.exitCode, 0);
  doesNotMatch(await readFile(join(directory, '.shoal_history'), 'utf8'), /hidden/);
  await using next = await openShell();
  await next.expect(KEYS.up + KEYS.up, entry);
  await next.expect(`${KEYS.ctrlC}${KEYS.ctrlR}do 0`, /\(search: do 0\) DO 0; SELECT/);
  await next.expect('\r', /1 row in set/);
});

test('the input is highlighted, and the cursor follows wide characters and wrapped lines', async () => {
  await using terminal = await openShell();
  await terminal.expect("select '日本', 7, name", /name$/);
  const colorOf = (text: string): number | undefined =>
    terminal.cells(terminal.cursor.line).findLast((cell) => cell.text === text)?.color;
  deepEqual(['t', '本', '7', 'm'].map(colorOf), [4, 2, 5, -1]);
  const { line } = terminal.cursor;
  equal(terminal.cursor.column, "shoal shop> select '....', 7, name".length);
  await terminal.expect(`${KEYS.ctrlW}'${'語'.repeat(30)}'${KEYS.left}${KEYS.backspace}x`, /\n語{5}x'$/);
  await terminal.until(
    () => terminal.cursor.column === 11 && terminal.cursor.line === line + 1,
    'the cursor before the quote',
  );
  equal(terminal.lines.length, line + 2);
});

test('pasted text is neither auto-completed nor run before Enter, even if it has more lines than the screen', async () => {
  await using terminal = await openShell();
  const lines = Array.from({ length: 40 }, (_, i) => `+\t${i}`).join('\r\n');
  await terminal.expect(`\x1b[200~DO 1;\rSELECT\t0\r${lines} AS total;\x1b[201~`, /39 AS total;$/);
  doesNotMatch(terminal.lines.join('\n'), /Query OK/);
  await terminal.expect('\r', /\| +780 \|/);
  equal(terminal.lines.filter((line) => line.endsWith(' 20')).length, 1);
});

test('the borders of a table with CJK text line up', async () => {
  await using terminal = await openShell();
  await terminal.expect("SELECT full_name AS 名前, 'a\\nb' FROM customer;\r", /2 rows in set/);
  const rows = [...terminal.lines.entries()].filter(([, line]) => /^[+|]/.test(line));
  const borders = rows.map(([line]) =>
    terminal
      .cells(line)
      .flatMap(({ text }, x) => (/[+|]/.test(text) ? [x] : []))
      .join(),
  );
  deepEqual([...new Set(borders)], ['0,9,13']);
});

test('the prompt shows the database and an open transaction, and warnings are counted', async () => {
  await using terminal = await openShell();
  await terminal.expect('BEGIN;\r', /shoal shop\*>$/);
  await terminal.expect('SELEC 1;\r', /ERROR 1064[\s\S]*shoal shop\*>$/);
  await terminal.expect('ROLLBACK;\r', /shoal shop>$/);
  await terminal.expect('SELECT 1/0;\r', /1 row in set, 1 warning .*\n\nshoal shop>$/);
  await terminal.expect('SHOW WARNINGS;\r', /Division by 0/);
  await terminal.expect('CREATE DATABASE brief;\ruse brief\r', /shoal brief>$/);
  await terminal.expect('DROP DATABASE brief;\r', /shoal>$/);
  terminal.type('-- a note\rexit\r');
  equal(await terminal.exitCode, 0);
});

test('Ctrl-C cancels the statement and the rest of the input, and keeps the session', async () => {
  await using terminal = await openShell();
  await terminal.expect('SET @kept = 77; SELECT SLEEP(600); SET @kept = 0;\r', /Running.*, \d+ s \(Ctrl-C cancels\)$/);
  await terminal.expect(KEYS.ctrlC, /canceling the statement[\s\S]*The rest of the input was not run\.\nshoal shop>$/);
  await terminal.expect('SELECT @kept;\r', /\| +77 \|/);
});

test('the shell reconnects after a lost connection, and does not run the rest of the interrupted transaction', async () => {
  await using terminal = await openShell();
  await terminal.expect('BEGIN; INSERT INTO cupboard VALUES (1, 1);\r', /shoal shop\*>$/);
  await admin.query(`KILL ${await connectionIdOf(terminal)}`);
  await terminal.expect(
    'INSERT INTO cupboard VALUES (2, 2);\r',
    /transaction is gone[\s\S]*session state is gone[\s\S]*shoal shop>$/,
  );
  deepEqual(await rowsOf('SELECT id FROM shop.cupboard'), []);
  const id = await connectionIdOf(terminal);
  await terminal.expect('SELECT SLEEP(600);\rINSERT INTO cupboard VALUES (3, 3);\r', /Ctrl-C cancels\)$/);
  await admin.query(`KILL ${id}`);
  await terminal.expect('', /SLEEP\(600\);\n[\s\S]*Reconnected with id \d+ and the database shop[\s\S]*shoal shop>$/);
  await terminal.expect('SELECT COUNT(*) + 500 FROM cupboard;\r', /\| +500 \|/);
});

test('the shell outlives a restart of the server', async () => {
  const first = await startServer({ extraArguments: ['--memory'] });
  await using terminal = shoal('shell', ['-P', String(first.sqlPort)]);
  await terminal.expect('CREATE DATABASE lost; USE lost;\r', /shoal lost>$/);
  await first.stop();
  await terminal.expect('SELECT 1;\r', /cannot connect[\s\S]*shoal lost \(disconnected\)>$/);
  const second = await startServer({ sqlPort: first.sqlPort, extraArguments: ['--memory'] });
  try {
    await terminal.expect(
      'SELECT 600 + 66;\r',
      /Reconnected with id \d+ and no database[\s\S]*\| +666 \|[\s\S]*shoal>$/,
    );
  } finally {
    await second.stop();
  }
});

test('a result with more lines than the screen goes to the pager', async () => {
  await using terminal = await openShell();
  await terminal.expect(`${numbers(200)};\r`, /\| +20 \|\n:$/);
  await terminal.expect('G', /\| +200 \|\n\+-+\+\n\(END\)$/);
  await terminal.expect('q', /200 rows in set.*\n\nshoal shop>$/);
  await terminal.expect("pager tr a-z A-Z\rSELECT 'quiet';\r", /\| QUIET \|[\s\S]*shoal shop>$/);
  await terminal.expect("pager no-such-pager\rSELECT 'shown';\r", /\| shown \|[\s\S]*is now off[\s\S]*shoal shop>$/);
  await terminal.expect(`${numbers(30)};\r`, /30 rows in set/);
});

test('-p asks for the password without showing it, also when the input is a script', async () => {
  await using terminal = shoal('shell', ['-u', 'app', '-p', 'shop']);
  await terminal.expect('', /Enter password:$/);
  await terminal.expect('sesame\r', /shoal shop>$/);
  await terminal.expect('SELECT * FROM cus\t', /customer$/);
  doesNotMatch(terminal.lines.join('\n'), /sesame/);
  const pipeline = `echo 'SELECT USER()' | "$0" "$1" shell -P ${server.sqlPort} -uapp -p`;
  await using piped = new Terminal(['sh', '-c', pipeline, process.execPath, MAIN], directory);
  await piped.expect('', /Enter password:$/);
  await piped.expect('sesame\r', /\| app@/);
  equal(await piped.exitCode, 0);
});

test('a script shows its progress, and Ctrl-C ends it on the server too', async () => {
  await writeFile(join(directory, 'long.sql'), `${'DO 1;\n'.repeat(100)}DO SLEEP(601);\n${'DO 2;\n'.repeat(100)}`);
  await using terminal = shoal('shell', ['-s', '-e', 'source long.sql']);
  await terminal.expect('', /^\[#+\.+\] \d\d%, 100 statements done/);
  terminal.type(KEYS.ctrlC);
  equal(await terminal.exitCode, 130);
  deepEqual(await rowsOf("SELECT ID FROM information_schema.PROCESSLIST WHERE INFO LIKE 'DO SLEEP(601)%'"), []);
});

test('a backup shows its progress, and Ctrl-C cancels it', async () => {
  await admin.query('CREATE TABLE shop.large (id INT PRIMARY KEY, data BLOB)');
  await admin.query(
    `INSERT INTO shop.large SELECT i, CONCAT(${Array(6).fill('RANDOM_BYTES(1000)')}) FROM (${numbers(1000)}) n`,
  );
  await using terminal = shoal('backup', [join(directory, 'backup'), '--rate-limit', '1']);
  await terminal.expect('', /^Backing up \[[#.]{20}\] \d+%/);
  await terminal.expect('', /^\+-+\+[\s\S]*Destination/);
  equal(await terminal.exitCode, 0);
  await using canceled = shoal('backup', [join(directory, 'canceled'), '--rate-limit', '1']);
  await canceled.expect('', /^Backing up/);
  await canceled.expect(KEYS.ctrlC, /ERROR 1317/);
  equal(await canceled.exitCode, 130);
});

test('a second Ctrl-C disconnects from a server that does not respond', async () => {
  await using terminal = await openShell();
  await terminal.expect('SELECT SLEEP(600);\r', /Ctrl-C cancels\)$/);
  server.child.kill('SIGSTOP');
  try {
    await terminal.expect(KEYS.ctrlC, /Ctrl-C again disconnects\)$/);
    await terminal.expect(KEYS.ctrlC, /ERROR 2013 .*closed by Ctrl-C/);
  } finally {
    server.child.kill('SIGCONT');
  }
  await terminal.expect('', /Reconnected[\s\S]*shoal shop>$/);
});

test('a terminal without cursor movement gets a plain prompt', async () => {
  await using terminal = await openShell({ TERM: 'dumb' });
  await terminal.expect('SELECT\r', /->$/);
  await terminal.expect('12 + 30;\r', /\| +42 \|[\s\S]*shoal shop>$/);
  match(terminal.lines.join('\n'), /SELECT\n {4}-> 12 \+ 30;/);
});

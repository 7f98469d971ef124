/** Tests the SQL shell against an in-memory server that is initialized by a script. */

import { doesNotMatch, equal, match } from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { after, before, test } from 'node:test';
import { type ServerProcess, startServer } from '../support/server-process.ts';

const MAIN = join(import.meta.dirname, '..', '..', 'cli', 'shoal.cjs');
const SCRIPT = `
CREATE DATABASE shop; USE shop;
CREATE TABLE item (id INT PRIMARY KEY, name VARCHAR(20), code VARBINARY(4));
INSERT INTO item VALUES (1, 'tea; "x"', x'00ff'), (2, 'a\\nb', NULL);`;

let directory: string;
let server: ServerProcess;

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'shoal-shell-'));
  const init = join(directory, 'init.sql');
  await writeFile(init, SCRIPT);
  server = await startServer({ dataDirectory: join(directory, 'data'), extraArguments: ['--memory', '--init', init] });
});

after(async () => {
  await server.stop();
  await rm(directory, { recursive: true, force: true });
});

async function shell(
  args: readonly string[],
  input: string | Buffer = '',
): Promise<{ readonly code: number; readonly output: string }> {
  const child = spawn(process.execPath, [MAIN, 'shell', '--port', String(server.sqlPort), ...args]);
  child.stdin.end(input);
  let output = '';
  child.stdout.on('data', (chunk) => (output += chunk));
  child.stderr.on('data', (chunk) => (output += chunk));
  const [code] = (await once(child, 'close')) as [number];
  return { code, output };
}

test('the shell runs a script with multi-line statements from standard input', async () => {
  const { code, output } = await shell(
    ['shop'],
    'SELECT *\nFROM item;\nDELIMITER //\nSELECT ";" AS a//\nDELIMITER ;\nSELECT 3 AS b\\G\nSELECT 2',
  );
  const vertical = `${'*'.repeat(27)} 1. row ${'*'.repeat(27)}\nb: 3\n`;
  equal(output, `id\tname\tcode\n1\ttea; "x"\t0x00FF\n2\ta\\nb\tNULL\na\n;\n${vertical}2\n2\n`);
  equal(code, 0);
});

test('the shell prints results as tables or in vertical format', async () => {
  const { output } = await shell([
    'shop',
    '--table',
    '-e',
    'SELECT id, name FROM item; SELECT id, code FROM item WHERE id = 1\\G',
  ]);
  match(output, /\| id \| name {5}\|\n\+-{4}\+-{10}\+\n\| {2}1 \| tea; "x" \|\n\| {2}2 \| a\\nb {5}\|/);
  match(output, /\*{27} 1\. row \*{27}\n {2}id: 1\ncode: 0x00FF\n1 row in set/);
});

test('the first failure ends a script', async () => {
  const { code, output } = await shell([], 'SELECT * FROM nowhere.at_all; SELECT 2;');
  match(output, /^ERROR 1049 \(42000\): Unknown database 'nowhere'\n$/);
  equal(code, 1);
});

test('the bytes of a script reach the server unchanged', async () => {
  const script = [
    '\xef\xbb\xbfCREATE TABLE raw (b BLOB, t VARCHAR(9));\r',
    "INSERT INTO raw VALUES (_binary '\x89PNG\xff\r\xd8\xa0', '\xc3\xa0');",
    'SELECT b, t AS voil\xc3\xa0 FROM raw AS l\xc3\xa0;',
    "INSERT INTO raw (t) VALUES ('K\xe4se');",
  ];
  const { code, output } = await shell(['shop'], Buffer.from(script.join('\n'), 'latin1'));
  match(output, /b\tvoilà\n0x89504E47FF0DD8A0\tà\n/);
  match(output, /ERROR 1366 \(HY000\) at line 4: /);
  equal(code, 1);
});

test('the shell sends non-ASCII characters of a script unchanged after SET NAMES', async () => {
  const { output } = await shell([], Buffer.from("SET NAMES utf8mb4;\nSELECT HEX('é') AS h;"));
  equal(output, 'h\nC3A9\n');
});

test('a server in memory leaves nothing in its data directory', async () => {
  equal((await readdir(directory)).join(), 'init.sql');
});

test('a command of another client is explained, and does not swallow the next statement', async () => {
  const commands = ['\\e', '\\! ls', 'tee out.txt', 'clear', 'help select', '\\dt', '\\d', 'source'];
  const { output } = await shell(['--force'], `${commands.join('\n')}\nSELECT 6 * 7;`);
  equal(output.match(/^ERROR.*(has no command|takes)/gm)?.length, commands.length, output);
  match(output, /\b42\b/);
});

test('the command line of the shell does not keep its secrets', { skip: process.platform !== 'linux' }, async () => {
  await shell(['-e', "CREATE USER hidden IDENTIFIED BY 'hunter'"]);
  const child = spawn(process.execPath, [MAIN, 'shell', '--port', String(server.sqlPort), '-uhidden', '-phunter']);
  child.stdin.write('SELECT 1;\n');
  await once(child.stdout, 'data');
  const shown = await readFile(`/proc/${child.pid}/cmdline`, 'utf8');
  child.stdin.end();
  await once(child, 'close');
  equal(shown.replace(/\0+$/, ''), 'shoal shell');
});

test('the error of an init script does not quote a password', async () => {
  const init = join(directory, 'misspelled.sql');
  await writeFile(init, "CREATE USER u IDENTIFED BY 'hunter';");
  const child = spawn(process.execPath, [
    MAIN,
    'start',
    '--memory',
    '--sql-port',
    '0',
    '--status-port',
    '0',
    '--init',
    init,
  ]);
  const log = await text(child.stderr);
  match(log, /line 1 failed: .* near <secret>/);
  doesNotMatch(log, /hunter/);
});

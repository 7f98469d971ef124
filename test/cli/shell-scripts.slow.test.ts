/** Tests the shell without a terminal, and how the commands read their flags and files. */

import { deepEqual, equal, match } from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { createConnection, type RowDataPacket } from 'mysql2/promise';
import { type ServerProcess, startServer } from '../support/server-process.ts';

const MAIN = join(import.meta.dirname, '..', '..', 'cli', 'shoal.cjs');
const INIT = `\ufeffCREATE DATABASE shop; USE shop;\r
CREATE TABLE item (id INT PRIMARY KEY, name VARCHAR(20));\r
CREATE PROCEDURE two() BEGIN SELECT 'ü' AS a; SELECT 2 AS b; END;\r
CREATE USER app IDENTIFIED BY 'p@ss'; GRANT SELECT ON shop.* TO app; SET GLOBAL local_infile = 1;\r\n`;

let directory: string;
let server: ServerProcess;

before(async () => {
  directory = await mkdtemp(join(tmpdir(), 'shoal-scripts-'));
  await writeFile(join(directory, 'init.sql'), INIT, 'utf16le');
  const files = ['--init', join(directory, 'init.sql'), '--socket', join(directory, 's.sock')];
  server = await startServer({ extraArguments: ['--memory', '--port', '0', ...files] });
});

after(async () => {
  await server.stop();
  await rm(directory, { recursive: true, force: true });
});

interface Outcome {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

function shoal(args: readonly string[], input: string | Buffer = ''): Promise<Outcome> {
  return new Promise((resolve) => {
    const child = execFile(process.execPath, [MAIN, ...args], { cwd: directory, maxBuffer: 2 ** 27 }, (_, out, err) =>
      resolve({ code: child.exitCode, out, err }),
    );
    child.stdin?.on('error', () => {}).end(input);
  });
}

function shell(input: string | Buffer, ...args: readonly string[]): Promise<Outcome> {
  return shoal(['shell', '-P', String(server.sqlPort), 'shop', ...args], input);
}

test('the shell connects with the flags of the mysql client, a URL or a Unix socket', async () => {
  const port = String(server.sqlPort);
  for (const login of [
    ['-h', '127.0.0.1', '-P', port, '-u', 'app', '-pp@ss', '-D', 'shop'],
    [`--host=127.0.0.1:${port}`, '--user', 'app', '--password', 'p@ss', 'shop'],
    [`mysql://other:p%40ss@127.0.0.1:${port}/shop?ssl-mode=REQUIRED`, '-uapp'],
    ['-S', 's.sock', '-uapp', '-pp@ss', 'shop'],
  ])
    deepEqual(await shoal(['shell', ...login, '-ABNe', 'SELECT CURRENT_USER(), DATABASE()']), {
      code: 0,
      out: 'app@%\tshop\n',
      err: '',
    });
  match((await shoal(['shell', '-h'])).out, /^Usage: shoal shell/);
});

test('CALL prints every result set', async () => {
  equal((await shell('CALL two(); SELECT 3 AS c')).out, 'a\nü\nb\n2\nc\n3\n');
});

test('source, format and exit work in scripts, and an error names its file and line', async () => {
  await writeFile(
    join(directory, 'inner.sql'),
    '-- a note\nDELIMITER //\nSELECT 1 AS a//\n\nSELECT nothing//\nSELECT 2 AS b',
  );
  const script = 'format csv\nsource inner.sql\nSELECT 3 AS c, 4 AS d;\nexit\nSELECT 5;';
  const err = "ERROR 1054 (42S22) at line 5 of inner.sql: Unknown column 'nothing' in 'field list'\n";
  deepEqual(await shell(script), { code: 1, out: 'a\n1\n', err });
  deepEqual(await shell(script, '--force'), { code: 1, out: 'a\n1\nb\n2\nc,d\n3,4\n', err });
  await writeFile(join(directory, 'self.sql'), 'source self.sql');
  match((await shell('source self.sql')).err, /^ERROR at line 1 of self\.sql: source is nested more than 16 times\n$/);
});

test('LOAD DATA LOCAL reads a file of the client', async () => {
  await writeFile(join(directory, 'items.tsv'), '1\ttea\n2\tKäse\n');
  const load = (file: string): string => `/* c */ LOAD DATA LOCAL INFILE '${file}' INTO TABLE item;`;
  equal((await shell(`${load('items.tsv')} SELECT name FROM item`, '-N')).out, 'tea\nKäse\n');
  deepEqual(await shell(load('absent')), {
    code: 1,
    out: '',
    err: "ERROR: cannot read 'absent': there is no such file\n",
  });
});

test('warnings are not mixed into the result output', async () => {
  const outcome = await shell('SELECT 1/0 AS a', '--format=jsonl', '--show-warnings');
  deepEqual(outcome, { code: 0, out: '{"a":null}\n', err: 'Warning (Code 1365): Division by 0\n' });
});

test('the shell reads a script in the encoding of its file, and follows the sql_mode that the script sets', async () => {
  equal((await shell(Buffer.from("\ufeffSELECT 'ü😀';\r\n", 'utf16le'), '-N')).out, 'ü😀\n');
  const latin1 = Buffer.from("SELECT 'Käse', CHAR_LENGTH('Käse')", 'latin1');
  equal((await shell(latin1, '-N', '--default-character-set=latin1')).out, 'Käse\t4\n');
  equal((await shell("SET sql_mode = NO_BACKSLASH_ESCAPES; SELECT 'a\\'; SELECT 2", '-Nr')).out, 'a\\\n2\n');
});

test('script errors point out a wrong encoding or no-break spaces as the cause', async () => {
  const { err } = await shell(Buffer.from("DO 1;\nCREATE TABLE kind (k ENUM('Käse'));", 'latin1'));
  match(err, /^Warning at line 2: the statement is not valid UTF-8/);
  equal((await shell(Buffer.from("SET NAMES latin1;\nDO 'Käse';", 'latin1'))).err, '');
  match((await shell('SELECT\u00a01')).err, /^ERROR 1064 .*no-break space/);
});

test('the shell prints a large result completely', async () => {
  const rows = 'WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000)';
  const { out } = await shell(`${rows} SELECT i, REPEAT('x', 20000) FROM n; SELECT 'end'`, '-N');
  deepEqual(
    out.split('\n').map((line) => line.split('\t')[0]),
    [...Array.from({ length: 1000 }, (_, i) => String(i + 1)), 'end', ''],
  );
});

test('a script does not continue after its connection is lost', async () => {
  const { code, out } = await shell('KILL CONNECTION_ID(); SELECT 1; SELECT 2;', '--force');
  deepEqual([code, out], [1, '']);
});

test('a string literal with an emoji is returned as text, not binary, on a utf8mb3 connection', async () => {
  const connection = await createConnection({ uri: server.url, charset: 'utf8_general_ci' });
  const [, fields] = await connection.query<RowDataPacket[]>(`SELECT 'ü😀' AS a, x'ff' AS b`);
  await connection.end();
  deepEqual(
    fields.map(({ characterSet }) => characterSet),
    [33, 63],
  );
});

test('a mistake in a flag, a configuration file or a rule file gives one line with its cause', async () => {
  await writeFile(join(directory, 'wide.toml'), '\ufeff[server]\r\nsql_port = 1\r\n', 'utf16le');
  await writeFile(join(directory, 'latin.toml'), '[server]\ndata-dir = "Käse"\n', 'latin1');
  await writeFile(join(directory, 'rules.json'), '\ufeff[\n{"id": "a"},\n]\n\n');
  await writeFile(join(directory, 'typo.json'), '{"id": "roles", "version": 1,\n"label_constraint": []}');
  const start = ['start', '--memory', '--status-port', '0'];
  const setRules = ['ctl', '--pd', `127.0.0.1:${server.sqlPort}`, 'rules', 'set'];
  const cases: readonly (readonly [readonly string[], RegExp])[] = [
    [
      [...start, '--port', '0', '--config', 'wide.toml'],
      /line 2: unknown key server\.sql_port \(did you mean server\.sql-port\?\)/,
    ],
    [[...start, '--port', '0', '--config', 'latin.toml'], /line 2: server\.data-dir: the text is not valid UTF-8/],
    [[...start, '--host', `127.0.0.1:${server.sqlPort}`], /port \d+ on 127\.0\.0\.1 is already in use/],
    [[...setRules, 'rules.json'], /^shoal: failed to read .*rules\.json: line 3: /],
    [[...setRules, 'typo.json'], /line 2: unknown key label_constraint \(did you mean label_constraints\?\)/],
  ];
  for (const [args, message] of cases) {
    const { code, err } = await shoal(args);
    match(err, message);
    deepEqual([code, err.split('\n').length], [1, 2]);
  }
});

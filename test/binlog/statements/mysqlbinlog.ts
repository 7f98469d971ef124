/**
 * `node dist/test/binlog/statements/mysqlbinlog.js mysql://root@host:port mysqlbinlog [arguments…]`: runs the statements of all
 * cases on a MySQL 9.7 on this machine and on Shoal, has `mysqlbinlog -vv` print both logs, and shows where they differ beyond
 * times, positions, ids, GTIDs and versions. `--cases=DIR` takes those of another folder.
 */

import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { createConnection, type RowDataPacket } from 'mysql2/promise';
import { parseCases } from './case-file.ts';
import { openLoggedServer } from './logged-server.ts';

const [url, command, ...rest] = process.argv.slice(2);
const ownFolder = rest.find((option) => option.startsWith('--cases='))?.slice('--cases='.length);
const options = rest.filter((option) => !option.startsWith('--cases='));
const folder = ownFolder ?? join(import.meta.dirname, '..', '..', '..', '..', 'test', 'binlog', 'statements', 'cases');

if (url === undefined || command === undefined)
  throw new Error('usage: mysqlbinlog.js mysql://user@host:port mysqlbinlog');

function statementsOf(name: string): string[] {
  return parseCases(readFileSync(join(folder, name), 'utf8')).flatMap(({ statements }) => statements);
}

async function mysqlLog(name: string): Promise<Buffer> {
  const session = await createConnection({ uri: url as string, flags: ['-IGNORE_SPACE', '-FOUND_ROWS'] });
  await session.query('SET NAMES utf8mb4');
  await session.query('DROP DATABASE IF EXISTS d');
  await session.query('FLUSH BINARY LOGS');
  for (const statement of statementsOf(name)) await session.query(statement).catch(() => undefined);
  const [[status]] = await session.query<RowDataPacket[]>('SHOW BINARY LOG STATUS');
  const [[basename]] = await session.query<RowDataPacket[]>('SELECT @@log_bin_basename AS path');
  const log = readFileSync(join(dirname(String(basename?.['path'])), String(status?.['File'])));
  await session.query('DROP DATABASE IF EXISTS d');
  await session.end();
  return log;
}

async function shoalLog(name: string): Promise<Buffer> {
  const server = await openLoggedServer();
  try {
    await server.log(statementsOf(name));
    return await server.file();
  } finally {
    await server.close();
  }
}

/** Patterns that differ between any two servers. */
const OWN: readonly (readonly [RegExp, string])[] = [
  [/^# at \d+$/, '# at'],
  [/^#\d{6} +\d+:\d+:\d+ server id \d+ +end_log_pos \d+ CRC32 0x[0-9a-f]+ /, '# '],
  [/^SET TIMESTAMP=[\d.]+/, 'SET TIMESTAMP'],
  [/thread_id=\d+/, 'thread_id'],
  [/exec_time=\d+/, 'exec_time'],
  [/\bXid = \d+/, 'Xid'],
  [/(mapped to number|table id) \d+/, '$1'],
  [/last_committed=\d+\tsequence_number=\d+/, ''],
  [/(timestamp|transaction_length|server_version)=\d+( \([^)]*\))?/g, '$1'],
  [/GTID_NEXT= '[^']*'/, 'GTID_NEXT'],
  [/Start: binlog v 4.*/, 'Start'],
];

/** From the first transaction on, without the events in base64. */
function print(log: Buffer): string[] {
  const directory = mkdtempSync(join(tmpdir(), 'shoal-mysqlbinlog-'));
  try {
    writeFileSync(join(directory, 'log'), log);
    const text = execFileSync(
      command as string,
      [...options, '-vv', '--base64-output=decode-rows', join(directory, 'log')],
      {
        maxBuffer: 1 << 30,
      },
    );
    const lines = text.toString().split('\n');
    const first = lines.findIndex((line) => line.includes('GTID_NEXT'));
    return lines.slice(first).map((line) => OWN.reduce((rest, [own, name]) => rest.replace(own, name), line));
  } finally {
    rmSync(directory, { recursive: true });
  }
}

let differences = 0;
for (const name of readdirSync(folder)) {
  const [theirs, ours] = [print(await mysqlLog(name)), print(await shoalLog(name))];
  const directory = mkdtempSync(join(tmpdir(), 'shoal-mysqlbinlog-'));
  writeFileSync(join(directory, 'mysql'), theirs.join('\n'));
  writeFileSync(join(directory, 'shoal'), ours.join('\n'));
  try {
    execFileSync('diff', ['-U2', 'mysql', 'shoal'], { cwd: directory });
    console.log(`${name}: ${theirs.length} lines, the same`);
  } catch (error) {
    differences++;
    console.log(`${name}:\n${String((error as { stdout?: Buffer }).stdout)}`);
  }
  rmSync(directory, { recursive: true });
}
process.exitCode = differences === 0 ? 0 : 1;

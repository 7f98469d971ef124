/**
 * Tests point-in-time recovery with MySQL's tools. A dump taken under write load, plus the binlog from the dump's
 * position to a chosen time, must reproduce the tables as of that time. The simulated accident happens afterwards.
 */

import { execFile } from 'node:child_process';
import mysql, { type Connection, type RowDataPacket } from 'mysql2/promise';
import { mySqlProgram } from '../../support/mysql-server.ts';

const WRITERS = 4;
const ACCOUNTS = 40;
/** The duration of the write load before the dump, and again after it. */
const TRAFFIC_MS = 1500;
const TIMEOUT_MS = 90_000;
const MAX_OUTPUT_BYTES = 256 * 1024 * 1024;
/** Lock wait timeout and deadlock, which concurrent transactions may cause. */
const REPEATED: ReadonlySet<unknown> = new Set([1205, 1213]);

const TABLES = `CREATE DATABASE kept; USE kept;
CREATE TABLE account (id INT PRIMARY KEY, balance DECIMAL(12,2) NOT NULL);
CREATE TABLE entry (id INT AUTO_INCREMENT PRIMARY KEY, account INT, what VARCHAR(60), made TIMESTAMP(6) DEFAULT CURRENT_TIMESTAMP(6),
  KEY (account), FOREIGN KEY (account) REFERENCES account (id) ON DELETE CASCADE);
CREATE TABLE note (word VARCHAR(20), count INT);`;

function options(port: number): mysql.ConnectionOptions {
  return { host: '127.0.0.1', port, user: 'root', multipleStatements: true, charset: 'utf8mb4' };
}

/** Transfers, rows that come and go, and tables without a key, until `isOver`. */
async function write(port: number, writer: number, isOver: () => boolean): Promise<void> {
  const connection = await mysql.createConnection({ ...options(port), database: 'kept' });
  for (let i = 0; !isOver(); i++) {
    const [from, to] = [(i * 7 + writer) % ACCOUNTS, (i * 13 + writer * 5) % ACCOUNTS];
    try {
      await connection.query('BEGIN');
      await connection.query('UPDATE account SET balance = balance - 1.25 WHERE id = ?', [from]);
      await connection.query('UPDATE account SET balance = balance + 1.25 WHERE id = ?', [to]);
      await connection.query('INSERT INTO entry (account, what) VALUES (?, ?)', [to, `ü ${'x'.repeat(i % 40)}`]);
      if (i % 5 === 0) await connection.query('DELETE FROM entry WHERE account = ? ORDER BY id LIMIT 1', [from]);
      if (i % 9 === 0) await connection.query('INSERT INTO note VALUES (?, ?), (?, 0)', [`w${i % 4}`, i, `w${i % 4}`]);
      if (i % 21 === 0)
        await connection.query('UPDATE note SET count = count + 1 WHERE word = ? LIMIT 2', [`w${i % 4}`]);
      await connection.query('COMMIT');
    } catch (error) {
      if (!REPEATED.has((error as { readonly errno?: unknown }).errno)) throw error;
      await connection.query('ROLLBACK');
    }
  }
  await connection.end();
}

/** Rows in an order of their own. */
async function tablesOf(connection: Connection): Promise<string> {
  const found: string[] = [];
  for (const table of ['account', 'entry', 'note']) {
    const [rows] = await connection.query<RowDataPacket[][]>({
      sql: `SELECT * FROM kept.${table}`,
      rowsAsArray: true,
      dateStrings: true,
    });
    found.push(table, ...rows.map((row) => JSON.stringify(row)).sort());
  }
  return found.join('\n');
}

async function run(program: string, port: number, args: readonly string[], input?: Buffer): Promise<Buffer> {
  const command = mySqlProgram(program);
  const server = ['--no-defaults', '--host=127.0.0.1', `--port=${port}`, '--user=root'];
  return new Promise((resolve, reject) => {
    const settings = { encoding: 'buffer', timeout: TIMEOUT_MS, maxBuffer: MAX_OUTPUT_BYTES } as const;
    const child = execFile(command, [...server, ...args], settings, (error, stdout, stderr) => {
      if (error === null) resolve(stdout);
      else reject(new Error(`${program}: ${stderr.toString('latin1').slice(-600) || error.message}`));
    });
    child.stdin?.end(input);
  });
}

interface Place {
  readonly file: string;
  readonly position: number;
}

function placeOfDump(dump: Buffer): Place {
  const head = dump.toString('latin1', 0, 8192);
  const [, file = '', position = ''] = /_LOG_FILE='([^']+)', \w+_LOG_POS=(\d+)/.exec(head) ?? [];
  if (file === '') throw new Error('the dump names no position');
  return { file, position: Number(position) };
}

/** `target` may be the source itself. Throws where the tables are others than they were at the moment. */
export async function recover(sourcePort: number, targetPort: number): Promise<void> {
  const source = await mysql.createConnection(options(sourcePort));
  const target = await mysql.createConnection(options(targetPort));
  try {
    await source.query(`DROP DATABASE IF EXISTS kept; ${TABLES}`);
    const accounts = Array.from({ length: ACCOUNTS }, (_, id) => [id, 1000]);
    await source.query('INSERT INTO account VALUES ?', [accounts]);
    let isOver = false;
    const writers = Promise.all(Array.from({ length: WRITERS }, (_, i) => write(sourcePort, i, () => isOver)));
    const pause = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, TRAFFIC_MS));
    await Promise.race([writers, pause()]);
    const dump = await run('mysqldump', sourcePort, DUMP_OPTIONS);
    await Promise.race([writers, pause()]);
    isOver = true;
    await writers;
    const expected = await tablesOf(source);
    const [[status]] = await source.query<RowDataPacket[]>('SHOW MASTER STATUS');
    await source.query('DROP DATABASE kept');

    const { file, position } = placeOfDump(dump);
    if (status?.['File'] !== file) throw new Error('the log went on in another file');
    const range = [`--start-position=${position}`, `--stop-position=${status['Position']}`];
    const log = await run('mysqlbinlog', sourcePort, ['--read-from-remote-server', '--skip-gtids', ...range, file]);
    await target.query('DROP DATABASE IF EXISTS kept');
    await run('mysql', targetPort, ['--default-character-set=utf8mb4'], dump);
    await run('mysql', targetPort, ['--binary-mode'], log);
    if ((await tablesOf(target)) !== expected) throw new Error('the tables are not those of the moment');
  } finally {
    source.destroy();
    target.destroy();
  }
}

const DUMP_OPTIONS = ['--single-transaction', '--source-data=2', '--set-gtid-purged=OFF', '--databases', 'kept'];

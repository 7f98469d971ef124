/**
 * A disaster recovery scenario: all data of a cluster is deleted, and a new cluster is restored from the backup target
 * alone.
 */

import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { promisify } from 'node:util';
import { type Connection, createConnection } from 'mysql2/promise';
import { isAlive, PlaygroundProcess } from '../support/playground-process.ts';
import { isOnTikv, TIKV_STORES } from '../support/tikv.ts';

const mainScript = join(import.meta.dirname, '..', '..', 'cli', 'shoal.cjs');
const run = promisify(execFile);
const PARTS = ['--pd', '1', '--store', String(isOnTikv ? TIKV_STORES : 1), '--gateways', '2', '--binlog', '1'];
/** A row on TiKV has at most 6 MiB. */
const LARGE_ROW_BYTES = (isOnTikv ? 5 : 9) << 20;
const LOG_CHARACTERS = 8000;
const CHECKS = [
  'CHECKSUM TABLE d.t, d.u, d.doc',
  'SHOW COLUMNS FROM d.t',
  'SHOW GRANTS FOR anna',
  "SELECT authentication_string FROM mysql.user WHERE user = 'anna'",
  'SELECT COUNT(*), MAX(id) FROM d.t',
];

async function connect(playground: PlaygroundProcess, name: string): Promise<Connection> {
  const { host, port } = playground.part(name);
  return createConnection({ host, port, user: 'root', rowsAsArray: true });
}

/** Kills every process of the playground. */
async function kill(playground: PlaygroundProcess): Promise<void> {
  await playground.end('SIGKILL');
  for (const { pid } of playground.parts) if (isAlive(pid)) process.kill(pid, 'SIGKILL');
  while (playground.parts.some(({ pid }) => isAlive(pid))) await delay(20);
}

/** Waits until everything committed up to `ms` is in the backup target. */
async function untilShipped(connection: Connection, ms: number): Promise<void> {
  for (let reachedMs = 0; reachedMs <= ms; await delay(100)) {
    const [[row]] = (await connection.query('SHOW BACKUP LOGS STATUS')) as unknown as [[unknown[]]];
    reachedMs = Number(row?.[4] ?? 0);
  }
}

async function answers(connection: Connection): Promise<unknown[]> {
  const all: unknown[] = [];
  for (const sql of CHECKS) all.push((await connection.query(sql))[0]);
  return all;
}

/** `target` as the commands take it, with credentials in the variables of this process where it needs any. */
export async function comesBack(target: string, keyFile?: string): Promise<void> {
  const withKey = keyFile === undefined ? [] : ['--key-file', keyFile];
  const data = await mkdtemp(join(tmpdir(), 'shoal-backed-'));
  const shoal = async (playground: PlaygroundProcess, ...words: readonly string[]): Promise<string> => {
    const { host, port } = playground.part('sql-1');
    const args = [mainScript, ...words, ...withKey, '--host', host, '--port', String(port)];
    return (await run(process.execPath, args)).stdout;
  };
  let playground = await PlaygroundProcess.start(['--data-dir', data, ...PARTS]);
  try {
    let connection = await connect(playground, 'sql-1');
    await connection.query('CREATE DATABASE d');
    await connection.query('CREATE TABLE d.t (id INT AUTO_INCREMENT PRIMARY KEY, v VARCHAR(200), KEY (v))');
    await connection.query('CREATE TABLE d.u (id INT PRIMARY KEY)');
    await connection.query("INSERT INTO d.t (v) VALUES ('a'), ('b'), ('c'), ('d')");
    for (let i = 0; i < 8; i++) await connection.query('INSERT INTO d.t (v) SELECT CONCAT(v, id) FROM d.t');
    await connection.query('CREATE TABLE d.doc (id INT PRIMARY KEY, seen INT, body LONGBLOB)');
    await connection.query(`INSERT INTO d.doc VALUES (1, 0, REPEAT('a', ${LARGE_ROW_BYTES}))`);
    await shoal(playground, 'backup', target, '--log');
    await connection.query('UPDATE d.doc SET seen = 1');
    await connection.query("CREATE USER anna IDENTIFIED BY 'secret'");
    await connection.query('GRANT SELECT, INSERT ON d.* TO anna');
    await connection.query('INSERT INTO d.u SELECT id FROM d.t WHERE id % 3 = 0');
    await connection.query("UPDATE d.t SET v = 'changed' WHERE id % 5 = 0");
    await connection.query('SET PERSIST wait_timeout = 4321');
    const wanted = await answers(connection);
    const [[[moment]]] = (await connection.query('SELECT CAST(NOW(6) AS CHAR)')) as unknown as [[[string]]];
    await connection.query('DELETE FROM d.t');
    await untilShipped(connection, Date.now());
    connection.destroy();
    await kill(playground);
    await rm(data, { recursive: true, force: true });

    assert.match((await run(process.execPath, [mainScript, 'verify', target, ...withKey])).stdout, /backup verified/);
    playground = await PlaygroundProcess.start(['--data-dir', data, ...PARTS]);
    await shoal(playground, 'restore', target, '--until', moment);
    for (const name of ['sql-1', 'sql-2']) {
      connection = await connect(playground, name);
      assert.deepEqual(await answers(connection), wanted, name);
      // Other gateways load the variables when they start.
      const [settings] = await connection.query('SELECT @@GLOBAL.wait_timeout');
      if (name === 'sql-1') assert.deepEqual(settings, [[4321]]);
      connection.destroy();
    }
    await shoal(playground, 'restore', target, '--database', 'd', '--as', 'copy', '--until', moment);
    connection = await connect(playground, 'sql-2');
    const [copies] = await connection.query('CHECKSUM TABLE copy.t, copy.u, copy.doc');
    const sums = (rows: unknown): unknown[] => (rows as unknown[][]).map(([, sum]) => sum);
    assert.deepEqual(sums(copies), sums(wanted[0]), 'a database restored into the running cluster');
    connection.destroy();
  } catch (error) {
    console.error(playground.log.slice(-LOG_CHARACTERS));
    throw error;
  } finally {
    await kill(playground);
    await rm(data, { recursive: true, force: true });
  }
}

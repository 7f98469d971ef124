/**
 * `npm run test:full-disk [-- --size-mb 256]`
 *
 * Runs Shoal on a small tmpfs and writes until the disk is full. Checks that writes fail with an error, reads continue,
 * and all acknowledged data is present, also after kill -9 and a restart. Then it frees space and checks that writes
 * succeed again. Mounting needs root.
 */

import { spawnSync } from 'node:child_process';
import { mkdtemp, open, rm, statfs, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { type Connection, createConnection, type RowDataPacket } from 'mysql2/promise';
import { startServer } from '../support/server-process.ts';

const { values: flags } = parseArgs({ options: { 'size-mb': { type: 'string', default: '256' } } });
const DISK_FULL = 1021;
const ROW_BYTES = 60_000;
const RECOVERY_LIMIT_MS = 30_000;
const PROMPT_MS = 3000;

interface MysqlError extends Error {
  readonly errno?: number;
}

let passed = 0;
let failed = 0;

function check(what: string, isTrue: boolean): void {
  console.log(`${isTrue ? 'ok  ' : 'FAIL'} ${what}`);
  if (isTrue) passed++;
  else failed++;
}

function mount(directory: string): boolean {
  const size = `size=${flags['size-mb']}m`;
  return spawnSync('mount', ['-t', 'tmpfs', '-o', size, 'tmpfs', directory], { stdio: 'ignore' }).status === 0;
}

async function insert(connection: Connection, id: number): Promise<MysqlError | undefined> {
  try {
    await connection.query('INSERT INTO full_disk.t VALUES (?, ?)', [id, Buffer.alloc(ROW_BYTES, id % 251)]);
    return undefined;
  } catch (error) {
    return error as MysqlError;
  }
}

/** Acknowledged ids whose rows are missing or cut short. */
async function damaged(connection: Connection, acknowledged: readonly number[]): Promise<number[]> {
  const [rows] = await connection.query<RowDataPacket[]>('SELECT id, LENGTH(data) AS n FROM full_disk.t ORDER BY id');
  const found = new Map(rows.map((row) => [Number(row['id']), Number(row['n'])]));
  return acknowledged.filter((id) => found.get(id) !== ROW_BYTES);
}

/** Inserts rows under new ids until one is refused. */
async function fill(connection: Connection, acknowledged: number[], firstId: number): Promise<MysqlError> {
  for (let id = firstId; ; id++) {
    const error = await insert(connection, id);
    if (error !== undefined) return error;
    acknowledged.push(id);
  }
}

/** Fills the rest of the disk, as another program on it might. */
async function takeRest(directory: string): Promise<void> {
  const rest = await open(join(directory, 'rest'), 'a');
  const chunk = Buffer.alloc(4096);
  for (let isFull = false; !isFull;)
    isFull = await rest.write(chunk).then(
      () => false,
      () => true,
    );
  await rest.close();
}

async function writesReturn(connection: Connection, acknowledged: number[]): Promise<boolean> {
  const startedAt = performance.now();
  while (performance.now() - startedAt < RECOVERY_LIMIT_MS) {
    const id = 1_000_000 + acknowledged.length;
    const error = await insert(connection, id);
    if (error !== undefined && error.errno !== DISK_FULL) throw error;
    if (error === undefined) {
      acknowledged.push(id);
      return true;
    }
    await delay(200);
  }
  return false;
}

/** Tests a disk that fills up before the store has written anything that it could free at startup. */
async function startWhereOthersTookAll(directory: string): Promise<void> {
  const dataDirectory = join(directory, 'small');
  let server = await startServer({ dataDirectory });
  let connection = await createConnection(server.url);
  await connection.query('CREATE DATABASE full_disk');
  await connection.query('CREATE TABLE full_disk.t (id INT PRIMARY KEY, data LONGBLOB)');
  const isTaken = (await insert(connection, 1)) === undefined;
  connection.destroy();
  await server.stop();
  // A server with no log to replay leaves nothing behind that could be freed.
  await (await startServer({ dataDirectory })).stop();
  for (const when of ['once', 'again']) {
    await takeRest(directory);
    server = await startServer({ dataDirectory });
    connection = await createConnection(server.url);
    const isRead = isTaken && (await damaged(connection, [1])).length === 0;
    check(`it starts where others have taken every byte, ${when}`, isRead);
    connection.destroy();
    await server.kill();
  }
  await rm(join(directory, 'rest'));
  await rm(dataDirectory, { recursive: true });
}

/** Returns the rows of a statement, or undefined if it fails or does not answer at once. */
async function promptRows(connection: Connection, sql: string): Promise<RowDataPacket[] | undefined> {
  const beganMs = performance.now();
  const result = await connection.query<RowDataPacket[]>(sql).catch((error: unknown) => console.log(String(error)));
  return performance.now() - beganMs < PROMPT_MS ? result?.[0] : undefined;
}

/** Tests the diagnosis and the remedy on a replica whose disk others fill while its source goes on writing. */
async function replicateOntoFullDisk(directory: string): Promise<void> {
  const dataDirectory = join(directory, 'replica');
  const [source, server] = [await startServer(), await startServer({ dataDirectory })];
  const [writer, connection] = [await createConnection(source.url), await createConnection(server.url)];
  const until = async (sql: string, holds: (row: RowDataPacket) => boolean): Promise<boolean> => {
    for (const endMs = performance.now() + RECOVERY_LIMIT_MS; performance.now() < endMs; await delay(200))
      if ((await promptRows(connection, sql))?.some(holds) === true) return true;
    return false;
  };
  const hasRows = (count: number): Promise<boolean> =>
    until('SELECT COUNT(*) AS n FROM full_disk.t', (row) => row['n'] === count);
  const write = (): Promise<unknown> => writer.query("INSERT INTO full_disk.t VALUES (REPEAT('x', 3000000))");
  try {
    await writer.query('CREATE DATABASE full_disk');
    await writer.query('CREATE TABLE full_disk.t (data LONGBLOB)');
    await write();
    await connection.query(`CHANGE REPLICATION SOURCE TO SOURCE_HOST = '${source.host}',
      SOURCE_PORT = ${source.sqlPort}, SOURCE_USER = 'root', SOURCE_AUTO_POSITION = 1`);
    await connection.query('START REPLICA');
    await until('SHOW REPLICA STATUS', (row) => String(row['Executed_Gtid_Set']).includes(':1-3'));
    for (let row = 0; row < 8; row++) await takeRest(directory).then(write);
    const hasCause = await until('SHOW REPLICA STATUS', (row) => /disk/i.test(row['Last_IO_Error']));
    check('SHOW REPLICA STATUS has the cause in Last_IO_Error', hasCause);
    await takeRest(directory);
    check('FLUSH BINARY LOGS answers at once', (await promptRows(connection, 'FLUSH BINARY LOGS')) !== undefined);
    const [status] = (await promptRows(connection, 'SHOW MASTER STATUS')) ?? [];
    check('SHOW MASTER STATUS answers at once', status?.['File'] === 'binlog.000002');
    await takeRest(directory);
    const purged = await promptRows(connection, "PURGE BINARY LOGS TO 'binlog.000002'");
    check('PURGE BINARY LOGS answers at once without a byte free', purged !== undefined);
    const { bavail, bsize } = await statfs(directory);
    check('the purge frees the space of the file', bavail * bsize > 1_000_000);
    await rm(join(directory, 'rest'));
    check('the replica catches up once there is room', await hasRows(9));
  } finally {
    for (const each of [writer, connection]) each.destroy();
    await Promise.all([source.stop(), server.kill()]);
  }
  await rm(dataDirectory, { recursive: true });
}

async function main(): Promise<number> {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-full-disk-'));
  if (!mount(directory)) {
    console.log('failed to mount a tmpfs, which needs root\n0 passed, 1 failed');
    await rm(directory, { recursive: true, force: true });
    return 1;
  }
  const ballast = join(directory, 'ballast');
  try {
    await startWhereOthersTookAll(directory);
    await replicateOntoFullDisk(directory);
    const { bavail, bsize } = await statfs(directory);
    await writeFile(ballast, Buffer.alloc(Math.floor((bavail * bsize) / 4)));
    const dataDirectory = join(directory, 'data');
    let server = await startServer({ dataDirectory });
    let connection = await createConnection(server.url);
    await connection.query('CREATE DATABASE full_disk');
    await connection.query('CREATE TABLE full_disk.t (id INT PRIMARY KEY, data LONGBLOB)');
    await connection.query('CREATE TABLE full_disk.unwanted (id INT PRIMARY KEY)');
    const acknowledged: number[] = [];
    const error = await fill(connection, acknowledged, 1);
    console.log(`the disk is full after ${acknowledged.length} rows: ${error.errno} ${error.message}`);
    check('a write on a full disk fails with error 1021', error.errno === DISK_FULL);
    check('reads go on and everything acknowledged is there', (await damaged(connection, acknowledged)).length === 0);
    // Space freed from the log meanwhile may allow a few more writes.
    const again = await fill(connection, acknowledged, 3_000_000);
    check('writes go on failing cleanly', again.errno === DISK_FULL);
    connection.destroy();
    await server.kill();
    await takeRest(directory);
    server = await startServer({ dataDirectory });
    connection = await createConnection(server.url);
    check('it starts without a byte free, and can be read', (await damaged(connection, acknowledged)).length === 0);
    const dropped = connection.query('DROP TABLE full_disk.unwanted');
    check('DROP goes on', await dropped.then(() => true).catch(() => false));
    connection.destroy();
    await server.kill();
    await rm(join(directory, 'rest'));
    await rm(ballast);
    server = await startServer({ dataDirectory });
    connection = await createConnection(server.url);
    check('kill -9 on a full disk loses nothing acknowledged', (await damaged(connection, acknowledged)).length === 0);
    check('writes work after a restart with room', await writesReturn(connection, acknowledged));
    await writeFile(ballast, '');
    const second = await fill(connection, acknowledged, 2_000_000);
    check('the disk fills up again', second.errno === DISK_FULL);
    await connection.query('SELECT COUNT(*) FROM full_disk.t');
    spawnSync('mount', ['-o', `remount,size=${2 * Number(flags['size-mb'])}m`, directory], { stdio: 'ignore' });
    check('writes return without a restart once there is room', await writesReturn(connection, acknowledged));
    check('nothing acknowledged was lost', (await damaged(connection, acknowledged)).length === 0);
    connection.destroy();
    await server.stop();
  } finally {
    spawnSync('umount', ['-l', directory], { stdio: 'ignore' });
    await rm(directory, { recursive: true, force: true });
  }
  console.log(`${passed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}

process.exitCode = await main();

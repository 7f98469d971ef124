/** Loads the eight TPC-H tables into a server and creates their columnar replicas. */

import { Readable } from 'node:stream';
import { type Connection, createConnection } from 'mysql2/promise';
import { pause, realEnv } from '../../base/index.ts';
import type { Target } from '../oltp/sysbench.ts';
import { fileOf, sizesOf, tables } from './generate.ts';
import { definitions } from './schema.ts';

export const DATABASE = 'tpch';

export function connect({ host, port }: Target, database?: string): Promise<Connection> {
  const flags = ['+LOCAL_FILES', '-FOUND_ROWS'];
  return createConnection({ host, port, user: 'root', flags, ...(database === undefined ? {} : { database }) });
}

export async function load(target: Target, scale: number): Promise<void> {
  const connection = await connect(target);
  await connection.query('SET GLOBAL local_infile = 1');
  await connection.query(`DROP DATABASE IF EXISTS ${DATABASE}`);
  await connection.query(`CREATE DATABASE ${DATABASE}`);
  await connection.query(`USE ${DATABASE}`);
  for (const definition of definitions) await connection.query(definition);
  for (const [name, lines] of Object.entries(tables)) {
    await connection.query({
      sql: `LOAD DATA LOCAL INFILE '${name}' INTO TABLE ${name}`,
      infileStreamFactory: () => Readable.from(fileOf(lines(sizesOf(scale)))),
    });
    await connection.query(`ANALYZE TABLE ${name}`);
  }
  await connection.end();
}

/** Creates a columnar replica of every table and waits until all are available. */
export async function copyAsColumns(
  connection: Connection,
  names: readonly string[] = Object.keys(tables),
): Promise<void> {
  for (const name of names) await connection.query(`ALTER TABLE ${name} SET TIFLASH REPLICA 1`);
  const missing = 'SELECT TABLE_NAME FROM information_schema.tiflash_replica WHERE AVAILABLE = 0';
  while (((await connection.query(missing))[0] as unknown[]).length > 0) await pause(realEnv.timers, 100);
  await readFrom(connection, 'columns');
}

const ENGINES = { columns: 'tiflash', rows: 'tikv', either: 'tikv,tiflash' } as const;

/** Restricts the session's reads to the given storage engine. */
export async function readFrom(connection: Connection, copy: keyof typeof ENGINES): Promise<void> {
  await connection.query(`SET SESSION tidb_isolation_read_engines = '${ENGINES[copy]}'`);
}

/**
 * The peer of the vector benchmark: PostgreSQL with pgvector's HNSW at its default parameters. It has enough memory for
 * the whole index, and iterative scans, without which a filtered search returns too few rows.
 */

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { condaFolder } from '../../test/support/conda.ts';
import { freePorts } from '../../test/support/free-ports.ts';
import { BUCKETS, type DataSet, NEIGHBORS } from './data.ts';
import type { Side } from './side.ts';

const SETTINGS = [
  'listen_addresses=127.0.0.1',
  'unix_socket_directories=',
  'shared_buffers=1GB',
  'maintenance_work_mem=1GB',
  'work_mem=64MB',
  'max_wal_size=4GB',
  'max_parallel_maintenance_workers=0',
  'max_parallel_workers_per_gather=0',
  'jit=off',
  'hnsw.iterative_scan=relaxed_order',
];
/** PostgreSQL refuses to run as root. It then uses this account, which cannot read the home directory. */
const NOBODY = 65_534;
const END_OF_RESULT = 'end-of-result';

/** Returns the rows in the binary format of COPY. */
function copyData({ rows, dimension, vectorAt }: DataSet): Buffer {
  const tuples = Array.from({ length: rows }, (_, id) => {
    const head = Buffer.alloc(26);
    head.writeInt16BE(3);
    for (const [i, word] of [4, id, 4, id % BUCKETS, 4 + 4 * dimension, dimension << 16].entries())
      head.writeInt32BE(word, 2 + 4 * i);
    return Buffer.concat([head, Buffer.from(vectorAt(id).slice().buffer).swap32()]);
  });
  return Buffer.concat([Buffer.from('PGCOPY\n\xff\r\n\0', 'latin1'), Buffer.alloc(8), ...tuples, Buffer.of(255, 255)]);
}

export async function startPgvector(directory: string): Promise<Side> {
  const data = join(directory, 'data');
  const account = process.getuid?.() === 0 ? { uid: NOBODY, gid: NOBODY } : undefined;
  const programs = join(condaFolder(['postgresql=18', 'pgvector=0.8.1'], account && '/var/cache'), 'bin');
  if (account !== undefined) chownSync(directory, NOBODY, NOBODY);
  const control = (...args: string[]): unknown =>
    execFileSync(join(programs, 'pg_ctl'), ['-D', data, ...args], { ...account, cwd: directory });
  if (!existsSync(data)) control('init', '-o', '-U postgres -A trust');
  const [port] = await freePorts(1);
  control('start', '-l', 'log', '-o', [...SETTINGS, `port=${port}`].map((setting) => `-c ${setting}`).join(' '));
  const options = ['-XqAt', '-v', 'ON_ERROR_STOP=1', `postgresql://postgres@127.0.0.1:${port}`];
  const client = spawn(join(programs, 'psql'), options, { stdio: ['pipe', 'pipe', 'inherit'] });
  const exited = once(client, 'exit');
  const lines = createInterface(client.stdout)[Symbol.asyncIterator]();
  const run = async (sql: string): Promise<string[]> => {
    client.stdin.write(`${sql};\n\\echo ${END_OF_RESULT}\n`);
    const rows: string[] = [];
    for (;;) {
      const { done, value } = await lines.next();
      if (done === true) throw new Error(`psql failed at ${sql.slice(0, 100)}`);
      if (value === END_OF_RESULT) return rows;
      rows.push(value);
    }
  };
  return {
    processId: Number.parseInt(readFileSync(join(data, 'postmaster.pid'), 'utf8'), 10),
    settingName: 'hnsw.ef_search',
    run,
    load: async (set) => {
      const file = join(directory, 'rows');
      writeFileSync(file, copyData(set));
      await run(`CREATE EXTENSION IF NOT EXISTS vector;
        CREATE TABLE item (id INT PRIMARY KEY, bucket INT, embedding VECTOR(${set.dimension}));
        COPY item FROM '${file}' (FORMAT binary); VACUUM ANALYZE item`);
      rmSync(file);
    },
    buildIndex: async () => void (await run('CREATE INDEX ON item USING hnsw (embedding vector_cosine_ops)')),
    searchText: ({ where, vector }) =>
      `SELECT id FROM item ${where} ORDER BY embedding <=> ${vector} LIMIT ${NEIGHBORS}`,
    stop: async () => {
      client.kill();
      await exited;
      control('stop');
    },
  };
}

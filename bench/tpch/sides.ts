/** The systems under test: a MySQL-protocol server, whose whole CPU time is counted, and DuckDB inside this process. */

import { appendFileSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Connection } from 'mysql2/promise';
import { DuckDb } from '../analytics/duckdb.ts';
import { cpuMicros } from '../oltp/cpu-time.ts';
import type { Target } from '../oltp/sysbench.ts';
import { fileOf, type Sizes, tables } from './generate.ts';
import { definitions } from './schema.ts';

export interface Measured {
  readonly ms: number;
  readonly cpuMs: number | undefined;
  /** The values of each row as text. */
  readonly rows: readonly (readonly string[])[];
  /** The error message, if the query failed. */
  readonly failure: string | undefined;
}

export interface Side {
  ask(sql: string): Promise<Measured>;
  /** Runs the query with at least twelve decimal places in quotients. Absent if they always have that many. */
  askPrecisely?(sql: string): Promise<Measured>;
  close(): Promise<void>;
}

async function measured(
  cpu: () => number | undefined,
  answer: () => Promise<readonly (readonly unknown[])[]>,
): Promise<Measured> {
  const before = cpu();
  const startedAt = performance.now();
  let rows: readonly (readonly string[])[] = [];
  let failure: string | undefined;
  try {
    rows = (await answer()).map((row) => row.map(String));
  } catch (error) {
    failure = error instanceof Error ? error.message : String(error);
  }
  const ms = performance.now() - startedAt;
  const after = cpu();
  const cpuMs = before === undefined || after === undefined ? undefined : (after - before) / 1000;
  return { ms, cpuMs, rows, failure };
}

export function serverSide(connection: Connection, { pid }: Target): Side {
  const typeCast = (field: { string(): string | null }): string | null => field.string();
  const ask = (sql: string): Promise<Measured> =>
    measured(
      () => cpuMicros(pid),
      async () => (await connection.query({ sql, rowsAsArray: true, typeCast }))[0] as unknown as unknown[][],
    );
  return {
    ask,
    async askPrecisely(sql) {
      await connection.query('SET SESSION div_precision_increment = 12');
      const answer = await ask(sql);
      await connection.query('SET SESSION div_precision_increment = DEFAULT');
      return answer;
    },
    close: () => connection.end(),
  };
}

export function duckDbSide(duckDb: DuckDb): Side {
  const cpu = (): number => {
    const { user, system } = process.cpuUsage();
    return user + system;
  };
  return { ask: (sql) => measured(cpu, () => duckDb.query(sql)), close: async () => duckDb.close() };
}

/** Loads the tables of TPC-H into an in-memory DuckDB, without the indexes that it would not use. */
export async function openDuckDb(sizes: Sizes, threads = 1): Promise<Side> {
  const duckDb = await DuckDb.open(':memory:', threads);
  for (const definition of definitions) {
    await duckDb.query(definition.replace(/,\s*(PRIMARY )?KEY \([^)]*\)/g, '').replace(' PRIMARY KEY', ''));
  }
  const directory = mkdtempSync(join(tmpdir(), 'shoal-tpch-'));
  try {
    for (const [name, lines] of Object.entries(tables)) {
      const path = join(directory, name);
      for (const piece of fileOf(lines(sizes))) appendFileSync(path, piece);
      await duckDb.query(`COPY ${name} FROM '${path}' (DELIMITER '\t', HEADER false, QUOTE '')`);
    }
  } finally {
    rmSync(directory, { recursive: true });
  }
  return duckDbSide(duckDb);
}

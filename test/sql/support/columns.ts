/**
 * Runs the SQL corpus on columnar replicas: every table gets one, and queries may not read the row store.
 * `SHOAL_TEST_COLUMNS=1` enables this for the SQL cases, and `--columns` for the sqllogictest files.
 * `SHOAL_TEST_COLUMNS=2` uses blocks and batches of two rows, and `SHOAL_TEST_SPILL=1` also makes queries spill to
 * disk.
 */

import { join, sep } from 'node:path';
import { pause, realEnv, realThreads } from '../../../base/index.ts';
import type { ColumnarSettings } from '../../../sql/index.ts';

export const columnsOfTests = process.env['SHOAL_TEST_COLUMNS'];

/** Statements that may give a different result on columnar replicas, by file, each with its prefix and the reason. */
const leftOut: Readonly<Record<string, readonly (readonly [start: string, reason: string])[]>> = {
  'found-rows': [['EXECUTE s USING @x', 'LIMIT without an order takes the rows that come first']],
  json: [['select json_arrayagg(id)', 'a list has the rows in the order in which they come']],
  'user-variables': [['SELECT', 'rows are counted in the order in which they lie']],
};

/** Why a file of cases does not run over columns. */
export function reasonToSkip(file: string): string | undefined {
  if (columnsOfTests === undefined) return undefined;
  if (file.startsWith('files')) return 'that server reads and writes no files';
  return file === 'merge-tables' ? 'tables of the MERGE engine cannot be opened, so they get no copies' : undefined;
}

/** Why a file of sqllogictest does not run in this mode. Their folders are called by the rows of their tables. */
export function reasonToSkipRecords(path: string, mode: ColumnsMode): string | undefined {
  const isLarge = mode === 'small-batches' && path.split(sep).includes('10000');
  return isLarge ? 'its tables would be 25,000 blocks of two rows, more than the copies have memory for' : undefined;
}

export function isLeftOut(file: string, sql: string): boolean {
  return columnsOfTests !== undefined && leftOut[file]?.some(([start]) => sql.startsWith(start)) === true;
}

const PROGRAMS = {
  usual: join('..', '..', '..', 'cli', 'helper.js'),
  'small-batches': 'small-batches.js',
  threads: 'eager-threads.js',
  spilling: 'loops-without-memory.js',
} as const;

export type ColumnsMode = keyof typeof PROGRAMS;

/** Returns the settings for the columnar worker. To spill, the server also needs `SPILLING_VARIABLES`. */
export function columnarProgram(mode: ColumnsMode): Pick<ColumnarSettings, 'processes' | 'script'> {
  return { processes: realThreads, script: join(import.meta.dirname, PROGRAMS[mode]) };
}

export type Ask = (sql: string) => Promise<readonly (readonly (string | null)[])[]>;

const SYSTEM = "('mysql', 'sys', 'performance_schema', 'information_schema')";
/** A filter for information_schema.schemata. */
export const OWN_DATABASES = `where schema_name not in ${SYSTEM}`;
const NAKED = `select table_schema, table_name from information_schema.tables
  where table_type = 'BASE TABLE' and table_schema not in ${SYSTEM}
  and (table_schema, table_name) not in (select table_schema, table_name from information_schema.tiflash_replica)`;
const MISSING = 'select count(*) from information_schema.tiflash_replica where available = 0';
const PATIENCE_MS = 60_000;

/** Creates a columnar replica of every table and waits until all are available. `ask` needs its own session. */
export async function copyAllTables(ask: Ask, onlyDatabase?: string): Promise<void> {
  for (const [schema, table] of await ask(NAKED)) {
    if (onlyDatabase !== undefined && schema !== onlyDatabase) continue;
    await ask(`alter table \`${schema}\`.\`${table}\` set tiflash replica 1`);
  }
  const endMs = realEnv.clock.monotonicMs() + PATIENCE_MS;
  while ((await ask(MISSING))[0]?.[0] !== '0') {
    if (realEnv.clock.monotonicMs() > endMs) throw new Error('a columnar copy did not become available');
    await pause(realEnv.timers, 2);
  }
}

/** Only definitions change which tables there are; all of them end the session's transaction. */
export function mayMakeTables(sql: string): boolean {
  return /^\s*(create|alter|rename|truncate|drop|call|load)\b/i.test(sql);
}

/** Why a query reads rows although all of its tables have columns. */
const READS_ROWS = [
  'the transaction has written',
  'the query locks rows',
  'the query depends on state in the SQL server',
];

/** Any other refusal is a fault. */
export function readsRowsRightly(refusal: string): boolean {
  return READS_ROWS.some((reason) => refusal.includes(reason));
}

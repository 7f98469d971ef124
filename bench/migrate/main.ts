/**
 * `npm run bench -- migrate [--json] [--rows 1000000] [--tables 4]`
 *
 * Copies sysbench-like tables (200 bytes per row, one secondary index) from a MySQL 8.0, first with `shoal migrate` into
 * `shoal start`, then with `mysqldump | mysql` into a second MySQL with its default durability. Neither target logs the copy. Shoal's time
 * runs from the start of the command to the start of replication, so it includes the checks but not the comparison.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { parseArgs } from 'node:util';
import { createConnection } from 'mysql2/promise';
import { MigrateProcess } from '../../test/support/migrate-process.ts';
import { type MySqlServer, mySqlProgram, startMySql } from '../../test/support/mysql-server.ts';
import { startServer } from '../../test/support/server-process.ts';
import { cpuMicros, listenerOn, peakMb } from '../oltp/cpu-time.ts';

const DATABASE = 'moved';
const ROWS_PER_INSERT = 50_000;
const SAMPLE_MS = 100;
/** MySQL's own defaults, which the test servers lower. */
const DEFAULTS = ['--log-bin=binlog', '--innodb-flush-log-at-trx-commit=1', '--innodb-redo-log-capacity=100M'];
const GTIDS = ['--gtid-mode=ON', '--enforce-gtid-consistency=ON'];

interface Figures {
  readonly seconds: number;
  readonly serverCpuSeconds: number;
  readonly serverPeakMb: number;
}

interface ShoalFigures extends Figures {
  readonly compareSeconds: number;
  readonly commandPeakMb: number;
}

async function fill(source: MySqlServer, rows: number, tables: number): Promise<void> {
  const connection = await createConnection({ uri: source.url, multipleStatements: true });
  await connection.query(
    `SET sql_log_bin = 0, cte_max_recursion_depth = ${ROWS_PER_INSERT}; CREATE DATABASE ${DATABASE}; USE ${DATABASE}`,
  );
  for (let table = 0; table < tables; table++) {
    const count = Math.floor((rows + table) / tables);
    await connection.query(
      `CREATE TABLE t${table} (id INT AUTO_INCREMENT PRIMARY KEY, k INT NOT NULL, c CHAR(120), pad CHAR(60))`,
    );
    for (let first = 1; first <= count; first += ROWS_PER_INSERT) {
      const last = Math.min(first + ROWS_PER_INSERT - 1, count);
      await connection.query(`INSERT INTO t${table}
        WITH RECURSIVE n (i) AS (SELECT ${first} UNION ALL SELECT i + 1 FROM n WHERE i < ${last})
        SELECT i, CRC32(i) % ${count}, LEFT(SHA2(i, 512), 119), LEFT(SHA2(i, 256), 59) FROM n`);
    }
    await connection.query(`CREATE INDEX by_k ON t${table} (k); ANALYZE TABLE t${table}`);
  }
  await connection.end();
}

function usage(pid: number | undefined, startMs: number, startMicros: number): Figures {
  const serverCpuSeconds = ((cpuMicros(pid) ?? 0) - startMicros) / 1e6;
  return { seconds: (performance.now() - startMs) / 1000, serverCpuSeconds, serverPeakMb: peakMb(pid) ?? 0 };
}

async function migrateToShoal(source: MySqlServer, rows: number): Promise<ShoalFigures> {
  const server = await startServer();
  const [startMs, startMicros] = [performance.now(), cpuMicros(server.child.pid) ?? 0];
  const command = new MigrateProcess(server.sqlPort, [source.url]);
  let copy: Figures | undefined;
  let commandPeakMb = 0;
  const sample = (): void => {
    commandPeakMb = peakMb(command.child.pid) ?? commandPeakMb;
    if (command.output.includes('Replicating on')) copy ??= usage(server.child.pid, startMs, startMicros);
  };
  command.child.stdout?.on('data', sample);
  const timer = setInterval(sample, SAMPLE_MS);
  try {
    const output = await command.expect(0);
    if (copy === undefined || !output.includes(`equal: ${rows.toLocaleString('en-US')} row`)) throw new Error(output);
    return { ...copy, compareSeconds: (performance.now() - startMs) / 1000 - copy.seconds, commandPeakMb };
  } finally {
    clearInterval(timer);
    await server.stop();
  }
}

async function dumpToMySql(source: MySqlServer): Promise<Figures> {
  const target = await startMySql([...DEFAULTS, ...GTIDS]);
  try {
    const pid = listenerOn(target.port);
    const [startMs, startMicros] = [performance.now(), cpuMicros(pid) ?? 0];
    const login = ({ port }: MySqlServer): string[] => [
      '--no-defaults',
      '--host=127.0.0.1',
      `--port=${port}`,
      '--user=root',
    ];
    const options = ['--single-transaction', '--set-gtid-purged=ON', '--databases', DATABASE];
    const load = spawn(mySqlProgram('mysql'), login(target), { stdio: ['pipe', 'ignore', 'inherit'] });
    const dump = spawn(mySqlProgram('mysqldump'), [...login(source), ...options], {
      stdio: ['ignore', load.stdin, 'ignore'],
    });
    load.stdin.destroy();
    const codes = (await Promise.all([once(dump, 'exit'), once(load, 'exit')])).map(([code]) => code);
    if (codes.some((code) => code !== 0)) throw new Error(`mysqldump and mysql ended with ${codes.join(' and ')}`);
    return usage(pid, startMs, startMicros);
  } finally {
    await target.stop();
  }
}

function describe({ seconds, serverCpuSeconds, serverPeakMb }: Figures): string {
  return `${seconds.toFixed(1)} s; the target used ${serverCpuSeconds.toFixed(1)} s of CPU and at most ${serverPeakMb.toFixed(0)} MB`;
}

export async function runMigrate(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      rows: { type: 'string', default: '1000000' },
      tables: { type: 'string', default: '4' },
    },
  });
  const [rows, tables] = [Number(flags.rows), Number(flags.tables)];
  if (![rows, tables].every((count) => Number.isInteger(count) && count > 0))
    throw new Error('--rows and --tables take positive integers');
  const source = await startMySql([...DEFAULTS, ...GTIDS]);
  try {
    await fill(source, rows, tables);
    const shoal = await migrateToShoal(source, rows);
    const peer = await dumpToMySql(source);
    const ratio = shoal.seconds / peer.seconds;
    if (flags.json) console.log(JSON.stringify({ rows, tables, ratio, shoal, peer }));
    else {
      console.log(
        `${rows} rows in ${tables} tables: shoal migrate takes ${ratio.toFixed(2)} times as long as mysqldump | mysql`,
      );
      console.log(`Shoal ${describe(shoal)}, the command at most ${shoal.commandPeakMb.toFixed(0)} MB`);
      console.log(`MySQL ${describe(peer)}\nThe comparison took another ${shoal.compareSeconds.toFixed(1)} s`);
    }
  } finally {
    await source.stop();
  }
  return 0;
}

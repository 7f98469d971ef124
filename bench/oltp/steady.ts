/**
 * `npm run bench -- steady [--minutes 30] [--window-minutes 5] [--rows 2000000] [--threads 8] [--rate 0] [--cache-mb 128]
 *                          [--memory-budget-mb 1024]`
 *
 * Runs sysbench's oltp_read_write with uniform access for long enough that garbage collection and compaction take part,
 * and prints one line for each window. `--rate` limits the transactions per second. The disk figure leaves out the
 * binlog, which grows until its files expire. The last line compares the CPU per transaction of the last window with that
 * of the second, because the first includes the warm-up.
 */

import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { startServer } from '../../test/support/server-process.ts';
import { equalCaches } from './cache-size.ts';
import { cpuMicros, residentMb } from './cpu-time.ts';
import { type Load, prepare, run, type Target } from './sysbench.ts';

/** Compaction may remove a file between the listing and its `stat`. */
function folderMb(folder: string): number {
  const sizes = readdirSync(folder).map((name) => statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0);
  return sizes.reduce((sum, size) => sum + size, 0) / 2 ** 20;
}

export async function runSteady(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      minutes: { type: 'string', default: '30' },
      'window-minutes': { type: 'string', default: '5' },
      rows: { type: 'string', default: '2000000' },
      threads: { type: 'string', default: '8' },
      rate: { type: 'string', default: '0' },
      'cache-mb': { type: 'string', default: '128' },
      'memory-budget-mb': { type: 'string', default: '1024' },
    },
  });
  const window = Number(flags['window-minutes']);
  const windows = Math.round(Number(flags.minutes) / window);
  const [threads, tableSize] = [Number(flags.threads), Number(flags.rows)];
  const load: Load = { threads, tableSize, seconds: Math.ceil(60 * window), preparedStatements: true, isUniform: true };
  const { environment } = equalCaches(Number(flags['cache-mb']));
  const server = await startServer({ environment, extraArguments: ['--memory-budget-mb', flags['memory-budget-mb']] });
  const { pid = 0 } = server.child;
  const target: Target = { name: 'Shoal', host: server.host, port: server.sqlPort, pid };
  const print = (cells: readonly string[]): void => console.log(cells.map((cell) => cell.padStart(14)).join(''));
  try {
    await prepare(target, load);
    print(['minute', 'per second', 'p99 ms', 'CPU µs', 'resident MB', 'data MB', 'Raft log MB']);
    const costs: number[] = [];
    while (costs.length < windows) {
      const before = cpuMicros(pid) ?? Number.NaN;
      const report = await run('oltp_read_write', target, { ...load, rate: Number(flags.rate) });
      const cost = ((cpuMicros(pid) ?? Number.NaN) - before) / report.transactions;
      costs.push(cost);
      const disk = ['kv', 'raft'].map((name) => folderMb(join(server.dataDirectory, name)));
      const figures = [
        costs.length * window,
        report.transactionsPerSecond,
        report.p99Ms,
        cost,
        residentMb(pid) ?? Number.NaN,
        ...disk,
      ];
      print(figures.map((figure) => figure.toFixed(0)));
    }
    if (windows > 2)
      console.log(
        `CPU per transaction in the last window, relative to the second: ${(costs.at(-1)! / costs[1]!).toFixed(2)}`,
      );
  } finally {
    await server.stop();
  }
  return 0;
}

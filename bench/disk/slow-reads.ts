/**
 * `npm run bench -- slow-reads [--delay-ms 2] [--threads 64] [--rows 1000000] [--cache-mb 32] [--seconds 10] [--rounds 3]`
 *
 * Runs sysbench's oltp_point_select with uniform access against Shoal and MySQL, on a table much larger than their caches,
 * while every read of a file takes `--delay-ms`. One more round comes first as a warm-up.
 */

import { parseArgs } from 'node:util';
import { untilAtRest } from '../oltp/rest.ts';
import { connect, costOf, median, withServers } from '../oltp/side-by-side.ts';
import { analyze, type Load, prepare, run, type Target } from '../oltp/sysbench.ts';
import { withReadDelay } from './read-delay.ts';

/** The benchmark fails below this share of MySQL's throughput. */
const MIN_RATIO = 0.6;

async function selectsPerSecond(target: Target, load: Load): Promise<number> {
  const { value, cpuMicros } = await costOf(target, () => run('oltp_point_select', target, load));
  const cost = `p99 ${value.p99Ms} ms, CPU ${(cpuMicros / value.transactions).toFixed(0)} µs`;
  console.log(`${target.name}: ${value.transactionsPerSecond.toFixed(0)} per second, ${cost}`);
  return value.transactionsPerSecond;
}

export async function runSlowReads(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      'delay-ms': { type: 'string', default: '2' },
      threads: { type: 'string', default: '64' },
      rows: { type: 'string', default: '1000000' },
      'cache-mb': { type: 'string', default: '32' },
      seconds: { type: 'string', default: '10' },
      rounds: { type: 'string', default: '3' },
    },
  });
  const [threads, tableSize, seconds] = [Number(flags.threads), Number(flags.rows), Number(flags.seconds)];
  const load: Load = { threads, tableSize, seconds, preparedStatements: true, isUniform: true };
  const ratios: number[] = [];
  await withReadDelay((setDelayMs) => {
    const compare = async (shoal: Target, peer: Target): Promise<void> => {
      for (const target of [shoal, peer]) {
        await prepare(target, load);
        await analyze(target);
        // Rows that are still in Shoal's memtable would need no read.
        if (target === shoal) await optimize(target);
        await untilAtRest(target.pid);
      }
      setDelayMs(Number(flags['delay-ms']));
      while (ratios.length <= Number(flags.rounds))
        ratios.push((await selectsPerSecond(shoal, load)) / (await selectsPerSecond(peer, load)));
      setDelayMs(0);
    };
    return withServers(undefined, compare, Number(flags['cache-mb']));
  });
  const ratio = median(ratios.slice(1));
  console.log(`Shoal has ${ratio.toFixed(2)} times the throughput of MySQL`);
  return ratio >= MIN_RATIO ? 0 : 1;
}

async function optimize(target: Target): Promise<void> {
  const connection = await connect(target, 'sbtest');
  await connection.query('OPTIMIZE TABLE sbtest1');
  await connection.end();
}

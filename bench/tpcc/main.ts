/**
 * `npm run bench -- tpcc [--json] [--warehouses 1] [--threads 4] [--warm-up 20000] [--rounds 3] [--transactions 10000]
 * [--cache-mb 384] [--peer mysql://root@host:port]`
 *
 * Runs go-tpc's TPC-C mix without think times on Shoal and MySQL, both with durable commits and a binlog. After loading
 * and warming up, the servers take turns. A round's CPU time includes the background work that follows it, and is
 * divided by its new orders. go-tpc's consistency check runs at the end, and any error fails the benchmark.
 */

import { parseArgs } from 'node:util';
import { connectToEmpty, costOf, median, withServers } from '../oltp/side-by-side.ts';
import type { Target } from '../oltp/sysbench.ts';
import { DATABASE, GoTpc } from './go-tpc.ts';

const TABLES = 'customer, district, history, item, new_order, order_line, orders, stock, warehouse';

interface Round {
  readonly newOrdersPerMinute: number;
  readonly cpuMsPerNewOrder: number;
}

export async function loadTpcc(tpc: GoTpc, target: Target): Promise<void> {
  const connection = await connectToEmpty(target, DATABASE);
  await tpc.load(target);
  await connection.query(`ANALYZE TABLE ${TABLES}`);
  await connection.end();
}

async function measure(tpc: GoTpc, target: Target, transactions: number): Promise<Round> {
  const { value: newOrders, seconds, cpuMicros } = await costOf(target, () => tpc.run(target, transactions));
  return { newOrdersPerMinute: (newOrders * 60) / seconds, cpuMsPerNewOrder: cpuMicros / 1000 / newOrders };
}

function describe({ newOrdersPerMinute, cpuMsPerNewOrder }: Round): string {
  return `${newOrdersPerMinute.toFixed(0)} tpmC, ${cpuMsPerNewOrder.toFixed(2)} ms of CPU per new order`;
}

export async function runTpcc(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      warehouses: { type: 'string', default: '1' },
      threads: { type: 'string', default: '4' },
      'warm-up': { type: 'string', default: '20000' },
      rounds: { type: 'string', default: '3' },
      transactions: { type: 'string', default: '10000' },
      'cache-mb': { type: 'string', default: '384' },
      peer: { type: 'string' },
    },
  });
  const print = (line: string): void => (flags.json ? undefined : console.log(line));
  const tpc = await GoTpc.install(Number(flags.warehouses), Number(flags.threads));
  const rounds: { readonly shoal: Round; readonly peer: Round }[] = [];
  const compare = async (shoal: Target, peer: Target): Promise<void> => {
    for (const target of [shoal, peer]) {
      const { seconds, cpuMicros } = await costOf(target, () => loadTpcc(tpc, target));
      print(`${target.name} loaded in ${seconds.toFixed(0)} s with ${(cpuMicros / 1e6).toFixed(0)} s of CPU`);
      await measure(tpc, target, Number(flags['warm-up']));
    }
    const count = Number(flags.transactions);
    while (rounds.length < Number(flags.rounds)) {
      const round = { shoal: await measure(tpc, shoal, count), peer: await measure(tpc, peer, count) };
      rounds.push(round);
      print(`Shoal ${describe(round.shoal)}; ${peer.name} ${describe(round.peer)}`);
    }
    await tpc.check(shoal);
  };
  await withServers(flags.peer, compare, Number(flags['cache-mb']));
  const ratio = (figure: keyof Round): string =>
    median(rounds.map(({ shoal, peer }) => shoal[figure] / peer[figure])).toFixed(2);
  print(`Shoal/MySQL: CPU ${ratio('cpuMsPerNewOrder')}×, throughput ${ratio('newOrdersPerMinute')}×`);
  print("Shoal passed go-tpc's consistency check");
  if (flags.json) console.log(JSON.stringify(rounds));
  return 0;
}

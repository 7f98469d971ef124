/**
 * `npm run bench -- cluster [costs|inserts|failover|node-failover|cut|pd|splits] [--json] [--seconds 6] [--rounds 3] [--threads 16] [--rows 10000] [--kills 5] [--stores 3]
 *                           [--regions 400] [--only PATTERN] [--clusters nodes,roles,mysql] [--warm-up 30] [--profile DIR]`
 *
 * Measures the CPU cost of a cluster, the cost of replication and the failover time, with all processes on this machine. `--profile` writes a CPU
 * profile of each cluster process to DIR. `costs` takes a list of thread counts, and its defaults are `--threads 8,64
 * --rows 100000`. With `--baseline CHECKOUT`, its ratios are relative to three nodes of another built version.
 * With `--against-insecure`, they are relative to three nodes without TLS.
 * `--together` loads the deployments at the same time, which makes ratios of CPU time steadier.
 */

import { parseArgs } from 'node:util';
import { benchCosts, printCosts } from './costs.ts';
import { benchFailover, printFailover } from './failover.ts';
import { benchInserts, printInserts } from './inserts.ts';
import { benchSplits, printSplits } from './splits.ts';

const FAULTS = [
  ['failover', 'store', 'kill'],
  ['node-failover', 'node', 'kill'],
  ['node-failover', 'node with PD', 'kill'],
  ['cut', 'store', 'cut'],
  ['pd', 'pd', 'kill'],
  ['pd', 'pd', 'stop'],
  ['pd', 'pd', 'cut'],
] as const;

export async function runClusterBench(argv: readonly string[]): Promise<number> {
  const { values: given, positionals } = parseArgs({
    args: [...argv],
    allowPositionals: true,
    options: {
      json: { type: 'boolean', default: false },
      seconds: { type: 'string', default: '6' },
      rounds: { type: 'string', default: '3' },
      threads: { type: 'string' },
      rows: { type: 'string' },
      clusters: { type: 'string', default: 'nodes,roles,mysql' },
      'warm-up': { type: 'string', default: '30' },
      stores: { type: 'string', default: '3' },
      kills: { type: 'string', default: '5' },
      regions: { type: 'string', default: '400' },
      only: { type: 'string', default: '' },
      baseline: { type: 'string' },
      'against-insecure': { type: 'boolean', default: false },
      together: { type: 'boolean', default: false },
      profile: { type: 'string' },
    },
  });
  const parts =
    positionals.length === 0 ? ['costs', 'inserts', 'failover', 'node-failover', 'cut', 'pd', 'splits'] : positionals;
  const flags = { threads: '16', rows: '10000', ...given };
  const { profile } = flags;
  if (parts.includes('costs')) {
    await benchCosts(
      {
        clusters: flags.clusters.split(','),
        baseline: flags.baseline,
        isAgainstInsecure: flags['against-insecure'],
        isTogether: flags.together,
        threads: (given.threads ?? '8,64').split(',').map(Number),
        warmUpSeconds: Number(flags['warm-up']),
        seconds: Number(flags.seconds),
        rounds: Number(flags.rounds),
        rows: Number(given.rows ?? 100_000),
        only: new RegExp(flags.only),
      },
      flags.json ? (report) => console.log(JSON.stringify(report)) : printCosts,
    );
  }
  if (parts.includes('inserts')) {
    const report = await benchInserts({
      threads: Number(flags.threads),
      seconds: Number(flags.seconds),
      rounds: Number(flags.rounds),
      rows: Number(flags.rows),
      stores: Number(flags.stores),
      nodeArguments: profile === undefined ? undefined : () => ['--cpu-prof', `--cpu-prof-dir=${profile}`],
    });
    if (flags.json) console.log(JSON.stringify(report));
    else printInserts(report);
  }
  for (const [part, role, fault] of FAULTS) {
    if (!parts.includes(part)) continue;
    const report = await benchFailover({ role, fault, faults: Number(flags.kills), clients: Number(flags.threads) });
    if (flags.json) console.log(JSON.stringify(report));
    else if (report !== undefined) printFailover(report);
    else console.log('no networks can be made here (Linux, root, iproute2): nobody is cut off');
    if (report !== undefined && report.lost > 0) return 1;
  }
  if (parts.includes('splits')) {
    const report = await benchSplits({
      regions: Number(flags.regions),
      clients: Number(flags.threads),
      rows: Number(flags.rows),
      seconds: Number(flags.seconds),
    });
    if (flags.json) console.log(JSON.stringify(report));
    else printSplits(report);
  }
  return 0;
}

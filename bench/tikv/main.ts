/**
 * `npm run bench -- tikv [--pd ADDRESS] [--only bytes|scans|round-trips] [--json]`
 *
 * Measures a gateway on the TiKV cluster of that PD, or without `--pd` on a store in the TiKV-only mode. It reports
 * counts and the gateway's own CPU time, which do not depend on the speed of the stores, and fails if one misses its
 * goal. It needs Linux, and replaces and then drops the database `tikv_bench`.
 */

import { parseArgs } from 'node:util';
import { startCluster, TIKV_ONLY } from '../../test/support/cluster-process.ts';
import { countRoundTrips, ROUND_TRIP_GOALS } from './round-trips.ts';
import { measureReceivedBytes, measureWideScans } from './scans.ts';

const MAX_RECEIVED_SHARE = 0.01;
const MAX_GROWTH_MB = 100;

interface Line {
  readonly name: string;
  readonly figures: Readonly<Record<string, number>>;
  readonly text: string;
  readonly isMet: boolean;
}

async function bytesLines(pd: string): Promise<Line[]> {
  const { received, table } = await measureReceivedBytes(pd);
  const text = `${received} of ${table} bytes received (${((100 * received) / table).toFixed(3)} %)`;
  return [
    { name: 'filtered aggregate', figures: { received, table }, text, isMet: received < table * MAX_RECEIVED_SHARE },
  ];
}

async function scanLines(pd: string): Promise<Line[]> {
  return (await measureWideScans(pd)).map(({ name, growthMb, cpuMs }) => ({
    name,
    figures: { growthMb, cpuMs },
    text: `the gateway grew by ${growthMb} MiB and used ${cpuMs} ms of CPU`,
    isMet: growthMb <= MAX_GROWTH_MB,
  }));
}

async function roundTripLines(pd: string): Promise<Line[]> {
  const onTikv = await countRoundTrips(pd);
  const cluster = await startCluster({ stores: 1, gateways: 0 });
  try {
    const onShoal = await countRoundTrips(`${cluster.pd.host}:${cluster.pd.port}`);
    return [...onTikv].map(([name, tikv]) => {
      const shoal = onShoal.get(name) ?? 0;
      const text = `${tikv} round trips on TiKV, ${shoal} on Shoal's stores`;
      const [tikvGoal, shoalGoal] = ROUND_TRIP_GOALS[name] ?? [0, 0];
      return { name, figures: { tikv, shoal }, text, isMet: tikv <= tikvGoal && shoal <= shoalGoal };
    });
  } finally {
    await cluster.stop();
  }
}

const PARTS = { bytes: bytesLines, scans: scanLines, 'round-trips': roundTripLines };

export async function runTikv(argv: readonly string[]): Promise<number> {
  const options = { pd: { type: 'string' }, only: { type: 'string' }, json: { type: 'boolean' } } as const;
  const { values } = parseArgs({ args: [...argv], options });
  const parts = Object.entries(PARTS).filter(([name]) => name === (values.only ?? name));
  if (parts.length === 0) throw new Error(`--only takes one of ${Object.keys(PARTS).join(', ')}`);
  const own =
    values.pd === undefined ? await startCluster({ stores: 1, gateways: 0, environment: TIKV_ONLY }) : undefined;
  const pd = values.pd ?? `${own?.pd.host}:${own?.pd.port}`;
  let isMet = true;
  try {
    for (const [, measure] of parts) {
      for (const line of await measure(pd)) {
        isMet &&= line.isMet;
        if (values.json === true) console.log(JSON.stringify({ name: line.name, ...line.figures, isMet: line.isMet }));
        else console.log(`${line.name}: ${line.text}${line.isMet ? '' : ', which misses the goal'}`);
      }
    }
  } finally {
    await own?.stop();
  }
  return isMet ? 0 : 1;
}

/**
 * `npm run bench -- orm|unseen [--json] [--scale 1] [--warm-up 40] [--rounds 3] [--round-ms 500] [--only WORD]
 *   [--cores N] [--peer URL]`
 *
 * Measures the server's CPU time for the requests of a helpdesk, which four clients send as text. `orm` repeats the
 * same statements with other values. `unseen` sends statements that no cache can have seen, as a test suite does.
 *
 * Both servers first run a mix of all requests, Shoal for `--warm-up` seconds of its CPU time and MySQL, which compiles
 * nothing, for a tenth of that. In each round, they then take turns with each request. The result is their median.
 */

import { parseArgs } from 'node:util';
import type { Connection } from 'mysql2/promise';
import { defined } from '../../base/index.ts';
import { cpuMicros } from '../oltp/cpu-time.ts';
import { untilAtRest } from '../oltp/rest.ts';
import { connect, connectToEmpty, costOf, geometricMean, median, withServers } from '../oltp/side-by-side.ts';
import type { Target } from '../oltp/sysbench.ts';
import { DATABASE, loadHelpdesk, type Sizes, sizesOf } from './helpdesk.ts';
import type { Request } from './requests.ts';

const CLIENTS = 4;
const SLICE_MS = 100;
const CACHE_MB_PER_SCALE = 128;

interface Application {
  readonly target: Target;
  readonly connections: readonly Connection[];
  turns: number;
}

async function install(target: Target, sizes: Sizes): Promise<Application> {
  const loader = await connectToEmpty(target, DATABASE);
  await loadHelpdesk(loader, sizes);
  await loader.end();
  const connections = await Promise.all(Array.from({ length: CLIENTS }, () => connect(target, DATABASE)));
  return { target, connections, turns: 0 };
}

async function sendForSlice(application: Application, request: Request): Promise<void> {
  const endMs = performance.now() + SLICE_MS;
  const client = async (connection: Connection): Promise<void> => {
    while (performance.now() < endMs) await request.send(connection, ++application.turns, application.target);
  };
  await Promise.all(application.connections.map(client));
}

function cpuOf({ target }: Application): number {
  return defined(cpuMicros(target.pid), `/proc has the CPU time of ${target.name}`);
}

async function warmUp(application: Application, requests: readonly Request[], seconds: number): Promise<void> {
  for (const end = cpuOf(application) + 1e6 * seconds; cpuOf(application) < end;)
    for (const request of requests) await sendForSlice(application, request);
  await untilAtRest(application.target.pid);
}

/** Returns the CPU microseconds per request. A round lasts `roundMs` of the server's CPU time, even on a busy machine. */
async function runRound(application: Application, request: Request, roundMs: number): Promise<number> {
  const { target, turns } = application;
  const cost = await costOf(target, async () => {
    const end = cpuOf(application) + 1000 * roundMs;
    while (cpuOf(application) < end) await sendForSlice(application, request);
  });
  return cost.cpuMicros / (application.turns - turns);
}

export async function runOrm(
  requestsOf: (sizes: Sizes) => readonly Request[],
  argv: readonly string[],
): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      scale: { type: 'string', default: '1' },
      'warm-up': { type: 'string', default: '40' },
      rounds: { type: 'string', default: '3' },
      'round-ms': { type: 'string', default: '500' },
      only: { type: 'string', default: '' },
      cores: { type: 'string' },
      peer: { type: 'string' },
    },
  });
  const sizes = sizesOf(Number(flags.scale));
  const requests = requestsOf(sizes).filter(({ name }) => name.includes(flags.only));
  const measured = requests.map((request) => ({ request, ownRounds: [] as number[], otherRounds: [] as number[] }));
  const compare = async (shoal: Target, peer: Target): Promise<void> => {
    const [own, other] = [await install(shoal, sizes), await install(peer, sizes)];
    await warmUp(other, requests, Number(flags['warm-up']) / 10);
    await warmUp(own, requests, Number(flags['warm-up']));
    for (let round = 0; round < Number(flags.rounds); round++) {
      for (const { request, ownRounds, otherRounds } of measured) {
        ownRounds.push(await runRound(own, request, Number(flags['round-ms'])));
        otherRounds.push(await runRound(other, request, Number(flags['round-ms'])));
      }
    }
    await Promise.all([...own.connections, ...other.connections].map((connection) => connection.end()));
  };
  const options = { extraArguments: flags.cores === undefined ? [] : ['--cores', flags.cores] };
  await withServers(flags.peer, compare, CACHE_MB_PER_SCALE * Math.ceil(1 + Number(flags.scale)), options);
  const results = measured.map(({ request: { name }, ownRounds, otherRounds }) => {
    const [shoalMicros, peerMicros] = [median(ownRounds), median(otherRounds)];
    return { name, shoalMicros, peerMicros, ratio: shoalMicros / peerMicros };
  });
  for (const { name, shoalMicros, peerMicros, ratio } of flags.json ? [] : results) {
    const costs = `Shoal ${shoalMicros.toFixed(0)} µs, MySQL ${peerMicros.toFixed(0)} µs`;
    console.log(`${name.padEnd(28)} CPU ${ratio.toFixed(2)}×; ${costs}`);
  }
  const mean = geometricMean(results.map(({ ratio }) => ratio));
  console.log(flags.json ? JSON.stringify(results) : `${'Geometric mean'.padEnd(28)} CPU ${mean.toFixed(2)}×`);
  return 0;
}

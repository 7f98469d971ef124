/**
 * `npm run test:ecosystem -- copies [--seed N] [--schemas N] [--cluster] [--source shoal|mysql]`
 *
 * Runs a random workload for each seed on Shoal and on MySQL. Every replica, restore and migration must then equal its
 * source in rows and definitions. With `--cluster`, every Shoal is a cluster.
 */

import { parseArgs } from 'node:util';
import { systemZoneOf } from '../../fuzz/conditions.ts';
import { isOnTikv } from '../../support/tikv.ts';
import { startShoal, startShoalCluster } from '../sources/servers.ts';
import { copyFromMySql, copyFromShoal } from './copies.ts';
import { Round } from './round.ts';

/** Seeds 1 to 50 share their servers and thus their system time zone, as do 51 to 100, and so on. */
const SEEDS_PER_ROUND = 50;
/** A run in which the sources refuse more than this share of the statements proves too little. */
const MAX_REFUSED_SHARE = 0.5;

function positiveInteger(name: string, text: string): number {
  if (!/^[1-9]\d*$/.test(text)) throw new Error(`--${name} takes a positive integer`);
  return Number(text);
}

async function runRound(round: Round, isCluster: boolean): Promise<void> {
  const cleanUps: (() => unknown)[] = [];
  const stopAll = async (): Promise<void> => {
    for (const cleanUp of cleanUps.splice(0)) await cleanUp();
  };
  const copy = round.source === 'Shoal' ? copyFromShoal : copyFromMySql;
  await round.check('round', () =>
    copy(round, {
      startShoal: () => (isCluster ? startShoalCluster : startShoal)({ TZ: round.systemZone }),
      atEnd: (cleanUp) => cleanUps.unshift(cleanUp),
      stopAll,
    }),
  );
  await stopAll();
}

/** Prints the faults with their reproductions, and returns the seeds that they concern. */
function report({ source, systemZone, workloads, faults }: Round, isCluster: boolean): readonly number[] {
  return [...faults].flatMap(([workload, messages]) => {
    const seeds = (workload === undefined ? workloads : [workload]).map(({ seed }) => seed);
    const options = `--seed ${seeds[0]} --schemas ${seeds.length} --source ${source.toLowerCase()}${isCluster ? ' --cluster' : ''}`;
    console.log(`FAILED: npm run test:ecosystem -- copies ${options}`);
    for (const [copy, message] of messages) console.log(`  ${copy}: ${message.trim()}`);
    if (workload !== undefined) {
      console.log(
        `    -- ${source} ran these statements with TZ=${systemZone}:\n    ${workload.accepted.join(';\n    ')};`,
      );
    }
    return seeds;
  });
}

/** Ends with a line `N passed, N failed`, which counts schemas, and returns the exit code. */
export async function runCopies(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seed: { type: 'string', default: '1' },
      schemas: { type: 'string', default: '10' },
      cluster: { type: 'boolean', default: isOnTikv },
      source: { type: 'string' },
    },
  });
  const sources = (['Shoal', 'MySQL'] as const).filter((name) =>
    [undefined, name.toLowerCase()].includes(values.source),
  );
  if (sources.length === 0) throw new Error('--source takes shoal or mysql');
  const first = positiveInteger('seed', values.seed);
  const seeds = Array.from({ length: positiveInteger('schemas', values.schemas) }, (_, i) => first + i);
  const roundOf = (seed: number): number => Math.ceil(seed / SEEDS_PER_ROUND);
  const failed = new Set<number>();
  let [accepted, refused] = [0, 0];
  for (const number of new Set(seeds.map(roundOf))) {
    const own = seeds.filter((seed) => roundOf(seed) === number);
    console.log(`seeds ${own[0]} to ${own.at(-1)}, in ${systemZoneOf(number)}`);
    const rounds = sources.map((source) => new Round(source, own, systemZoneOf(number)));
    await Promise.all(rounds.map((round) => runRound(round, values.cluster)));
    for (const seed of rounds.flatMap((round) => report(round, values.cluster))) failed.add(seed);
    for (const workload of rounds.flatMap((round) => round.workloads)) {
      accepted += workload.accepted.length;
      refused += workload.refused;
    }
  }
  const isTooFew = refused > MAX_REFUSED_SHARE * (accepted + refused);
  console.log(`${isTooFew ? 'FAILED: ' : ''}the sources accepted ${accepted} statements and refused ${refused}`);
  console.log(`${seeds.length - failed.size} passed, ${failed.size} failed`);
  return failed.size === 0 && !isTooFew ? 0 : 1;
}

/**
 * Repeats a workload until its cost has stopped falling and the leaders have stopped moving. The speed of a shared machine
 * changes by half within minutes, and processes that share cores evict each other's CPU caches. The single server that
 * gives the baseline therefore runs at the same time.
 */

import type { RowDataPacket } from 'mysql2/promise';
import { sum } from '../../base/index.ts';
import { type Deployment, targetOf } from '../cluster/deployments.ts';
import { type Counts, countsOf, countsPer } from '../cluster/process-costs.ts';
import { cpuMicros, mainThreadMicros } from '../oltp/cpu-time.ts';
import { connect } from '../oltp/side-by-side.ts';

/** A cost is steady if the last ratio is within this fraction of the two before it. */
const TOLERANCE = 0.08;

export interface Subject {
  readonly deployment: Deployment;
  /** Runs for about this long, and returns the number of transactions. */
  readonly work: (seconds: number) => Promise<number>;
}

/** The costs and counts are for one transaction. */
export interface Round extends Counts {
  readonly perSecond: number;
  /** The CPU time of all threads of all processes. */
  readonly micros: number;
  readonly mainThreadMicros: readonly number[];
  /** The numbers of leaders and replicas of each store. */
  readonly leaders: string;
}

interface ComparedRound extends Round {
  readonly single: Round;
  readonly cpuRatio: number;
}

export interface SteadyCost extends ComparedRound {
  readonly isSteady: boolean;
  readonly afterSeconds: number;
}

async function leadersOf(deployment: Deployment): Promise<string> {
  const connection = await connect(targetOf(deployment));
  const [stores] = await connection.query<RowDataPacket[]>(
    "SELECT CONCAT(leader_count, '/', region_count) AS counts FROM information_schema.tikv_store_status ORDER BY store_id",
  );
  await connection.end();
  return stores.map((store) => store['counts']).join(' ');
}

async function measureRound({ deployment, work }: Subject, seconds: number): Promise<Round> {
  const pids = [...deployment.pids.values()];
  const allMicros = (): number => sum(pids.map((pid) => cpuMicros(pid) ?? Number.NaN));
  const counts = await countsOf(deployment);
  const [all, main, beganMs] = [allMicros(), pids.map(mainThreadMicros), performance.now()];
  const transactions = await work(seconds);
  return {
    perSecond: (1000 * transactions) / (performance.now() - beganMs),
    micros: (allMicros() - all) / transactions,
    mainThreadMicros: pids.map((pid, at) => (mainThreadMicros(pid) - main[at]!) / transactions),
    ...countsPer(transactions, counts, await countsOf(deployment)),
    leaders: await leadersOf(deployment),
  };
}

async function warmUp({ work }: Subject, seconds: number): Promise<void> {
  const endMs = performance.now() + 1000 * seconds;
  while (performance.now() < endMs) await work(Math.ceil((endMs - performance.now()) / 1000));
}

/** Returns the median of the last three rounds. */
export async function steadyCostOf(
  cluster: Subject,
  server: Subject,
  { seconds, minSeconds, maxSeconds }: Readonly<Record<'seconds' | 'minSeconds' | 'maxSeconds', number>>,
): Promise<SteadyCost> {
  const beganMs = performance.now();
  await Promise.all([warmUp(cluster, minSeconds), warmUp(server, minSeconds)]);
  for (let rounds: ComparedRound[] = []; ;) {
    const [round, single] = await Promise.all([measureRound(cluster, seconds), measureRound(server, seconds)]);
    const last = { ...round, single, cpuRatio: round.micros / single.micros };
    rounds = [...rounds.slice(-2), last];
    const afterSeconds = (performance.now() - beganMs) / 1000;
    const isSteady = rounds.every(
      ({ cpuRatio, leaders }) => Math.abs(last.cpuRatio / cpuRatio - 1) <= TOLERANCE && leaders === last.leaders,
    );
    if (rounds.length === 3 && (isSteady || afterSeconds >= maxSeconds))
      return { ...rounds.sort((a, b) => a.cpuRatio - b.cpuRatio)[1]!, isSteady, afterSeconds };
  }
}

/** Repeats a workload until its cost has stopped falling and the leaders have stopped moving. */

import type { RowDataPacket } from 'mysql2/promise';
import { sum } from '../../base/index.ts';
import { type Deployment, targetOf } from '../cluster/deployments.ts';
import { type Counts, countsOf, countsPer } from '../cluster/process-costs.ts';
import { cpuMicros, mainThreadMicros } from '../oltp/cpu-time.ts';
import { connect } from '../oltp/side-by-side.ts';

/** A cost is steady if the last round is within this fraction of the two before it. */
const TOLERANCE = 0.08;

/** The costs and counts are for one transaction. */
export interface Round extends Counts {
  readonly perSecond: number;
  /** The CPU time of all threads of all processes. */
  readonly micros: number;
  readonly mainThreadMicros: readonly number[];
  /** The numbers of leaders and replicas of each store. */
  readonly leaders: string;
}

export interface SteadyCost extends Round {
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

async function measureRound(deployment: Deployment, work: () => Promise<number>): Promise<Round> {
  const pids = [...deployment.pids.values()];
  const allMicros = (): number => sum(pids.map((pid) => cpuMicros(pid) ?? Number.NaN));
  const counts = await countsOf(deployment);
  const [all, main, beganMs] = [allMicros(), pids.map(mainThreadMicros), performance.now()];
  const transactions = await work();
  return {
    perSecond: (1000 * transactions) / (performance.now() - beganMs),
    micros: (allMicros() - all) / transactions,
    mainThreadMicros: pids.map((pid, at) => (mainThreadMicros(pid) - main[at]!) / transactions),
    ...countsPer(transactions, counts, await countsOf(deployment)),
    leaders: await leadersOf(deployment),
  };
}

/** Returns the median of the last three rounds. `work` returns the number of its transactions. */
export async function steadyCostOf(
  deployment: Deployment,
  work: () => Promise<number>,
  { minSeconds, maxSeconds }: { readonly minSeconds: number; readonly maxSeconds: number },
): Promise<SteadyCost> {
  const beganMs = performance.now();
  for (let rounds: Round[] = []; ; ) {
    const last = await measureRound(deployment, work);
    rounds = [...rounds.slice(-2), last];
    const afterSeconds = (performance.now() - beganMs) / 1000;
    const isSteady = rounds.every(
      ({ micros, leaders }) => Math.abs(last.micros / micros - 1) <= TOLERANCE && leaders === last.leaders,
    );
    if (rounds.length === 3 && afterSeconds >= (isSteady ? minSeconds : maxSeconds))
      return { ...rounds.sort((a, b) => a.micros - b.micros)[1]!, isSteady, afterSeconds };
  }
}

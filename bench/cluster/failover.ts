/**
 * Failover benchmark. During inserts, the leading store or the PD leader is killed with SIGKILL, stopped, or cut off
 * from the network. Measures the time until writes are acknowledged again, and counts lost writes. On three nodes,
 * the victim leads all regions, and the clients use another node.
 */

import { setTimeout as delay } from 'node:timers/promises';
import { type Connection, createConnection } from 'mysql2/promise';
import { type ClusterProcesses, type Member, startCluster } from '../../test/support/cluster-process.ts';
import { busiestStore, leadingDriver, untilReplicated } from '../../test/support/cluster-view.ts';
import { pauseSchedulers, placeLeaders, placePdLeader, withPd } from '../../test/support/leader-placement.ts';
import { makeAccount, urlOf } from '../../test/support/make-account.ts';
import { Networks } from '../../test/support/networks.ts';

export interface FailoverOptions {
  readonly role: 'store' | 'pd' | 'node' | 'node with PD';
  readonly fault: 'kill' | 'stop' | 'cut';
  readonly faults: number;
  readonly clients: number;
}

export interface FailoverReport {
  readonly role: FailoverOptions['role'];
  readonly fault: FailoverOptions['fault'];
  /** For each fault, the time until the first acknowledgement of a write that began after it. */
  readonly resumedMs: readonly number[];
  /** The longest time between two acknowledgements around the fault. */
  readonly gapMs: readonly number[];
  readonly acknowledged: number;
  readonly lost: number;
}

const BEFORE_FAULT_MS = 1500;
const LIMIT_MS = 30_000;
const WRITES_AFTER = 20;
const NAMES = ['pd', 'pd2', 'pd3', 'store1', 'store2', 'store3', 'sql1', 'node1', 'node2', 'node3'];
/** The role that is not under test runs as one process, to reduce the load on the machine. */
const SHAPES = {
  store: { drivers: 1, stores: 3, gateways: 1 },
  pd: { drivers: 3, stores: 1, gateways: 1 },
  node: { nodes: 3 },
  'node with PD': { nodes: 3 },
} as const;

class Writers {
  readonly acknowledged: number[] = [];
  /** When writes were acknowledged, and when they had begun. */
  readonly times: { readonly beganMs: number; readonly ackedMs: number }[] = [];
  #nextId = 1;
  #isOver = false;
  #running: Promise<void>[] = [];

  start(url: string, count: number): void {
    this.#running = Array.from({ length: count }, () => this.#write(url));
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#running);
  }

  async #write(url: string): Promise<void> {
    const connection: Connection = await createConnection(url);
    while (!this.#isOver) {
      const id = this.#nextId++;
      const beganMs = performance.now();
      try {
        await connection.execute('INSERT INTO failover.t VALUES (?, ?)', [id, `row ${id}`]);
        this.acknowledged.push(id);
        this.times.push({ beganMs, ackedMs: performance.now() });
      } catch {
        // The write was not acknowledged.
        await delay(10);
      }
    }
    await connection.end();
  }
}

/** Returns undefined if network partitions are not possible on this machine. */
export async function benchFailover(options: FailoverOptions): Promise<FailoverReport | undefined> {
  const networks = options.fault === 'cut' ? Networks.make(NAMES) : undefined;
  if (options.fault === 'cut' && networks === undefined) return undefined;
  let cluster: ClusterProcesses | undefined;
  try {
    cluster = await startCluster({
      ...SHAPES[options.role],
      ...(networks && { siteOf: (name) => networks.siteOf(name) }),
    });
    await untilReplicated(cluster, cluster.stores.length);
    return await measure(cluster, options, networks);
  } finally {
    for (const name of NAMES) networks?.heal(name);
    await cluster?.stop();
    networks?.remove();
  }
}

async function measure(
  cluster: ClusterProcesses,
  { role, fault, faults, clients }: FailoverOptions,
  networks: Networks | undefined,
): Promise<FailoverReport> {
  const [gateway] = cluster.gateways;
  if (gateway === undefined) throw new Error('no gateway');
  makeAccount(gateway, networks?.siteOf(gateway.name).wrapper ?? []);
  const url = urlOf(gateway);
  const connection = await createConnection(url);
  await connection.query('CREATE DATABASE failover');
  await connection.query('CREATE TABLE failover.t (id INT PRIMARY KEY, v VARCHAR(40))');
  const writers = new Writers();
  writers.start(url, clients);
  const resumedMs: number[] = [];
  const gapMs: number[] = [];
  for (let i = 0; i < faults; i++) {
    if (cluster.nodes.length > 0) await leadFrom(cluster, cluster.nodes[1 + (i % 2)]!, role);
    await delay(BEFORE_FAULT_MS);
    const leader = role === 'pd' ? (await leadingDriver(cluster)).driver : await busiestStore(cluster);
    if (cluster.nodes.length > 0) await checkVictim(cluster, leader, role);
    const from = writers.times.length;
    const brokenMs = performance.now();
    await inflict(leader, fault, networks);
    const after = (): { readonly ackedMs: number }[] =>
      writers.times.slice(from).filter(({ beganMs }) => beganMs > brokenMs);
    while (after().length < WRITES_AFTER) {
      if (performance.now() - brokenMs > LIMIT_MS) throw new Error(`no writes within ${LIMIT_MS} ms`);
      await delay(10);
    }
    resumedMs.push((after()[0]?.ackedMs ?? Number.NaN) - brokenMs);
    const acks = [brokenMs, ...writers.times.slice(from).map(({ ackedMs }) => ackedMs)].sort((a, b) => a - b);
    gapMs.push(Math.max(...acks.slice(1).map((at, at0) => at - (acks[at0] ?? at))));
    await mend(leader, fault, networks);
    await untilReplicated(cluster, cluster.stores.length);
  }
  await writers.stop();
  const [rows] = await connection.query({ sql: 'SELECT id FROM failover.t', rowsAsArray: true });
  const present = new Set((rows as number[][]).map(([id]) => id));
  await connection.end();
  const { acknowledged } = writers;
  return {
    role,
    fault,
    resumedMs,
    gapMs,
    acknowledged: acknowledged.length,
    lost: acknowledged.filter((id) => !present.has(id)).length,
  };
}

/** Moves the leaders away from the clients' node, where PD would put them. */
async function leadFrom(cluster: ClusterProcesses, victim: Member, role: FailoverOptions['role']): Promise<void> {
  await withPd(cluster, async (pd) => {
    await pauseSchedulers(pd);
    await placeLeaders(pd, () => victim.address);
  });
  await placePdLeader(cluster, role === 'node with PD' ? victim : cluster.pd);
}

async function checkVictim(cluster: ClusterProcesses, victim: Member, role: FailoverOptions['role']): Promise<void> {
  const leadsPd = (await leadingDriver(cluster)).driver === victim;
  if (victim === cluster.gateways[0] || leadsPd !== (role === 'node with PD'))
    throw new Error('the leaders moved before the fault, so the measurement would be of another case');
}

type Fault = FailoverOptions['fault'];

async function inflict(member: Member, fault: Fault, networks: Networks | undefined): Promise<void> {
  if (fault === 'kill') await member.end('SIGKILL');
  else if (fault === 'stop') member.signal('SIGSTOP');
  else networks?.cut(member.name);
}

async function mend(member: Member, fault: Fault, networks: Networks | undefined): Promise<void> {
  if (fault === 'kill') await member.start();
  else if (fault === 'stop') member.signal('SIGCONT');
  else networks?.heal(member.name);
}

const DONE: Readonly<Record<Fault, string>> = { kill: 'killed with -9', stop: 'stopped', cut: 'cut off' };

export function printFailover(report: FailoverReport): void {
  const list = (numbers: readonly number[]): string => numbers.map((ms) => ms.toFixed(0)).join(', ');
  const medianMs = report.resumedMs.toSorted((a, b) => a - b)[report.resumedMs.length >> 1];
  console.log(
    `leading ${report.role} ${DONE[report.fault]}: writes again after ${list(report.resumedMs)} ms (median ${medianMs?.toFixed(0)}), longest gap ${list(report.gapMs)} ms`,
  );
  console.log(`${report.acknowledged} acknowledged inserts, ${report.lost} lost`);
}

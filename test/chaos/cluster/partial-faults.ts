/**
 * Partial failures for the cluster chaos test. The process keeps running, and a healthy majority exists. Such a fault is
 * undone only after every gateway has acknowledged writes despite it.
 */

import { setTimeout as delay } from 'node:timers/promises';
import type { SeededRandom } from '../../../base/index.ts';
import type { Member } from '../../support/cluster-process.ts';
import { busiestStore, clusterStatus, leadingDriver } from '../../support/cluster-view.ts';
import { placeLeaders, withPd } from '../../support/leader-placement.ts';
import { WrongResult } from './client.ts';
import { effectsOf, type Tools } from './faults.ts';

export interface PartialFault {
  readonly kind: 'full disk' | 'failing disk' | 'stalling disk' | 'no link to PD' | 'no link from a gateway';
  /** The store that leads most regions, or the PD leader. */
  readonly victim: 'store' | 'pd';
}

/** Leaders must move within ten seconds. The rest allows for PD's view of it, and for a busy test machine. */
const HANDOVER_LIMIT_MS = 30_000;
const POLL_MS = 200;
/** Writes count only after this time, when a client has noticed that a link is dead. */
const ONSET_MS = 2000;
const STALL_MS = 300;
const MAX_LEFT_BYTES = 8 * 2 ** 20;

/** Returns undefined if this machine cannot inject any partial failure. */
export function planPartialFault(
  { cluster, networks, disks, aim }: Tools,
  random: SeededRandom,
): PartialFault | undefined {
  const faults: PartialFault[] = [];
  for (const kind of disks === undefined ? [] : (['full disk', 'failing disk', 'stalling disk'] as const)) {
    faults.push({ kind, victim: 'store' });
    if (cluster.drivers.length > 2) faults.push({ kind, victim: 'pd' });
  }
  if (networks !== undefined)
    faults.push({ kind: 'no link to PD', victim: 'store' }, { kind: 'no link from a gateway', victim: 'store' });
  const aimed = faults.filter(({ victim }) => aim === undefined || victim === aim);
  return aimed.length === 0 ? undefined : aimed[random.below(aimed.length)];
}

/** Resolves once every gateway but `except` has acknowledged further writes, and rejects if that takes too long. */
type UntilWrites = (except?: readonly Member[]) => Promise<unknown>;

export async function inflictPartialFault(
  { kind, victim }: PartialFault,
  tools: Tools,
  random: SeededRandom,
  untilWrites: UntilWrites,
): Promise<void> {
  const { cluster, networks, disks, tolerance } = tools;
  tolerance.allow([{ kind: 'storage unreachable' }]);
  if (cluster.nodes.length > 0 && (kind === 'no link to PD' || kind === 'no link from a gateway'))
    return await cutTwoNodes(tools, kind, untilWrites);
  const member = victim === 'store' ? await busiestStore(cluster) : (await leadingDriver(cluster)).driver;
  const { name } = member;
  const untilReplaced = (): Promise<unknown> => untilLeadsNothing(tools, member, victim).then(() => untilWrites());
  switch (kind) {
    case 'full disk':
      tolerance.allow(effectsOf({ kind: 'fill', member }));
      disks?.fill(name, random.below(MAX_LEFT_BYTES));
      await untilReplaced();
      disks?.makeRoom(name);
      return;
    case 'failing disk':
      disks?.fail(name);
      await untilReplaced();
      tolerance.allow(effectsOf({ kind: 'kill', member }));
      await member.end('SIGKILL');
      disks?.repair(name);
      await member.start();
      return;
    case 'stalling disk':
      // The syncs between two stalls are fast, so the leaders may stay.
      return await whileStalling(
        tools,
        name,
        delay(ONSET_MS).then(() => untilWrites()),
      );
    case 'no link to PD':
      for (const driver of cluster.drivers) networks?.cutLink(name, driver.name);
      await untilReplaced();
      for (const driver of cluster.drivers) networks?.healLink(name, driver.name);
      return;
    case 'no link from a gateway':
      for (const gateway of cluster.gateways) networks?.cutLink(gateway.name, name);
      await delay(ONSET_MS).then(() => untilWrites());
      for (const gateway of cluster.gateways) networks?.healLink(gateway.name, name);
      return;
  }
}

/**
 * Moves all regions to a node that does not lead PD, and cuts its link to the PD leader or to the third node. Without
 * the PD leader a node gets no timestamps, so only the others must write then.
 */
async function cutTwoNodes(tools: Tools, kind: PartialFault['kind'], untilWrites: UntilWrites): Promise<void> {
  const { cluster, networks } = tools;
  const { driver } = await leadingDriver(cluster);
  const [victim, third] = cluster.nodes.filter((node) => node !== driver);
  if (victim === undefined || third === undefined) throw new Error('a partial failure needs three nodes');
  const other = kind === 'no link to PD' ? driver : third;
  await withPd(cluster, (pd) => placeLeaders(pd, () => victim.address));
  networks?.cutLink(victim.name, other.name);
  await delay(ONSET_MS);
  await untilWrites(other === driver ? [victim] : []);
  networks?.healLink(victim.name, other.name);
}

async function untilLeadsNothing({ cluster }: Tools, member: Member, role: PartialFault['victim']): Promise<void> {
  const leads = async (): Promise<boolean> => {
    if (role === 'pd') return (await leadingDriver(cluster)).driver === member;
    const { stores, regions } = await clusterStatus(cluster);
    const storeId = stores.find(({ address }) => address === `${member.host}:${member.port}`)?.storeId;
    return regions.some(({ leaderStoreId }) => leaderStoreId === storeId);
  };
  for (const endMs = performance.now() + HANDOVER_LIMIT_MS; await leads(); await delay(POLL_MS)) {
    if (performance.now() > endMs) throw new WrongResult(`${member.name} still leads after ${HANDOVER_LIMIT_MS} ms`);
  }
}

async function whileStalling({ disks }: Tools, name: string, work: Promise<unknown>): Promise<void> {
  const done = work.then(() => true);
  for (let isDone = false; !isDone;) {
    disks?.freeze(name);
    isDone = await Promise.race([done, delay(STALL_MS, false)]).finally(() => disks?.thaw(name));
  }
}

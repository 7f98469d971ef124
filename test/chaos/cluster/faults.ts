/** Fault injection for the cluster chaos test: plans the faults of a round, applies them and undoes them. */

import { cp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { SeededRandom } from '../../../base/index.ts';
import type { ClusterProcesses, Member, MemberKind } from '../../support/cluster-process.ts';
import type { Disks } from '../../support/disks.ts';
import { urlOf } from '../../support/make-account.ts';
import type { Networks } from '../../support/networks.ts';
import { isOnTikv } from '../../support/tikv.ts';
import type { Effect, Tolerance } from '../tolerance.ts';

export type FaultKind =
  /** Killed with -9 and started again. */
  | 'kill'
  /** Stopped and continued. */
  | 'stop'
  /** Partitioned from the network. */
  | 'cut'
  /** Its disk is full. */
  | 'fill'
  /** Its disk stalls again and again. */
  | 'slow'
  /** Killed and restarted from the last backup of its data directory. */
  | 'restore'
  /** A columnar node is killed, and a bit of one of its segments is flipped before it starts again. */
  | 'damage';

export interface Fault {
  readonly kind: FaultKind;
  readonly member: Member;
  readonly afterMs: number;
  readonly lastsMs: number;
}

/** The means of fault injection. Those that are unavailable on this machine are undefined. */
export interface Tools {
  readonly cluster: ClusterProcesses;
  readonly networks: Networks | undefined;
  readonly disks: Disks | undefined;
  readonly tolerance: Tolerance;
  /** Only members of this kind get faults. */
  readonly aim?: MemberKind | undefined;
}

const MAX_DELAY_MS = 600;
const MIN_LENGTH_MS = 300;
const MAX_LENGTH_MS = 4000;
/** Longer than any lease or timeout that depends on PD. */
const LONG_STOP_MS = 8000;
/** TiKV elects another leader only after 10 to 20 seconds, so a third of the faults there last this much longer. */
const TIKV_ELECTION_MS = 20_000;
const MAX_LEFT_BYTES = 20 * 2 ** 20;
const MAX_STALL_MS = 400;

/**
 * Usually plans one fault on one member, sometimes two at once, and favours stores. One round in four has a rarer
 * fault.
 */
export function planFaults(tools: Tools, random: SeededRandom): readonly Fault[] {
  const { cluster, disks } = tools;
  const timing = (): Pick<Fault, 'afterMs' | 'lastsMs'> => ({
    afterMs: random.below(MAX_DELAY_MS),
    lastsMs:
      MIN_LENGTH_MS +
      random.below(MAX_LENGTH_MS - MIN_LENGTH_MS) +
      (isOnTikv && random.below(3) === 0 ? TIKV_ELECTION_MS : 0),
  });
  if (tools.aim !== undefined) return planCommonFaults(tools, random, timing);
  const store = cluster.stores[random.below(cluster.stores.length)] ?? cluster.pd;
  const driver = cluster.drivers[random.below(cluster.drivers.length)] ?? cluster.pd;
  switch (random.below(20)) {
    case 0: {
      const { afterMs } = timing();
      return cluster.stores.map((member) => ({ ...timing(), kind: 'kill', member, afterMs }));
    }
    case 1:
      return [{ ...timing(), kind: 'stop', member: driver, lastsMs: LONG_STOP_MS }];
    case 2:
      if (cluster.drivers.length === 1 && !isOnTikv) return [{ ...timing(), kind: 'restore', member: cluster.pd }];
      break;
    case 3:
      if (disks !== undefined) return [{ ...timing(), kind: 'fill', member: store }];
      break;
    case 4:
      if (disks !== undefined) return [{ ...timing(), kind: 'slow', member: store }];
      break;
    default:
      break;
  }
  return planCommonFaults(tools, random, timing);
}

function planCommonFaults(
  { cluster, networks, aim }: Tools,
  random: SeededRandom,
  timing: () => Pick<Fault, 'afterMs' | 'lastsMs'>,
): readonly Fault[] {
  const kinds: readonly FaultKind[] = networks === undefined ? ['kill', 'stop'] : ['kill', 'stop', 'cut'];
  const count = aim === undefined && random.below(4) === 0 ? 2 : 1;
  const faults: Fault[] = [];
  while (faults.length < count) {
    const kind = kinds[random.below(kinds.length)] ?? 'kill';
    const groups = [cluster.stores, cluster.stores, cluster.stores, cluster.gateways, cluster.drivers];
    for (const followers of [cluster.binlogs, cluster.columnars]) if (followers.length > 0) groups.push(followers);
    const any = groups[random.below(groups.length)];
    const group = aim === undefined ? any : membersOf(cluster, aim);
    const member = group?.[random.below(group.length)];
    if (member === undefined || faults.some((fault) => fault.member === member)) continue;
    const isDamage = kind === 'kill' && member.kind === 'columnar' && random.below(2) === 0;
    faults.push({ ...timing(), kind: isDamage ? 'damage' : kind, member });
  }
  return faults;
}

/** A node has every role except the columnar one. */
function membersOf({ members }: ClusterProcesses, role: MemberKind): readonly Member[] {
  return members.filter(({ kind }) => kind === role || (kind === 'node' && role !== 'columnar'));
}

export function effectsOf({ kind, member }: Pick<Fault, 'kind' | 'member'>): readonly Effect[] {
  if (member.kind === 'binlog' || member.kind === 'columnar') return [{ kind: 'subscriber down' }];
  const effects: Effect[] = [{ kind: 'storage unreachable' }];
  if (kind === 'fill') effects.push({ kind: 'disk full' });
  else if (kind !== 'slow') effects.push({ kind: 'server down', url: urlOf(member) });
  return effects;
}

export function describeFaults(faults: readonly Fault[]): string {
  return faults.map(({ kind, member, lastsMs }) => `${kind} ${member.name} for ${lastsMs} ms`).join(', ');
}

/** Resolves when the fault is over and its member is ready again. */
export async function inflict(
  { kind, member, afterMs, lastsMs }: Fault,
  tools: Tools,
  random: SeededRandom,
): Promise<void> {
  const { networks, disks } = tools;
  const { name } = member;
  await delay(afterMs);
  switch (kind) {
    case 'kill':
    case 'restore':
    case 'damage':
      await member.end('SIGKILL');
      if (kind === 'restore') await restore(tools, name);
      await delay(lastsMs);
      if (kind === 'damage') await damageSegment(join(tools.cluster.directory, name), random);
      await member.start();
      return;
    case 'stop':
      member.signal('SIGSTOP');
      await delay(lastsMs);
      member.signal('SIGCONT');
      return;
    case 'cut':
      networks?.cut(name);
      await delay(lastsMs);
      networks?.heal(name);
      return;
    case 'fill':
      disks?.fill(name, random.below(MAX_LEFT_BYTES));
      await delay(lastsMs);
      disks?.makeRoom(name);
      return;
    case 'slow':
      await stall(disks, name, lastsMs, random);
      return;
  }
}

/** Ends every fault that may be under way. */
export function undoAll({ cluster, networks, disks }: Tools): void {
  for (const member of cluster.members) {
    networks?.heal(member.name);
    if (disks?.has(member.name) === true) disks.thaw(member.name);
    member.signal('SIGCONT');
  }
}

async function stall(disks: Disks | undefined, name: string, lastsMs: number, random: SeededRandom): Promise<void> {
  const endMs = performance.now() + lastsMs;
  while (performance.now() < endMs) {
    disks?.freeze(name);
    await delay(random.below(MAX_STALL_MS));
    disks?.thaw(name);
    await delay(random.below(MAX_STALL_MS / 2));
  }
}

async function damageSegment(directory: string, random: SeededRandom): Promise<void> {
  const segments = (await readdir(directory, { recursive: true })).filter((name) => name.endsWith('.segment')).sort();
  const name = segments[random.below(Math.max(1, segments.length))];
  if (name === undefined) return;
  const bytes = await readFile(join(directory, name));
  if (bytes.length > 0) bytes[random.below(bytes.length)]! ^= 1 << random.below(8);
  await writeFile(join(directory, name), bytes);
}

/** Copies what a running member has on its disk. */
export async function backUp({ cluster: { directory } }: Tools, name: string): Promise<void> {
  const copy = backupOf(directory, name);
  await rm(copy, { recursive: true, force: true });
  await cp(join(directory, name), copy, { recursive: true });
}

async function restore({ cluster: { directory } }: Tools, name: string): Promise<void> {
  await rm(join(directory, name), { recursive: true });
  await cp(backupOf(directory, name), join(directory, name), { recursive: true });
}

function backupOf(directory: string, name: string): string {
  return join(directory, `${name}.backup`);
}

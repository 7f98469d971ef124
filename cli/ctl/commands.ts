/** Defines the subcommands of `shoal ctl`. Each one is a single request to PD, which `pd-request.ts` sends. */

import { type Command, InvalidArgumentError, Option } from 'commander';
import { type AdminOperator, type AdminRequest, REGION_FAULTS } from '../../pd/index.ts';
import { addRuleCommands } from './rules.ts';

/** A request to PD. `members` is separate because any PD member can serve it, not only the leader, and `check` because the stores do. */
export type CtlRequest =
  | AdminRequest
  | { readonly kind: 'members' }
  /** An empty `storeIds` selects the unreachable stores that block a region. */
  | { readonly kind: 'guided-recovery'; readonly storeIds: readonly number[]; readonly isAgreed: boolean }
  | { readonly kind: 'remove-node'; readonly address: string }
  | { readonly kind: 'check'; readonly regionId: number | undefined };

type SendRequest = (question: CtlRequest) => Promise<void>;

const DEFAULT_LIMIT = 1000;

function parseId(text: string): number {
  if (/^[1-9]\d{0,14}$/.test(text)) return Number(text);
  throw new InvalidArgumentError('Expected a positive integer.');
}

/** The positional arguments of each kind of operator. */
const PD_OPERATOR_ARGUMENTS: Readonly<Record<AdminOperator['kind'], readonly string[]>> = {
  'transfer-leader': ['regionId', 'storeId'],
  'transfer-peer': ['regionId', 'fromStoreId', 'storeId'],
  'add-peer': ['regionId', 'storeId'],
  'remove-peer': ['regionId', 'storeId'],
  'split-region': ['regionId'],
  'merge-region': ['regionId', 'targetRegionId'],
  'scatter-region': ['regionId'],
};

/** regionId → <region>, fromStoreId → <from-store> */
function argumentText(name: string): string {
  return `<${name.replace(/Id$/, '').replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}>`;
}

export function addCtlCommands(ctl: Command, ask: SendRequest): void {
  ctl
    .command('health')
    .description('list the problems of the cluster with their remedies; exits with 1 if there are any')
    .action(() => ask({ kind: 'health' }));
  ctl
    .command('members')
    .description('list the PD members and their leader')
    .action(() => ask({ kind: 'members' }));
  ctl
    .command('node')
    .description('remove a node from the cluster')
    .command('remove <address>')
    .description('remove its PD member and binlog node, and move its replicas away; the node then exits')
    .action((address: string) => ask({ kind: 'remove-node', address }));
  addStoreCommands(ctl, ask);
  addColumnarCommands(ctl, ask);
  addRegionCommands(ctl, ask);
  addHotRegionCommands(ctl, ask);
  addSchedulingCommands(ctl, ask);
  addRuleCommands(ctl, ask);
  ctl
    .command('features')
    .description('show the active feature version, and the versions that PD members and stores support')
    .action(() => ask({ kind: 'features' }));
  ctl
    .command('safe-points')
    .description('show the GC safe points and the barriers that hold them back')
    .action(() => ask({ kind: 'safe-points' }));
  ctl
    .command('recover')
    .description('recover regions that have permanently lost their quorum; asks before accepting data loss')
    .argument('[stores...]', 'the ids of the lost stores (default: the unreachable stores that block a region)')
    .option('--yes', 'accept the possible data loss without asking')
    .option('--status', 'show the progress of the most recent recovery')
    .action((stores: readonly string[], { yes, status }: { yes?: boolean; status?: boolean }) =>
      status === true
        ? ask({ kind: 'recovery' })
        : ask({ kind: 'guided-recovery', storeIds: stores.map(parseId), isAgreed: yes === true }),
    );
  const why = ctl
    .command('why')
    .description('explain the scheduling of a region or store, and which rule or limit blocks it');
  why.command('region <id>').action((text: string) => ask({ kind: 'why-region', regionId: parseId(text) }));
  why.command('store <id>').action((text: string) => ask({ kind: 'why-store', storeId: parseId(text) }));
}

function addStoreCommands(ctl: Command, ask: SendRequest): void {
  ctl
    .command('stores')
    .description('list the stores and their states')
    .action(() => ask({ kind: 'stores' }));
  const store = ctl.command('store').description('remove a store from the cluster, or cancel its removal');
  store
    .command('remove <id>')
    .description('move all replicas off a store, then mark it as a tombstone')
    .action((text: string) => ask({ kind: 'remove-store', storeId: parseId(text) }));
  store
    .command('keep <id>')
    .description('cancel the removal of a store')
    .action((text: string) => ask({ kind: 'keep-store', storeId: parseId(text) }));
}

function addColumnarCommands(ctl: Command, ask: SendRequest): void {
  ctl
    .command('columnar-nodes')
    .description('list the columnar nodes in shard order')
    .action(() => ask({ kind: 'columnar-nodes' }));
  ctl
    .command('columnar-node')
    .description('remove a columnar node from the cluster')
    .command('remove <address>')
    .description('remove the node; the remaining nodes rebuild their replicas to cover its rows')
    .action((address: string) => ask({ kind: 'remove-columnar-node', address }));
}

interface RegionFlags {
  readonly store?: number;
  readonly fault?: (typeof REGION_FAULTS)[number];
  readonly lost?: boolean;
  readonly limit: number;
}

function addRegionCommands(ctl: Command, ask: SendRequest): void {
  ctl
    .command('regions')
    .description('list the regions in key order')
    .option('--store <id>', 'only regions with a replica on this store', parseId)
    .addOption(new Option('--fault <fault>', 'only regions with this problem').choices(REGION_FAULTS))
    .option('--lost', 'only regions that have lost their quorum; see `recover`')
    .option('--limit <count>', 'the maximum number of regions to list', parseId, DEFAULT_LIMIT)
    .action(({ store, fault, lost, limit }: RegionFlags) =>
      ask({ kind: 'regions', limit, storeId: store, fault: lost === true ? 'no-majority' : fault }),
    );
  ctl
    .command('region <id>')
    .description('show one region')
    .action((text: string) => ask({ kind: 'region', regionId: parseId(text) }));
  ctl
    .command('check [region]')
    .description('compare the replicas of one region or of all; a replica that differs from the majority is rebuilt')
    .action((text?: string) => ask({ kind: 'check', regionId: text === undefined ? undefined : parseId(text) }));
}

function addHotRegionCommands(ctl: Command, ask: SendRequest): void {
  const hot = ctl.command('hot').description('show hot regions and the load on each store');
  hot
    .command('read')
    .description('list the regions with the most read requests')
    .action(() => ask({ kind: 'hot-regions', flow: 'read' }));
  hot
    .command('write')
    .description('list the regions with the most write requests')
    .action(() => ask({ kind: 'hot-regions', flow: 'write' }));
  hot
    .command('store')
    .description('show the read and write load of each store')
    .action(() => ask({ kind: 'hot-stores' }));
}

function addSchedulingCommands(ctl: Command, ask: SendRequest): void {
  ctl
    .command('operators')
    .description('list the running operators (scheduling actions on regions)')
    .action(() => ask({ kind: 'operators' }));
  const operator = ctl.command('operator').description('add or cancel an operator');
  const add = operator.command('add').description('start an operator on a region');
  for (const [kind, names] of Object.entries(PD_OPERATOR_ARGUMENTS)) {
    add.command([kind, ...names.map(argumentText)].join(' ')).action((...texts: unknown[]) => {
      const fields = names.map((name, at) => [name, parseId(String(texts[at]))]);
      return ask({ kind: 'add-operator', operator: { kind, ...Object.fromEntries(fields) } as AdminOperator });
    });
  }
  operator
    .command('cancel <region>')
    .description('cancel the running operator of a region')
    .action((text: string) => ask({ kind: 'cancel-operator', regionId: parseId(text) }));
  ctl
    .command('schedulers')
    .description('list the schedulers, which move leaders and replicas automatically')
    .action(() => ask({ kind: 'schedulers' }));
  const scheduler = ctl.command('scheduler').description('pause or resume a scheduler, or move leaders off a store');
  scheduler.command('pause <name>').action((name: string) => ask({ kind: 'pause-scheduler', name }));
  scheduler.command('resume <name>').action((name: string) => ask({ kind: 'resume-scheduler', name }));
  scheduler
    .command('evict-leaders <store>')
    .description('move all leaders off a store and keep them away')
    .action((text: string) => ask({ kind: 'evict-leaders', storeId: parseId(text) }));
  scheduler
    .command('allow-leaders <store>')
    .description('allow leaders on the store again')
    .action((text: string) => ask({ kind: 'allow-leaders', storeId: parseId(text) }));
  const config = ctl.command('config').description('show or change the scheduling settings');
  config.action(() => ask({ kind: 'settings' }));
  config
    .command('set <name> <value>')
    .description('change a setting persistently, such as: max-store-down-time 10m')
    .action((name: string, value: string) => ask({ kind: 'set', name, value }));
}

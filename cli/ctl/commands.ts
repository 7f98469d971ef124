/** Defines the subcommands of `shoal ctl`. Each one is a single request to PD, which `pd-request.ts` sends. */

import { type Command, InvalidArgumentError, Option } from 'commander';
import { type AdminOperator, type AdminRequest, REGION_FAULTS } from '../../pd/index.ts';
import { integerParser } from '../config-flags.ts';
import { addRuleCommands } from './rules.ts';

/** A request about the list of members, which does not need PD. */
export type AccessRequest =
  | { readonly kind: 'token'; readonly ttlMs: number }
  | { readonly kind: 'access' }
  | { readonly kind: 'revoke'; readonly member: string };

/** A request to PD. `members` is separate because any PD member can serve it, not only the leader, and `check` because the stores do. */
export type CtlRequest =
  | AdminRequest
  | { readonly kind: 'members' }
  | AccessRequest
  /** An empty `storeIds` selects the unreachable stores that block a region. */
  | { readonly kind: 'guided-recovery'; readonly storeIds: readonly number[]; readonly isAgreed: boolean }
  | { readonly kind: 'remove-node'; readonly address: string }
  | { readonly kind: 'remove-member'; readonly member: string }
  | { readonly kind: 'check-binlog' }
  | { readonly kind: 'rebuild-binlog'; readonly from: string | undefined }
  | { readonly kind: 'check'; readonly regionId: number | undefined };

type SendRequest = (question: CtlRequest) => Promise<void>;

const DEFAULT_LIMIT = 1000;
const UNIT_SECONDS: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600, d: 86_400 };
const MAX_TOKEN_SECONDS = 30 * 86_400;

const parseId = integerParser(/^[1-9]\d{0,14}$/, 'a positive integer');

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

/** Builds a request from the argument of its command. */
type RequestParser = (argument: string) => CtlRequest;

function forStore(kind: 'remove-store' | 'keep-store' | 'evict-leaders' | 'allow-leaders'): RequestParser {
  return (text) => ({ kind, storeId: parseId(text) });
}

function forRegion(kind: 'region' | 'cancel-operator'): RequestParser {
  return (text) => ({ kind, regionId: parseId(text) });
}

/** Returns the function that adds a command without options. */
function commandDefiner(ask: SendRequest) {
  return (parent: Command, usage: string, description: string, request: CtlRequest | RequestParser): Command =>
    parent
      .command(usage)
      .description(description)
      .action((argument: string) => ask(typeof request === 'function' ? request(argument) : request));
}

export function addCtlCommands(ctl: Command, ask: SendRequest): void {
  const define = commandDefiner(ask);
  define(ctl, 'health', 'list the problems of the cluster with their remedies; exits with 1 if there are any', {
    kind: 'health',
  });
  define(ctl, 'members', 'list the PD members and their leader', { kind: 'members' });
  ctl
    .command('member')
    .description('remove a PD member')
    .command('remove <member>')
    .description('remove the PD member with this name, address or id')
    .action((member: string) => ask({ kind: 'remove-member', member }));
  ctl
    .command('node')
    .description('remove a node from the cluster')
    .command('remove <address>')
    .description('remove its PD member and binlog node, and move its replicas away; the node then exits')
    .action((address: string) => ask({ kind: 'remove-node', address }));
  addAccessCommands(ctl, ask);
  addStoreCommands(ctl, ask);
  define(ctl, 'columnar-nodes', 'list the columnar nodes in shard order', { kind: 'columnar-nodes' });
  ctl
    .command('columnar-node')
    .description('remove a columnar node from the cluster')
    .command('remove <address>')
    .description('remove the node; the remaining nodes rebuild their replicas to cover its rows')
    .action((address: string) => ask({ kind: 'remove-columnar-node', address }));
  addBinlogCommands(ctl, ask);
  addRegionCommands(ctl, ask);
  const hot = ctl.command('hot').description('show hot regions and the load on each store');
  define(hot, 'read', 'list the regions with the most read requests', { kind: 'hot-regions', flow: 'read' });
  define(hot, 'write', 'list the regions with the most write requests', { kind: 'hot-regions', flow: 'write' });
  define(hot, 'store', 'show the read and write load of each store', { kind: 'hot-stores' });
  addSchedulingCommands(ctl, ask);
  addRuleCommands(ctl, ask);
  define(ctl, 'features', 'show the active feature version, and the versions that PD members and stores support', {
    kind: 'features',
  });
  define(ctl, 'safe-points', 'show the GC safe points and the barriers that hold them back', { kind: 'safe-points' });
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

function parseTokenLifetime(text: string): number {
  const [, count, unit = ''] = /^([1-9]\d{0,6})([smhd])$/.exec(text) ?? [];
  const seconds = Number(count) * (UNIT_SECONDS[unit] ?? Number.NaN);
  if (seconds <= MAX_TOKEN_SECONDS) return seconds * 1000;
  throw new InvalidArgumentError('Expected a duration of at most 30d, such as 90s, 10m or 2h.');
}

function addAccessCommands(ctl: Command, ask: SendRequest): void {
  ctl
    .command('token')
    .description('print a token with which nodes and other processes can join the cluster')
    .addOption(
      new Option('--ttl <duration>', 'how long it is valid')
        .argParser(parseTokenLifetime)
        .default(parseTokenLifetime('1h'), '1h'),
    )
    .action(({ ttl }: { ttl: number }) => ask({ kind: 'token', ttlMs: ttl }));
  ctl
    .command('access')
    .description('list the processes that may connect to the cluster ports, or revoke one')
    .action(() => ask({ kind: 'access' }))
    .command('revoke <member>')
    .description('permanently lock out the process with this id or address, and void all tokens')
    .action((member: string) => ask({ kind: 'revoke', member }));
}

function addStoreCommands(ctl: Command, ask: SendRequest): void {
  const define = commandDefiner(ask);
  define(ctl, 'stores', 'list the stores and their states', { kind: 'stores' });
  const store = ctl.command('store').description('remove a store from the cluster, or cancel its removal');
  define(store, 'remove <id>', 'move all replicas off a store, then mark it as a tombstone', forStore('remove-store'));
  define(store, 'keep <id>', 'cancel the removal of a store', forStore('keep-store'));
}

function addBinlogCommands(ctl: Command, ask: SendRequest): void {
  const binlog = ctl
    .command('binlog')
    .description('compare the files of the binlog nodes, or rebuild those that differ');
  commandDefiner(ask)(
    binlog,
    'check',
    'compare the files of all binlog nodes; exits with 1 unless they are identical',
    {
      kind: 'check-binlog',
    },
  );
  binlog
    .command('rebuild')
    .description('replace the files of every binlog node that differs from the majority, or from a given node')
    .option('--from <address>', 'the binlog node that has the right files')
    .action(({ from }: { from?: string }) => ask({ kind: 'rebuild-binlog', from }));
}

interface RegionFlags {
  readonly store?: number;
  readonly fault?: (typeof REGION_FAULTS)[number];
  readonly lost?: boolean;
  readonly limit: number;
}

function addRegionCommands(ctl: Command, ask: SendRequest): void {
  const define = commandDefiner(ask);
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
  define(ctl, 'region <id>', 'show one region', forRegion('region'));
  ctl
    .command('check [region]')
    .description('compare the replicas of one region or of all; a replica that differs from the majority is rebuilt')
    .action((text?: string) => ask({ kind: 'check', regionId: text === undefined ? undefined : parseId(text) }));
}

function addSchedulingCommands(ctl: Command, ask: SendRequest): void {
  const define = commandDefiner(ask);
  define(ctl, 'operators', 'list the running operators (scheduling actions on regions)', { kind: 'operators' });
  const operator = ctl.command('operator').description('add or cancel an operator');
  const add = operator.command('add').description('start an operator on a region');
  for (const [kind, names] of Object.entries(PD_OPERATOR_ARGUMENTS)) {
    add.command([kind, ...names.map(argumentText)].join(' ')).action((...texts: unknown[]) => {
      const fields = names.map((name, at) => [name, parseId(String(texts[at]))]);
      return ask({ kind: 'add-operator', operator: { kind, ...Object.fromEntries(fields) } as AdminOperator });
    });
  }
  define(operator, 'cancel <region>', 'cancel the running operator of a region', forRegion('cancel-operator'));
  define(ctl, 'schedulers', 'list the schedulers, which move leaders and replicas automatically', {
    kind: 'schedulers',
  });
  const scheduler = ctl.command('scheduler').description('pause or resume a scheduler, or move leaders off a store');
  scheduler.command('pause <name>').action((name: string) => ask({ kind: 'pause-scheduler', name }));
  scheduler.command('resume <name>').action((name: string) => ask({ kind: 'resume-scheduler', name }));
  define(
    scheduler,
    'evict-leaders <store>',
    'move all leaders off a store and keep them away',
    forStore('evict-leaders'),
  );
  define(scheduler, 'allow-leaders <store>', 'allow leaders on the store again', forStore('allow-leaders'));
  const config = ctl.command('config').description('show or change the scheduling settings');
  config.action(() => ask({ kind: 'settings' }));
  config
    .command('set <name> <value>')
    .description('change a setting persistently, such as: max-store-down-time 10m')
    .action((name: string, value: string) => ask({ kind: 'set', name, value }));
}

/**
 * `npm run test:chaos -- --cluster [--rounds 100] [--minutes N] [--seed N] [--drivers 1] [--stores 3] [--gateways 2]
 *                [--binlogs 0] [--columnars 0] [--clients 8] [--aim pd|store|sql|binlog|columnar] [--partial]
 *                [--partitions] [--disks]`
 *
 * The cluster chaos test. PD members, stores and SQL gateways run as processes, each in its own network where possible.
 * `--nodes` in place of `--cluster` runs three nodes instead.
 *
 * In each round, bank and list-append transactions run on all gateways. Meanwhile members are killed with SIGKILL,
 * paused or partitioned, their disks fill up or stall, a sole PD is restored from a backup, and regions split and
 * merge. Then all faults heal and every gateway must acknowledge writes again. Some rounds, or with `--partial` all, have a
 * partial failure instead, despite which writes must resume.
 *
 * The database has a past, and ages during and between the rounds (see ../ageing.ts). Nodes grow from a single server.
 *
 * With `--nodes --disks`, a node's disk is also full or frozen throughout each round, and a MySQL replica must keep up.
 *
 * The checks: all binlog nodes have identical files, no acknowledged write is lost, no failed write is present, every sum was constant, histories have no
 * cycle, no timestamp is issued twice, and clients got only errors that the round's faults can cause.
 *
 * With `TEST_TIKV_DIR`, PD and the stores are TiKV's. Members are then only killed and paused, and a MySQL replica must
 * equal the source at the end.
 */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { SeededRandom } from '../../../base/index.ts';
import { AttachedReplica } from '../../ecosystem/replica/attached-replica.ts';
import type { ClusterProcesses, MemberKind } from '../../support/cluster-process.ts';
import { regionCount } from '../../support/cluster-view.ts';
import { Disks } from '../../support/disks.ts';
import { requireBinlogCheckPasses, requireIdenticalBinlogs } from '../../support/identical-binlogs.ts';
import { makeAccount, urlOf } from '../../support/make-account.ts';
import { Networks } from '../../support/networks.ts';
import { beginPast } from '../../support/past/ageing-steps.ts';
import { Deployment } from '../../support/past/deployment.ts';
import { Past, withSession } from '../../support/past/past.ts';
import { ServerTime } from '../../support/past/server-time.ts';
import { RANDOM_RUN_OPTIONS, RandomRun, repeatLine } from '../../support/random-run.ts';
import { isOnTikv, SMALL_TIKV_REGIONS } from '../../support/tikv.ts';
import { Ageing } from '../ageing.ts';
import { audit } from '../audit.ts';
import { GlobalIndexes } from '../global-indexes.ts';
import { Tolerance } from '../tolerance.ts';
import { createSchema } from '../transfers.ts';
import { Bank } from './bank.ts';
import { checked, WrongResult } from './client.ts';
import { Copies, REPLICA_UNAVAILABLE } from './copies.ts';
import { auditIndex, splitAccounts } from './definitions.ts';
import { createFiller, type DiskFault, inflictDiskFault, planDiskFault } from './disk-faults.ts';
import { backUp, describeFaults, effectsOf, type Fault, inflict, planFaults, type Tools, undoAll } from './faults.ts';
import { createLists, Lists } from './lists.ts';
import { inflictPartialFault, type PartialFault, planPartialFault } from './partial-faults.ts';
import { Round } from './round.ts';
import { TimestampWatch } from './timestamps.ts';
import { WrongClocks } from './wrong-clocks.ts';

const NODES = 3;
const ROUNDS_PER_AUDIT = 10;
const ROUNDS_PER_AGEING_STEP = 2;
const AGEING_STEPS_BEFORE_GROWTH = 2;
const ROUNDS_PER_UNSPLIT = 4;
const ROUNDS_PER_WRONG_CLOCK = 2;
const ROUNDS_PER_BACKUP = 5;
const ROUNDS_PER_PARTIAL_FAULT = 6;
/** Each round with `--disks` logs 10 MB. */
const LARGE_DISK_BYTES = 4 * 2 ** 30;
/** Split checks and heartbeats run every second, and split regions are merged again a few seconds later. */
const STORMS: Readonly<Record<string, string>> = {
  SHOAL_STORE_REGION_SPLIT_MB: '1',
  SHOAL_STORE_SPLIT_CHECK_INTERVAL_S: '1',
  SHOAL_STORE_PD_HEARTBEAT_INTERVAL_S: '1',
  SHOAL_PD_MAX_MERGE_REGION_MB: '1',
  SHOAL_PD_SPLIT_MERGE_INTERVAL_S: '4',
};
interface Settings {
  readonly run: RandomRun;
  readonly nodes: number;
  readonly drivers: number;
  readonly stores: number;
  readonly gateways: number;
  readonly binlogs: number;
  readonly columnars: number;
  readonly clients: number;
  /** Only members of this kind get faults. */
  readonly aim: MemberKind | undefined;
  /** Every round has a partial failure. */
  readonly isPartial: boolean;
  /** Every round has a network partition and a wrong clock. */
  readonly hasPartitions: boolean;
  /** In every round, a node's disk is also full or frozen. */
  readonly hasDiskFaults: boolean;
  /** Only a PD group of Shoal tolerates a wrong clock. */
  readonly hasShiftableClocks: boolean;
}

function settingsOf(argv: readonly string[]): Settings {
  const hasNodes = argv.includes('--nodes');
  const { values } = parseArgs({
    args: [...argv],
    options: {
      cluster: { type: 'boolean' },
      nodes: { type: 'boolean' },
      rounds: { type: 'string' },
      ...RANDOM_RUN_OPTIONS,
      drivers: { type: 'string', default: isOnTikv ? '3' : '1' },
      stores: { type: 'string', default: hasNodes ? '0' : '3' },
      gateways: { type: 'string', default: hasNodes ? '0' : '2' },
      binlogs: { type: 'string', default: isOnTikv ? '1' : '0' },
      columnars: { type: 'string', default: '0' },
      clients: { type: 'string', default: '8' },
      aim: { type: 'string' },
      partitions: { type: 'boolean' },
      partial: { type: 'boolean' },
      disks: { type: 'boolean' },
    },
  });
  return {
    aim: values.aim as MemberKind | undefined,
    isPartial: values.partial === true,
    hasPartitions: values.partitions === true,
    hasDiskFaults: values.disks === true,
    hasShiftableClocks: !isOnTikv && (hasNodes || Number(values.drivers) > 2),
    run: new RandomRun({ ...values, steps: values.rounds, defaultSteps: 100 }),
    nodes: hasNodes ? NODES : 0,
    drivers: hasNodes ? 0 : Number(values.drivers),
    stores: Number(values.stores),
    gateways: Number(values.gateways),
    binlogs: Number(values.binlogs),
    columnars: Number(values.columnars),
    clients: Number(values.clients),
  };
}

interface RoundPlan {
  readonly partial?: PartialFault;
  readonly disk?: DiskFault;
  readonly faults: readonly Fault[];
  readonly description: string;
}

function planRound(tools: Tools, settings: Settings, round: number, random: SeededRandom): RoundPlan {
  const { hasPartitions } = settings;
  if (hasPartitions && tools.networks === undefined) throw new Error('--partitions needs network namespaces');
  if (settings.hasDiskFaults) {
    const disk = planDiskFault(tools, round, random);
    const description = [`${disk.kind} disk of ${disk.member.name}`, describeFaults(disk.others)].filter(Boolean);
    return { disk, faults: disk.others, description: description.join(', ') };
  }
  const isPartial = settings.isPartial || (settings.aim === undefined && round % ROUNDS_PER_PARTIAL_FAULT === 0);
  const partial = isPartial
    ? planPartialFault(hasPartitions ? { ...tools, disks: undefined } : tools, random)
    : undefined;
  if (partial !== undefined) return { partial, faults: [], description: `${partial.victim} with ${partial.kind}` };
  if (settings.isPartial)
    throw new Error(
      '--partial needs network namespaces or loop devices, and can aim only at stores or at three PD members',
    );
  const faults = planFaults(tools, random).map(
    (fault, i): Fault => (hasPartitions && i === 0 ? { ...fault, kind: 'cut' } : fault),
  );
  return { faults, description: describeFaults(faults) };
}

interface Companions {
  readonly timestamps: TimestampWatch;
  readonly time: ServerTime;
  readonly replica: AttachedReplica | undefined;
  /** The test cannot move the time of TiKV. */
  readonly ageing: Ageing | undefined;
}

/** Counts the rounds that it has started in `progress`. */
async function runRounds(
  tools: Tools,
  settings: Settings,
  { timestamps, time, replica, ageing }: Companions,
  progress: { rounds: number },
): Promise<void> {
  const { cluster, tolerance } = tools;
  const random = new SeededRandom(settings.run.seed);
  const [first] = cluster.gateways;
  if (first === undefined) throw new Error('no gateway');
  const url = urlOf(first);
  await createSchema(url);
  await checked(url, tolerance, createLists);
  if (settings.hasDiskFaults) await checked(url, tolerance, createFiller);
  const copies = settings.columnars === 0 ? undefined : new Copies();
  if (copies !== undefined) await checked(url, tolerance, (query) => copies.create(query));
  const bank = new Bank(copies);
  const globalIndexes = new GlobalIndexes(settings.run.seed, tolerance);
  // The processes are still cold, so the load may take longer than a client's statement may.
  await withSession(url, (query) => globalIndexes.create(query));
  const clocks = settings.hasShiftableClocks
    ? new WrongClocks(tools, new SeededRandom(settings.run.seed).fork(), time)
    : undefined;
  await clocks?.create(url);
  const recoveries: number[] = [];
  while (settings.run.hasMore(progress.rounds)) {
    const round = ++progress.rounds;
    // A purge or a restart would cut off the replica, which must keep up within each round.
    if (ageing !== undefined && replica === undefined && round % ROUNDS_PER_AGEING_STEP === 0)
      console.log(`before round ${round}: ${await ageing.step()}`);
    const lists = new Lists(round);
    await checked(url, tolerance, (query) => lists.setUp(query));
    // Within one region, commits have one phase and leave no locks to resolve. PD merges the regions again in each round.
    if (round % ROUNDS_PER_UNSPLIT !== 0)
      await checked(url, tolerance, async (query) => void (await query(splitAccounts())));
    if (settings.drivers === 1 && !isOnTikv && round % ROUNDS_PER_BACKUP === 1) await backUp(tools, cluster.pd.name);
    const { partial, disk, faults, description } = planRound(tools, settings, round, random);
    const wrongClock =
      settings.hasPartitions || round % ROUNDS_PER_WRONG_CLOCK === 0 ? await clocks?.begin() : undefined;
    const described = wrongClock === undefined ? description : `${description}, ${wrongClock}`;
    const before = bank.acknowledged.size;
    const run = new Round(cluster.gateways, bank, lists, random, tolerance);
    const diskEffects = disk === undefined ? [] : effectsOf({ ...disk, kind: disk.kind === 'full' ? 'fill' : 'slow' });
    tolerance.allow([...faults.flatMap(effectsOf), ...diskEffects]);
    const inflicted = faults.map((fault) => inflict(fault, tools, random.fork()));
    if (partial !== undefined)
      inflicted.push(
        inflictPartialFault(partial, tools, random.fork(), (except) => run.untilWrites(`despite ${described}`, except)),
      );
    if (disk !== undefined && replica !== undefined) {
      const untilWrites = (): Promise<number> => run.untilWrites(`despite ${described}`);
      const parts = { round, replica, healed: Promise.all(inflicted), untilWrites };
      inflicted.push(inflictDiskFault(disk, tools, random.fork(), parts));
    }
    const members = globalIndexes.run(
      cluster.gateways.map((gateway) => urlOf(gateway)),
      random.fork(),
      Promise.all(inflicted),
    );
    const changes = ageing?.changeDuring(Promise.all(inflicted));
    const [recoveryMs] = await Promise.all([run.run(settings.clients, inflicted), changes]).catch((error: unknown) => {
      console.log(`round ${round}: ${described}; what clients were told last:\n${run.lastErrors.join('\n')}`);
      throw error;
    });
    recoveries.push(recoveryMs);
    timestamps.check();
    await members;
    await clocks?.end(url);
    await checked(url, tolerance, (query) => globalIndexes.verify(query));
    if (copies !== undefined) await checked(url, tolerance, (query) => copies.compare(query), REPLICA_UNAVAILABLE);
    try {
      await checked(url, tolerance, (query) => lists.verify(query));
    } catch (error) {
      console.log(`round ${round}: ${described}; the lists' history:\n${lists.dump()}`);
      throw error;
    }
    await ageing?.past.verify();
    if (round % ROUNDS_PER_AUDIT === 0) await auditAll(url, tolerance, bank);
    const regions = await regionCount(cluster);
    const errors = [...run.errors].map(([symptom, count]) => `${symptom}: ${count}`).join(', ');
    console.log(
      `round ${round}: ${described}; ${bank.acknowledged.size - before} transfers, ${lists.size} list ` +
        `transactions, index ${run.definition ?? 'left alone'}, ${regions} regions, writes again after ${recoveryMs.toFixed(0)} ms${errors === '' ? '' : `; errors ${errors}`}`,
    );
    tolerance.check();
  }
  if (progress.rounds % ROUNDS_PER_AUDIT !== 0) await auditAll(url, tolerance, bank);
  console.log(`${globalIndexes.schemaChanges} changes of the table with global indexes`);
  recoveries.sort((a, b) => a - b);
  console.log(
    `${bank.acknowledged.size} acknowledged transfers, ${bank.unknown.size} of unknown outcome, ${bank.reads} sums, ${timestamps.count} timestamps${copies === undefined ? '' : `, ${copies.comparisons} reads of rows and columns`}; ` +
      `writes again after ${recoveries[recoveries.length >> 1]?.toFixed(0)} ms (median), ${recoveries.at(-1)?.toFixed(0)} ms (longest)`,
  );
}

async function auditAll(url: string, tolerance: Tolerance, bank: Bank): Promise<void> {
  const problems = await audit(url, bank.acknowledged);
  await checked(url, tolerance, async (query) => {
    problems.push(...(await bank.revenants(query)));
  });
  await checked(url, tolerance, async (query) => {
    problems.push(...(await auditIndex(query)));
  });
  if (problems.length > 0) throw new WrongResult(problems.join('\n  '));
}

/** Prints `N passed, N failed` and returns the exit status. */
export async function runCluster(argv: readonly string[]): Promise<number> {
  const settings = settingsOf(argv);
  const names = settings.nodes === 0 ? ['pd'] : Array.from({ length: settings.nodes }, (_, i) => `node${i + 1}`);
  for (let i = 2; i <= settings.drivers; i++) names.push(`pd${i}`);
  for (let i = 1; i <= settings.stores; i++) names.push(`store${i}`);
  for (let i = 1; i <= settings.gateways; i++) names.push(`sql${i}`);
  for (let i = 1; i <= settings.binlogs; i++) names.push(`binlog${i}`);
  for (let i = 1; i <= settings.columnars; i++) names.push(`columnar${i}`);
  const networks = isOnTikv ? undefined : Networks.make(names);
  if (networks === undefined && !isOnTikv)
    console.log('no networks can be made here (Linux, root, iproute2): members are not cut off');
  console.log(`seed ${settings.run.seed}, on ${names.join(', ')}`);
  const directory = await mkdtemp(join(tmpdir(), 'shoal-chaos-'));
  const disks = isOnTikv
    ? undefined
    : Disks.make(
        directory,
        names.filter((name) => /^(node|store)/.test(name) || (name.startsWith('pd') && settings.drivers > 2)),
        settings.hasDiskFaults ? LARGE_DISK_BYTES : undefined,
      );
  if (disks === undefined && !isOnTikv)
    console.log('no disks can be made here (Linux, root, loop devices): none fills up or stalls');
  const tolerance = new Tolerance();
  const progress = { rounds: 0 };
  const time = new ServerTime(directory);
  const deployment = new Deployment({ directory, time });
  deployment.urlOf = urlOf;
  const past = new Past({ deployment, time, directory, random: new SeededRandom(settings.run.seed).fork().fork() });
  const ageing = isOnTikv ? undefined : new Ageing(past, tolerance);
  let cluster: ClusterProcesses | undefined;
  let replica: AttachedReplica | undefined;
  let timestamps: TimestampWatch | undefined;
  try {
    const siteOf = networks && ((name: string) => networks.siteOf(name));
    // With so small a quota, replicas seal blocks early, merge them and read them from disk.
    const environment = { ...STORMS, SHOAL_COLUMNAR_MEMORY_MB: '1' };
    if (ageing !== undefined && settings.nodes > 0) {
      await deployment.startServer();
      await beginPast(past);
      for (let left = settings.hasDiskFaults ? 0 : AGEING_STEPS_BEFORE_GROWTH; left > 0; left--)
        console.log(`on a single server: ${await ageing.step()}`);
    }
    cluster = await deployment.startCluster({
      ...settings,
      environment,
      tikv: SMALL_TIKV_REGIONS,
      ...(siteOf && { siteOf }),
    });
    timestamps = new TimestampWatch(cluster, time);
    const [first] = cluster.gateways;
    if (first === undefined) throw new Error('no gateway');
    makeAccount(first, networks?.siteOf(first.name).wrapper ?? []);
    if (ageing !== undefined) await (settings.nodes > 0 ? past.verify() : beginPast(past));
    if ((isOnTikv && settings.binlogs > 0) || settings.hasDiskFaults)
      replica = await AttachedReplica.start(urlOf(first));
    const tools = { cluster, networks, disks, tolerance, aim: settings.aim };
    await runRounds(tools, settings, { timestamps, time, replica, ageing }, progress);
    if (settings.nodes + settings.binlogs > 1) {
      console.log(`all binlogs have the same ${await requireIdenticalBinlogs(cluster, urlOf(first))} bytes`);
      await requireBinlogCheckPasses(cluster);
    }
    if (replica !== undefined) {
      await replica.reconnect();
      await replica.verify('bank', 'lists');
      console.log('the MySQL replica equals the source');
    }
    await timestamps.close();
    await cluster.stop();
    disks?.remove();
    await rm(directory, { recursive: true, force: true });
    console.log(`${progress.rounds} passed, 0 failed`);
    return 0;
  } catch (error) {
    const events = past.takeEvents();
    if (events !== '') console.log(`while ageing: ${events}`);
    console.log(`seed ${settings.run.seed}, data in ${directory}: ${error instanceof Error ? error.message : error}`);
    if (cluster !== undefined) undoAll({ cluster, networks, disks, tolerance });
    await timestamps?.close();
    await Promise.all((cluster?.members ?? []).map((member) => member.end('SIGKILL')));
    await deployment.end('SIGKILL');
    console.log(repeatLine('test:chaos', { seed: settings.run.seed, rounds: progress.rounds }));
    console.log('0 passed, 1 failed');
    return 1;
  } finally {
    await replica?.stop();
    networks?.remove();
  }
}

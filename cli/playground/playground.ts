/**
 * `shoal playground`: runs a whole cluster on this machine, with one process for each node. A process that exits is not
 * restarted. The playground prints the command to restart it, and the other processes keep running.
 */

import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { ConfigError, defined, realEnv, withResolvers } from '../../base/index.ts';
import type { Config } from '../config.ts';
import { withSharedBudget } from '../memory-settings.ts';
import { readRootPassword, rootPasswordPath } from '../root-password.ts';
import { printReady, untilStopped } from '../run-process.ts';
import {
  certificatesIn,
  chooseSecurity,
  type PlaygroundSecurity,
  playgroundTlsFlags,
  prepareCertificates,
  prepareJoinSecret,
  securityFlags,
} from './certificates.ts';
import { type ChildFlags, childPlanOf, untilReady } from './children.ts';
import {
  HOST,
  MAX_PORT,
  nameOf,
  type PlannedProcess,
  type PlaygroundRole,
  PORT_RANGE_SIZE,
  PORT_RANGES,
  planProcesses,
  ROLES,
  type RoleCounts,
} from './layout.ts';
import { Supervisor } from './supervisor.ts';
import { checkTikvNodes, fatalErrorOf, tikvCommandOf, untilTikvReplicates } from './tikv/launch.ts';
import { type NodePlacement, planTikv, REPLICAS } from './tikv/nodes.ts';
import { findTikvPrograms } from './tikv/programs.ts';

export interface PlaygroundFlags extends ChildFlags {
  readonly nodes?: number;
  readonly pd?: number;
  readonly store?: number;
  readonly sql?: number;
  readonly binlog?: number;
  readonly columnar?: number;
  readonly labels?: string;
  readonly tls?: boolean;
  readonly insecure?: boolean;
  /** The folder with TiKV's programs, or true if they are in the PATH. */
  readonly tikv?: string | true;
  readonly dataDir: string;
  readonly basePort: number;
  readonly memoryBudgetMb?: number;
  readonly json?: boolean;
}

interface StartedProcess {
  readonly plan: PlannedProcess;
  readonly pid: number | undefined;
}

const DEFAULT_COUNTS: RoleCounts = { node: 3, pd: 3, store: 3, columnar: 0, sql: 2, binlog: 1 };
const MIN_COUNTS: RoleCounts = { node: 1, pd: 1, store: 1, columnar: 0, sql: 0, binlog: 0 };
/** The maximum number of binlog nodes when there are columnar nodes, which share their port range. */
const MAX_BINLOG_WITH_COLUMNAR = 5;

/** Returns how many processes of a role have a data directory from an earlier run. */
function previousProcessCount(directory: string, role: PlaygroundRole): number {
  let count = 0;
  while (existsSync(join(directory, nameOf(role, count + 1)))) count++;
  return count;
}

/**
 * Returns the number of processes for a role. Stores and PD members default to the count of the earlier run, and fewer
 * would lose data. Throws ConfigError for an invalid count.
 */
function countOf(role: PlaygroundRole, given: number | undefined, directory: string): number {
  const former = previousProcessCount(directory, role);
  const holdsData = role === 'store' || role === 'pd' || role === 'node';
  const flag = role === 'node' ? '--nodes' : `--${role}`;
  const count = given ?? (holdsData && former > 0 ? former : DEFAULT_COUNTS[role]);
  if (count < MIN_COUNTS[role] || count > PORT_RANGES[role].most) {
    throw new ConfigError(`${flag} ${count}: the count must be from ${MIN_COUNTS[role]} to ${PORT_RANGES[role].most}`);
  }
  if (holdsData && count < former) {
    throw new ConfigError(
      `${flag} ${count}: ${directory} holds the data of ${former} ${role} processes; start at least as many, or choose another --data-dir`,
    );
  }
  return count;
}

/** Returns whether the playground consists of equal nodes. Throws ConfigError if it would have separate roles too. */
function usesCombinedNodes(flags: Partial<PlaygroundFlags>, directory: string): boolean {
  if (flags.nodes === undefined && previousProcessCount(directory, 'node') === 0) return false;
  const other = (['pd', 'store', 'sql', 'binlog', 'tikv'] as const).find((flag) => flags[flag] !== undefined);
  if (other !== undefined) throw new ConfigError(`--${other} does not apply to a playground of equal nodes (--nodes)`);
  if (previousProcessCount(directory, 'pd') > 0)
    throw new ConfigError(`${directory} holds the data of separate roles; omit --nodes, or choose another --data-dir`);
  return true;
}

function planPlayground(
  { dataDir, basePort, ...flags }: PlaygroundFlags,
  security: PlaygroundSecurity,
): readonly PlannedProcess[] {
  if (basePort === 0 || basePort + PORT_RANGE_SIZE - 1 > MAX_PORT) {
    throw new ConfigError(
      `--base-port ${basePort}: a playground needs ${PORT_RANGE_SIZE} consecutive ports between 1 and ${MAX_PORT}`,
    );
  }
  const hasNodes = usesCombinedNodes(flags, dataDir);
  const countsOf = (role: PlaygroundRole): number => {
    if (role === 'node') return hasNodes ? countOf(role, flags.nodes, dataDir) : 0;
    return hasNodes && role !== 'columnar' ? 0 : countOf(role, flags[role], dataDir);
  };
  const counts = Object.fromEntries(ROLES.map((role) => [role, countsOf(role)])) as RoleCounts;
  if (counts.columnar > 0 && counts.binlog > MAX_BINLOG_WITH_COLUMNAR) {
    throw new ConfigError(
      `--binlog ${counts.binlog}: at most ${MAX_BINLOG_WITH_COLUMNAR} binlog nodes are possible in a playground with columnar nodes`,
    );
  }
  return planProcesses({
    counts,
    directory: dataDir,
    basePort,
    labels: flags.labels,
    tlsFlags: securityFlags(dataDir, security),
    formerPdCount: previousProcessCount(dataDir, 'pd'),
  });
}

/** Throws ConfigError if an earlier run used the other kind of stores, or on TiKV another number of PD members. */
function checkStorage({ dataDir, tikv, pd }: PlaygroundFlags): void {
  const members = previousProcessCount(dataDir, 'pd');
  if (members === 0) return;
  const wasTikv = existsSync(join(dataDir, nameOf('pd', 1), 'pd.toml'));
  if (wasTikv && tikv !== undefined && pd !== undefined && pd !== members)
    throw new ConfigError(`--pd ${pd}: on TiKV, the number of PD members stays ${members}; choose another --data-dir`);
  if (wasTikv === (tikv !== undefined)) return;
  const problem = wasTikv ? 'the data of TiKV; add --tikv' : "the data of Shoal's own stores; omit --tikv";
  throw new ConfigError(`${dataDir} holds ${problem}, or choose another --data-dir`);
}

/** Replaces the PD members and the stores by TiKV's. A PD member's status port becomes its peer port. */
function planProcessesOnTikv(
  planned: readonly PlannedProcess[],
  { dataDir, tikv }: PlaygroundFlags,
  security: PlaygroundSecurity,
): readonly PlannedProcess[] {
  const placesOf = (wanted: PlaygroundRole): readonly NodePlacement[] =>
    planned
      .filter(({ role }) => role === wanted)
      .map(({ name, port, statusPort, labels }) => ({ name, port, secondPort: statusPort, labels }));
  const nodes = planTikv({
    programs: findTikvPrograms(tikv === true ? undefined : tikv),
    directory: dataDir,
    pd: placesOf('pd'),
    stores: placesOf('store'),
    certificates: security === 'files' ? certificatesIn(dataDir) : undefined,
  });
  return planned.map((one) => {
    const node = nodes.find(({ name }) => name === one.name);
    return node === undefined ? one : { ...one, statusPort: node.statusPort, tikv: node };
  });
}

function commandOf({ words, tikv }: PlannedProcess): string {
  const command = tikv === undefined ? ['shoal', ...words] : tikvCommandOf(tikv);
  return command.map((word) => (/^[\w./:,=-]+$/.test(word) ? word : `'${word}'`)).join(' ');
}

function printMessage(text: string): void {
  process.stderr.write(`[playground] ${text}\n`);
}

async function printStartupSummary(
  parts: readonly StartedProcess[],
  { dataDir, json, tikv }: PlaygroundFlags,
  security: PlaygroundSecurity,
): Promise<void> {
  if (json === true) {
    const lines = parts.map(({ plan: { role, name, port, statusPort, directory }, pid }) => ({
      role,
      host: HOST,
      port,
      pid,
      name,
      statusPort,
      dataDir: directory,
    }));
    printReady(lines);
    return;
  }
  const rows = parts.map(({ plan: { role, name, port, statusPort, tikv: node }, pid }) => {
    const scheme = node?.certificates === undefined ? 'http' : 'https';
    const address = role === 'sql' || role === 'node' ? `mysql://root@${HOST}:${port}` : `${HOST}:${port}`;
    return `  ${name.padEnd(12)}${address.padEnd(30)}${scheme}://${HOST}:${statusPort}  process ${pid}\n`;
  });
  for (const { plan } of parts) {
    if ((await readRootPassword(realEnv, plan.directory)) === undefined) continue;
    const flags = `--port ${plan.port} --data-dir ${plan.directory}`;
    rows.push(`On ${plan.name}, root's password is in ${rootPasswordPath(plan.directory)}: shoal shell ${flags}\n`);
  }
  if (tikv !== undefined) rows.push('TiKV and PD write their logs to their own directories.\n');
  if (security === 'secret') rows.push(`Inspect it with: shoal ctl --data-dir ${dataDir} health\n`);
  if (security === 'files')
    rows.push(`Mutual TLS is on. \`shoal ctl\` needs: ${playgroundTlsFlags(dataDir, 'client').join(' ')}\n`);
  process.stdout.write(`The cluster is ready; its data is in ${dataDir}/\n${rows.join('')}Press Ctrl+C to stop it.\n`);
}

/** Starts the roles in order, and the processes of each role in parallel. Returns false if one fails to start. */
async function startRoles(
  planned: readonly PlannedProcess[],
  dataDir: string,
  signal: AbortSignal,
  start: (plan: PlannedProcess) => Promise<boolean>,
): Promise<boolean> {
  const nodes = planned.flatMap(({ tikv }) => tikv ?? []);
  const formerStores = previousProcessCount(dataDir, 'store');
  const isNew = formerStores === 0;
  if (!isNew && formerStores < Math.min(REPLICAS, nodes.filter(({ role }) => role === 'store').length))
    printMessage('PD keeps its number of replicas; raise it with `pd-ctl config set max-replicas N`');
  for (const role of ROLES)
    if (signal.aborted || (await Promise.all(planned.filter((one) => one.role === role).map(start))).includes(false))
      return false;
  if (nodes.length > 0 && isNew && !(await untilTikvReplicates(nodes, signal)) && !signal.aborted)
    printMessage('some regions still lack replicas, so the cluster may not survive the loss of a store yet');
  return true;
}

function reportExit(ended: PlannedProcess, ending: string, wasReady: boolean): void {
  const { name, tikv } = ended;
  const fatal = tikv && fatalErrorOf(tikv);
  if (fatal !== undefined) process.stderr.write(`[${name}] ${fatal}\n`);
  if (wasReady) printMessage(`${name} has exited: ${ending}. To start it again: ${commandOf(ended)}`);
  else
    printMessage(`${name} could not start (${ending}); see its log lines above${tikv ? ` and ${tikv.logFile}` : ''}`);
}

/** Runs until it is stopped or every process has exited. Rejects with ConfigError if the flags are invalid. */
export async function runPlayground(flags: PlaygroundFlags, config: Config): Promise<void> {
  checkStorage(flags);
  const security = chooseSecurity(flags, config);
  const own = withSharedBudget(planPlayground(flags, security), config, realEnv.host, printMessage);
  const planned = flags.tikv === undefined ? own : planProcessesOnTikv(own, flags, security);
  await checkTikvNodes(planned.flatMap(({ tikv }) => tikv ?? []));
  mkdirSync(flags.dataDir, { recursive: true });
  if (security === 'files') await prepareCertificates(flags.dataDir);
  if (security === 'secret') await prepareJoinSecret(flags.dataDir, defined(planned[0], 'a playground has PD'), config);
  let isReady = false;
  const exited = withResolvers<false>();
  const supervisor = new Supervisor();
  const started: StartedProcess[] = [];
  const start = (plan: PlannedProcess): Promise<boolean> => {
    const child = supervisor.start(childPlanOf(plan, flags), (ending) => {
      reportExit(plan, ending, isReady);
      // If a process exits during the startup, the others might wait for it forever.
      if (!isReady || supervisor.childCount === 0) exited.resolve(false);
    });
    started.push({ plan, pid: child.process.pid });
    return untilReady(plan, child.process);
  };
  const stopped = untilStopped();
  const outcome = await Promise.race([
    startRoles(planned, flags.dataDir, supervisor.stopping, start),
    stopped,
    exited.promise,
  ]);
  if (outcome === true) {
    isReady = true;
    await printStartupSummary(started, flags, security);
    await Promise.race([stopped, exited.promise]);
  }
  await supervisor.stop();
  if (outcome === false) process.exitCode = 1;
}

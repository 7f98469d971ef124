/**
 * `shoal start --stores N`: runs one server as a local cluster of several processes, to use more than one CPU core.
 * Data is spread over the stores without replication, because they share a machine.
 *
 * The first store uses the data directory itself, as a single-store server does. The other processes use
 * subdirectories.
 */

import { join } from 'node:path';
import { ConfigError, realEnv, withResolvers, withResource } from '../../base/index.ts';
import { GrpcPdClient } from '../../pd/rpc/index.ts';
import { commandClientOptions } from '../cluster-clients.ts';
import type { Config } from '../config.ts';
import { connectionHints } from '../greeting.ts';
import { withSharedBudget } from '../memory-settings.ts';
import {
  HOST,
  MAX_PORT,
  nameOf,
  type PlannedProcess,
  type PlaygroundRole,
  PORT_RANGE_SIZE,
  PORT_RANGES,
  STATUS_PORT_OFFSET,
} from '../playground/layout.ts';
import type { ChildFlags } from '../playground/part.ts';
import { ProcessGroup } from '../playground/process-group.ts';
import { printReady, type RunOptions, untilStopped } from '../run-role.ts';
import { readStoreCount, saveStoreCount } from './store-count.ts';

export interface SeveralStoresFlags extends ChildFlags, RunOptions {
  readonly stores: number;
}

type SeparateRole = Exclude<PlaygroundRole, 'node'>;

function planProcesses(config: Config, stores: number): readonly PlannedProcess[] {
  const { server, store, binlog, helper, 'proxy-protocol': proxies } = config;
  const { 'sql-port': base, 'data-dir': directory } = server;
  if (base + PORT_RANGE_SIZE - 1 > MAX_PORT)
    throw new ConfigError(
      `--sql-port ${base}: several stores need ${PORT_RANGE_SIZE} consecutive ports up to ${MAX_PORT}`,
    );
  const front = server['status-port'];
  if (front >= base && front < base + PORT_RANGE_SIZE)
    throw new ConfigError(
      `--status-port ${front}: with several stores, the ${PORT_RANGE_SIZE} ports starting at ${base} are reserved`,
    );
  const pd = `${HOST}:${base + PORT_RANGES.pd.offset}`;
  const plan = (role: SeparateRole, number: number, own: string, words: readonly string[]): PlannedProcess => {
    const port = base + PORT_RANGES[role].offset + number - 1;
    const isFront = role === 'sql' && number === 1;
    const statusPort = isFront ? front : port + STATUS_PORT_OFFSET;
    const listen = role === 'sql' ? ['--host', server.host, '--sql-port', String(port)] : ['--addr', `${HOST}:${port}`];
    const common = ['--data-dir', own, '--status-port', String(statusPort)];
    // The other gateways must not take the socket from a configuration file or the environment.
    const socket = role === 'sql' ? ['--socket', isFront ? server.socket : ''] : [];
    const place = role === 'pd' ? [] : ['--pd', pd];
    const hasRaft = role === 'pd' || role === 'store';
    const raft = hasRaft ? ['--election-timeout-ms', String(config.raft['election-timeout-ms'])] : [];
    return {
      role,
      name: nameOf(role, number),
      port,
      statusPort,
      directory: own,
      words: [role, ...listen, ...socket, ...place, ...common, ...raft, ...words],
    };
  };
  const several = (role: SeparateRole, count: number, words: readonly string[] = []): readonly PlannedProcess[] =>
    Array.from({ length: count }, (_, i) =>
      plan(role, i + 1, i === 0 ? directory : join(directory, nameOf(role, i + 1)), words),
    );
  const labels = Object.entries(server.labels).map(([key, value]) => `${key}=${value}`);
  const gateway = [
    ...['--helper', helper.mode, '--secure-file-priv', server['secure-file-priv']],
    ...['--mysql-version', server['mysql-version']],
    ...(server['strict-compatibility'] ? ['--strict-compatibility'] : []),
    ...(proxies.networks.length === 0 ? [] : ['--proxy-protocol-networks', proxies.networks.join(',')]),
    ...(server['hold-upgrade'] ? ['--hold-upgrade'] : []),
    ...(labels.length === 0 ? [] : ['--labels', labels.join(',')]),
  ];
  return [
    plan('pd', 1, join(directory, 'pd'), []),
    ...several('store', stores, ['--shortcuts', store.shortcuts]),
    ...(binlog.mode === 'off' ? [] : [plan('binlog', 1, join(directory, 'log'), [])]),
    ...several('sql', Math.max(1, server.gateways), gateway),
  ];
}

/** Moves the binlog of a former single-store server into the data directory of the binlog node. */
async function moveBinlogDirectory(directory: string): Promise<void> {
  const { disk } = realEnv;
  await disk.makeDirectory(join(directory, 'log'));
  for (const name of await disk.list(directory)) {
    if (name === 'binlog' || name.startsWith('binlog-'))
      await disk.rename(join(directory, name), join(directory, 'log', name));
  }
}

/**
 * Sets max-replicas to 1, because more replicas would share one disk. This is done only once, so that the user can
 * change it.
 */
async function keepOneReplica(pd: string): Promise<void> {
  const client = await GrpcPdClient.connect({ ...commandClientOptions(), endpoints: [pd] });
  await withResource(client, () => client.ask({ kind: 'set', name: 'max-replicas', value: '1' }));
}

/** Runs until it is stopped or any of its processes exits. Rejects with ConfigError, DiskError or PdError. */
export async function runSeveralStores(config: Config, flags: SeveralStoresFlags): Promise<void> {
  const { 'data-dir': directory } = config.server;
  const warn = (message: string): void => void process.stderr.write(`shoal: ${message}\n`);
  const planned = withSharedBudget(planProcesses(config, flags.stores), config, realEnv.host, warn);
  const { promise: broken, resolve: broke } = withResolvers<string>();
  const group = new ProcessGroup(flags, ({ name }, ending) => broke(`${name} has exited: ${ending}`));
  const stopped = untilStopped(flags.endWithInput);
  const started = start(group, planned, config, flags.stores);
  let reason = await Promise.race([started, stopped, broken]);
  if (reason === undefined) {
    printStartupSummary(planned, directory, flags.json === true);
    reason = await Promise.race([stopped, broken]);
  }
  const isBroken = (await Promise.race([broken, Promise.resolve(undefined)])) !== undefined;
  if (isBroken) {
    process.stderr.write(`shoal: ${reason}; stopping the other processes of this server\n`);
    process.exitCode = 1;
  }
  await group.end();
}

/** Resolves when all processes are ready. */
async function start(
  group: ProcessGroup,
  planned: readonly PlannedProcess[],
  { server: { 'data-dir': directory } }: Config,
  stores: number,
): Promise<undefined> {
  const of = (...roles: readonly PlaygroundRole[]): readonly PlannedProcess[] =>
    planned.filter(({ role }) => roles.includes(role));
  const isNew = (await readStoreCount(directory)) === 1;
  await realEnv.disk.makeDirectory(directory);
  if (isNew) await moveBinlogDirectory(directory);
  // A process that fails to start is reported by the `onEnd` callback.
  const never = new Promise<never>(() => undefined);
  if (!(await group.start(of('pd')))) return never;
  const [first, ...others] = of('store');
  if (!(await group.start(first === undefined ? [] : [first]))) return never;
  if (isNew) await keepOneReplica(`${HOST}:${of('pd')[0]?.port}`);
  await saveStoreCount(directory, stores);
  if (!(await group.start(others)) || !(await group.start(of('binlog', 'sql')))) return never;
  return undefined;
}

function printStartupSummary(planned: readonly PlannedProcess[], directory: string, isJson: boolean): void {
  const gateways = planned.filter(({ role }) => role === 'sql');
  if (isJson) {
    printReady(planned.map(({ role, name, port, statusPort }) => ({ role, host: HOST, port, name, statusPort })));
    return;
  }
  const stores = planned.filter(({ role }) => role === 'store').length;
  const urls = gateways.map(({ port }) => `mysql://root@${HOST}:${port}`).join(' and ');
  process.stdout.write(`Shoal is ready on ${urls}, with ${stores} stores in ${directory}/\n`);
  for (const { port, statusPort } of gateways.slice(0, 1))
    process.stdout.write(`${connectionHints({ host: HOST, port }, { host: HOST, port: statusPort })}\n`);
}

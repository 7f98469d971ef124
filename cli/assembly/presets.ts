/**
 * The roles that a server process can have, and the roles of each command.
 *
 * To add a role to a process, put it into that process's list in `PRESETS`, after the roles that it needs. It then shares
 * the process's gRPC port, status port, connection to the cluster and memory budget, and gets its folder from
 * `Directories`. Two things belong to the command instead of its roles: the smallest memory budget, in
 * `../memory-settings.ts`, and the commands for which `../config.ts` documents and accepts a flag.
 *
 * A new kind of role is a module in `roles/` that exports a `Role`, with a name in `RoleName` and a line in
 * `ROLES`.
 */

import { join } from 'node:path';
import { assertNever, ConfigError, randomHex, realEnv } from '../../base/index.ts';
import { parseAddress, pdEndpoints } from '../cluster-options.ts';
import type { Config, ServerCommand } from '../config.ts';
import { type Layout, newLayout, separateDirectories, serverDirectories } from '../data-directory/layout.ts';
import { gatewayHost, joinsAnotherNode } from '../node/settings.ts';
import { sqlThreadsOf } from '../threads/thread-count.ts';
import type { Role } from './assembly.ts';
import type { PresetName, ProcessDescription, RoleName } from './description.ts';

/** A process loads only the code of its roles, so that a single server starts without gRPC. */
export const ROLES: Readonly<Record<RoleName, () => Promise<Role>>> = {
  /** A store and PD that call each other directly. */
  'standalone-store': async () => (await import('../roles/standalone.ts')).standaloneStoreRole,
  /** The binlog of that store. It needs 'standalone-store'. */
  'standalone-binlog': async () => (await import('../roles/standalone.ts')).standaloneBinlogRole,
  /** SQL on that store. It needs 'standalone-store', and comes last. */
  'standalone-sql': async () => (await import('../roles/standalone.ts')).standaloneSqlRole,

  // The roles of a cluster. All but 'gateway' need `listeners.rpc`.

  /** A PD member as `[pd]` configures it. It comes first. */
  pd: async () => (await import('../roles/pd.ts')).pdRole,
  /** In place of 'pd' on a node: finds or creates the cluster, and opens the PD member if the node has one. */
  'node-pd': async () => (await import('../roles/node-pd.ts')).nodePdRole,
  /** A store. Later roles read from it without the network. */
  store: async () => (await import('../roles/store.ts')).storeRole,
  /** The further stores of a directory of local nodes, until they are empty. It needs 'node-pd' and 'store'. */
  'former-stores': async () => (await import('../roles/former-stores.ts')).formerStoresRole,
  /** A binlog node. */
  binlog: async () => (await import('../roles/binlog.ts')).binlogRole,
  /** In place of 'binlog' on a node: runs PD and the binlog while PD lists the node. It needs 'node-pd' and 'store'. */
  'node-binlog': async () => (await import('../roles/node-binlog.ts')).nodeBinlogRole,
  /** A columnar node. It refuses to start with `columnar.mode = off`, and comes after 'store' if there is one. */
  columnar: async () => (await import('../roles/columnar.ts')).columnarRole,
  /** SQL on the cluster. It comes last, because its status port reports the roles before it. */
  gateway: async () => (await import('../roles/gateway.ts')).gatewayRole,
};

export const PRESETS: Readonly<Record<PresetName, readonly RoleName[]>> = {
  start: ['standalone-store', 'standalone-binlog', 'standalone-sql'],
  /** `shoal start --addr`. */
  node: ['node-pd', 'store', 'node-binlog', 'gateway'],
  pd: ['pd'],
  store: ['store'],
  sql: ['gateway'],
  binlog: ['binlog'],
  columnar: ['columnar'],
};

type Placement = Omit<ProcessDescription, 'preset' | 'roles'>;

/** With `--memory`, the directory is a temporary one for spill files. */
function singleServer(given: Config): Placement {
  const temporary = (): string => join(realEnv.host.temporaryDirectory, `shoal-${randomHex(realEnv.random, 8)}`);
  const server = given.server.memory ? { ...given.server, 'data-dir': temporary() } : given.server;
  const directories = serverDirectories(newLayout(server['data-dir']));
  return {
    directories: server.memory ? { ...directories, replicas: undefined } : directories,
    listeners: { status: { host: server.host, port: server['status-port'] } },
    peers: { kind: 'none' },
    config: { ...given, server },
  };
}

/** The gateway is where its store is. Only the first node runs `--init`, because several would run it at once. */
function node(config: Config, layout: Layout): Placement {
  const { server, store, node } = config;
  const init = joinsAnotherNode(config) ? '' : server.init;
  const threads = sqlThreadsOf(config, realEnv.host.processors);
  const ignored = init === server.init ? [] : ['--init is ignored on a node that joins; only the first node runs it'];
  return {
    ...threads,
    directories: serverDirectories(layout),
    listeners: {
      rpc: { address: node.addr, advertisedAddress: node['advertise-addr'] },
      status: { host: server.host, port: server['status-port'] },
      advertisedHost: gatewayHost(config),
    },
    peers: { kind: 'nodes', join: node.join },
    warnings: [...(threads.warnings ?? []), ...ignored],
    config: { ...config, server: { ...server, labels: { ...store.labels, ...server.labels }, init } },
  };
}

function gateway(config: Config): Placement {
  const { server } = config;
  return {
    directories: separateDirectories('sql', server['data-dir']),
    listeners: { status: { host: server.host, port: server['status-port'] } },
    peers: { kind: 'pd', endpoints: pdEndpoints(config) },
    config,
  };
}

function separateRole(command: 'pd' | 'store' | 'binlog' | 'columnar', config: Config): Placement {
  const settings = config[command];
  const { host, port } = parseAddress(settings.addr);
  const registrant = command === 'store' ? 'store' : command === 'columnar' ? 'node' : undefined;
  if (port === 0 && registrant !== undefined)
    throw new ConfigError(
      `${command}.addr: the port cannot be 0, because the ${registrant} registers this address with PD`,
    );
  return {
    directories: separateDirectories(command, settings['data-dir']),
    listeners: {
      rpc: { address: settings.addr, advertisedAddress: settings['advertise-addr'] },
      status: { host, port: settings['status-port'] },
    },
    peers: { kind: 'pd', endpoints: pdEndpoints(config) },
    config,
  };
}

function placementOf(preset: PresetName, config: Config, layout: Layout): Placement {
  switch (preset) {
    case 'start':
      return { ...singleServer(config), ...sqlThreadsOf(config, realEnv.host.processors) };
    case 'node':
      return node(config, layout);
    case 'sql':
      return gateway(config);
    case 'pd':
    case 'store':
    case 'binlog':
    case 'columnar':
      return separateRole(preset, config);
    default:
      return assertNever(preset);
  }
}

/** Translates a command into a process. `layout` is that of an existing directory of `shoal start`. Throws ConfigError. */
export function describeProcess(
  command: ServerCommand,
  config: Config,
  layout: Layout = newLayout(config.server['data-dir']),
): ProcessDescription {
  const preset = command === 'start' && config.node.addr !== '' ? 'node' : command;
  return { preset, roles: PRESETS[preset], ...placementOf(preset, config, layout) };
}

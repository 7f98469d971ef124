/** Starts the nodes of a local TiKV cluster and waits until they serve. The playground and the tests both use it. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { ConfigError, realEnv } from '../../../base/index.ts';
import { httpGet, RpcError, RpcSecurity } from '../../../base/rpc/index.ts';
import { AUTHORITY, pathsOf } from '../../certificates/certificate-directory.ts';
import { LOOPBACK, REPLICAS, type TikvNode, type TikvSettings } from './nodes.ts';

const POLL_MS = 200;
const REQUEST_TIMEOUT_MS = 5000;
const REPLICATION_WAIT_MS = 120_000;

/**
 * Unlike Shoal's processes, TiKV and PD do not exit when their standard input closes. A background shell therefore waits
 * for that and kills its own process group, so that no node outlives a parent that was killed. The program replaces the
 * foreground shell and keeps its process id.
 */
const KILL_ON_STDIN_CLOSE = 'exec 3<&0; (read -r _ <&3; kill -s KILL 0) >/dev/null 2>&1 & exec "$@" 3<&- </dev/null';

/** PD does not read dotted keys, so each table gets a header. A JSON string, number or array is also valid TOML. */
function tomlOf(settings: TikvSettings): string {
  const tables = new Map<string, string>([['', '# Shoal rewrites this file whenever it starts the node.\n']]);
  for (const [name, value] of Object.entries(settings)) {
    const at = name.lastIndexOf('.');
    const table = name.slice(0, Math.max(0, at));
    tables.set(table, `${tables.get(table) ?? `[${table}]\n`}${name.slice(at + 1)} = ${JSON.stringify(value)}\n`);
  }
  return [...tables.values()].join('\n');
}

async function requireFreePort(name: string, port: number): Promise<void> {
  const server = createServer().listen(port, LOOPBACK);
  await once(server, 'listening').catch(({ message }: Error) => {
    throw new ConfigError(`${name} cannot use port ${port} (${message}); choose another --base-port`);
  });
  await once(server.close(), 'close');
}

/**
 * Throws ConfigError unless the nodes can start. If a port belonged to another cluster's PD, the stores would join that
 * cluster. PD members record each other's URLs, which therefore cannot change.
 */
export async function checkTikvNodes(nodes: readonly TikvNode[]): Promise<void> {
  for (const { name, port, secondPort, configFile, settings } of nodes) {
    const recorded = existsSync(configFile) ? /^peer-urls = "(.*)"$/m.exec(readFileSync(configFile, 'utf8')) : null;
    if (recorded !== null && recorded[1] !== settings['peer-urls']) {
      throw new ConfigError(
        `${name} was created with the peer URL ${recorded[1]}; give the same --base-port and --tls as then, or choose another --data-dir`,
      );
    }
    for (const one of [port, secondPort]) await requireFreePort(name, one);
  }
}

export function tikvCommandOf({ program, configFile }: TikvNode): readonly string[] {
  return [program, '--config', configFile];
}

/** Starts a node in a process group of its own. It writes to its log file. */
export function spawnTikvNode(node: TikvNode): ChildProcess {
  mkdirSync(node.directory, { recursive: true });
  writeFileSync(node.configFile, tomlOf(node.settings));
  // gRPC would send the traffic between the nodes through a proxy.
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !/_proxy$/i.test(name)));
  return spawn('/bin/sh', ['-c', KILL_ON_STDIN_CLOSE, 'sh', ...tikvCommandOf(node)], {
    cwd: node.directory,
    env,
    stdio: ['pipe', 'ignore', 'pipe'],
    detached: true,
  });
}

/** PD's etcd client ignores the log file, and writes a warning to standard error for each retry during an election. */
export function isTikvLogNoise(line: string): boolean {
  return /^\[[^\]]*\] \[(INFO|WARN)\]/.test(line);
}

function securityOf({ certificates }: TikvNode): RpcSecurity | undefined {
  if (certificates === undefined) return undefined;
  const { certificate, key } = pathsOf(certificates, 'node');
  const ca = readFileSync(pathsOf(certificates, AUTHORITY).certificate);
  return new RpcSecurity({ ca, cert: readFileSync(certificate), key: readFileSync(key) });
}

/** Returns the response of the node's HTTP API, or undefined if it does not respond. */
export async function fetchFromTikvNode(node: TikvNode, path: string): Promise<string | undefined> {
  const request = { address: `${LOOPBACK}:${node.statusPort}`, path, security: securityOf(node) };
  try {
    return await httpGet({ ...request, timers: realEnv.timers, timeoutMs: REQUEST_TIMEOUT_MS });
  } catch (error) {
    if (error instanceof RpcError) return undefined;
    throw error;
  }
}

/** Resolves with true when the node serves, or with false if it exits first. PD serves `/config` once it has a leader. */
export async function untilTikvServes(node: TikvNode, child: ChildProcess): Promise<boolean> {
  while (child.exitCode === null && child.signalCode === null) {
    if ((await fetchFromTikvNode(node, node.role === 'pd' ? '/pd/api/v1/config' : '/status')) !== undefined)
      return true;
    await delay(POLL_MS);
  }
  return false;
}

interface ListedRegion {
  readonly peers: readonly { readonly role_name: string }[];
  readonly leader?: { readonly id?: number };
  readonly pending_peers?: readonly unknown[];
}

/** Waits until the regions of a new cluster have all their replicas. Returns false if that takes too long. */
export async function untilTikvReplicates(nodes: readonly TikvNode[], signal?: AbortSignal): Promise<boolean> {
  const replicas = Math.min(REPLICAS, nodes.filter(({ role }) => role === 'store').length);
  const isComplete = ({ peers, leader, pending_peers: pending = [] }: ListedRegion): boolean =>
    leader?.id !== undefined &&
    pending.length === 0 &&
    peers.filter(({ role_name }) => role_name === 'Voter').length >= replicas;
  const [pd] = nodes;
  const endMs = performance.now() + REPLICATION_WAIT_MS;
  while (pd !== undefined && signal?.aborted !== true && performance.now() < endMs) {
    const listed = (await fetchFromTikvNode(pd, '/pd/api/v1/regions')) ?? '{}';
    const { regions = [] } = JSON.parse(listed) as { readonly regions?: readonly ListedRegion[] };
    if (regions.length > 0 && regions.every(isComplete)) return true;
    await delay(POLL_MS);
  }
  return false;
}

/** Returns the last fatal error in the node's log, which explains why it has exited. */
export function fatalErrorOf({ logFile }: TikvNode): string | undefined {
  const lines = existsSync(logFile) ? readFileSync(logFile, 'utf8').trimEnd().split('\n') : [];
  return lines.slice(-20).findLast((line) => line.includes('[FATAL]'));
}

/**
 * Plans the processes of a playground (a local cluster on one machine): their names, ports, data directories and
 * command lines.
 *
 * Each role has a fixed port range, regardless of the number of processes. A process therefore keeps its address when
 * the playground restarts or grows. That matters because PD registers stores by address.
 */

import { join } from 'node:path';
import type { TikvNode } from './tikv/nodes.ts';

export type PlaygroundRole = 'node' | 'pd' | 'store' | 'columnar' | 'sql' | 'binlog';

/** The roles in startup order. */
export const ROLES: readonly PlaygroundRole[] = ['node', 'pd', 'store', 'columnar', 'sql', 'binlog'];

export type RoleCounts = Readonly<Record<PlaygroundRole, number>>;

export interface LayoutOptions {
  readonly counts: RoleCounts;
  readonly directory: string;
  readonly basePort: number;
  /** Store labels whose values are assigned round-robin, such as `region=us/eu,disk=ssd`. */
  readonly labels?: string | undefined;
  /** The flags for mutual TLS that every process gets. */
  readonly tlsFlags?: readonly string[];
  /** The number of PD members from an earlier run. Additional members join their cluster. */
  readonly formerPdCount: number;
}

export interface PlannedProcess {
  readonly role: PlaygroundRole;
  /** For example, `store-2`. */
  readonly name: string;
  readonly port: number;
  readonly statusPort: number;
  readonly directory: string;
  /** The arguments for `shoal`, starting with the role's command. */
  readonly words: readonly string[];
  readonly labels?: string | undefined;
  /** If this is set, a program of TiKV runs instead of `shoal`. */
  readonly tikv?: TikvNode;
}

export const DEFAULT_PLAYGROUND_DIRECTORY = 'shoal-playground';
export const HOST = '127.0.0.1';
/** The number of ports that a playground may use, starting at its base port. */
export const PORT_RANGE_SIZE = 100;
export const MAX_PORT = 65_535;
export const STATUS_PORT_OFFSET = 50;

export const PORT_RANGES: Readonly<Record<PlaygroundRole, { readonly offset: number; readonly most: number }>> = {
  /** Nodes take the place of gateways, and listen for each other on the ports of PD. */
  node: { offset: 0, most: 10 },
  sql: { offset: 0, most: 10 },
  pd: { offset: 10, most: 10 },
  store: { offset: 20, most: 20 },
  binlog: { offset: 40, most: 10 },
  /** Columnar nodes use the upper half of the binlog range. */
  columnar: { offset: 45, most: 5 },
};

export function nameOf(role: PlaygroundRole, number: number): string {
  return `${role}-${number}`;
}

function labelsOf(labels: string, at: number): string {
  return labels
    .split(',')
    .map((label) => {
      const [key = '', values = ''] = label.split('=', 2);
      const turns = values.split('/');
      return `${key}=${turns[at % turns.length]}`;
    })
    .join(',');
}

/** Returns all processes in startup order. */
export function planProcesses(options: LayoutOptions): readonly PlannedProcess[] {
  const { counts, directory, basePort, formerPdCount, labels, tlsFlags = [] } = options;
  const portOf = (role: PlaygroundRole, number: number): number => basePort + PORT_RANGES[role].offset + number - 1;
  const addresses = Array.from({ length: counts.node || counts.pd }, (_, i) => `${HOST}:${portOf('pd', i + 1)}`);
  const endpoints = addresses.join(',');
  const group = addresses.map((address, i) => `${nameOf('pd', i + 1)}=${address}`).join(',');
  const inCluster = (role: PlaygroundRole, number: number): readonly string[] => {
    if (role === 'node') return ['--addr', `${HOST}:${portOf('pd', number)}`, '--join', endpoints];
    if (role !== 'pd') return ['--pd', endpoints];
    const name = ['--name', nameOf(role, number)];
    if (formerPdCount === 0) return counts.pd === 1 ? name : [...name, '--initial-cluster', group];
    return number <= formerPdCount ? name : [...name, '--join', addresses.slice(0, formerPdCount).join(',')];
  };
  return ROLES.flatMap((role) =>
    Array.from({ length: counts[role] }, (_, i): PlannedProcess => {
      const port = portOf(role, i + 1);
      const name = nameOf(role, i + 1);
      const place = { port, statusPort: port + STATUS_PORT_OFFSET, directory: join(directory, name) };
      const common = ['--status-port', String(place.statusPort), '--data-dir', place.directory, ...tlsFlags];
      const listen = role === 'sql' || role === 'node' ? ['--sql-port', String(port)] : ['--addr', `${HOST}:${port}`];
      const own = (role === 'store' || role === 'node') && labels !== undefined ? labelsOf(labels, i) : undefined;
      const words = [
        role === 'node' ? 'start' : role,
        ...inCluster(role, i + 1),
        ...listen,
        ...common,
        ...(own === undefined ? [] : ['--labels', own]),
      ];
      return { role, name, ...place, labels: own, words };
    }),
  );
}

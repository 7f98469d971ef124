/** Starts a cluster of equal nodes as a user would: the first with `--addr`, and the others with `--join` too. */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from './free-ports.ts';
import { type RoleOptions, type RoleProcess, startRole } from './role-process.ts';

export interface NodeProcess {
  readonly name: string;
  /** The address for other nodes, which is also that of its PD member. */
  readonly address: string;
  readonly sqlPort: number;
  readonly statusPort: number;
  readonly url: string;
  readonly directory: string;
  /** The process of its latest start. */
  process: RoleProcess | undefined;
  start(): Promise<void>;
}

export interface NodeCluster {
  readonly nodes: readonly NodeProcess[];
  /** Ends the nodes and removes their directories. */
  stop(signal?: NodeJS.Signals): Promise<void>;
}

export async function startNodes(count: number, options: RoleOptions = {}): Promise<NodeCluster> {
  const parent = await mkdtemp(join(tmpdir(), 'shoal-nodes-'));
  const ports = await freePorts(3 * count);
  const nodes = Array.from({ length: count }, (_, i): NodeProcess => {
    const [port = 0, sqlPort = 0, statusPort = 0] = ports.slice(3 * i);
    const [name, address] = [`node${i + 1}`, `127.0.0.1:${port}`];
    const directory = join(parent, name);
    const listens = ['--addr', address, '--sql-port', `${sqlPort}`, '--status-port', `${statusPort}`];
    const joins = i === 0 ? [] : ['--join', `127.0.0.1:${ports[0]}`];
    return {
      name,
      address,
      sqlPort,
      statusPort,
      url: `mysql://root@127.0.0.1:${sqlPort}`,
      directory,
      process: undefined,
      async start() {
        this.process = await startRole('start', ['--data-dir', directory, ...listens, ...joins], options);
      },
    };
  });
  const stop = async (signal: NodeJS.Signals = 'SIGKILL'): Promise<void> => {
    await Promise.all(nodes.map(async (node) => node.process?.end(signal)));
    await rm(parent, { recursive: true, force: true });
  };
  try {
    for (const node of nodes) await node.start();
  } catch (error) {
    await stop();
    throw error;
  }
  return { nodes, stop };
}

/** One server or three nodes as real processes with a probe, whose clocks the test moves together. */

import { readdirSync, statSync, writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { startCluster } from '../support/cluster-process.ts';
import { startServer } from '../support/server-process.ts';
import { type Sample, sumOf } from './growth.ts';
import type { ProbeCommand } from './probed-server.ts';

export interface Server {
  readonly url: string;
  readonly pid: number | undefined;
  start(): Promise<void>;
  end(signal: 'SIGTERM' | 'SIGKILL'): Promise<void>;
}

const NODE_ARGUMENTS = ['--expose-gc', join(import.meta.dirname, 'probed-server.js')];

async function startSingleServer(dataDirectory: string, environment: Record<string, string>): Promise<Server> {
  const options = { dataDirectory, environment, nodeArguments: NODE_ARGUMENTS };
  let server = await startServer(options);
  return {
    get url() {
      return server.url;
    },
    get pid() {
      return server.child.pid;
    },
    start: async () => {
      server = await startServer(options);
    },
    end: (signal) => (signal === 'SIGKILL' ? server.kill() : server.stop()),
  };
}

/** Returns the sizes of the files at or below a path. The server may remove some in the meantime. */
function fileSizes(path: string): readonly number[] {
  try {
    const status = statSync(path);
    return status.isDirectory() ? readdirSync(path).flatMap((name) => fileSizes(join(path, name))) : [status.size];
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}

export class Deployment {
  readonly directory: string;
  readonly servers: readonly Server[];
  #shiftMs = 0;

  private constructor(directory: string, servers: readonly Server[]) {
    this.directory = directory;
    this.servers = servers;
  }

  static async start(directory: string, { hasNodes }: { readonly hasNodes: boolean }): Promise<Deployment> {
    writeFileSync(join(directory, 'clock'), '0');
    const environment = {
      AGEING_DIRECTORY: directory,
      SHOAL_LIMITS_MEMORY_BUDGET_MB: process.env['SHOAL_SERVER_CORES'] === undefined ? '1024' : '2048',
      UV_THREADPOOL_SIZE: '8',
      GRPC_VERBOSITY: 'NONE',
      // Every jump of the clocks causes warnings about missed heartbeats.
      SHOAL_LOG_LEVEL: 'error',
    };
    const data = join(directory, 'data');
    if (!hasNodes) return new Deployment(directory, [await startSingleServer(join(data, 'server'), environment)]);
    const { nodes } = await startCluster({
      nodes: 3,
      directory: data,
      environment,
      nodeArguments: () => NODE_ARGUMENTS,
    });
    return new Deployment(directory, nodes);
  }

  get nowMs(): number {
    return Date.now() + this.#shiftMs;
  }

  async advanceClocks(byMs: number): Promise<void> {
    this.#shiftMs += byMs;
    writeFileSync(join(this.directory, 'clock'), String(this.#shiftMs));
    await this.probe('readClock');
  }

  /** Runs a command of the probe in all servers, and adds up their results. */
  async probe(command: ProbeCommand, cutoffMs = 0): Promise<Sample> {
    const request = ({ pid }: Server): Promise<Sample> =>
      new Promise((resolve, reject) => {
        const target = {
          socketPath: join(this.directory, `${pid}.sock`),
          path: `/${command}/${cutoffMs}`,
          agent: false,
        };
        get(target, (response) => resolve(json(response) as Promise<Sample>)).on('error', reject);
      });
    return sumOf(await Promise.all(this.servers.map(request)));
  }

  /** Returns the number and size of the files in each folder of the data directories. */
  files(): Sample {
    const data = join(this.directory, 'data');
    const entries = readdirSync(data).flatMap((server) => readdirSync(join(data, server), { withFileTypes: true }));
    return sumOf(
      entries.map((entry) => {
        const sizes = fileSizes(join(entry.parentPath, entry.name));
        const folder = entry.isDirectory() ? entry.name : '.';
        const bytes = sizes.reduce((sum, size) => sum + size, 0);
        return { [`files in ${folder}`]: sizes.length, [`KB in ${folder}`]: Math.round(bytes / 1024) };
      }),
    );
  }

  async kill(): Promise<void> {
    await Promise.all(this.servers.map((server) => server.end('SIGKILL')));
  }
}

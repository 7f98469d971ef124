/** A simulated gateway's connection to the binlog. It uses whichever binlog node responds. */

import { GtidSet, sqlErrors } from '../../../engine/index.ts';
import type { BinaryLog, LogFile, LogStatus } from '../../../sql/index.ts';
import { CallLost, type Fabric } from '../cluster/fabric.ts';
import type { Host } from '../cluster/host.ts';
import type { NodeProcess } from './node-process.ts';

const TIMEOUT_MS = 5000;
const NOTHING: LogStatus = { file: '', position: 0, executed: GtidSet.empty, purged: GtidSet.empty };

export class LogLink implements BinaryLog {
  readonly serverUuid: string;
  readonly #fabric: Fabric;
  readonly #from: Host;
  readonly #nodes: readonly NodeProcess[];
  written = NOTHING;

  constructor(serverUuid: string, fabric: Fabric, from: Host, nodes: readonly NodeProcess[]) {
    this.serverUuid = serverUuid;
    this.#fabric = fabric;
    this.#from = from;
    this.#nodes = nodes;
  }

  async status(at?: Parameters<BinaryLog['status']>[0]): Promise<LogStatus> {
    const status = await this.#ask((node) => node.status(at));
    if (at === undefined) this.written = status;
    return status;
  }

  files(): Promise<readonly LogFile[]> {
    return this.#ask((node) => node.files());
  }

  purge(until: Parameters<BinaryLog['purge']>[0]): Promise<void> {
    return this.#ask((node) => node.purge(until));
  }

  events(): AsyncIterable<never> {
    throw new Error('nobody asks a simulated gateway for events');
  }

  dump(): Promise<void> {
    throw new Error('replicas ask the nodes themselves');
  }

  async #ask<T>(question: (log: BinaryLog) => Promise<T>): Promise<T> {
    const first = this.#from.random.below(this.#nodes.length);
    for (const { host, node } of [...this.#nodes.slice(first), ...this.#nodes.slice(0, first)]) {
      try {
        if (node !== undefined) return await this.#fabric.call(this.#from, host, TIMEOUT_MS, () => question(node));
      } catch (error) {
        if (!(error instanceof CallLost)) throw error;
      }
    }
    throw sqlErrors.unknownError('No binlog node answers');
  }
}

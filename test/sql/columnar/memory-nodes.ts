/** Runs the columnar nodes of a cluster in one process, with direct calls in place of the network. */

import { tmpdir } from 'node:os';
import { realEnv } from '../../../base/index.ts';
import { ColumnarNode } from '../../../sql/columnar/nodes/columnar-node.ts';
import type { NodeTransport } from '../../../sql/columnar/nodes/node-links.ts';
import { ColumnarUnavailableError } from '../../../sql/offload/failure.ts';
import type { FragmentStream } from '../../../sql/offload/parts.ts';
import { startSqlServer } from '../session/sql-server.ts';
import { columnarProgram } from '../support/columns.ts';
import { openMemoryStore } from '../support/memory-store.ts';
import type { ColumnarServer } from './columnar-server.ts';

const BUILD = 'tests';
const MEGABYTES = 256;

/** Asks the nodes directly. */
export class MemoryLinks implements NodeTransport {
  readonly nodes = new Map<string, ColumnarNode>();
  /** Messages that went from one to another. */
  messages = 0;

  #node(address: string): ColumnarNode {
    const node = this.nodes.get(address);
    if (node === undefined) throw new ColumnarUnavailableError(`${address} does not answer`);
    return node;
  }

  async status(address: string): ReturnType<NodeTransport['status']> {
    return this.#node(address).status();
  }

  start(address: string, request: Parameters<NodeTransport['start']>[1]): FragmentStream {
    const messages: Buffer[] = [];
    let end: { readonly error: unknown } | undefined;
    let wake: (() => void) | undefined;
    let stop: (() => void) | undefined;
    const finish = (error: unknown): void => {
      end ??= { error };
      wake?.();
    };
    try {
      stop = this.#node(address).run(request, {
        send: (message) => {
          this.messages++;
          messages.push(Buffer.from(message));
          wake?.();
        },
        end: () => finish(new Error('it ended early')),
        fail: finish,
      });
    } catch (error) {
      finish(error);
    }
    return {
      next: async () => {
        for (;;) {
          const message = messages.shift();
          if (message !== undefined) return message;
          if (end !== undefined) throw end.error;
          await new Promise<void>((resolve) => {
            wake = resolve;
          });
        }
      },
      close: () => stop?.(),
    };
  }

  close(): void {}
}

export interface SeveralNodes extends Omit<ColumnarServer, 'again' | 'directory'> {
  readonly links: MemoryLinks;
  /** Adds a node, or starts a stopped one from its files. */
  join(address: string): Promise<void>;
  /** Makes a node unreachable, and kills its replica process. */
  kill(address: string): Promise<void>;
}

/** Starts a server whose columnar replicas are spread over several nodes. */
export async function startSeveralNodes(count: number, areBatchesSmall = false): Promise<SeveralNodes> {
  const store = await openMemoryStore();
  const failures: string[] = [];
  const links = new MemoryLinks();
  const temporaryDirectory = `${tmpdir()}/shoal-nodes-${process.pid}`;
  const columnar = {
    feed: store.feed,
    ...columnarProgram(areBatchesSmall ? 'small-batches' : 'usual'),
    heapMegabytes: MEGABYTES,
    copiesMegabytes: MEGABYTES,
    onFailure: (table: string, reason: string) => void failures.push(`${table}: ${reason}`),
  };
  const join = async (address: string): Promise<void> => {
    const node = await ColumnarNode.open({
      env: realEnv,
      storage: store.storage,
      driver: store.cluster,
      links,
      address,
      build: BUILD,
      directory: `${store.directory}/${address}`,
      columnar: { ...columnar, temporaryDirectory: `${temporaryDirectory}/${address}` },
      onRemoved: () => undefined,
    });
    links.nodes.set(address, node);
  };
  for (let at = 1; at <= count; at++) await join(`node-${at}:1`);
  const server = await startSqlServer(undefined, {
    storage: store.storage,
    isShared: true,
    cluster: store.cluster,
    columnar: { ...columnar, temporaryDirectory },
    columnarNodes: { driver: store.cluster, links, build: BUILD },
  });
  return {
    ...server,
    store,
    failures,
    links,
    join,
    kill: async (address) => {
      const node = links.nodes.get(address);
      links.nodes.delete(address);
      await node?.close();
    },
    close: async () => {
      await server.close();
      for (const node of links.nodes.values()) await node.close();
      await store.close();
    },
  };
}

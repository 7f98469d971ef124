/** The two deployments on which the browser tests run: one server, and three nodes. */

import assert from 'node:assert/strict';
import { type Connection, createConnection } from 'mysql2/promise';
import { untilReplicated } from '../../../support/cluster-view.ts';
import { startNodes } from '../../../support/node-cluster.ts';
import { startServer } from '../../../support/server-process.ts';

const REPLICATION_LIMIT_MS = 180_000;

const DEPLOYMENTS = ['one server', 'three nodes'] as const;
/** `TEST_DEPLOYMENT` selects one of them, for a short run. */
export const SELECTED_DEPLOYMENTS = DEPLOYMENTS.filter((kind) => kind === (process.env['TEST_DEPLOYMENT'] ?? kind));

/** A process that serves SQL and the dashboard. */
export interface Server {
  readonly url: string;
  readonly sqlPort: number;
  readonly dashboardUrl: string;
  readonly signal: (signal: NodeJS.Signals) => void;
}

function serverOf(url: string, sqlPort: number, statusPort: number | undefined, signal: Server['signal']): Server {
  return { url, sqlPort, dashboardUrl: `http://127.0.0.1:${statusPort}/`, signal };
}

export class Deployment {
  readonly servers: readonly Server[];
  readonly #stop: () => Promise<void>;
  readonly #connections: Connection[] = [];

  private constructor(servers: readonly Server[], stop: () => Promise<void>) {
    this.servers = servers;
    this.#stop = stop;
  }

  static async start(kind: (typeof DEPLOYMENTS)[number]): Promise<Deployment> {
    if (kind === 'one server') {
      const { url, sqlPort, statusPort, child, stop } = await startServer();
      return new Deployment([serverOf(url, sqlPort, statusPort, (signal) => child.kill(signal))], stop);
    }
    const cluster = await startNodes(3);
    const { gateways, stop } = cluster;
    // Until then, leaders move, and the cluster would not survive the death of a node.
    await untilReplicated(cluster, 3, REPLICATION_LIMIT_MS).catch(async (error: unknown) => {
      await stop();
      throw error;
    });
    const servers = gateways.map((node) =>
      serverOf(node.url, node.sqlPort, node.statusPort, (signal) => node.signal(signal)),
    );
    return new Deployment(servers, () => stop());
  }

  /** The number wraps around, so that a test for three nodes also runs on one server. */
  server(number: number): Server {
    return this.servers[number % this.servers.length] ?? assert.fail();
  }

  /** Connects as root. `stop` closes the connection. */
  async connect(number = 0): Promise<Connection> {
    const connection = await createConnection({ uri: this.server(number).url, multipleStatements: true });
    // A test may kill the connection or its server.
    connection.on('error', () => undefined);
    this.#connections.push(connection);
    return connection;
  }

  async stop(): Promise<void> {
    for (const connection of this.#connections) connection.destroy();
    await this.#stop();
  }
}

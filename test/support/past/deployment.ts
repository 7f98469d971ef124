/** The processes of a database that is being aged: a single server, which can grow into three nodes, or a cluster. */

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { Random } from '../../../base/index.ts';
import { type ClusterOptions, type ClusterProcesses, type Member, startCluster } from '../cluster-process.ts';
import { untilReplicated } from '../cluster-view.ts';
import { type ServerProcess, startServer } from '../server-process.ts';
import { isOnTikv } from '../tikv.ts';
import { type CollectionProgress, CollectionWatch, NODE_ARGUMENTS, THREAD_POOL } from './collection-watch.ts';
import type { ServerTime } from './server-time.ts';

export interface DeploymentOptions {
  readonly directory: string;
  readonly time: ServerTime;
  /** Another built version of Shoal. */
  readonly checkout?: string | undefined;
  readonly environment?: Readonly<Record<string, string>>;
}

export const NODES = 3;
const REPLICATION_LIMIT_MS = 180_000;

export class Deployment {
  /** The data directory of a single server. It becomes that of the first node. */
  readonly serverDirectory: string;
  /** Increases whenever connections may have been lost. */
  generation = 0;
  /** Chooses the account for a cluster's gateways. */
  urlOf = (gateway: Member): string => gateway.url;
  readonly #options: DeploymentOptions;
  readonly #watch: CollectionWatch;
  #server: ServerProcess | undefined;
  #cluster: ClusterProcesses | undefined;

  /** It starts nothing. */
  constructor(options: DeploymentOptions) {
    this.#options = options;
    this.serverDirectory = join(options.directory, 'node1');
    mkdirSync(options.directory, { recursive: true });
    this.#watch = new CollectionWatch(options.directory, options.time);
  }

  get isSingle(): boolean {
    return this.#cluster === undefined;
  }

  /** The addresses of all SQL servers. That of a single server changes with each start. */
  get urls(): readonly string[] {
    return this.#cluster?.gateways.map(this.urlOf) ?? [this.url];
  }

  get url(): string {
    const url = this.isSingle ? this.#server?.url : this.urls[0];
    if (url === undefined) throw new Error('no server was started');
    return url;
  }

  /** The folder with each copy of the binlog, by the name of its process. */
  get binlogDirectories(): ReadonlyMap<string, string> {
    if (this.#cluster === undefined) return new Map([['the server', join(this.serverDirectory, 'binlog')]]);
    const { nodes, binlogs, directory } = this.#cluster;
    return new Map([...nodes, ...binlogs].map(({ name }) => [name, join(directory, name, 'binlog')]));
  }

  get collection(): CollectionProgress {
    return this.#watch.progress;
  }

  get #environment(): Readonly<Record<string, string>> {
    return { ...this.#options.environment, ...this.#watch.environment };
  }

  async startServer(): Promise<void> {
    this.#server = await startServer({
      dataDirectory: this.serverDirectory,
      checkout: this.#options.checkout,
      environment: { ...THREAD_POOL, ...this.#environment },
      nodeArguments: NODE_ARGUMENTS,
    });
  }

  /** Starts a cluster. If a single server is running, it is stopped and becomes the first node. */
  async startCluster(options: ClusterOptions = { nodes: NODES }): Promise<ClusterProcesses> {
    await this.end('SIGTERM');
    const { directory, checkout } = this.#options;
    this.#cluster = await startCluster({
      ...options,
      directory,
      environment: { ...(options.hasShiftableClocks ? {} : THREAD_POOL), ...this.#environment, ...options.environment },
      checkoutOf: () => checkout,
      tlsMode: () => 'require',
      // TiKV keeps the real time and its own pace of garbage collection.
      nodeArguments: () => (isOnTikv ? [] : NODE_ARGUMENTS),
    });
    if (this.#cluster.nodes.length > 0) await untilReplicated(this.#cluster, NODES, REPLICATION_LIMIT_MS);
    return this.#cluster;
  }

  /** Ends and starts the server, one member of the cluster, or now and then all its stores. Returns their names. */
  async restart(signal: 'SIGKILL' | 'SIGTERM', random: Random): Promise<string> {
    const choice = random.float();
    if (this.#cluster === undefined) {
      await this.end(signal);
      await this.startServer();
      return 'the server';
    }
    this.generation++;
    const { members, stores } = this.#cluster;
    const member = members[Math.floor(choice * (members.length + 1))];
    const victims = member === undefined ? stores : [member];
    await Promise.all(victims.map((victim) => victim.end(signal)));
    await Promise.all(victims.map((victim) => victim.start()));
    return victims.map(({ name }) => name).join(', ');
  }

  async end(signal: 'SIGKILL' | 'SIGTERM'): Promise<void> {
    this.generation++;
    await (signal === 'SIGKILL' ? this.#server?.kill() : this.#server?.stop());
    await this.#cluster?.stop(signal);
  }
}

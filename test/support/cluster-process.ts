/**
 * Starts a cluster as a user would. PD, stores and SQL gateways are separate processes, or run together in nodes. Each
 * process keeps its address and directory across restarts. With `TEST_TIKV_DIR`, PD and the stores are TiKV's.
 */

import { existsSync, renameSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { RpcSecurity, TlsMode } from '../../base/rpc/index.ts';
import { untilTikvReplicates } from '../../cli/playground/tikv/launch.ts';
import { type NodePlacement, planTikv, type TikvNode } from '../../cli/playground/tikv/nodes.ts';
import { findTikvPrograms } from '../../cli/playground/tikv/programs.ts';
import { securesClusters, securityIn } from './cluster-access.ts';
import { freePorts } from './free-ports.ts';
import { createToken, type RoleOptions, type RoleProcess, startRole } from './role-process.ts';
import { isOnTikv, startTikvNode, TIKV_STORES, type TikvTuning, tikvFolder } from './tikv.ts';

export type MemberKind = 'node' | 'pd' | 'store' | 'sql' | 'binlog' | 'columnar';

/** The network location of a member. Without network namespaces, all use the loopback interface. */
export interface Site {
  /** How others reach it. */
  readonly host: string;
  /** Where a gateway listens. */
  readonly listenHost: string;
  readonly wrapper: readonly string[];
}

export interface ClusterOptions {
  /** The number of nodes; none by default. The other counts are those of separate processes. */
  readonly nodes?: number;
  readonly stores?: number;
  readonly gateways?: number;
  /** The number of PD members of a cluster without nodes; one by default. */
  readonly drivers?: number;
  /** The number of binlog nodes; none by default. */
  readonly binlogs?: number;
  /** The number of columnar nodes; none by default. */
  readonly columnars?: number;
  /** Kept when given; else a temporary one is made and removed by `stop`. */
  readonly directory?: string | undefined;
  /** One site per member, by its name. */
  readonly siteOf?: ((name: string) => Site) | undefined;
  readonly nodeArguments?: ((name: string) => readonly string[]) | undefined;
  /** The checkout that a member runs from, asked at each start; undefined for this one. */
  readonly checkoutOf?: ((name: string) => string | undefined) | undefined;
  /** See `RoleOptions`. It is asked at each start. */
  readonly capturesErrors?: (() => boolean) | undefined;
  /** Further arguments of a member, asked at each start. */
  readonly argumentsOf?: ((name: string) => readonly string[]) | undefined;
  /** The `--tls-mode` of the members, asked at each start. Without one, and on TiKV, they are insecure. */
  readonly tlsMode?: (() => TlsMode | undefined) | undefined;
  /** Settings of all members as variables. */
  readonly environment?: Readonly<Record<string, string>> | undefined;
  /** Allows `shiftClock`. */
  readonly hasShiftableClocks?: boolean | undefined;
  /** The counterpart of `environment` for TiKV's stores and PD. */
  readonly tikv?: TikvTuning | undefined;
  readonly storeArguments?: readonly string[] | undefined;
  readonly pdArguments?: readonly string[] | undefined;
  readonly sqlArguments?: readonly string[] | undefined;
}

export class Member {
  readonly kind: MemberKind;
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly #start: () => Promise<RoleProcess>;
  /** The process of its latest start. */
  process: RoleProcess | undefined;

  constructor(kind: MemberKind, name: string, site: Site, port: number, start: () => Promise<RoleProcess>) {
    this.kind = kind;
    this.name = name;
    this.host = site.host;
    this.port = port;
    this.#start = start;
  }

  get address(): string {
    return `${this.host}:${this.port}`;
  }

  /** The MySQL port of a gateway. */
  get sqlPort(): number {
    return this.port;
  }

  get pid(): number | undefined {
    return this.process?.child.pid;
  }

  get statusPort(): number | undefined {
    return this.process?.roles.get('status')?.port;
  }

  get isRunning(): boolean {
    return this.process?.isRunning === true;
  }

  /** mysql://root@host:port, of a gateway. */
  get url(): string {
    return `mysql://root@${this.host}:${this.sqlPort}`;
  }

  /** Resolves when it is ready. */
  async start(): Promise<void> {
    this.process = await this.#start();
  }

  async end(signal: NodeJS.Signals): Promise<void> {
    await this.process?.end(signal);
  }

  /** For SIGSTOP and SIGCONT. */
  signal(signal: NodeJS.Signals): void {
    this.process?.child.kill(signal);
  }
}

/** A node. Its `port` and `address` are those for other members. */
export class NodeProcess extends Member {
  readonly directory: string;
  readonly #sqlPort: number;
  readonly #statusPort: number;

  constructor(
    name: string,
    site: Site,
    directory: string,
    [port = 0, sqlPort = 0, statusPort = 0]: readonly number[],
    start: (args: readonly string[]) => Promise<RoleProcess>,
  ) {
    const serves = ['--host', site.listenHost, '--sql-port', `${sqlPort}`, '--status-port', `${statusPort}`];
    super('node', name, site, port, () =>
      start(['--data-dir', directory, '--addr', `${site.host}:${port}`, ...serves]),
    );
    this.directory = directory;
    this.#sqlPort = sqlPort;
    this.#statusPort = statusPort;
  }

  override get sqlPort(): number {
    return this.#sqlPort;
  }

  override get statusPort(): number {
    return this.#statusPort;
  }
}

export interface ClusterProcesses {
  /** The nodes are also listed in `drivers`, `stores` and `gateways`. */
  readonly nodes: readonly NodeProcess[];
  readonly directory: string;
  /** The first PD member. */
  readonly pd: Member;
  readonly drivers: readonly Member[];
  readonly stores: readonly Member[];
  readonly gateways: readonly Member[];
  readonly binlogs: readonly Member[];
  readonly columnars: readonly Member[];
  readonly members: readonly Member[];
  /** The data directory of `pd`, in which `shoal ctl` finds its credentials. */
  readonly pdDirectory: string;
  /** Returns the credentials for a client, or undefined if the cluster is insecure. */
  security(): Promise<RpcSecurity | undefined>;
  /** Starts further stores, and adds them to `stores` and `members`. */
  addStores(count: number): Promise<void>;
  /** Sets a member's wall clock to the real time plus `shiftMs`, within 20 ms. The shift outlasts restarts. */
  shiftClock(member: Member, shiftMs: number): void;
  /** Sends the signal, by default SIGTERM, from the gateways down to PD. Removes a temporary directory. */
  stop(signal?: NodeJS.Signals): Promise<void>;
}

/** The `environment` of a cluster whose PD and stores stand in for TiKV. */
export const TIKV_ONLY = { TEST_IMITATES_TIKV: 'on' } as const;

export const LOOPBACK: Site = { host: '127.0.0.1', listenHost: '127.0.0.1', wrapper: [] };

function driverName(index: number): string {
  return index === 0 ? 'pd' : `pd${index + 1}`;
}

async function planTikvNodes(options: ClusterOptions, directory: string): Promise<readonly TikvNode[]> {
  const placesOf = async (count: number, nameOf: (index: number) => string): Promise<readonly NodePlacement[]> => {
    const ports = await freePorts(2 * count);
    return Array.from({ length: count }, (_, i) => ({
      name: nameOf(i),
      port: ports[i]!,
      secondPort: ports[count + i]!,
    }));
  };
  return planTikv({
    ...options.tikv,
    programs: findTikvPrograms(tikvFolder),
    directory,
    pd: await placesOf(options.drivers ?? 1, driverName),
    stores: await placesOf(Math.max(TIKV_STORES, options.stores ?? 0), (i) => `store${i + 1}`),
  });
}

function clockFileOf(directory: string, name: string): string {
  return join(directory, `${name}.clock`);
}

function roleOptionsOf(options: ClusterOptions, directory: string, name: string): RoleOptions {
  const plain: RoleOptions = {
    wrapper: options.siteOf?.(name).wrapper,
    nodeArguments: options.nodeArguments?.(name),
    environment: options.environment,
    checkout: options.checkoutOf?.(name),
    capturesErrors: options.capturesErrors?.(),
  };
  if (options.hasShiftableClocks !== true) return plain;
  const path = clockFileOf(directory, name);
  writeFileSync(path, '', { flag: 'a' });
  return {
    ...plain,
    nodeArguments: [...(plain.nodeArguments ?? []), `--import=${new URL('shifted-clock.js', import.meta.url)}`],
    environment: { ...plain.environment, TEST_CLOCK_FILE: path },
  };
}

/** The first node or PD member creates the CA. Each of the others gets a token from it for its first start. */
async function startMember(
  options: ClusterOptions,
  directory: string,
  { command, name }: { readonly command: string; readonly name: string },
  args: readonly string[],
): Promise<RoleProcess> {
  const role = roleOptionsOf(options, directory, name);
  const all = [...args, ...(options.argumentsOf?.(name) ?? [])];
  const mode = isOnTikv || !securesClusters(role.checkout) ? undefined : options.tlsMode?.();
  if (mode === undefined) return startRole(command, all, role);
  const first = (options.nodes ?? 0) > 0 ? 'node1' : driverName(0);
  const hasJoined = name === first || existsSync(join(directory, name, 'cluster-tls'));
  const token = hasJoined ? '' : await createToken(join(directory, first), roleOptionsOf(options, directory, first));
  const environment = { ...role.environment, SHOAL_SECURITY_TOKEN: token, SHOAL_SECURITY_TLS_MODE: mode };
  return startRole(command, all, { ...role, environment, isSecure: true });
}

/** Takes three of `ports` for each node. */
function makeNodes(options: ClusterOptions, directory: string, ports: number[]): readonly NodeProcess[] {
  const nodes: NodeProcess[] = [];
  while (nodes.length < (options.nodes ?? 0)) {
    const name = `node${nodes.length + 1}`;
    const joins = nodes[0] === undefined ? [] : ['--join', nodes[0].address];
    const start = (args: readonly string[]): Promise<RoleProcess> =>
      startMember(options, directory, { command: 'start', name }, [...args, ...joins]);
    nodes.push(
      new NodeProcess(name, options.siteOf?.(name) ?? LOOPBACK, join(directory, name), ports.splice(-3), start),
    );
  }
  return nodes;
}

/** Starts everything and waits until it is ready; ends what was started when something fails. */
export async function startCluster(options: ClusterOptions): Promise<ClusterProcesses> {
  const { nodes: nodeCount = 0, stores: storeCount = 0, gateways: gatewayCount = 0 } = options;
  if (isOnTikv && nodeCount > 0) throw new Error('nodes cannot run on TiKV');
  const directory = options.directory ?? (await mkdtemp(join(tmpdir(), 'shoal-cluster-')));
  const driverCount = nodeCount > 0 ? 0 : (options.drivers ?? 1);
  const { binlogs: binlogCount = 0, columnars: columnarCount = 0 } = options;
  const ports = await freePorts(3 * nodeCount + driverCount + storeCount + gatewayCount + binlogCount + columnarCount);
  const nodes = makeNodes(options, directory, ports);
  const siteOf = options.siteOf ?? (() => LOOPBACK);
  const make = (kind: MemberKind, name: string, args: (address: string) => readonly string[]): Member => {
    const site = siteOf(name);
    const port = ports.pop() ?? 0;
    return new Member(kind, name, site, port, () =>
      startMember(options, directory, { command: kind, name }, [...args(`${site.host}:${port}`), '--status-port', '0']),
    );
  };
  const tikvNodes = isOnTikv ? await planTikvNodes(options, directory) : [];
  const ofTikv = (kind: MemberKind): Member[] =>
    tikvNodes
      .filter(({ role }) => role === kind)
      .map((node) => new Member(kind, node.name, LOOPBACK, node.port, () => startTikvNode(node)));
  const makeDriver = (i: number): Member => {
    const name = driverName(i);
    return make('pd', name, (address) => {
      const group = drivers.map((driver) => `${driver.name}=${driver.host}:${driver.port}`).join(',');
      const among = driverCount === 1 ? [] : ['--name', name, '--initial-cluster', group];
      return ['--addr', address, '--data-dir', join(directory, name), ...among, ...(options.pdArguments ?? [])];
    });
  };
  const drivers: Member[] = isOnTikv ? ofTikv('pd') : Array.from({ length: driverCount }, (_, i) => makeDriver(i));
  const allDrivers = [...nodes, ...drivers];
  const [pd] = allDrivers;
  if (pd === undefined) throw new Error('a cluster has a placement driver');
  const pdAddress = allDrivers.map(({ address }) => address).join(',');
  const makeStore = (i: number): Member => {
    const name = `store${i + 1}`;
    const own = ['--pd', pdAddress, '--data-dir', join(directory, name), ...(options.storeArguments ?? [])];
    return make('store', name, (address) => ['--addr', address, ...own]);
  };
  const stores = isOnTikv ? ofTikv('store') : Array.from({ length: storeCount }, (_, i) => makeStore(i));
  const gateways = Array.from({ length: gatewayCount }, (_, i) => {
    const name = `sql${i + 1}`;
    const own = ['--pd', pdAddress, '--data-dir', join(directory, name), ...(options.sqlArguments ?? [])];
    return make('sql', name, (address) => {
      const port = address.slice(address.lastIndexOf(':') + 1);
      return ['--host', siteOf(name).listenHost, '--sql-port', port, ...own];
    });
  });
  const followers = (kind: 'binlog' | 'columnar', count: number): Member[] =>
    Array.from({ length: count }, (_, i) => {
      const name = `${kind}${i + 1}`;
      const own = ['--pd', pdAddress, '--data-dir', join(directory, name)];
      return make(kind, name, (address) => ['--addr', address, ...own]);
    });
  const binlogs = followers('binlog', binlogCount);
  const columnars = followers('columnar', columnarCount);
  const allStores = [...nodes, ...stores];
  const members = [...nodes, ...drivers, ...stores, ...gateways, ...binlogs, ...columnars];
  const endAll = async (signal: NodeJS.Signals): Promise<void> => {
    await Promise.all(gateways.map((member) => member.end(signal)));
    await Promise.all([...binlogs, ...columnars].map((member) => member.end(signal)));
    // TiKV's graceful shutdown is slow, and has no time limit.
    for (const group of [stores, allDrivers])
      await Promise.all(group.map((member) => member.end(isOnTikv ? 'SIGKILL' : signal)));
  };
  try {
    for (const node of nodes) await node.start();
    // The first PD member must run before it can issue tokens. One of TiKV would wait for the others.
    if (!isOnTikv && options.tlsMode?.() !== undefined) await drivers[0]?.start();
    await Promise.all(drivers.filter(({ isRunning }) => !isRunning).map((member) => member.start()));
    await Promise.all(stores.map((member) => member.start()));
    if (isOnTikv && !(await untilTikvReplicates(tikvNodes))) throw new Error('the regions did not get three replicas');
    await Promise.all([...gateways, ...binlogs, ...columnars].map((member) => member.start()));
  } catch (error) {
    await endAll('SIGKILL');
    throw error;
  }
  return {
    directory,
    pd,
    nodes,
    drivers: allDrivers,
    stores: allStores,
    gateways: [...nodes, ...gateways],
    binlogs,
    columnars,
    members,
    pdDirectory: join(directory, pd.name),
    security: () => securityIn(join(directory, pd.name)),
    addStores: async (count) => {
      if (isOnTikv) throw new Error('stores cannot be added to a test cluster on TiKV');
      ports.push(...(await freePorts(count)));
      const added = Array.from({ length: count }, (_, i) => makeStore(stores.length + i));
      for (const list of [stores, allStores, members]) list.push(...added);
      await Promise.all(added.map((member) => member.start()));
    },
    shiftClock: ({ name }, shiftMs) => {
      if (options.hasShiftableClocks !== true) throw new Error('the cluster was started without hasShiftableClocks');
      const path = clockFileOf(directory, name);
      writeFileSync(`${path}.new`, String(shiftMs));
      renameSync(`${path}.new`, path);
    },
    stop: async (signal = 'SIGTERM') => {
      await endAll(signal);
      if (options.directory === undefined) await rm(directory, { recursive: true, force: true });
    },
  };
}

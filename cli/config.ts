/**
 * The configuration schema: every key with its type, range, default and description. One TOML file serves all commands.
 * `npm run docs` generates docs/reference/configuration.md from this file, and `--help` shows the first sentence of a description.
 */

import { z } from 'zod';
import { MAX_ELECTION_TIMEOUT_MS, MIN_ELECTION_TIMEOUT_MS } from '../raft/index.ts';

/** The commands that run a server process. */
export const SERVER_COMMANDS = ['start', 'pd', 'store', 'sql', 'binlog', 'columnar'] as const;
export type ServerCommand = (typeof SERVER_COMMANDS)[number];
export type ConfigurableCommand = ServerCommand | 'ctl';

export interface KeyDocumentation {
  /** The commands that read the key. */
  readonly commands: readonly ConfigurableCommand[];
  readonly description: string;
}

const documentation = new Map<z.ZodType, KeyDocumentation>();

function key<T extends z.ZodType>(schema: T, commands: readonly ConfigurableCommand[], description: string): T {
  documentation.set(schema, { commands, description });
  return schema;
}

/** Returns `key` for the keys that these commands read. */
function keyReadBy(commands: readonly ConfigurableCommand[]) {
  return <T extends z.ZodType>(schema: T, description: string): T => key(schema, commands, description);
}

const processKey = keyReadBy(SERVER_COMMANDS);
const startKey = keyReadBy(['start']);
const pdKey = keyReadBy(['pd']);
const sqlKey = keyReadBy(['start', 'sql']);
const schedulingKey = keyReadBy(['start', 'pd']);
const storageKey = keyReadBy(['start', 'store']);
const columnarKey = keyReadBy(['start', 'sql', 'columnar']);
const PD_CLIENT_COMMANDS = ['store', 'sql', 'binlog', 'columnar', 'ctl'] as const;
const CLUSTER_COMMANDS = ['pd', ...PD_CLIENT_COMMANDS] as const;
/** `shoal start` uses mutual TLS only as a node. */
const mutualTlsKey = keyReadBy(['start', ...CLUSTER_COMMANDS]);

const integer = (min: number, max: number): z.ZodNumber => z.number().int().min(min).max(max);
const onOrOff = z.enum(['on', 'off']);
const port = integer(0, 65_535);
const megabytes = integer(1, 1_048_576);
const optionalMegabytes = integer(0, 1_048_576);
const address = z.string().regex(/^(\[[0-9a-fA-F:]+\]|[^:\s]+):\d{1,5}$/, 'expected an address of the form HOST:PORT');
const optionalAddress = z.union([z.literal(''), address]);
const path = z.string();
const seconds = integer(1, 86_400);

/** TiKV's rules for the keys and values of labels. */
const labelKey = z.string().regex(/^\$?[A-Za-z0-9]([-A-Za-z0-9_./]*[A-Za-z0-9])?$/, 'invalid label key');
const labelValue = z.string().regex(/^([-A-Za-z0-9_./]*[A-Za-z0-9])?$/, 'invalid label value');

/** Parses `zone=z1,host=h1`, the form that flags and environment variables use. */
function parseLabels(text: unknown): unknown {
  if (typeof text !== 'string') return text;
  const pairs = text === '' ? [] : text.split(',').map((pair) => pair.trim().split('='));
  return pairs.every((pair) => pair.length === 2) ? Object.fromEntries(pairs) : text;
}

const labels = z.preprocess(parseLabels, z.record(labelKey, labelValue, 'expected labels as KEY=VALUE,KEY=VALUE'));

function parseList(text: unknown): unknown {
  if (typeof text !== 'string') return text;
  return text === '' ? [] : text.split(',').map((part) => part.trim());
}

/** Also accepts a URL, which is how users of TiKV's PD write addresses. */
const bareAddress = z.preprocess(
  (text) => (typeof text === 'string' ? text.replace(/^https?:\/\//, '').replace(/\/$/, '') : text),
  address,
);
const addresses = z.preprocess(parseList, z.array(bareAddress));

const STATUS_PORT_HELP = 'The HTTP port for metrics and health checks, or 0 for any free port.';

/** The keys that every process with a gRPC listener has, apart from its `addr`. */
function nodeKeys(command: ServerCommand, statusPort: number) {
  return {
    'advertise-addr': key(
      optionalAddress.default(''),
      [command],
      'The address that other processes connect to, if it differs from the listening address.',
    ),
    'status-port': key(port.default(statusPort), [command], STATUS_PORT_HELP),
    'data-dir': key(z.string().min(1).default(`shoal-${command}`), [command], 'The data directory.'),
  };
}

const server = z.strictObject({
  host: sqlKey(z.string().min(1).default('127.0.0.1'), 'The address that the MySQL and status ports listen on.'),
  'sql-port': sqlKey(port.default(4000), 'The port for MySQL clients, or 0 for any free port.'),
  socket: sqlKey(
    path.default(''),
    'The path of a Unix socket for MySQL clients, in addition to the port. Every local user may connect to it, as `localhost`. With `gateways`, the first one listens on it.',
  ),
  'status-port': sqlKey(port.default(10_081), STATUS_PORT_HELP),
  'sequencer-addr': sqlKey(
    optionalAddress.default(''),
    'On TiKV, the address on which a gateway serves [AUTO_INCREMENT values](../operate/tikv.md#auto_increment) to the others. By default it is a free port on the network that leads to PD.',
  ),
  'advertise-sequencer-addr': sqlKey(
    optionalAddress.default(''),
    'The address that other gateways connect to for those values, if it differs from the listening address.',
  ),
  'data-dir': key(
    z.string().min(1).default('shoal-data'),
    ['start', 'sql', 'ctl'],
    'The data directory. A gateway stores no table data there, only its certificates, logs and temporary files. `shoal ctl` reads the credentials of a member from it.',
  ),
  cores: startKey(
    integer(0, 256).default(0),
    'The number of [threads that run SQL](../operate/cores.md). 0 means up to one for each core, as connections arrive, and one on a node.',
  ),
  memory: startKey(
    z.boolean().default(false),
    'Keep all data in memory, and lose it when the process exits. The flag also turns the binlog off, unless `--binlog on` is given.',
  ),
  init: sqlKey(
    path.default(''),
    'A SQL script to run at startup if the server has no databases yet. If a statement fails, the server exits and keeps the effects of the earlier statements.',
  ),
  'hold-upgrade': sqlKey(
    z.boolean().default(false),
    'Keep the features of a new release off, so that the upgrade can be rolled back. In a cluster, set it on every gateway. It is refused on data from before 0.19.0.',
  ),
  'graceful-wait-s': sqlKey(
    integer(0, 3600).default(0),
    "How long a gateway or node keeps serving after SIGTERM while `/health` already fails, so that load balancers can notice. This is TiDB's `graceful-wait-before-shutdown`.",
  ),
  'drain-s': sqlKey(
    integer(0, 3600).default(15),
    'How long a stopping gateway or node then waits for open transactions to finish before it closes their connections.',
  ),
  'max-connections': sqlKey(
    integer(1, 100_000).default(1000),
    'The initial value of `max_connections`. It is lowered if the limit on open files is too small for it.',
  ),
  'secure-file-priv': sqlKey(
    path.default('NULL'),
    'The directory that INTO OUTFILE, LOAD DATA and LOAD_FILE() may use: NULL for none, "" for any.',
  ),
  'mysql-version': sqlKey(
    // TOML and environment variables give a number unless the version is quoted.
    z
      .preprocess(
        (value) => (value === 8 || value === 8.4 ? value.toFixed(1) : value),
        z.enum(['stored', '8.0', '8.4']),
      )
      .default('stored'),
    'The MySQL version to announce, 8.0 or 8.4. The database stores the choice, and a new one starts with 8.4.',
  ),
  'strict-compatibility': sqlKey(
    z.boolean().default(false),
    'Refuse statements that MySQL 8.0 refuses, and that a MySQL replica therefore cannot follow, instead of warning. This is the initial value of `shoal_strict_compatibility`.',
  ),
  labels: key(
    labels.default({}),
    ['sql'],
    "The location of the gateway, such as zone=z1. With `tidb_replica_read = 'closest-replicas'`, it reads from stores with the same `zone`.",
  ),
});

const node = z.strictObject({
  addr: startKey(
    optionalAddress.default(''),
    'The address on which this server listens for other nodes, which makes it a node of a cluster.',
  ),
  'advertise-addr': startKey(
    optionalAddress.default(''),
    'The address that other nodes connect to, if it differs from the listening address.',
  ),
  join: startKey(
    addresses.default([]),
    'The addresses of nodes of the cluster that this node joins. If all [nodes](../operate/nodes.md) get the same list, the first one in it creates the cluster.',
  ),
  'pd-members': startKey(
    integer(3, 5)
      .refine((count) => count !== 4, 'expected 3 or 5')
      .default(3),
    'A node also runs a PD member and a binlog node if PD has fewer members than this: 3 or 5.',
  ),
});

const network = z.union(
  [z.literal('*'), z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()],
  'expected an IP address, a network such as 10.0.0.0/24, or *',
);

const proxyProtocol = z.strictObject({
  networks: sqlKey(
    z.preprocess(parseList, z.array(network)).default([]),
    'The addresses or CIDR networks of the load balancers that send PROXY protocol headers to the MySQL port. They can claim any client address, so list nothing else. `*` means all addresses.',
  ),
  'header-timeout-s': sqlKey(seconds.default(5), 'How long a load balancer may take to send the whole header.'),
  fallbackable: sqlKey(
    z.boolean().default(false),
    'Also accept connections without a header from these networks, as direct clients.',
  ),
});

const pd = z.strictObject({
  addr: key(
    address.default('127.0.0.1:2379'),
    CLUSTER_COMMANDS,
    'The address that PD serves gRPC on. Other processes connect to it if `endpoints` is empty.',
  ),
  endpoints: key(
    addresses.default([]),
    PD_CLIENT_COMMANDS,
    'The addresses of all PD members (default: 127.0.0.1:2379, or `pd.addr` if that is set).',
  ),
  name: pdKey(
    z
      .string()
      .regex(/^[A-Za-z0-9][-A-Za-z0-9_.]*$/, 'a name may contain only letters, digits, dots, dashes and underscores')
      .default('pd'),
    'The name of this PD member, unique in the cluster.',
  ),
  'initial-cluster': pdKey(
    z.string().default(''),
    'The PD members that form a new cluster, including this one. The form is `NAME=HOST:PORT,NAME=HOST:PORT`.',
  ),
  join: pdKey(addresses.default([]), 'The addresses of the PD members of a running cluster to join.'),
  'recover-from': pdKey(
    addresses.default([]),
    'The addresses of all stores, to rebuild PD from them after most PD members are permanently lost.',
  ),
  ...nodeKeys('pd', 2378),
  'max-store-down-s': schedulingKey(
    integer(30, 604_800).default(1800),
    'How long a store may be unreachable before PD recreates its replicas on other stores.',
  ),
  'merge-schedule-limit': schedulingKey(
    integer(0, 64).default(8),
    'The maximum number of concurrent region merges. 0 turns merging off.',
  ),
  'max-merge-region-mb': schedulingKey(
    megabytes.default(54),
    'A region is merged into a neighbor only if it is no larger than this.',
  ),
  'max-merge-region-keys': schedulingKey(
    z.number().int().min(0).default(540_000),
    'A region is merged into a neighbor only if it has no more keys than this.',
  ),
  'split-merge-interval-s': schedulingKey(
    integer(0, 604_800).default(3600),
    'How long after a split a region is protected from merging.',
  ),
  'clock-slew-percent': schedulingKey(
    integer(1, 50).default(1),
    'How much slower than real time timestamps advance while they are [ahead of it](../operate/clocks.md#ending-a-skew).',
  ),
});

const store = z.strictObject({
  addr: key(
    address.default('127.0.0.1:20160'),
    ['store'],
    'The address that the store serves gRPC on. The port cannot be 0, because the store is registered under it.',
  ),
  ...nodeKeys('store', 20_180),
  labels: storageKey(
    labels.default({}),
    'The location of the store or node, such as zone=z1,host=h1. PD uses it to place replicas.',
  ),
  'range-cache-mb': storageKey(
    optionalMegabytes.default(0),
    'The size of the in-memory cache of hot key ranges. 0 means a share of the memory budget.',
  ),
  shortcuts: storageKey(
    onOrOff.default('on'),
    'Caches and shortcuts of the storage layer: on or off. They include the range cache, stored row counts and the bulk ingestion of a single server. Turning them off makes the store slower and shows whether one of them causes a wrong result.',
  ),
  'block-cache-mb': storageKey(
    optionalMegabytes.default(0),
    'The memory for blocks, indexes and Bloom filters of the data files. 0 means a share of the memory budget.',
  ),
  'region-split-mb': storageKey(
    megabytes.default(256),
    'The target size of a region. A region is split when it reaches 1.5 times this size. A server with one store splits regions only if this key or `region-split-keys` is changed.',
  ),
  'region-split-keys': storageKey(
    z.number().int().min(2).default(2_560_000),
    'The target number of keys in a region. A region is split when it reaches 1.5 times this number.',
  ),
  'split-check-interval-s': storageKey(seconds.default(10), 'How often the size of growing regions is checked.'),
  'pd-heartbeat-interval-s': storageKey(
    seconds.default(60),
    'How often each region is reported to PD even if it has not changed.',
  ),
  'consistency-check-interval-s': storageKey(
    integer(0, 31_536_000).default(86_400),
    'How often the replicas of each region are compared. 0 turns the periodic check off.',
  ),
});

const raftKey = keyReadBy(['start', 'pd', 'store']);
const raft = z.strictObject({
  'election-timeout-ms': raftKey(
    integer(MIN_ELECTION_TIMEOUT_MS, MAX_ELECTION_TIMEOUT_MS).default(MIN_ELECTION_TIMEOUT_MS),
    'How long the leader of a region or of PD may be silent before another one is elected.',
  ),
  'stall-grace-ms': startKey(
    integer(0, 60_000).default(4000),
    'How much longer a node waits for a leader whose process is alive but busy or paused.',
  ),
});

const security = z
  .strictObject({
    token: processKey(
      z.string().default(''),
      'A join token from `shoal ctl token`. It is ignored once the process has [joined](../operate/security.md#cluster-ports).',
    ),
    'token-file': processKey(path.default(''), 'A file that holds a join token.'),
    'join-secret-file': processKey(
      path.default(''),
      'A file with a secret that all processes share. It overrides any token, and is meant for [automated deployments](../operate/security.md#joining-without-tokens).',
    ),
    'cert-lifetime-s': processKey(
      integer(10, 315_360_000).default(31_536_000),
      'How long the certificate that a member issues to itself is valid. It is renewed after half of this time.',
    ),
    insecure: mutualTlsKey(
      z.boolean().default(false),
      'Run without TLS if there are no credentials, so that anyone who can connect can read and change all data.',
    ),
    'ca-path': mutualTlsKey(
      path.default(''),
      'Your own CA certificate (PEM) for mutual TLS between the processes of a cluster. Set all three keys or none. A single server ignores the keys, and refuses the flags.',
    ),
    'cert-path': mutualTlsKey(path.default(''), 'The certificate (PEM) of this process for mutual TLS.'),
    'key-path': mutualTlsKey(path.default(''), 'The private key (PEM) of this process for mutual TLS.'),
    'tls-mode': mutualTlsKey(
      z.enum(['allow', 'prefer', 'require']).default('require'),
      'The stage of turning mutual TLS on in a running cluster: allow, prefer or require. Only `require` [refuses plain connections](../operate/security.md#securing-a-running-cluster).',
    ),
    'cert-allowed-cn': key(
      z.preprocess(parseList, z.array(z.string().min(1))).default([]),
      ['start', 'pd', 'store', 'binlog', 'columnar'],
      'The common names of the certificates that may connect to this process. If it is empty, any certificate of the CA may.',
    ),
  })
  .refine((it) => new Set([it['ca-path'], it['cert-path'], it['key-path']].map((file) => file === '')).size === 1, {
    message: 'ca-path, cert-path and key-path must be set together',
  })
  .refine((it) => it['ca-path'] === '' || it.token + it['token-file'] + it['join-secret-file'] === '', {
    message: 'a process with its own certificates (ca-path) takes no token or join secret',
  })
  .refine((it) => it['cert-allowed-cn'].length === 0 || it['ca-path'] !== '', {
    message: 'cert-allowed-cn requires ca-path, cert-path and key-path',
  });

const limits = z.strictObject({
  'memory-budget-mb': processKey(
    optionalMegabytes.default(0),
    "The memory in MiB for the process and its children, or 0 for 80% of the machine's or the container's memory. It [sizes](../operate/memory.md) the caches, the write buffers, statements and helper processes.",
  ),
  'statement-memory-mb': sqlKey(
    optionalMegabytes.default(0),
    'The memory limit of one statement. A statement spills to disk at half of the limit, and fails with error 1037 if it still exceeds the limit. 0 means a share of the memory budget. It is capped at a quarter of the heap limit.',
  ),
  'server-memory-mb': sqlKey(
    optionalMegabytes.default(0),
    'The memory limit of all running statements together. 0 means a share of the memory budget. It is capped at a third of the heap limit.',
  ),
});

const queryWorkerSection = z.strictObject({
  mode: sqlKey(
    z.enum(['auto', 'all', 'off']).default('auto'),
    'Whether expensive queries run in a separate helper process: auto or off. `all` sends every eligible query there, and is meant for tests.',
  ),
  'memory-mb': columnarKey(
    optionalMegabytes.default(0),
    'The heap limit of each helper process, and of the process for columnar replicas. 0 means a share of the memory budget.',
  ),
});

const columnar = z.strictObject({
  mode: columnarKey(
    onOrOff.default('on'),
    'Whether columnar replicas are maintained. With `off`, all queries read the row store.',
  ),
  'memory-mb': columnarKey(
    optionalMegabytes.default(0),
    'The memory limit of all columnar replicas together, including the cache of their files. 0 means a share of the memory budget. A replica may be many times larger.',
  ),
  threads: columnarKey(
    integer(0, 256).default(0),
    'The number of threads that queries on columnar replicas may use together. 0 means half of the cores of the machine or the container, and at most 8.',
  ),
  auto: sqlKey(
    z.boolean().default(false),
    'Create columnar replicas automatically for large tables that are often scanned.',
  ),
  'auto-memory-mb': sqlKey(
    optionalMegabytes.default(0),
    'The memory limit of all automatic replicas together, without the cache. 0 means half of `memory-mb`.',
  ),
  'auto-disk-mb': sqlKey(
    optionalMegabytes.default(0),
    'The disk limit of all automatic replicas together. 0 means the same as `auto-memory-mb`.',
  ),
  addr: key(address.default('127.0.0.1:20150'), ['columnar'], 'The address that the columnar node serves gRPC on.'),
  ...nodeKeys('columnar', 20_191),
});

const arrowFlightSection = z.strictObject({
  mode: sqlKey(onOrOff.default('off'), 'Whether the Arrow Flight SQL endpoint is open.'),
  host: sqlKey(z.string().min(1).default('127.0.0.1'), 'The address that the endpoint listens on.'),
  port: sqlKey(port.default(31_337), 'The port of the endpoint, or 0 for any free port.'),
  tls: sqlKey(
    z.enum(['auto', 'on', 'off']).default('auto'),
    'Whether the endpoint uses TLS, with the certificate of the MySQL port. `auto` uses TLS unless `host` is a loopback address.',
  ),
});

const origin = z
  .string()
  .refine((text) => URL.canParse(text) && `${new URL(text).protocol}//${new URL(text).host}` === text, {
    error: 'expected an origin such as https://app.example.com, without a path or a wildcard',
  });

const httpSection = z.strictObject({
  mode: sqlKey(onOrOff.default('off'), 'Whether the port for SQL over HTTP is open. Each `--http-` flag turns it on.'),
  port: sqlKey(
    port.default(4080),
    'Serve SQL over HTTP and HTTPS on this port of `server.host`. 0 means any free port.',
  ),
  database: sqlKey(z.string().default(''), 'The database of HTTP clients whose user name has no `+DATABASE` suffix.'),
  'allowed-origins': sqlKey(
    z.preprocess(parseList, z.array(origin)).default([]),
    'The origins of the web pages that may use the HTTP port. Each has the form `https://HOST` or `http://HOST:PORT`.',
  ),
  'trusted-proxies': sqlKey(
    z.preprocess(parseList, z.array(network)).default([]),
    'The addresses or CIDR networks of the proxies that may end TLS for SQL over HTTP, the dashboard and Flight SQL, and whose `X-Forwarded-For` header names the client of SQL over HTTP. They can claim any address, so list nothing else.',
  ),
  'session-timeout-s': sqlKey(
    seconds.default(60),
    'How long an idle HTTP session keeps its transaction, locks and variables, unless its `wait_timeout` is shorter.',
  ),
  'time-zone': sqlKey(
    z.string().default('+00:00'),
    'The time zone in which HTTP sessions start. The driver and its ORMs assume UTC. `global` means the global `time_zone`, as on the MySQL port.',
  ),
});

const binlog = z.strictObject({
  mode: sqlKey(onOrOff.default('on'), 'Whether the server has a binary log for replicas and CDC tools: on or off.'),
  addr: key(address.default('127.0.0.1:20170'), ['binlog'], 'The address that the binlog node serves gRPC on.'),
  ...nodeKeys('binlog', 20_190),
});

const log = z.strictObject({
  level: processKey(
    z.enum(['trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent']).default('warn'),
    'The log level: trace, debug, info, warn, error, fatal or silent.',
  ),
});

const trace = z.strictObject({
  'otlp-endpoint': processKey(
    z.union([z.literal(''), z.url({ protocol: /^https?$/ })]).default(''),
    'The URL of an OpenTelemetry collector, such as `http://HOST:4318`. If it is empty, `OTEL_EXPORTER_OTLP_ENDPOINT` is used. Without either, tracing is off.',
  ),
  'sample-ratio': processKey(
    z.number().min(0).max(1).default(1),
    'The fraction of statements to trace, among those for which the client has made no sampling decision.',
  ),
});

export const configSchema = z.strictObject({
  server: server.default(server.parse({})),
  node: node.default(node.parse({})),
  'proxy-protocol': proxyProtocol.default(proxyProtocol.parse({})),
  pd: pd.default(pd.parse({})),
  store: store.default(store.parse({})),
  raft: raft.default(raft.parse({})),
  security: security.default(security.parse({})),
  limits: limits.default(limits.parse({})),
  helper: queryWorkerSection.default(queryWorkerSection.parse({})),
  columnar: columnar.default(columnar.parse({})),
  flight: arrowFlightSection.default(arrowFlightSection.parse({})),
  http: httpSection.default(httpSection.parse({})),
  binlog: binlog.default(binlog.parse({})),
  log: log.default(log.parse({})),
  trace: trace.default(trace.parse({})),
});

export type Config = z.infer<typeof configSchema>;

/** The full name of a key, such as `server.sql-port`. */
export type KeyName = { [Table in keyof Config]: `${Table}.${keyof Config[Table] & string}` }[keyof Config];

export interface ConfigKey extends KeyDocumentation {
  readonly table: string;
  readonly key: string;
  readonly schema: z.ZodType;
}

/** Every key by its full name, in the order of the schema. */
export const CONFIG_KEYS: ReadonlyMap<string, ConfigKey> = new Map(
  Object.entries(configSchema.shape).flatMap(([table, tableSchema]) =>
    Object.entries<z.ZodType>(tableSchema.unwrap().shape).map(([key, schema]) => {
      const documented = documentation.get(schema);
      if (documented === undefined) throw new Error(`declare the configuration key ${table}.${key} with key()`);
      return [`${table}.${key}`, { table, key, schema, ...documented }] as const;
    }),
  ),
);

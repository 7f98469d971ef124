/** All settings of Shoal's processes: what they are called, their defaults and their limits. One file serves all roles. */

import { z } from 'zod';

const port = z.number().int().min(0).max(65_535);
const megabytes = z.number().int().min(1).max(1_048_576);
const address = z.string().regex(/^(\[[0-9a-fA-F:]+\]|[^:\s]+):\d{1,5}$/, 'an address is written HOST:PORT');
const optionalAddress = z.union([z.literal(''), address]);
const path = z.string();
const seconds = z.number().int().min(1).max(86_400);

/** TiKV's rules for the keys and values of labels. */
const labelKey = z.string().regex(/^\$?[A-Za-z0-9]([-A-Za-z0-9_./]*[A-Za-z0-9])?$/, 'not the key of a label');
const labelValue = z.string().regex(/^([-A-Za-z0-9_./]*[A-Za-z0-9])?$/, 'not the value of a label');

/** `zone=z1,host=h1`, as flags and variables have it. */
function parseLabels(text: unknown): unknown {
  if (typeof text !== 'string') return text;
  const pairs = text === '' ? [] : text.split(',').map((pair) => pair.trim().split('='));
  return pairs.every((pair) => pair.length === 2) ? Object.fromEntries(pairs) : text;
}

/** Where a process stands: a table of text, or `zone=z1,host=h1`. */
const labels = z
  .preprocess(parseLabels, z.record(labelKey, labelValue, 'labels are written KEY=VALUE,KEY=VALUE'))
  .default({});

/** The SQL front end, embedded or as a gateway. */
const server = z.strictObject({
  /** Address of the MySQL port and of the status port. */
  host: z.string().min(1).default('127.0.0.1'),
  /** MySQL protocol; 0 takes a free port. */
  'sql-port': port.default(4000),
  /** Metrics and health over HTTP; 0 takes a free port. */
  'status-port': port.default(10_080),
  /** All data of the embedded cluster; a gateway keeps only its certificate there. */
  'data-dir': z.string().min(1).default('shoal-data'),
  /** Processes that `start` runs as stores, for a machine with many cores; 0: as many as the directory has, one at first. */
  stores: z.number().int().min(0).max(20).default(0),
  /** MySQL gateways in front of several stores, on `sql-port` and the ports behind it; 0: one. */
  gateways: z.number().int().min(0).max(10).default(0),
  /** Keeps everything in memory instead, until the process ends. */
  memory: z.boolean().default(false),
  /** Statements that a server without databases begins with. */
  init: path.default(''),
  /**
   * A gateway that is asked to stop is unready from then on, but serves as before for so long, so that load balancers notice.
   * TiDB's graceful-wait-before-shutdown.
   */
  'graceful-wait-s': z.number().int().min(0).max(3600).default(0),
  /** Then it ends connections between their transactions, and cuts those that are left after so long. */
  'drain-s': z.number().int().min(0).max(3600).default(15),
  'max-connections': z.number().int().min(1).max(100_000).default(1000),
  /** MySQL's option: the folder for files that statements read and write on this machine; NULL: none are; empty: anywhere. */
  'secure-file-priv': path.default('NULL'),
  /** The initial value of shoal_strict_compatibility. */
  'strict-compatibility': z.boolean().default(false),
  /** Stores with the same `zone` are the closest ones (tidb_replica_read = 'closest-replicas'). */
  labels,
});

function parseList(text: unknown): unknown {
  if (typeof text !== 'string') return text;
  return text === '' ? [] : text.split(',').map((part) => part.trim());
}

/** PD's users write addresses as URLs. */
const bareAddress = z.preprocess(
  (text) => (typeof text === 'string' ? text.replace(/^https?:\/\//, '').replace(/\/$/, '') : text),
  address,
);
const addresses = z.preprocess(parseList, z.array(bareAddress)).default([]);

const pd = z.strictObject({
  /** Where the placement driver serves gRPC, and where stores and gateways look for it. */
  addr: address.default('127.0.0.1:2379'),
  /** Where stores and gateways look for several of them, a list or HOST:PORT,HOST:PORT; empty: `addr`. */
  endpoints: addresses,
  /** What a placement driver is called among others. */
  name: z
    .string()
    .regex(/^[A-Za-z0-9][-A-Za-z0-9_.]*$/, 'a name has letters, digits, dots, dashes and underscores')
    .default('pd'),
  /** NAME=HOST:PORT,NAME=HOST:PORT,…: those who begin a cluster together, this one among them. */
  'initial-cluster': z.string().default(''),
  /** Placement drivers of a cluster that this one joins. */
  join: addresses,
  /** Stores of a cluster that lost most of its placement drivers for good: this one is made anew from what they know. */
  'recover-from': addresses,
  /** How others reach it; empty: `addr`. */
  'advertise-addr': optionalAddress.default(''),
  'status-port': port.default(2378),
  'data-dir': z.string().min(1).default('shoal-pd'),
  /** The replicas of a store that was silent for so long are made anew on others. */
  'max-store-down-s': z.number().int().min(30).max(604_800).default(1800),
  /** Merges of small regions at a time; 0 merges nothing. */
  'merge-schedule-limit': z.number().int().min(0).max(64).default(8),
  /** A region that is neither larger nor holds more keys is merged into a neighbour. */
  'max-merge-region-mb': megabytes.default(54),
  'max-merge-region-keys': z.number().int().min(0).default(540_000),
  /** A region is not merged for so long after a split. */
  'split-merge-interval-s': z.number().int().min(0).max(604_800).default(3600),
});

const store = z.strictObject({
  /** Where a store serves gRPC. */
  addr: address.default('127.0.0.1:20160'),
  /** How others reach it; empty: `addr`. */
  'advertise-addr': optionalAddress.default(''),
  'status-port': port.default(20_180),
  'data-dir': z.string().min(1).default('shoal-store'),
  /** What the placement driver tells others of its place. */
  labels,
  /** Quota of the in-memory cache of hot ranges; never more than a fifth of what the heap may grow to. */
  'range-cache-mb': megabytes.default(256),
  /** LevelDB's block cache. */
  'block-cache-mb': megabytes.default(128),
  /** What a region has after a split; half as much again is split. `shoal start` splits only if one of these two is changed. */
  'region-split-mb': megabytes.default(256),
  'region-split-keys': z.number().int().min(2).default(2_560_000),
  /** How often regions that grew are measured. */
  'split-check-interval-s': seconds.default(10),
  /** How often the placement driver is told of every region, changed or not. */
  'pd-heartbeat-interval-s': seconds.default(60),
});

/** Mutual TLS between the processes of a cluster: all three PEM files, or none. */
const security = z
  .strictObject({
    'ca-path': path.default(''),
    'cert-path': path.default(''),
    'key-path': path.default(''),
  })
  .refine((files) => new Set(Object.values(files).map((file) => file === '')).size === 1, {
    message: 'ca-path, cert-path and key-path go together',
  });

const limits = z.strictObject({
  /** Memory one running statement may hold; it goes on on disk at half of it, and what cannot fails with error 1037 beyond. */
  'statement-memory-mb': megabytes.default(512),
  /** Memory all running statements may hold together; never more than a third of what the heap may grow to. */
  'server-memory-mb': megabytes.default(2048),
});

/** The process beside a server that runs its heavy queries. */
const helper = z.strictObject({
  /** auto: queries that are heavy by their plan; all: whatever can run there, for tests; off: there is none. */
  mode: z.enum(['auto', 'all', 'off']).default('auto'),
  /** What its heap may grow to; 0: a quarter of the machine's memory, at most 4096. */
  'memory-mb': z.number().int().min(0).max(1_048_576).default(0),
});

/** The process beside a server that holds the columnar copies of its tables (ALTER TABLE … SET TIFLASH REPLICA). */
const columnar = z.strictObject({
  /** off: there are none, and queries read rows. */
  mode: z.enum(['on', 'off']).default('on'),
  /** What all of them may take; 0: a quarter of the machine's memory. A table that would take more is read from its rows. */
  'memory-mb': z.number().int().min(0).max(1_048_576).default(0),
  /** Large tables that queries often read whole get a copy by themselves, which together take no more than the next two. */
  auto: z.boolean().default(false),
  /** 0: half of `memory-mb`. */
  'auto-memory-mb': z.number().int().min(0).max(1_048_576).default(0),
  /** 0: as much as `auto-memory-mb`. */
  'auto-disk-mb': z.number().int().min(0).max(1_048_576).default(0),
  /** Where a columnar node of a cluster serves gateways and the others over gRPC. */
  addr: address.default('127.0.0.1:20150'),
  /** How others reach it, and what it is called; empty: `addr`. */
  'advertise-addr': optionalAddress.default(''),
  'status-port': port.default(20_191),
  'data-dir': z.string().min(1).default('shoal-columnar'),
});

/** Arrow Flight SQL: results as columns, for pandas, Polars and whatever speaks ADBC. */
const flight = z.strictObject({
  mode: z.enum(['on', 'off']).default('off'),
  host: z.string().min(1).default('127.0.0.1'),
  /** 0 takes a free port. */
  port: port.default(31_337),
  /** auto: with the certificate of the MySQL port, unless only this machine can connect. */
  tls: z.enum(['auto', 'on', 'off']).default('auto'),
});

/** The binary log that replicas and CDC tools read. */
const binlog = z.strictObject({
  /** off: none is written, and gateways say so. */
  mode: z.enum(['on', 'off']).default('on'),
  /** Where a binlog node of a cluster serves gateways over gRPC. */
  addr: address.default('127.0.0.1:20170'),
  /** How others reach it; empty: `addr`. */
  'advertise-addr': optionalAddress.default(''),
  'status-port': port.default(20_190),
  'data-dir': z.string().min(1).default('shoal-binlog'),
});

const log = z.strictObject({
  level: z.enum(['trace', 'debug', 'info', 'warn', 'error', 'fatal', 'silent']).default('warn'),
});

/** Spans for an OpenTelemetry collector. */
const trace = z.strictObject({
  /** http://HOST:4318; spans go to /v1/traces there. Empty: that of OTEL_EXPORTER_OTLP_ENDPOINT; without it there are none. */
  'otlp-endpoint': z.union([z.literal(''), z.url({ protocol: /^https?$/ })]).default(''),
  /** Of the statements whose client does not say; 1: all. */
  'sample-ratio': z.number().min(0).max(1).default(1),
});

export const configSchema = z.strictObject({
  server: server.default(server.parse({})),
  pd: pd.default(pd.parse({})),
  store: store.default(store.parse({})),
  security: security.default(security.parse({})),
  limits: limits.default(limits.parse({})),
  helper: helper.default(helper.parse({})),
  columnar: columnar.default(columnar.parse({})),
  flight: flight.default(flight.parse({})),
  binlog: binlog.default(binlog.parse({})),
  log: log.default(log.parse({})),
  trace: trace.default(trace.parse({})),
});

export type Config = z.infer<typeof configSchema>;

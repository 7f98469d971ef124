/** The command-line flags that set configuration keys. A flag takes its help text and its default from its key. */

import { type Command, InvalidArgumentError, Option } from 'commander';
import { ConfigError, defined } from '../base/index.ts';
import { CONFIG_KEYS, type ConfigKey, type ConfigurableCommand, type KeyName } from './config.ts';

/** Maps a flag, as `--help` shows it, to the key that it sets. */
type Flags = Readonly<Record<string, KeyName>>;

const LOG: Flags = { '--log-level <level>': 'log.level' };
const MEMORY: Flags = { '--memory-budget-mb <size>': 'limits.memory-budget-mb' };
const PD: Flags = { '--pd <host:port,…>': 'pd.endpoints' };
const TLS_FLAGS: Flags = {
  '--ca <file>': 'security.ca-path',
  '--cert <file>': 'security.cert-path',
  '--key <file>': 'security.key-path',
  '--tls-mode <mode>': 'security.tls-mode',
  '--insecure': 'security.insecure',
};
const MEMBER_FLAGS: Flags = {
  '--token <token>': 'security.token',
  '--token-file <file>': 'security.token-file',
  '--join-secret-file <file>': 'security.join-secret-file',
  ...TLS_FLAGS,
};
const SQL_FLAGS: Flags = {
  '--data-dir <dir>': 'server.data-dir',
  '--host <address>': 'server.host',
  '--sql-port <port>': 'server.sql-port',
  '--socket <path>': 'server.socket',
  '--status-port <port>': 'server.status-port',
  '--http-port <port>': 'http.port',
  '--http-database <name>': 'http.database',
  '--http-allowed-origins <origin,…>': 'http.allowed-origins',
  '--http-time-zone <zone>': 'http.time-zone',
  '--proxy-protocol-networks <network,…>': 'proxy-protocol.networks',
  '--helper <mode>': 'helper.mode',
  '--secure-file-priv <dir>': 'server.secure-file-priv',
  '--mysql-version <version>': 'server.mysql-version',
  '--strict-compatibility': 'server.strict-compatibility',
  '--hold-upgrade': 'server.hold-upgrade',
  ...MEMORY,
  ...LOG,
};

const RAFT: Flags = { '--election-timeout-ms <ms>': 'raft.election-timeout-ms' };

function nodeFlags(table: 'pd' | 'store' | 'binlog' | 'columnar'): Flags {
  return {
    '--data-dir <dir>': `${table}.data-dir`,
    '--addr <host:port>': `${table}.addr`,
    '--advertise-addr <host:port>': `${table}.advertise-addr`,
    '--status-port <port>': `${table}.status-port`,
    ...MEMBER_FLAGS,
    '--cert-allowed-cn <name,…>': 'security.cert-allowed-cn',
    ...MEMORY,
    ...LOG,
  };
}

export const CONFIG_FLAGS: Readonly<Record<ConfigurableCommand, Flags>> = {
  start: {
    ...SQL_FLAGS,
    '--memory': 'server.memory',
    '--init <file>': 'server.init',
    '--binlog <mode>': 'binlog.mode',
    '--shortcuts <mode>': 'store.shortcuts',
    '--cores <count>': 'server.cores',
    '--addr <host:port>': 'node.addr',
    '--advertise-addr <host:port>': 'node.advertise-addr',
    '--join <host:port,…>': 'node.join',
    '--pd-members <count>': 'node.pd-members',
    ...RAFT,
    '--labels <key=value,…>': 'store.labels',
    ...MEMBER_FLAGS,
    '--cert-allowed-cn <name,…>': 'security.cert-allowed-cn',
  },
  pd: {
    ...nodeFlags('pd'),
    ...RAFT,
    '--name <name>': 'pd.name',
    '--initial-cluster <name=host:port,…>': 'pd.initial-cluster',
    '--join <host:port,…>': 'pd.join',
    '--recover-from <host:port,…>': 'pd.recover-from',
  },
  store: {
    ...PD,
    ...nodeFlags('store'),
    ...RAFT,
    '--labels <key=value,…>': 'store.labels',
    '--shortcuts <mode>': 'store.shortcuts',
  },
  sql: { ...PD, ...SQL_FLAGS, ...MEMBER_FLAGS, '--labels <key=value,…>': 'server.labels' },
  binlog: { ...PD, ...nodeFlags('binlog') },
  columnar: { ...PD, ...nodeFlags('columnar') },
  ctl: { '--data-dir <dir>': 'server.data-dir', ...PD, ...TLS_FLAGS },
};

/** Second names of flags: the one that the mysql client uses, and the one of `shoal playground`. */
const ALIASES: Readonly<Record<string, string>> = { '--sql-port <port>': '--port' };

/** Divides `HOST:PORT` or `[IPV6]:PORT`. Returns undefined for an address without a port. */
export function splitHostAndPort(text: string): { readonly host: string; readonly port: number } | undefined {
  const [, ipv6, name, port] = /^(?:\[(.+)\]|([^:]+)):(\d{1,5})$/.exec(text) ?? [];
  const host = ipv6 ?? name;
  return host === undefined || Number(port) > 65_535 ? undefined : { host, port: Number(port) };
}

/** Returns the parser of a flag whose text must match `pattern`. `expected` describes the valid values. */
export function integerParser(pattern: RegExp, expected: string, max = Infinity): (text: string) => number {
  return (text) => {
    if (pattern.test(text) && Number(text) <= max) return Number(text);
    throw new InvalidArgumentError(`Expected ${expected}.`);
  };
}

export const parsePort = integerParser(/^\d+$/, 'a port number from 0 to 65535', 65_535);
export const parseCount = integerParser(/^\d{1,3}$/, 'a number from 0 to 999');
export const parseMegabytes = integerParser(/^\d+$/, 'a whole number of MiB, such as 2048');
const parseMilliseconds = integerParser(/^\d+$/, 'a whole number of milliseconds, such as 3000');

function keyNamed(name: KeyName): ConfigKey {
  return defined(CONFIG_KEYS.get(name), `unknown configuration key ${name}`);
}

/** Returns the first sentence of the key's description, with its default, in the style of `--help`. */
export function helpFor(name: KeyName): string {
  const { description, schema } = keyNamed(name);
  const [sentence = ''] = description.split(/\.(?: |$)/);
  const text = sentence.charAt(0).toLowerCase() + sentence.slice(1);
  const value = schema.parse(undefined);
  return typeof value === 'number' || (typeof value === 'string' && value !== '')
    ? `${text} (default: ${value})`
    : text;
}

export function withConfigFlags(command: Command, name: ConfigurableCommand): Command {
  for (const [flag, key] of Object.entries(CONFIG_FLAGS[name])) {
    const option = new Option(flag in ALIASES ? `${ALIASES[flag]}, ${flag}` : flag, helpFor(key));
    if (flag.endsWith('<port>')) option.argParser(parsePort);
    if (flag.endsWith('<count>')) option.argParser(parseCount);
    if (flag.endsWith('<size>')) option.argParser(parseMegabytes);
    if (flag.endsWith('<ms>')) option.argParser(parseMilliseconds);
    command.addOption(option);
  }
  return command.option('--config <file>', 'a TOML configuration file; see docs/reference/configuration.md');
}

/** Returns the values of the flags that were given, in the shape of the configuration. */
export function flagValues(name: ConfigurableCommand, given: object): Record<string, Record<string, unknown>> {
  const tables: Record<string, Record<string, unknown>> = {};
  for (const [flag, keyName] of Object.entries(CONFIG_FLAGS[name])) {
    const value: unknown = Reflect.get(given, new Option(flag).attributeName());
    const { table, key } = keyNamed(keyName);
    if (value !== undefined) tables[table] = { ...tables[table], [key]: value };
  }
  if (tables['http'] !== undefined) tables['http'] = { ...tables['http'], mode: 'on' };
  const { host, 'sql-port': port } = tables['server'] ?? {};
  const address = typeof host === 'string' ? splitHostAndPort(host) : undefined;
  if (address === undefined) return tables;
  if (port !== undefined && port !== address.port) throw new ConfigError('--host and --sql-port name different ports');
  return { ...tables, server: { ...tables['server'], host: address.host, 'sql-port': address.port } };
}

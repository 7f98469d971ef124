/** Compares the defaults, limits and names that the manual states in prose with the code. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse as parseToml } from 'smol-toml';
import { NEWEST_FEATURE_VERSION } from '../../base/feature-versions.ts';
import { MIN_SERVER_BUDGET_MB } from '../../base/memory/memory-plan.ts';
import { CONFIG_KEYS, configSchema, type KeyName } from '../../cli/config.ts';
import { METRICS } from '../../cli/status/metric-definitions.ts';
import { MAX_RESULT_ROWS } from '../../dashboard/server/bounded-results.ts';
import { Shoal } from '../../embedded/index.ts';
import { MAX_DIMENSION } from '../../engine/embedding/vector-value.ts';
import * as importLimits from '../../importer/limits.ts';
import * as parserLimits from '../../parser/limits.ts';
import { MAX_SKEW_MS } from '../../pd/index.ts';
import { MAX_RUNNING_EVENTS } from '../../sql/background/event-scheduler.ts';
import { MAX_KEY_PARTS, MAX_NAME_LENGTH } from '../../sql/execution/ddl/index-definition.ts';
import { MIN_ROWS_FOR_ONLINE_DDL } from '../../sql/execution/ddl/online-index.ts';
import { MAX_PARTITIONS } from '../../sql/execution/ddl/partitions/partition-definition.ts';
import { MAX_INDEXES } from '../../sql/execution/ddl/table-validation.ts';
import { MAX_FILE_ROW_BYTES } from '../../sql/execution/files/limits.ts';
import * as monitoringLimits from '../../sql/session/monitoring/limits.ts';
import * as bindingLimits from '../../sql/session/plan-bindings/limits.ts';
import { MAX_PREPARED_STATEMENTS } from '../../sql/session/plan-cache/limits.ts';
import { MAX_BATCH_TRANSACTIONS } from '../../sql/session/replication/limits.ts';
import * as groupLimits from '../../sql/session/resource-groups/limits.ts';
import { MAX_PREPARED_XA_TRANSACTIONS, MAX_SAVEPOINTS } from '../../sql/session/state/limits.ts';
import { MAX_VECTOR_CANDIDATES } from '../../sql/statement/limits.ts';
import { MAX_REMOTE_VALUE_BYTES, MAX_VALUE_BYTES } from '../../tikv-lite/client/storage.ts';
import { MANUAL_PAGES, read, TOPIC_PAGES } from './pages.ts';

const MIB = 2 ** 20;
const GIB = 2 ** 30;

/** The phrases that each page must contain, by its path under `docs/`. */
type Phrases = Readonly<Record<string, readonly string[]>>;

function missingPhrases(phrases: Phrases): readonly string[] {
  return Object.entries(phrases).flatMap(([page, expected]) => {
    const text = read(`docs/${page}.md`).replaceAll(/\s+/g, ' ');
    return expected.filter((phrase) => !text.includes(phrase)).map((phrase) => `${page}: ${phrase}`);
  });
}

const n = (value: number): string => value.toLocaleString('en-US');
const defaultOf = (key: KeyName): string => String(CONFIG_KEYS.get(key)?.schema.parse(undefined));
const portOf = (key: KeyName): string => defaultOf(key).replace(/.*:/, '');

test('the limits in the manual are those of the code', () => {
  const phrases: Phrases = {
    'reference/limits': [
      `a row | ${MAX_VALUE_BYTES / MIB} MiB; ${MAX_REMOTE_VALUE_BYTES / MIB} MiB on TiKV`,
      `Indexes on a table | ${MAX_INDEXES} |`,
      `Columns in an index | ${MAX_KEY_PARTS} |`,
      `Partitions of a table | ${n(MAX_PARTITIONS)} |`,
      `constraint name | ${MAX_NAME_LENGTH} characters`,
      `file | ${MAX_FILE_ROW_BYTES / MIB} MiB`,
      `\`FROM\` clause | ${parserLimits.MAX_JOINED_TABLES}.`,
      `Savepoints in a transaction | ${n(MAX_SAVEPOINTS)} |`,
      `subqueries | ${parserLimits.MAX_NESTING} levels`,
      `\`IF\` | ${n(parserLimits.MAX_IF_CHAIN)} levels`,
      `set operations | ${parserLimits.MAX_SET_OPERATIONS},`,
      `in a session | ${n(MAX_PREPARED_STATEMENTS)} |`,
      `in a cluster | ${n(MAX_PREPARED_XA_TRANSACTIONS)} |`,
      `Up to ${n(groupLimits.MAX_ADMISSION_QUEUE_LENGTH)} more wait`,
      `| ${n(groupLimits.MAX_WAITING_STATEMENTS)} | 1226`,
      `up to ${MAX_RUNNING_EVENTS} scheduled events`,
    ],
    'start/import': [
      `Columns | ${n(importLimits.MAX_COLUMNS)} |`,
      `XML | ${importLimits.MAX_NESTING_DEPTH} levels`,
      `more than ${importLimits.MAX_COMPRESSION_RATIO} to 1`,
    ],
    'start/library': [`in MiB, at least ${MIN_SERVER_BUDGET_MB}.`],
    'sql/query-plans': [
      `${n(bindingLimits.MAX_GLOBAL_BINDINGS)} global bindings and ${bindingLimits.MAX_SESSION_BINDINGS} in each session`,
      `at most ${bindingLimits.MAX_BINDING_BYTES / 1024} KiB each`,
    ],
    'sql/sql-extensions': [`up to ${n(parserLimits.MAX_GROUPING_SETS)} sets`],
    'sql/transactions': [`fewer than ${n(MIN_ROWS_FOR_ONLINE_DDL)} rows`],
    'sql/vectors': [`at most ${n(MAX_DIMENSION)}.`, `more than ${n(MAX_VECTOR_CANDIDATES)} candidates`],
    'integrate/replication': [`up to ${MAX_BATCH_TRANSACTIONS} consecutive transactions`],
    'operate/clocks': [`by more than ${MAX_SKEW_MS / 1000} seconds`],
    'operate/dashboard': [`per result | ${n(MAX_RESULT_ROWS)}.`],
    'operate/memory': [`\`shoal start\` | ${MIN_SERVER_BUDGET_MB} |`],
    'operate/monitoring': [
      `Beyond ${n(monitoringLimits.MAX_STATEMENT_SUMMARIES)} digests`,
      `rotated at ${monitoringLimits.MAX_LOG_FILE_BYTES / MIB} MB`,
      `newest ${monitoringLimits.MAX_LOG_TABLE_BYTES / MIB} MB of the log`,
      `newest ${monitoringLimits.MAX_SLOW_QUERIES_PER_RPC} slow statements`,
    ],
    'operate/resource-groups': [`more than ${groupLimits.MAX_THROTTLED_MS / 1000} seconds`],
    'operate/upgrade': [`\`featureVersion\` must be ${NEWEST_FEATURE_VERSION}.`],
  };
  assert.deepEqual(missingPhrases(phrases), []);
});

test('the defaults of configuration keys in the manual are those of the code', () => {
  const roles = ['pd', 'store', 'binlog', 'columnar'] as const;
  const phrases: Phrases = {
    'start/install': [`${defaultOf('server.host')}:${defaultOf('server.sql-port')},`],
    'integrate/arrow': [`${defaultOf('flight.host')}:${defaultOf('flight.port')}`],
    'integrate/http': [`after ${defaultOf('http.session-timeout-s')} idle seconds`],
    'operate/clocks': [`${defaultOf('pd.clock-slew-percent')}% slower`],
    'operate/load-balancers': [
      `\`drain-s\` seconds (${defaultOf('server.drain-s')} by default)`,
      `graceful-wait-s\` seconds (${defaultOf('server.graceful-wait-s')} by default)`,
    ],
    'operate/monitoring': [
      `\`shoal sql\` | ${defaultOf('server.status-port')} |`,
      ...roles.map((role) => `\`shoal ${role}\` | ${defaultOf(`${role}.status-port`)} |`),
      `\`${defaultOf('log.level')}\` by default`,
    ],
    'operate/operation': [
      `${Number(defaultOf('raft.stall-grace-ms')) / 1000} seconds by default`,
      `(${Number(defaultOf('pd.max-store-down-s')) / 60} minutes by default)`,
    ],
    'operate/security': [
      `MySQL | ${defaultOf('server.sql-port')} |`,
      `| ${defaultOf('http.port')}, off by default`,
      roles.map((role) => portOf(`${role}.addr`)).join(', '),
    ],
    'reference/files': [
      `by default \`${defaultOf('server.data-dir')}\``,
      ...roles.map((role) => `\`shoal ${role}\` | \`${defaultOf(`${role}.data-dir`)}\``),
    ],
  };
  assert.deepEqual(missingPhrases(phrases), []);
});

test('the defaults of system variables in the manual are those of a new database', async (t) => {
  const db = await Shoal.create();
  t.after(() => db.close());
  const { rows } = await db.query<{ Variable_name: string; Value: string }>('SHOW VARIABLES');
  const values = new Map(rows.map((row) => [row.Variable_name, row.Value]));
  const value = (name: string): number => Number(values.get(name));

  const tables = read('docs/sql/sql-extensions.md') + read('docs/sql/row-expiry.md');
  const listed = [...tables.matchAll(/^\| `([a-z_]+)` \|(?: (?:session|global|both) \|)? (?:`([^`]+)`|empty) \|/gm)];
  assert.ok(listed.length > 20);
  for (const [, name = '', stated = ''] of listed) assert.equal(values.get(name), stated, name);

  const phrases: Phrases = {
    'sql/transactions': [`(${value('innodb_lock_wait_timeout')} seconds by default)`],
    'integrate/binlog': [`(${value('binlog_slot_max_bytes') / GIB} GB by default)`],
    'integrate/replication': [
      `The default is ${value('relay_log_space_limit') / GIB} GiB`,
      `\`replica_net_timeout\` (${value('replica_net_timeout')} seconds)`,
    ],
    'operate/garbage-collection': [`${value('tidb_gc_max_wait_time') / 3600} hours by default`],
    'operate/monitoring': [
      `the default is ${value('audit_log_rotations')} |`,
      `the default is \`${values.get('audit_log_include_commands')}\``,
    ],
    'reference/limits': [`\`max_connections\` (${n(Number(defaultOf('server.max-connections')))} by default)`],
  };
  assert.deepEqual(missingPhrases(phrases), []);

  const known = new Set([...values.keys(), ...Object.keys(METRICS), 'shoal_migration', 'shoal_time_zone']);
  const named = TOPIC_PAGES.filter((page) => !page.endsWith('metrics.md')).flatMap(
    (page) => read(page).match(/(?<=`)shoal_\w*[a-z](?=[` ])/g) ?? [],
  );
  assert.deepEqual(
    named.filter((name) => !known.has(name)),
    [],
  );
});

test('an alert text that begins with a template is quoted, or YAML would read it as a mapping', () => {
  assert.deepEqual(read('docs/deploy/alerts.yml').match(/^ *\w+: \{\{.*/gm) ?? [], []);
});

test('every alert that the manual names has a rule', () => {
  const rules = read('docs/deploy/alerts.yml');
  const named = MANUAL_PAGES.flatMap((page) => read(page).match(/(?<=`)Shoal[A-Z]\w+(?=`)/g) ?? []);
  assert.deepEqual(
    named.filter((name) => !rules.includes(`alert: ${name}\n`)),
    [],
  );
});

test("the service's configuration file is valid, and uses the directory that its unit creates", () => {
  const { server } = configSchema.parse(parseToml(read('docs/deploy/shoal.toml')));
  const directory = /^StateDirectory=(.*)$/m.exec(read('docs/deploy/shoal.service'))?.[1];
  assert.equal(server['data-dir'], `/var/lib/${directory}`);
  assert.ok(read('docs/deploy/prometheus.yml').includes(`['${server.host}:${server['status-port']}']`));
});

test('the upgrade page stays a short procedure', () => {
  assert.ok(read('docs/operate/upgrade.md').trim().split(/\s+/).length < 1200);
});

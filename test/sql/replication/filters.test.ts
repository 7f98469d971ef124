/** Parsing and validation of a channel's options, and the evaluation of its filters. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse, type ReplicationCommand } from '../../../parser/index.ts';
import {
  ReplicationFilter,
  ruleText,
  withRules,
} from '../../../sql/session/replication/channels/replication-filter.ts';
import { DEFAULT_SOURCE, withOptions } from '../../../sql/session/replication/channels/source-settings.ts';

function commandOf<Action>(sql: string, action: Action): ReplicationCommand & { readonly action: Action } {
  const statement = parse(sql);
  assert.ok(statement.kind === 'replication' && statement.command.action === action);
  return statement.command as ReplicationCommand & { readonly action: Action };
}

const rulesOf = (rules: string, before = {}) =>
  withRules(before, commandOf(`CHANGE REPLICATION FILTER ${rules}`, 'change-filter' as const));
const settingsOf = (sql: string) => withOptions(DEFAULT_SOURCE, commandOf(sql, 'change-source' as const).options);

function admitted(rules: string): string {
  const filter = new ReplicationFilter(rulesOf(rules));
  const tables = ['a.t', 'a.t2', 'a_b.t', 'axb.t', 'b.t'];
  return tables.filter((name) => filter.admitsRows(...(name.split('.') as [string, string]))).join(' ');
}

test('CHANGE MASTER and STOP SLAVE mean the same as their SOURCE and REPLICA forms', () => {
  const newer =
    "SOURCE_HOST = 'h', SOURCE_SSL_VERIFY_SERVER_CERT = 2, GET_SOURCE_PUBLIC_KEY = 1, SOURCE_HEARTBEAT_PERIOD = 1.5, IGNORE_SERVER_IDS = (3, 4)";
  const settings = settingsOf(`CHANGE REPLICATION SOURCE TO ${newer}`);
  assert.deepEqual(settingsOf(`change master to ${newer.replaceAll('SOURCE', 'master')}`), settings);
  assert.deepEqual(
    [settings.SOURCE_SSL_VERIFY_SERVER_CERT, settings.SOURCE_HEARTBEAT_PERIOD, settings.IGNORE_SERVER_IDS],
    [1, 1.5, [3, 4]],
  );
  assert.deepEqual(commandOf('STOP SLAVE IO_THREAD', 'stop'), { action: 'stop', receiver: true, applier: false });
});

test('replication options that are invalid or would have no effect are refused', () => {
  const errors = {
    "SOURCE_HOST = ''": 1210,
    'SOURCE_PORT = 65536': 1210,
    "SOURCE_PORT = '1'": 1064,
    'SOURCE_COLOR = 1': 1064,
    'SOURCE_HEARTBEAT_PERIOD = 4294968': 1624,
    "SOURCE_TLS_VERSION = 'TLSv1'": 1210,
    "PRIVILEGE_CHECKS_USER = 'u'@'h'": 1235,
    'RELAY_LOG_POS = 4': 1235,
    "SOURCE_BIND = 'eth0'": 1235,
  };
  for (const [option, errno] of Object.entries(errors)) {
    assert.throws(() => settingsOf(`CHANGE REPLICATION SOURCE TO ${option}`), { errno }, option);
  }
  assert.deepEqual(
    settingsOf('CHANGE REPLICATION SOURCE TO PRIVILEGE_CHECKS_USER = NULL, REQUIRE_ROW_FORMAT = 1'),
    DEFAULT_SOURCE,
  );
  assert.throws(() => rulesOf("REPLICATE_WILD_DO_TABLE = ('a%')"), { errno: 3067 });
});

test('replication filters check database rules first, then exact table names, then wildcard patterns', () => {
  assert.equal(admitted('REPLICATE_DO_DB = (a), REPLICATE_IGNORE_DB = (a)'), 'a.t a.t2');
  assert.equal(admitted('REPLICATE_IGNORE_DB = (a, b), REPLICATE_DO_TABLE = (a.t, axb.t)'), 'axb.t');
  assert.equal(admitted("REPLICATE_WILD_DO_TABLE = ('a.%'), REPLICATE_IGNORE_TABLE = (a.t2)"), 'a.t');
  assert.equal(admitted("REPLICATE_WILD_IGNORE_TABLE = ('a_b.%', 'A.%')"), 'a.t a.t2 b.t');
  assert.equal(admitted("REPLICATE_WILD_DO_TABLE = ('a\\\\_b.%')"), 'a_b.t');
});

test('statements are filtered by the objects that they change', () => {
  const filter = new ReplicationFilter(rulesOf("REPLICATE_WILD_DO_TABLE = ('a.%')"));
  const admits = (sql: string, database: string): boolean => filter.admitsStatement(parse(sql), database);
  assert.deepEqual([admits('CREATE DATABASE a', 'a'), admits('DROP DATABASE b', 'b')], [true, false]);
  assert.deepEqual(
    [admits('TRUNCATE a.t', 'b'), admits('TRUNCATE t', 'b'), admits('RENAME TABLE b.t TO t', 'a')],
    [true, false, true],
  );
  assert.equal(admits('CREATE TRIGGER b.g BEFORE INSERT ON t FOR EACH ROW DO 1', 'a'), false);
  assert.equal(admits('GRANT SELECT ON a.t TO u', 'a'), false);
});

test('CHANGE REPLICATION FILTER replaces only the rules that it names', () => {
  const rules = rulesOf(
    'REPLICATE_DO_DB = ()',
    rulesOf('REPLICATE_DO_DB = (a), REPLICATE_REWRITE_DB = ((a, b), (a, c))'),
  );
  assert.deepEqual([ruleText(rules, 'REPLICATE_DO_DB'), ruleText(rules, 'REPLICATE_REWRITE_DB')], ['', '(a,b),(a,c)']);
  assert.equal(new ReplicationFilter(rules).rewrite('a'), 'b');
});

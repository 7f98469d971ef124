import assert from 'node:assert/strict';
import { test } from 'node:test';
import { featuresAt, NEWEST_FEATURE_VERSION, realEnv } from '../../../base/index.ts';
import { createUserText } from '../../../sql/schema/privilege/account-options.ts';
import { AccountStore } from '../../../sql/schema/privilege/account-store.ts';
import { addGrant, removeGrant, showGrantsLines } from '../../../sql/schema/privilege/grants.ts';
import { hostMatches, hostRank } from '../../../sql/schema/privilege/host-pattern.ts';
import { serverUuid } from '../../../sql/session/replication/server-uuid.ts';
import { openCluster } from '../../tikv-lite/client/cluster.ts';

test('host patterns match by wildcard, netmask, CIDR prefix and loopback address', () => {
  assert.ok(hostMatches('%', '10.0.0.1'));
  assert.ok(hostMatches('10.0.%', '10.0.0.1'));
  assert.ok(!hostMatches('10.0.%', '10.1.0.1'));
  assert.ok(hostMatches('%.example.com', 'db.example.com'));
  assert.ok(!hostMatches('%.example.com', 'dbXexample.com'));
  assert.ok(hostMatches('192.168.0.0/255.255.0.0', '192.168.7.9'));
  assert.ok(hostMatches('192.168.0.0/16', '192.168.7.9'));
  assert.ok(!hostMatches('192.168.0.0/16', '192.169.7.9'));
  assert.ok(hostMatches('127.0.0.1', 'localhost'));
  assert.ok(hostMatches('::1', 'localhost'));
  assert.ok(!hostMatches('localhost', '10.0.0.1'));
});

test('the most specific host pattern sorts first', () => {
  const patterns = ['%', '10.%', 'localhost', '10.0.%', '10.0.0.0/8'];
  patterns.sort((left, right) => hostRank(left) - hostRank(right));
  assert.deepEqual(patterns, ['localhost', '10.0.0.0/8', '10.0.%', '10.%', '%']);
});

const DB = { schema: 'db', object: '*' };
const TABLE = { schema: 'db', object: 't' };
const privilege = (
  name: string,
  ...columns: string[]
): { name: string; columns: { name: string; quoted: false }[] } => ({
  name,
  columns: columns.map((column) => ({ name: column, quoted: false as const })),
});

test('grants are added, merged, revoked and written like MySQL writes them', () => {
  let grants = addGrant([], DB, [privilege('SELECT')], false);
  grants = addGrant(grants, DB, [privilege('INSERT')], true);
  grants = addGrant(grants, TABLE, [privilege('UPDATE', 'a', 'b')], false);
  const account = {
    user: 'app',
    host: '%',
    plugin: 'caching_sha2_password' as const,
    authentication: '',
    locked: false,
    requireTls: false,
    expired: false,
    isRole: false,
    comment: undefined,
    grants,
    roles: [{ role: 'reader@%', adminOption: false }],
    defaultRoles: [],
  };
  assert.deepEqual(showGrantsLines(account), [
    'GRANT USAGE ON *.* TO `app`@`%`',
    'GRANT SELECT, INSERT ON `db`.* TO `app`@`%` WITH GRANT OPTION',
    'GRANT UPDATE (`a`, `b`) ON `db`.`t` TO `app`@`%`',
    'GRANT `reader`@`%` TO `app`@`%`',
  ]);
  assert.match(createUserText(account), /^CREATE USER `app`@`%` IDENTIFIED WITH 'caching_sha2_password' REQUIRE NONE/);
  const rest = removeGrant(grants, DB, [privilege('INSERT'), privilege('GRANT OPTION')]);
  assert.deepEqual(rest?.find(({ object }) => object === '*')?.privileges, ['SELECT']);
  assert.equal(removeGrant(grants, { schema: 'other', object: '*' }, [privilege('SELECT')]), undefined);
});

test('only root exists at first, and a second AccountStore on the same storage sees account changes', async () => {
  const { storage } = await openCluster();
  const store = await AccountStore.open(storage, featuresAt(NEWEST_FEATURE_VERSION));
  assert.deepEqual(
    store.all().map(({ user, host }) => `${user}@${host}`),
    ['root@localhost'],
  );
  const root = store.get('root', 'localhost');
  assert.ok(root !== undefined);
  await store.change(() => ({
    changes: [
      ['app@%', { ...root, user: 'app', host: '%' }],
      ['app@10.%', { ...root, user: 'app', host: '10.%', locked: true }],
    ],
  }));
  const other = await AccountStore.open(storage, featuresAt(NEWEST_FEATURE_VERSION));
  assert.equal((await other.match('app', '10.1.1.1'))?.host, '10.%');
  assert.equal((await other.match('app', 'localhost'))?.host, '%');
  await store.change(() => ({ changes: [['app@10.%', undefined]] }));
  assert.equal((await other.match('app', '10.1.1.1'))?.host, '%');
  assert.equal(await other.match('nobody', 'localhost'), undefined);
});

test('server_uuid is generated once, and later reads return the same value', async () => {
  const { storage } = await openCluster();
  const uuid = await serverUuid(storage, realEnv.random);
  assert.match(uuid, /^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-a[0-9a-f]{3}-[0-9a-f]{12}$/);
  assert.equal(await serverUuid(storage, realEnv.random), uuid);
});

test('servers that start at the same time agree on their uuid', async () => {
  const { storage } = await openCluster();
  const uuids = await Promise.all([1, 2, 3].map(() => serverUuid(storage, realEnv.random)));
  assert.equal(new Set(uuids).size, 1);
});

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createLogger, pause, type RegionId } from '../../base/index.ts';
import { LeaderChanges } from '../../cli/status/leader-changes.ts';
import { LastKnownValue } from '../../dashboard/reports/last-known.ts';
import { memberProblems } from '../../dashboard/reports/member-problems.ts';
import { groupByNode } from '../../dashboard/reports/nodes.ts';
import { type PdHealth, PdObserver, type StoreSummary } from '../../dashboard/reports/pd-health.ts';
import { PdError, type PdErrorKind, problem } from '../../pd/index.ts';
import type { MemberReport } from '../../sql/index.ts';
import type { ClusterView, RegionKv } from '../../tikv-lite/index.ts';
import { SimulatedWorld } from '../simulation/env/index.ts';

const STORE = { storeId: 4, address: 's:1', state: 'up' } as StoreSummary;
const ASSESSED: PdHealth = { stores: [STORE], problems: [], isAssessed: true };

function report(type: MemberReport['type'], instance: string, fields: Partial<MemberReport>): MemberReport {
  return { type, instance, statusAddress: '', version: '', startedAtMs: 0, config: {}, load: [], ...fields };
}

function messages(pd: PdHealth, ...reports: readonly MemberReport[]): readonly string[] {
  return memberProblems(reports, pd, 'this gateway').map(({ condition, message }) => `${condition}: ${message}`);
}

test('an unresponsive store is reported as one problem, with its state according to PD', () => {
  const silent = report('tikv', 's:1', { isDown: true });
  const gateway = report('tidb', 'g:1', { details: { unreachableStores: [4, 99] } });
  assert.match(messages(ASSESSED, silent, gateway).join('\n'), /^store-unreachable: Store 4 .* this gateway, [^\n]*$/);
  assert.deepEqual(messages(ASSESSED, gateway), ['store-unreachable: Gateway at g:1 cannot reach store 4 at s:1.']);
  assert.deepEqual(messages({ ...ASSESSED, problems: [problem('store-down', '', STORE)] }, silent, gateway), []);
  assert.deepEqual(messages({ ...ASSESSED, isAssessed: false }, silent), ['store-down: Store 4 at s:1 is down.']);
});

test('failures that a process reports about itself are listed as cluster health problems', () => {
  const failing = report('pd', 'p:1', { details: { failure: 'its disk has failed' } });
  const gateway = report('tidb', 'g:1', { details: { current: { replicationErrno: 1032 } } });
  assert.deepEqual(
    messages(ASSESSED, report('pd', 'p:2', { details: { current: { isPdDiskSlow: 1, foreignRequests: 3 } } })),
    [
      'pd-disk-trouble: PD member at p:2 has a slow disk.',
      'foreign-cluster: PD member at p:2 is refusing requests from another cluster.',
    ],
  );
  assert.deepEqual(messages(ASSESSED, failing, gateway, report('binlog', 'b:1', { isDown: true })), [
    'process-failing: PD member at p:1 cannot serve: its disk has failed.',
    'replication-error: A replication channel has error 1032.',
    'process-down: Binlog node at b:1 is down.',
  ]);
});

test('a placement driver already reported as belonging to another cluster gets no second alert for refusing requests', () => {
  const refusing = report('pd', 'p:1', { details: { current: { foreignRequests: 3 } } });
  assert.deepEqual(messages({ ...ASSESSED, problems: [problem('pd-wrong-cluster', '')] }, refusing), []);
});

test('a PD without the health RPC still provides store states, and an unreachable PD is reported', async () => {
  const world = new SimulatedWorld(1);
  let kind: PdErrorKind = 'unsupported';
  const stores = async () => [{ store: STORE, condition: 'disconnected' }];
  const cluster = { ask: () => Promise.reject(new PdError(kind, 'no')), stores } as unknown as ClusterView;
  const observer = new PdObserver(cluster, world.machine('gateway').timers);
  assert.deepEqual(messages(await observer.fetchHealth()), ['store-down: Store 4 at s:1 is disconnected.']);
  for (const [failure, condition] of [
    ['unavailable', 'pd-unavailable'],
    ['cluster-mismatch', 'pd-wrong-cluster'],
  ] as const) {
    kind = failure;
    const health = await observer.fetchHealth();
    assert.deepEqual([health.problems.map((one) => one.condition), health.stores.length], [[condition], 1]);
  }
});

test('while a status refresh is overdue, the cached value is returned and no second refresh starts', async () => {
  const world = new SimulatedWorld(1);
  const { timers } = world.machine('gateway');
  const known = new LastKnownValue(timers, 2000, 'initial');
  assert.deepEqual(await known.refresh(async () => 'first'), { value: 'first', error: undefined });
  const late = await world.settle(known.refresh(() => pause(timers, 10_000).then(() => 'late')));
  assert.deepEqual([late.value, late.error?.message], ['first', 'no response within 2 seconds']);
  assert.equal((await known.refresh(async () => 'not started')).value, 'first');
  await world.run(10_000);
  const failed = await known.refresh(() => Promise.reject(new PdError('unavailable', 'away')));
  assert.deepEqual([failed.value, failed.error?.message], ['late', 'away']);
  assert.equal((await known.refresh(async () => 'fresh')).value, 'fresh');
});

test('all Raft elections within one second are summarized in one log line at the default log level', async () => {
  const world = new SimulatedWorld(1);
  const lines: string[] = [];
  const logger = createLogger({ level: 'warn', destination: { write: (line) => lines.push(line) } });
  const changes = new LeaderChanges(world.machine('store').timers, logger);
  const replica = (regionId: number, peers = 3): RegionKv =>
    ({ regionId: regionId as RegionId, isLeader: true, region: { peers: Array(peers) } }) as unknown as RegionKv;
  changes.split(replica(1), [replica(2), replica(1)]);
  for (const one of [replica(2), replica(3, 1)]) changes.becameLeader(one);
  assert.equal(changes.count, 0, 'a new region and a single replica change no leader');
  for (let regionId = 2; regionId < 102; regionId++) changes.becameLeader(replica(regionId));
  await world.run(5000);
  const logged = lines.map((line) => JSON.parse(line) as { count: number; regionIds: number[] });
  assert.deepEqual(
    logged.map(({ count, regionIds }) => [count, regionIds[0], regionIds.length]),
    [[100, 2, 20]],
  );
});

test('a node that is down is one problem, which hides neither other problems nor separate roles', () => {
  const rolesAt = (address: string, fields: Partial<MemberReport>): MemberReport[] =>
    (['pd', 'tikv', 'binlog'] as const).map((type) => report(type, address, fields));
  const reports = [
    ...rolesAt('s:1', { isDown: true }),
    ...rolesAt('b:1', { details: {} }),
    ...rolesAt('c:1', { details: {} }),
    ...['s:4000', 'other:4000'].map((address) => report('tidb', address, { isDown: true })),
  ];
  const found = [
    ...memberProblems(reports, ASSESSED, 'this gateway'),
    problem('disk-full', 'Full', { address: 'b:1' }),
  ];
  const grouped = groupByNode(found, reports);
  assert.deepEqual(
    grouped.map(({ message }) => message),
    ['One of three nodes is down: s:1.', 'Gateway at other:4000 is down.', 'Full.'],
  );
  assert.equal(grouped[0]?.symptoms?.length, 4);
  assert.deepEqual(groupByNode(found, [report('tikv', 's:1', { isDown: true })]), found);
});

test('wrong clocks, expiring certificates and failed backups are reported once for each node', () => {
  const details = { current: { clockSkewSeconds: -7200 }, certificateSeconds: { ca: 40, cluster: 3e7 } };
  const gateway = { config: { 'node.addr': 'n:1' }, details: { ...details, current: { hasBackupFailed: 1 } } };
  assert.deepEqual(messages(ASSESSED, report('binlog', 'n:1', { details }), report('tidb', 'n:4000', gateway)), [
    'backup-failing: The last backup on n:1 has failed.',
    'clock-skew: Clocks differ from the time of PD: n:1 is 7200 seconds ahead.',
    "certificate-expiring: The certificate of the cluster's CA expires within a day on n:1.",
  ]);
});

test('processes with different time zone data are a problem, unless they convert no times or do not report it', () => {
  const having = (type: MemberReport['type'], address: string, timeZoneData?: string): MemberReport =>
    report(type, address, { details: { timeZoneData } });
  const agreeing = [having('tidb', 'a:1', '2026a'), having('binlog', 'b:1', '2026a'), having('tidb', 'old:1')];
  assert.deepEqual(messages(ASSESSED, ...agreeing, having('pd', 'p:1', '2025c')), []);
  assert.deepEqual(messages(ASSESSED, ...agreeing, having('tidb', 'c:1', '2025c')), [
    'time-zones-differ: The time zone data differs between processes: a:1 has 2026a, b:1 has 2026a, c:1 has 2025c.',
  ]);
});

test('an unfinished migration is one problem with the progress of all gateways', () => {
  const having = (address: string, migration: object): MemberReport =>
    report('tidb', address, { details: { migration: { tablesLeft: 2, tablesToRepair: [], ...migration } } });
  const start = 'migration-unfinished: 2 tables of an earlier release are not migrated yet:';
  assert.deepEqual(messages(ASSESSED, having('a:1', { rowsCopied: 5 }), having('b:1', { rowsCopied: 7 })), [
    `${start} the running copies have 12 rows.`,
  ]);
  assert.deepEqual(messages(ASSESSED, having('a:1', { rowsCopied: 0, errno: 1021 })), [
    `${start} a copy has failed with error 1021.`,
  ]);
});

test('a certificate that a reload has refused is a problem', () => {
  const reports = [0, 1].map((n) => report('binlog', `n:${n}`, { details: { certificateReloadFailed: n } }));
  assert.deepEqual(messages(ASSESSED, ...reports), [
    'certificate-refused: The changed certificate files on n:1 were refused, and the previous ones stay in use.',
  ]);
});

test('an outage is logged without a stack trace, and any other error with one', () => {
  const lines: string[] = [];
  const log = createLogger({ level: 'warn', destination: { write: (line) => void lines.push(line) } });
  for (const err of [new PdError('unavailable', 'PD has no leader'), new TypeError('a bug')])
    log.warn({ err }, 'failed');
  assert.deepEqual(
    lines.map((line) => JSON.parse(line).err).map(({ message, stack }) => [message, typeof stack]),
    [
      ['PD has no leader', 'undefined'],
      ['a bug', 'string'],
    ],
  );
});

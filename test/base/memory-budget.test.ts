import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cpuQuota, memoryLimitBytes } from '../../base/env/real/control-groups.ts';
import {
  apportion,
  type Host,
  MemoryBudget,
  type MemoryNeeds,
  memoryShares,
  planMemory,
  realEnv,
} from '../../base/index.ts';
import { heapGrowthFor } from '../../base/memory/heap-pacing.ts';

const MB = 2 ** 20;
const SERVER: MemoryNeeds = { hasSql: true, store: 'disk', hasHelpers: true, hasColumnar: true };
const limits = (budgetMb: number) => ({ budgetMb, heapLimitMb: 4096 });

test('when memory is divided among components, the amount above the maximum of one goes to the others', () => {
  const claims = [
    { weight: 1, min: 0, max: 10 },
    { weight: 1, min: 0 },
    { weight: 0, min: 30 },
  ];
  assert.deepEqual(apportion(100, claims), [10, 60, 30]);
  assert.deepEqual(apportion(20, claims), [0, 0, 30]);
});

test('a memory budget of 512 MiB or more is fully divided among the components, and never exceeded', () => {
  for (let budgetMb = 512; budgetMb < 1_000_000; budgetMb = Math.ceil(budgetMb * 1.1)) {
    const { plannedMb, parts, helpers, writeBufferMb } = planMemory(limits(budgetMb), SERVER);
    assert.ok(plannedMb <= budgetMb && plannedMb > budgetMb - 10, `${plannedMb} of ${budgetMb}`);
    assert.ok(parts.heap <= 4096 && writeBufferMb >= 8 && writeBufferMb <= 64);
    assert.ok(helpers.heapMb >= helpers.extraHeapMb);
    assert.ok(helpers.heapMb + helpers.extraCount * helpers.extraHeapMb < parts.helpers);
  }
});

test('the reserve of a store grows to 400 MiB before the other parts get their full shares', () => {
  assert.deepEqual(
    [512, 1024, 2048].map((budgetMb) => planMemory(limits(budgetMb), SERVER).parts.reserve),
    [96, 224, 400],
  );
});

test('with a memory budget of 50 GiB, the caches get over 20 GB, regardless of the JavaScript heap limit', () => {
  const { rangeCacheMb, parts } = planMemory(limits(51_200), SERVER);
  assert.ok(rangeCacheMb + parts.blockCache > 20_000);
});

test('a cache with a configured size keeps it, and the other components divide the rest of the memory budget', () => {
  const plain = planMemory(limits(2048), SERVER);
  for (const rangeCacheMb of [1, 85, 1001]) {
    const plan = planMemory(limits(2048), SERVER, { rangeCacheMb, blockCacheMb: 43 });
    assert.deepEqual([plan.rangeCacheMb, plan.parts.blockCache], [rangeCacheMb, 43]);
    assert.ok(plan.plannedMb <= 2048);
    assert.equal(plan.parts.heap < plain.parts.heap, rangeCacheMb === 1001);
  }
});

test('the memory reported per component adds up to that of the process and its children', () => {
  const host: Host = {
    ...realEnv.host,
    heapResidentBytes: () => 100 * MB,
    privateBytes: (processId) => (processId === undefined ? 250 * MB : 30 * MB),
  };
  const budget = new MemoryBudget(host, planMemory(limits(1024), SERVER), { isWholeProcess: true });
  budget.trackStatementUsage({ usedBytes: 40 * MB, limitBytes: 90 * MB });
  budget.trackUsage('range_cache', () => 70 * MB);
  budget.trackProcessUsage('helpers', () => [7, undefined, 8]);
  assert.deepEqual(Object.fromEntries(budget.usage().map(({ part, usedBytes }) => [part, usedBytes / MB])), {
    heap: 60,
    statements: 40,
    range_cache: 70,
    helpers: 60,
    other: 80,
  });
  assert.equal(budget.isNearlyUsedUp(), false);
  budget.trackUsage('columnar', () => 600 * MB);
  assert.equal(budget.isNearlyUsedUp(), true);
});

test('the heap may grow less between garbage collections as it approaches its part of the memory budget', () => {
  assert.deepEqual(
    [10, 100, 400, 900].map((used) => heapGrowthFor(used, 400)),
    [4, 2, 1.2, 1.2],
  );
});

test('the CPU quota is the lowest of the control group and its ancestors', () => {
  const quotaOf = (files: Readonly<Record<string, string>>): number => cpuQuota((path) => files[path] ?? '');
  assert.equal(quotaOf({}), Number.POSITIVE_INFINITY);
  assert.equal(quotaOf({ '/proc/self/cgroup': '0::/\n', '/sys/fs/cgroup/cpu.max': '150000 100000\n' }), 2);
  const nested = {
    '/proc/self/cgroup': '0::/a/b\n',
    '/sys/fs/cgroup/a/cpu.max': '300000 100000\n',
    '/sys/fs/cgroup/a/b/cpu.max': 'max 100000\n',
  };
  assert.equal(quotaOf(nested), 3);
  const version1 = (quota: string) => ({
    '/proc/self/cgroup': '3:cpuset:/\n2:cpu,cpuacct:/docker/1f\n',
    '/sys/fs/cgroup/cpu/cpu.cfs_quota_us': quota,
    '/sys/fs/cgroup/cpu/cpu.cfs_period_us': '100000\n',
  });
  assert.equal(quotaOf(version1('50000\n')), 1);
  assert.equal(quotaOf(version1('-1\n')), Number.POSITIVE_INFINITY);
});

test('the memory limit is the lowest of the control group and its ancestors', () => {
  const limitOf = (group: string, files: Readonly<Record<string, string>>): number =>
    memoryLimitBytes((path) =>
      path === '/proc/self/cgroup' ? group : (files[path.replace('/sys/fs/cgroup/', '')] ?? ''),
    );
  assert.equal(limitOf('0::/a\n', { 'a/memory.max': 'max\n' }), Number.POSITIVE_INFINITY);
  assert.equal(limitOf('0::/a/b\n', { 'a/memory.max': '1000\n', 'a/b/memory.max': '2000\n' }), 1000);
  assert.equal(limitOf('0::/a/b\n', { 'a/memory.high': '500\n', 'a/b/memory.max': '2000\n' }), 500);
  assert.equal(limitOf('4:memory:/a/b\n0::/\n', { 'memory/a/memory.limit_in_bytes': '700\n' }), 700);
});

test('write buffers shrink from 32 MiB to a minimum of 8 MiB as the memory budget falls below 2 GiB', () => {
  const bufferMb = (budgetMb: number) => {
    const budget = { totalBytes: budgetMb * 2 ** 20, heapBytes: 2 ** 27 };
    return memoryShares({ heapLimitBytes: 2 ** 32, memoryBytes: 2 ** 36, budget }).bufferBytes / 2 ** 20;
  };
  assert.deepEqual([256, 512, 1024, 2048, 16_384].map(bufferMb), [8, 8, 16, 32, 32]);
});

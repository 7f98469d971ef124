import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createLogger, type Host, realEnv } from '../../base/index.ts';
import { describeProcess } from '../../cli/assembly/presets.ts';
import { configSchema, SERVER_COMMANDS, type ServerCommand } from '../../cli/config.ts';
import { memorySettings, withSharedBudget } from '../../cli/memory-settings.ts';

const MB = 2 ** 20;

/** Node limits the heap to half of the memory, and to 4 GiB. */
function machine(memoryMb: number): Host {
  return { ...realEnv.host, memoryBytes: memoryMb * MB, heapLimitBytes: Math.min(4096, memoryMb / 2) * MB };
}

function settle(command: ServerCommand, memoryMb: number, settings: object = {}) {
  const warnings: string[] = [];
  const log = createLogger({ level: 'silent' });
  log.warn = (_: unknown, message?: string) => void warnings.push(message ?? '');
  return {
    ...memorySettings(describeProcess(command, configSchema.parse(settings)), machine(memoryMb), log),
    warnings,
  };
}

const budget = (megabytes: number) => ({ limits: { 'memory-budget-mb': megabytes } });

test('the default memory budget is 80% of the memory, or all of the memory in a small container', () => {
  const budgets = [512, 600, 10_000].map((memoryMb) => settle('start', memoryMb).config.limits['memory-budget-mb']);
  assert.deepEqual(budgets, [512, 512, 8000]);
  assert.deepEqual(settle('start', 512).warnings, []);
  assert.match(settle('start', 256).warnings.join(), /too little memory/);
});

test('the memory assigned to the components of each kind of process fits into its minimum memory budget', () => {
  const smallest = { start: 512, sql: 400, store: 256, columnar: 256, binlog: 192, pd: 128 };
  for (const command of SERVER_COMMANDS) {
    const minMb = smallest[command];
    assert.deepEqual(settle(command, 16_384, budget(minMb)).warnings, [], command);
    assert.throws(() => settle(command, 16_384, budget(minMb - 1)), new RegExp(`needs at least ${minMb} MiB`));
  }
  assert.throws(() => settle('start', 1024, budget(1025)), /more than the 1024 MiB of this machine or container/);
});

test('the memory settings of individual components override the memory budget', () => {
  const parts = {
    limits: { 'memory-budget-mb': 4096, 'statement-memory-mb': 512, 'server-memory-mb': 600 },
    store: { 'range-cache-mb': 85, 'block-cache-mb': 43 },
    helper: { 'memory-mb': 300 },
    columnar: { 'memory-mb': 7 },
  };
  const { config, warnings } = settle('start', 16_384, parts);
  assert.deepEqual([config, warnings], [configSchema.parse(parts), []]);
  const tooLarge = settle('start', 16_384, { ...budget(512), store: { 'range-cache-mb': 2000 } });
  assert.equal(tooLarge.config.store['range-cache-mb'], 2000);
  assert.match(tooLarge.warnings.join(), /do not fit into limits.memory-budget-mb/);
});

test('the processes of a local cluster divide one memory budget among themselves', () => {
  const processes = (['pd', 'store', 'store', 'sql', 'binlog'] as const).map((role) => ({ role, words: [] }));
  const divide = (memoryMb: number, settings: object, warn: (message: string) => void = assert.fail): number[] =>
    withSharedBudget<{ role: ServerCommand; words: readonly string[] }>(
      processes,
      configSchema.parse(settings),
      machine(memoryMb),
      warn,
    ).map(({ words }) => Number(words.at(-1)));
  assert.deepEqual(divide(16_384, budget(4096)), [256, 1024, 1024, 1536, 256]);
  assert.throws(() => divide(16_384, budget(1024)), /these 5 processes needs at least 1232 MiB/);
  const warnings: string[] = [];
  assert.deepEqual(
    divide(1024, {}, (message) => warnings.push(message)),
    [128, 256, 256, 400, 192],
  );
  assert.equal(warnings.length, 1);
});

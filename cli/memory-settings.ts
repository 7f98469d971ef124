/** Turns the configuration into the memory budget of a server process, or into the budgets of a group of them. */

import {
  apportion,
  ConfigError,
  defaultBudgetMb,
  type Host,
  heapBytesFor,
  type Logger,
  MEGABYTE,
  MemoryBudget,
  type MemoryNeeds,
  type MemoryOverrides,
  type MemoryPlan,
  MIN_SERVER_BUDGET_MB,
  memoryShares,
  planMemory,
  YOUNG_GENERATION_BYTES,
} from '../base/index.ts';
import type { PresetName, ProcessDescription, RoleName } from './assembly/description.ts';
import type { Config } from './config.ts';
import { MIN_SQL_THREAD_MB, requiredThreadsOf, reservedForThreadsMb } from './threads/thread-memory.ts';

/** The default budget leaves the rest of the memory to the operating system and its page cache. */
const DEFAULT_MEMORY_FRACTION = 0.8;

export const MIN_STORE_BUDGET_MB = 256;

interface RoleMemory {
  readonly minMb: number;
  /** The role's part of a budget that several processes share. */
  readonly weight: number;
  readonly maxSharedMb?: number;
}

const PRESET_MEMORY: Readonly<Record<PresetName, RoleMemory>> = {
  node: { minMb: MIN_SERVER_BUDGET_MB + 128, weight: 12 },
  start: { minMb: MIN_SERVER_BUDGET_MB, weight: 1 },
  pd: { minMb: 128, weight: 1, maxSharedMb: 512 },
  store: { minMb: MIN_STORE_BUDGET_MB, weight: 4 },
  sql: { minMb: 400, weight: 6 },
  binlog: { minMb: 192, weight: 1, maxSharedMb: 1024 },
  columnar: { minMb: 256, weight: 6 },
};

/** The configuration and the budget with which a process runs. */
export interface MemorySettings {
  /** Has the sizes in effect, in place of the zeros that stand for a share of the budget. */
  readonly config: Config;
  readonly memory: MemoryBudget;
}

function needsOf({ roles, config: { server, helper, columnar } }: ProcessDescription): MemoryNeeds {
  const has = (role: RoleName): boolean => roles.includes(role);
  const hasSql = has('standalone-sql') || has('gateway');
  return {
    hasSql,
    store:
      has('standalone-store') && server.memory ? 'memory' : has('standalone-store') || has('store') ? 'disk' : 'none',
    hasHelpers: hasSql && helper.mode !== 'off',
    hasColumnar: (hasSql || has('columnar')) && columnar.mode === 'on',
  };
}

function overridesOf({ store, limits, helper, columnar }: Config, { hasSql }: MemoryNeeds): MemoryOverrides {
  const statementsBytes = limits['server-memory-mb'] * MEGABYTE;
  // One statement cannot use more than all together.
  const statementBytes = Math.min(limits['statement-memory-mb'] * MEGABYTE, statementsBytes || Infinity);
  return {
    heapMb: hasSql ? Math.ceil(heapBytesFor({ statementsBytes, statementBytes }) / MEGABYTE) : 0,
    rangeCacheMb: store['range-cache-mb'],
    blockCacheMb: store['block-cache-mb'],
    childHeapMb: helper['memory-mb'],
    columnarDataMb: columnar['memory-mb'],
  };
}

/** Throws ConfigError if a configured budget is below `minMb`, or above the memory that exists. */
function budgetMbOf({ limits }: Config, host: Host, subject: string, minMb: number): number {
  const availableMb = Math.floor(host.memoryBytes / MEGABYTE);
  const configuredMb = limits['memory-budget-mb'];
  if (configuredMb === 0) return defaultBudgetMb(availableMb, DEFAULT_MEMORY_FRACTION);
  const refusal = (reason: string): ConfigError =>
    new ConfigError(`limits.memory-budget-mb: ${configuredMb} MiB is ${reason}`);
  if (configuredMb < minMb) throw refusal(`too little; ${subject} needs at least ${minMb} MiB`);
  if (configuredMb > availableMb) throw refusal(`more than the ${availableMb} MiB of this machine or container`);
  return configuredMb;
}

/** Plans the memory of one process. Throws ConfigError for an impossible budget, and warns if it may be exceeded. */
export function memorySettings(description: ProcessDescription, machine: Host, log: Logger): MemorySettings {
  const { preset, config } = description;
  const sqlThreads = requiredThreadsOf(description);
  const minMb = PRESET_MEMORY[preset].minMb + sqlThreads * MIN_SQL_THREAD_MB;
  const flag = sqlThreads > 0 ? ` --cores ${config.server.cores}` : '';
  const subject = preset === 'node' ? `a node${flag && ` with${flag}`}` : `shoal ${preset}${flag}`;
  const budgetMb = budgetMbOf(config, machine, subject, minMb);
  const needs = needsOf(description);
  const heapLimitMb = Math.floor(machine.heapLimitBytes / MEGABYTE);
  const planOf = (ownMb: number): MemoryPlan =>
    planMemory({ budgetMb: ownMb, heapLimitMb }, needs, overridesOf(config, needs));
  const threadsMb = reservedForThreadsMb(description, planOf(budgetMb));
  const own = planOf(budgetMb - threadsMb);
  const plan = { ...own, budgetMb, plannedMb: own.plannedMb + threadsMb };
  if (budgetMb < minMb)
    log.warn({ budgetMb, minMb }, 'this machine or container has too little memory; the process may run out of it');
  else if (plan.plannedMb > budgetMb)
    log.warn(
      { budgetMb, plannedMb: plan.plannedMb },
      'the configured memory sizes do not fit into limits.memory-budget-mb; the process may exceed its budget',
    );
  // Node limits the heap to half of a container, but does not know a configured budget or the limit of a parent control
  // group. Those get the same last defense against what no tracker counts.
  const limitMb = config.limits['memory-budget-mb'] || machine.memoryBytes / MEGABYTE;
  const halfBytes = Math.floor(Math.max(plan.parts.heap, limitMb / 2) * MEGABYTE) + YOUNG_GENERATION_BYTES;
  const heapLimitBytes = Math.min(machine.heapLimitBytes, halfBytes);
  const memory = new MemoryBudget({ ...machine, heapLimitBytes }, plan, { isWholeProcess: true });
  return { config: withPlannedMemorySizes(config, memory), memory };
}

/** Is called on the SQL thread. */
export function sqlThreadMemorySettings(
  config: Config,
  { plan, serverPlan }: Readonly<Record<'plan' | 'serverPlan', MemoryPlan>>,
  host: Host,
): MemorySettings {
  const memory = new MemoryBudget(host, plan, { isWholeProcess: false, serverPlan });
  return { config: withPlannedMemorySizes(config, memory), memory };
}

function withPlannedMemorySizes(config: Config, { plan, host }: MemoryBudget): Config {
  const { store, limits, helper, columnar } = config;
  const shares = memoryShares(host);
  const within = (configuredMb: number, shareBytes: number): number =>
    Math.min(configuredMb || Infinity, Math.floor(shareBytes / MEGABYTE));
  return {
    ...config,
    limits: {
      'memory-budget-mb': plan.budgetMb,
      'statement-memory-mb': within(limits['statement-memory-mb'], shares.statementBytes),
      'server-memory-mb': within(limits['server-memory-mb'], shares.statementsBytes),
    },
    store: { ...store, 'range-cache-mb': plan.rangeCacheMb, 'block-cache-mb': plan.parts.blockCache },
    helper: { ...helper, 'memory-mb': plan.helpers.heapMb || plan.columnarHeapMb },
    columnar: { ...columnar, 'memory-mb': plan.parts.columnarData },
  };
}

/**
 * Divides one budget among the processes of a local cluster, and gives each its part as a flag. Throws ConfigError for
 * an impossible budget. If the default budget is too small, each process gets its minimum and `warn` is called.
 */
export function withSharedBudget<Process extends { readonly role: PresetName; readonly words: readonly string[] }>(
  processes: readonly Process[],
  config: Config,
  host: Host,
  warn: (message: string) => void,
): readonly Process[] {
  const roles = processes.map(({ role }) => PRESET_MEMORY[role]);
  const minMb = roles.reduce((sum, role) => sum + role.minMb, 0);
  const subject = `a group of these ${processes.length} processes`;
  const budgetMb = budgetMbOf(config, host, subject, minMb);
  if (budgetMb < minMb) warn(`${subject} needs ${minMb} MiB of memory, but its budget is only ${budgetMb} MiB`);
  const claims = roles.map(({ weight, minMb: min, maxSharedMb: max = Infinity }) => ({ weight, min, max }));
  const sizes = apportion(budgetMb, claims);
  return processes.map((one, at) => ({ ...one, words: [...one.words, '--memory-budget-mb', String(sizes[at])] }));
}

/** Returns the budget of each of the stores of `count` former local nodes, which is at least a store's minimum. */
export function localStoreBudgetMb(count: number, config: Config, host: Host): number {
  return Math.max(MIN_STORE_BUDGET_MB, Math.floor(budgetMbOf(config, host, 'a store', MIN_STORE_BUDGET_MB) / count));
}

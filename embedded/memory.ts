/** The memory budget of an embedded database, which shares its process with the application. */

import {
  defaultBudgetMb,
  MEGABYTE,
  MemoryBudget,
  MIN_SERVER_BUDGET_MB,
  planMemory,
  realEnv,
  runtime,
} from '../base/index.ts';

/** The default budget leaves the rest of the memory to the application. A browser reports only the page's own limit. */
const DEFAULT_MEMORY_FRACTION = runtime === 'browser' ? 1 : 0.5;

const availableMb = (): number => Math.floor(realEnv.host.memoryBytes / MEGABYTE);

/** Throws TypeError or RangeError unless the value is undefined or a possible budget. */
export function checkMemoryBudget(budgetMb: unknown): void {
  if (budgetMb === undefined) return;
  if (typeof budgetMb !== 'number' || !Number.isInteger(budgetMb))
    throw new TypeError('memoryBudgetMb must be a whole number of MiB');
  if (budgetMb < MIN_SERVER_BUDGET_MB) throw new RangeError(`memoryBudgetMb must be at least ${MIN_SERVER_BUDGET_MB}`);
  if (budgetMb > availableMb())
    throw new RangeError(`memoryBudgetMb is more than the ${availableMb()} MiB of this machine or container`);
}

export function embeddedBudget(configuredMb: number | undefined, store: 'disk' | 'memory'): MemoryBudget {
  const { host } = realEnv;
  const budgetMb = configuredMb ?? defaultBudgetMb(availableMb(), DEFAULT_MEMORY_FRACTION);
  const plan = planMemory(
    { budgetMb, heapLimitMb: Math.floor(host.heapLimitBytes / MEGABYTE) },
    { hasSql: true, store, hasHelpers: false, hasColumnar: runtime !== 'browser' },
  );
  return new MemoryBudget(host, plan, { isWholeProcess: false });
}

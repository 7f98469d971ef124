/** Finds the function calls in a plan that cannot yield, and therefore block the event loop while they run. */

import { functionTraits } from '../../engine/index.ts';
import type { PreparedPlan } from '../planning/binder/prepare-query.ts';

export interface UnslicedCalls {
  /** One of the calls may run for an unbounded time. */
  readonly isEndless: boolean;
  /** The plan has regular expressions, which may run for as long as regexp_time_limit allows. */
  readonly hasPatterns: boolean;
}

const callsCache = new WeakMap<PreparedPlan, UnslicedCalls>();

export function unslicedCalls(prepared: PreparedPlan): UnslicedCalls {
  let calls = callsCache.get(prepared);
  if (calls === undefined) {
    const names = new Set<string>();
    for (const { plan } of [prepared, ...prepared.initial]) addCalls(plan, names);
    const durations = [...names].map((name) => functionTraits(name).duration);
    calls = { isEndless: durations.includes('unbounded'), hasPatterns: durations.includes('pattern') };
    callsCache.set(prepared, calls);
  }
  return calls;
}

/** Properties of plan nodes and expressions that describe tables and types, and contain no calls. */
const WITHOUT_CALLS: ReadonlySet<string> = new Set([
  'table',
  'index',
  'type',
  'columns',
  'dag',
  'definition',
  'working',
  'correlatedCtes',
]);

function addCalls(part: unknown, names: Set<string>): void {
  if (typeof part !== 'object' || part === null || ArrayBuffer.isView(part)) return;
  const node = part as { readonly kind?: unknown; readonly name?: unknown; readonly args?: unknown };
  if (Array.isArray(part)) for (const item of part) addCalls(item, names);
  else if (node.kind === 'call') {
    names.add(String(node.name));
    addCalls(node.args, names);
  } else if (node.kind !== 'constant' && node.kind !== 'parameter' && node.kind !== 'column')
    for (const [name, value] of Object.entries(part)) if (!WITHOUT_CALLS.has(name)) addCalls(value, names);
}

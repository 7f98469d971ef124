/** Finds the function calls in a plan that cannot yield, and therefore block the event loop while they run. */

import { functionTraits } from '../../engine/index.ts';
import type { PreparedPlan } from '../planning/binder/prepare-query.ts';

export interface NonYieldingCalls {
  /** One of the calls may run for an unbounded time. */
  readonly isEndless: boolean;
  /** The plan has regular expressions, which may run for as long as regexp_time_limit allows. */
  readonly hasPatterns: boolean;
}

const nonYieldingCallsCache = new WeakMap<PreparedPlan, NonYieldingCalls>();

export function findNonYieldingCalls(prepared: PreparedPlan): NonYieldingCalls {
  let calls = nonYieldingCallsCache.get(prepared);
  if (calls === undefined) {
    const names = new Set<string>();
    for (const { plan } of [prepared, ...prepared.initial]) collectFunctionNames(plan, names);
    const durations = [...names].map((name) => functionTraits(name).duration);
    calls = { isEndless: durations.includes('unbounded'), hasPatterns: durations.includes('pattern') };
    nonYieldingCallsCache.set(prepared, calls);
  }
  return calls;
}

/** Properties of plan nodes and expressions that describe tables and types, and contain no calls. */
const PROPERTIES_WITHOUT_CALLS: ReadonlySet<string> = new Set([
  'table',
  'index',
  'type',
  'columns',
  'dag',
  'definition',
  'working',
  'correlatedCtes',
]);

function collectFunctionNames(part: unknown, names: Set<string>): void {
  if (typeof part !== 'object' || part === null || ArrayBuffer.isView(part)) return;
  const node = part as { readonly kind?: unknown; readonly name?: unknown; readonly args?: unknown };
  if (Array.isArray(part)) for (const item of part) collectFunctionNames(item, names);
  else if (node.kind === 'call') {
    names.add(String(node.name));
    collectFunctionNames(node.args, names);
  } else if (node.kind !== 'constant' && node.kind !== 'parameter' && node.kind !== 'column')
    for (const name in part) {
      const value = (part as Record<string, unknown>)[name];
      if (typeof value === 'object' && !PROPERTIES_WITHOUT_CALLS.has(name)) collectFunctionNames(value, names);
    }
}

/**
 * Serializes query plans for the child processes that run expensive queries. A plan is serialized once, however often
 * it runs.
 */

import { memoized } from '../../base/index.ts';
import { functionTraits } from '../../engine/index.ts';
import { callsStoredPrograms, type SelectPlan } from '../execution/executor/select-plan.ts';
import type { CteDefinition } from '../planning/plan/logical-plan.ts';
import { type PhysicalPlan, physicalChildren, usesVectorIndex } from '../planning/plan/physical-plan.ts';
import { NotSerializableError, pack } from './packing.ts';
import type { SerializableQuery } from './task.ts';

const serializedQueryCache = new WeakMap<SelectPlan, Buffer | 'stays'>();

/** Returns the serialized plan, or undefined if it can run only in the server. */
export function cachedSerializedQuery(plan: SelectPlan): Buffer | undefined {
  const query = memoized(serializedQueryCache, plan, () => serializeQuery(plan) ?? 'stays');
  return query === 'stays' ? undefined : query;
}

function serializeQuery({ physical, columns, readTables, isAnalyzed }: SelectPlan): Buffer | undefined {
  const { plan, initial, slotCount } = physical;
  const plans = [plan, ...initial.map((subquery) => subquery.plan)];
  if (plans.some((each) => callsStoredPrograms(each) || usesVectorIndex(each))) return undefined;
  const query: SerializableQuery = {
    plan: { plan, initial, slotCount },
    columns,
    readsTables: readTables !== undefined,
    isAnalyzed,
  };
  const definitions = new Map<CteDefinition, CteDefinition>();
  for (const each of plans) collectCteDefinitions(each, definitions);
  try {
    return pack(query, { instead: definitions, refuses: (call) => functionTraits(call).runsOn === 'gateway' });
  } catch (error) {
    if (error instanceof NotSerializableError) return undefined;
    throw error;
  }
}

/** Replaces CTE definitions with stubs. Operators use only their identity, so their logical plans need not be sent. */
function collectCteDefinitions(plan: PhysicalPlan, into: Map<CteDefinition, CteDefinition>): void {
  const add = (definition: CteDefinition): void => {
    if (!into.has(definition)) into.set(definition, { name: definition.name, plan: undefined, references: 0 });
  };
  if (plan.kind === 'cte-scan') add(plan.definition);
  if (plan.kind === 'recursive-cte') add(plan.working);
  if (plan.kind === 'apply') plan.correlatedCtes.forEach(add);
  for (const child of physicalChildren(plan)) collectCteDefinitions(child, into);
}

/** Serializes a part of a plan, whose rows go to other operators instead of the client. */
export function packSubplan(plan: PhysicalPlan, slotCount = 0): Buffer {
  const prepared = { plan, initial: [], slotCount };
  return pack({ plan: prepared, columns: [], readsTables: true, isAnalyzed: false } satisfies SerializableQuery);
}

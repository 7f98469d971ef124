/**
 * The plans of one prepared statement. There can be several, because executions differ in the types and values of their
 * parameters and in the session's settings.
 */

import type { Datum, FieldType } from '../../../engine/index.ts';
import type { BoundParameter } from '../../protocol/mysql/session-port.ts';
import type { SchemaSource } from '../../schema/catalog/versions/plan-schema.ts';
import { LITERAL_USE } from '../../statement/literal-slots.ts';
import type { ExecutablePlan } from '../../statement/statement-context.ts';
import type { StringParameters } from '../../statement/string-parameters.ts';
import { MAX_PLANS_PER_STATEMENT, MAX_VALUE_SPECIFIC_PLANS } from './limits.ts';
import type { PlanSettings } from './plan-settings.ts';

/** Why a statement had to be planned. 'literals' also stands for the types of parameters and for the session's settings. */
export type MissReason = 'new' | 'literals' | 'schema' | 'statistics' | 'selectivity' | 'uncacheable';

/** The lookups of a server's plans, for texts and for prepared statements. */
export class PlanCacheCounts {
  readonly hits = { text: 0, prepared: 0 };
  readonly misses = new Map<MissReason, number>();

  miss(reason: MissReason): void {
    this.misses.set(reason, (this.misses.get(reason) ?? 0) + 1);
  }
}

/** A plan and the conditions for which it is valid. The plans of a statement form a list, newest first. */
export interface CachedPlan {
  readonly plan: ExecutablePlan;
  readonly settings: PlanSettings;
  readonly types: readonly FieldType[];
  readonly stringParameters: StringParameters;
  readonly older: CachedPlan | undefined;
}

/** The execution for which a plan must be valid. */
interface PlanLookupKey extends Pick<CachedPlan, 'settings'> {
  readonly planner: SchemaSource;
  readonly parameters: readonly BoundParameter[];
  readonly values: readonly Datum[];
}

export function findCachedPlan(
  newest: CachedPlan | undefined,
  { planner, settings, parameters, values }: PlanLookupKey,
): ExecutablePlan | MissReason {
  let reason: MissReason = newest === undefined ? 'new' : 'literals';
  let forOtherValues: ExecutablePlan | undefined;
  let count = 0;
  for (let known = newest; known !== undefined; known = known.older) {
    if (known.settings !== settings) continue;
    if (!hasTypes(parameters, known) || !known.stringParameters.holdFor(values)) continue;
    const { plan } = known;
    if (plan.dependencies?.areCurrent(planner) !== true) reason = 'schema';
    else if (plan.fits === undefined || plan.fits(values)) return plan;
    else if (plan.isOutdated?.() === true) reason = 'statistics';
    else {
      reason = 'selectivity';
      forOtherValues ??= plan;
      count++;
    }
  }
  return forOtherValues !== undefined && count >= MAX_VALUE_SPECIFIC_PLANS ? forOtherValues : reason;
}

function hasTypes(parameters: readonly BoundParameter[], { types, plan }: CachedPlan): boolean {
  for (let i = 0; i < parameters.length; i++) {
    const { type } = parameters[i] as BoundParameter;
    const planned = types[i];
    if (type === planned || isSameType(type, planned)) continue;
    if (plan.literalUses[i] !== LITERAL_USE.assigned || !isAssignedAlike(type, planned)) return false;
  }
  return true;
}

function isAssignedAlike(type: FieldType, planned: FieldType | undefined): boolean {
  if (type.class === 'null') return true;
  const hasLength = type.name === 'varchar' || type.name === 'decimal';
  return (
    hasLength && type.name === planned?.name && type.scale === planned.scale && type.collation === planned.collation
  );
}

/** Returns the types for a new plan. An assigned NULL keeps its earlier type, so that one plan comes to serve all rows. */
export function typesToPlanWith(parameters: readonly BoundParameter[], newest: CachedPlan | undefined): FieldType[] {
  return parameters.map(({ type }, i) =>
    type.class === 'null' && newest?.plan.literalUses[i] === LITERAL_USE.assigned ? (newest.types[i] ?? type) : type,
  );
}

/** Most types are interned. Those of decimals and user variables are new objects in every execution. */
function isSameType(left: FieldType, right: FieldType | undefined): boolean {
  if (right === undefined || left.name !== right.name || left.length !== right.length) return false;
  const fields = Object.keys({ ...left, ...right }) as (keyof FieldType)[];
  return fields.every((field) => left[field] === right[field]);
}

export function isStillUsable(plan: ExecutablePlan, planner: SchemaSource): boolean {
  return plan.dependencies?.areCurrent(planner) === true && plan.isOutdated?.() !== true;
}

/** Returns the list with a new plan, and without the plans that can no longer be used. */
export function withPlan(
  newest: CachedPlan | undefined,
  made: Omit<CachedPlan, 'older'>,
  planner: SchemaSource,
): CachedPlan {
  const kept: CachedPlan[] = [];
  for (let known = newest; known !== undefined && kept.length < MAX_PLANS_PER_STATEMENT - 1; known = known.older) {
    if (isStillUsable(known.plan, planner)) kept.push(known);
  }
  return {
    ...made,
    older: kept.reduceRight<CachedPlan | undefined>((older, known) => ({ ...known, older }), undefined),
  };
}

export function countPlans(newest: CachedPlan | undefined): number {
  let count = 0;
  for (let known = newest; known !== undefined; known = known.older) count++;
  return count;
}

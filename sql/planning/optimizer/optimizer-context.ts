/** What optimizer rules need from the binder to create new columns, parameters and expressions. */

import type { Expression, FieldType, ResolveOptions } from '../../../engine/index.ts';
import type { PlanColumn } from '../plan/logical-plan.ts';

export interface RuleSettings {
  readonly disabled: readonly string[];
  /** Whether the plan is verified after each rule. */
  readonly verifies: boolean;
}

export interface OptimizerContext {
  readonly ruleSettings: RuleSettings;
  readonly resolveOptions: ResolveOptions;
  readonly rowIdType: FieldType;
  /** The statement locks what it reads. */
  readonly locksRows: boolean;
  /** Tables that are bound to their columnar replicas may be read from the row store instead. */
  readonly mixesEngines: boolean;
  /** Returns an unused column uid. */
  nextUid(): number;
  /** Returns an unused parameter slot. */
  nextSlot(): number;
  /** Resolves a call of a built-in function or operator. */
  call(name: string, args: readonly Expression[]): Expression;
}

/** Returns a new column for the values of an expression. It is nullable, because an outer join may come above it. */
export function newColumn(value: Expression, context: OptimizerContext): PlanColumn {
  const name = value.kind === 'column' || value.kind === 'call' ? value.name : 'value';
  return { uid: context.nextUid(), type: { ...value.type, nullable: true }, name };
}

/** Returns copies of the columns with unused uids. */
export function freshColumns(columns: readonly PlanColumn[], context: OptimizerContext): PlanColumn[] {
  return columns.map((column) => ({ ...column, uid: context.nextUid() }));
}

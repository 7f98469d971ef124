/** What optimizer rules need from the binder to create new columns, parameters and expressions. */

import type { Expression, FieldType, ResolveOptions } from '../../../engine/index.ts';

export interface RuleSettings {
  readonly disabled: readonly string[];
  /** Whether the plan is verified after each rule. */
  readonly verifies: boolean;
}

export interface OptimizerContext {
  readonly ruleSettings: RuleSettings;
  readonly resolveOptions: ResolveOptions;
  readonly rowIdType: FieldType;
  /** Returns an unused column uid. */
  nextUid(): number;
  /** Returns an unused parameter slot. */
  nextSlot(): number;
  /** Resolves a call of a built-in function or operator. */
  call(name: string, args: readonly Expression[]): Expression;
}

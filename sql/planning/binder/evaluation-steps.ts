/**
 * Turns expressions with subqueries and stored function calls into a sequence of Apply operators that evaluates them
 * from left to right, and only in the branches that are taken.
 *
 * Expression evaluation is synchronous, so a subquery is an Apply below its expression, and the expression reads its
 * result from a column. If the subquery stands in a branch, its Apply gets a *guard*, which is the condition under which
 * that branch is reached. A condition that must not be evaluated twice, and a volatile operand that must be evaluated
 * before a later call, each become a step of their own. `IF(@n := @n + 1, f(a), 0)` becomes:
 *
 *     c = (@n := @n + 1)
 *     r = f(a)             only where c IS TRUE
 *     IF(c, r, 0)
 */

import { flatMap } from '../../../base/index.ts';
import { type CallExpression, coercibilityOf, type Expression } from '../../../engine/index.ts';
import { nodeCount } from '../plan/expansion-limit.ts';
import {
  columnOf,
  integerConstant,
  isVolatile,
  readsAnyColumn,
  rewrite,
  substituteColumns,
  uidsOf,
} from '../plan/expressions.ts';
import type { LogicalPlan, PlanColumn } from '../plan/logical-plan.ts';
import { apply, type PendingApply, pendingApplyOfValue, project } from '../plan/plan-builders.ts';
import { expressionsOf, freeColumnUids, mapApplyMode, mapExpressions } from '../plan/plan-walk.ts';
import type { BindContext } from './bind-context.ts';
import { cannotWarnOrFail, type Effects, needsSequentialEvaluation } from './subquery-effects.ts';

/** The condition under which a branch is reached. It implies the guard of the enclosing branch. */
interface BranchCondition {
  readonly condition: Expression;
  readonly parent: BranchCondition | undefined;
  /** The number of terms in `condition`. */
  readonly terms: number;
}

/** A longer guard is stored in a column, so that a CASE with many branches takes linear time. */
const MAX_GUARD_TERMS = 8;
/** So is a large one that many subqueries would each evaluate. */
const MAX_SHARED_GUARD_NODES = 64;

/** The functions that may skip their second and later arguments. */
const SHORT_CIRCUIT_FUNCTIONS: ReadonlySet<string> = new Set(['if', 'case', 'ifnull', 'coalesce', 'and', 'or', 'elt']);

/** Returns whether the expression reads one of the columns in an argument that may be skipped. */
export function readsInBranch(expression: Expression, uids: ReadonlySet<number>): boolean {
  if (expression.kind !== 'call') return false;
  const skips = SHORT_CIRCUIT_FUNCTIONS.has(expression.name);
  return expression.args.some((arg, i) => (skips && i > 0 ? readsAnyColumn(arg, uids) : readsInBranch(arg, uids)));
}

/** Returns the expressions, and the arguments and comparisons of their subqueries, which can have branches too. */
export function withSubqueryOperands(
  expressions: readonly Expression[],
  applies: readonly PendingApply[],
): Expression[] {
  const operands = flatMap(applies, ({ mode, plan }) => [
    ...(mode.kind === 'quantified' ? [mode.comparison] : []),
    ...(plan.kind === 'stored-call' || plan.kind === 'values' ? expressionsOf(plan) : []),
  ]);
  return [...expressions, ...operands];
}

export function outputColumnIds(applies: Iterable<PendingApply>): Set<number> {
  return uidsOf(flatMap([...applies], ({ output }) => output));
}

export class EvaluationSteps {
  /** The input, with the steps so far on top. */
  plan: LogicalPlan;
  readonly #context: BindContext;
  readonly #effectsBySubquery: ReadonlyMap<PendingApply, Effects>;
  readonly #preservesEvaluationOrder: boolean;
  readonly #subqueriesByColumnId = new Map<number, PendingApply>();
  /** The result columns of all the subqueries, and of those with effects. */
  readonly #subqueryResultColumns: ReadonlySet<number>;
  readonly #effectfulResultColumns: ReadonlySet<number>;
  /** The latest step for each subquery. */
  readonly #latestStepBySubquery = new Map<
    PendingApply,
    { guard: BranchCondition | undefined; output: readonly PlanColumn[] }
  >();

  /**
   * `effects` has the subqueries that still have to be applied to `input`. With `keepsOrder`, none of them may become a
   * join.
   */
  constructor(
    context: BindContext,
    input: LogicalPlan,
    effects: ReadonlyMap<PendingApply, Effects>,
    keepsOrder: boolean,
  ) {
    this.plan = input;
    this.#preservesEvaluationOrder = keepsOrder;
    this.#context = context;
    this.#effectsBySubquery = effects;
    for (const pending of effects.keys())
      for (const { uid } of pending.output) this.#subqueriesByColumnId.set(uid, pending);
    this.#subqueryResultColumns = new Set(this.#subqueriesByColumnId.keys());
    this.#effectfulResultColumns = outputColumnIds(
      [...effects].filter(([, kind]) => needsSequentialEvaluation(kind)).map(([pending]) => pending),
    );
  }

  /** Adds the steps for a list of expressions, and returns what remains to be evaluated after them. */
  add(expressions: readonly Expression[]): Expression[] {
    return this.#addOperandSteps(expressions, undefined);
  }

  /** Adds the subqueries that no expression has used. */
  addUnused(): void {
    for (const pending of this.#effectsBySubquery.keys())
      if (!this.#latestStepBySubquery.has(pending)) this.#addSubqueryStep(pending, undefined);
  }

  #addOperandSteps(operands: readonly Expression[], guard: BranchCondition | undefined): Expression[] {
    const lastCall = operands.findLastIndex((operand) => readsAnyColumn(operand, this.#effectfulResultColumns));
    return operands.map((operand, i) => {
      const rest = this.#addExpressionSteps(operand, guard);
      return i < lastCall && isVolatile(rest) ? this.#materializeExpression(rest, guard) : rest;
    });
  }

  #addExpressionSteps(expression: Expression, guard: BranchCondition | undefined): Expression {
    if (!readsAnyColumn(expression, this.#subqueryResultColumns)) return expression;
    if (expression.kind === 'column')
      return { ...expression, index: this.#subqueryResultColumn(expression.index, guard) };
    const call = expression as CallExpression;
    const args = SHORT_CIRCUIT_FUNCTIONS.has(call.name)
      ? this.#addBranchSteps(call, guard)
      : this.#addOperandSteps(call.args, guard);
    return { ...call, args };
  }

  #addBranchSteps({ name, args }: CallExpression, guard: BranchCondition | undefined): Expression[] {
    const last = args.findLastIndex((arg) => readsAnyColumn(arg, this.#subqueryResultColumns));
    const rest: Expression[] = [];
    // The guard for the case that no earlier argument has decided the result.
    let undecided = guard;
    const test = (operator: string, ...operands: Expression[]): Expression => this.#context.call(operator, operands);
    for (const [i, arg] of args.entries()) {
      const previous = rest.at(-1);
      let own = undecided;
      if (i > 0 && i <= last && previous !== undefined) {
        if (name === 'elt') {
          own = this.#extendGuard(guard, test('=', rest[0] as Expression, integerConstant(i)));
        } else if (name === 'if' || name === 'case') {
          if (i % 2 === 1) own = this.#extendGuard(undecided, test('is true', previous));
          else own = undecided = this.#extendGuard(undecided, test('is not true', rest[i - 2] as Expression));
        } else {
          const goesOn = name === 'and' ? 'is not false' : name === 'or' ? 'is not true' : 'is null';
          own = undecided = this.#extendGuard(undecided, test(goesOn, previous));
        }
      }
      const value = this.#addExpressionSteps(arg, own);
      const isBranchValue = name === 'elt' ? i > 0 : (name === 'if' || name === 'case') && i % 2 === 1;
      rest.push(i < last && !isBranchValue ? this.#makeSafeToReevaluate(value, own) : value);
    }
    return rest;
  }

  #extendGuard(parent: BranchCondition | undefined, term: Expression): BranchCondition {
    const condition = parent === undefined ? term : this.#context.call('and', [parent.condition, term]);
    const terms = (parent?.terms ?? 0) + 1;
    const isLarge = this.#effectsBySubquery.size > MAX_GUARD_TERMS && nodeCount(condition) > MAX_SHARED_GUARD_NODES;
    if (terms <= MAX_GUARD_TERMS && !isLarge) return { condition, parent, terms };
    return { condition: this.#materializeExpression(condition, undefined), parent, terms: 1 };
  }

  /** Returns an equal expression whose repeated evaluation cannot be observed. */
  #makeSafeToReevaluate(expression: Expression, guard: BranchCondition | undefined): Expression {
    return isVolatile(expression) || !cannotWarnOrFail(expression)
      ? this.#materializeExpression(expression, guard)
      : expression;
  }

  /** Adds a step that evaluates the expression, and returns its column. */
  #materializeExpression(expression: Expression, guard: BranchCondition | undefined): Expression {
    const step = pendingApplyOfValue(expression, () => this.#context.nextUid());
    this.#addInPlaceApply(step, guard, isVolatile(expression) ? 'ordered' : 'may fail');
    const { type } = expression;
    return { ...columnOf(step.output[0] as PlanColumn), type, coercibility: coercibilityOf(expression) };
  }

  /** Returns the column that holds a subquery's result wherever `guard` is true. */
  #subqueryResultColumn(uid: number, guard: BranchCondition | undefined): number {
    const pending = this.#subqueriesByColumnId.get(uid) as PendingApply;
    const known = this.#latestStepBySubquery.get(pending);
    const output =
      known !== undefined && implies(guard, known.guard) ? known.output : this.#addSubqueryStep(pending, guard);
    return (output[pending.output.findIndex((column) => column.uid === uid)] as PlanColumn).uid;
  }

  #addSubqueryStep(pending: PendingApply, guard: BranchCondition | undefined): readonly PlanColumn[] {
    const effects = this.#effectsBySubquery.get(pending) as Effects;
    const mode = mapApplyMode(pending.mode, (comparison) => this.#addComparisonSteps(comparison, pending.plan, guard));
    let plan = this.#addInputSteps(pending.plan, guard);
    let { output } = pending;
    if (this.#latestStepBySubquery.has(pending)) {
      // An alias is used in two unrelated branches, so its subquery runs in both.
      output = output.map((column) => ({ ...column, uid: this.#context.nextUid() }));
      if (mode.kind === 'join') plan = project(plan, output, plan.columns.map(columnOf));
    }
    // A predicate that is always needed may still become a semi join, as it does in MySQL.
    const isPredicate = mode.kind === 'exists' || mode.kind === 'quantified';
    const isMovable = effects === 'may fail' || (effects === 'side effects' && isPredicate);
    const isFree = !this.#preservesEvaluationOrder && (effects === 'none' || (guard === undefined && isMovable));
    if (isFree) this.plan = apply(this.plan, plan, mode, output);
    else this.#addInPlaceApply({ mode, plan, output }, guard, effects);
    this.#latestStepBySubquery.set(pending, { guard, output });
    return output;
  }

  /** Adds the steps for the left operands of IN, ANY or ALL. */
  #addComparisonSteps(comparison: Expression, subquery: LogicalPlan, guard: BranchCondition | undefined): Expression {
    const inner = uidsOf(subquery.columns);
    return rewrite(comparison, (node) => {
      if (readsAnyColumn(node, inner)) return undefined;
      const operand = this.#addExpressionSteps(node, guard);
      return guard === undefined ? operand : this.#makeSafeToReevaluate(operand, guard);
    });
  }

  /** Adds the steps for the arguments of a call, or for the aliases that a subquery references. */
  #addInputSteps(plan: LogicalPlan, guard: BranchCondition | undefined): LogicalPlan {
    if (plan.kind === 'stored-call') return { ...plan, args: this.#addOperandSteps(plan.args, guard) };
    if (plan.kind === 'values') return { ...plan, rows: plan.rows.map((row) => this.#addOperandSteps(row, guard)) };
    const moved = new Map<number, Expression>();
    for (const uid of freeColumnUids(plan)) {
      const column = this.#subqueriesByColumnId.get(uid)?.output.find((candidate) => candidate.uid === uid);
      const result = column === undefined ? uid : this.#subqueryResultColumn(uid, guard);
      if (column !== undefined && result !== uid) moved.set(uid, columnOf({ ...column, uid: result }));
    }
    return moved.size === 0 ? plan : mapExpressions(plan, (expression) => substituteColumns(expression, moved));
  }

  #addInPlaceApply({ mode, plan, output }: PendingApply, guard: BranchCondition | undefined, effects: Effects): void {
    const placement = {
      guard: guard?.condition,
      isSequential: needsSequentialEvaluation(effects),
      isRepeated: effects === 'ordered',
    };
    this.plan = apply(this.plan, plan, { kind: 'in-place', result: mode, ...placement }, output);
  }
}

function implies(guard: BranchCondition | undefined, other: BranchCondition | undefined): boolean {
  for (let one = guard; one !== undefined; one = one.parent) if (one === other) return true;
  return other === undefined;
}

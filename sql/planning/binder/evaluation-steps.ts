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

import { type CallExpression, coercibilityOf, type Expression } from '../../../engine/index.ts';
import {
  columnOf,
  integerConstant,
  isVolatile,
  rewrite,
  substituteColumns,
  touches,
  uidsOf,
} from '../plan/expressions.ts';
import type { LogicalPlan, PlanColumn } from '../plan/logical-plan.ts';
import { apply, type PendingApply, project, valueStep } from '../plan/plan-builders.ts';
import { expressionsOf, freeUids, mapExpressions, mapMode } from '../plan/plan-walk.ts';
import type { BindContext } from './bind-context.ts';
import { cannotWarnOrFail, type Effects, isSequential } from './subquery-effects.ts';

/** The condition under which a branch is reached. It implies the guard of the enclosing branch. */
interface Guard {
  readonly condition: Expression;
  readonly parent: Guard | undefined;
  /** The number of terms in `condition`. */
  readonly terms: number;
}

/** A longer guard is stored in a column, so that a CASE with many branches takes linear time. */
const MAX_GUARD_TERMS = 8;

/** The functions that may skip their second and later arguments. */
const CONDITIONAL: ReadonlySet<string> = new Set(['if', 'case', 'ifnull', 'coalesce', 'and', 'or', 'elt']);

/** Returns whether the expression reads one of the columns in an argument that may be skipped. */
export function readsInBranch(expression: Expression, uids: ReadonlySet<number>): boolean {
  if (expression.kind !== 'call') return false;
  const skips = CONDITIONAL.has(expression.name);
  return expression.args.some((arg, i) => (skips && i > 0 ? touches(arg, uids) : readsInBranch(arg, uids)));
}

/** Returns the expressions, and the arguments and comparisons of their subqueries, which can have branches too. */
export function withOperands(expressions: readonly Expression[], applies: readonly PendingApply[]): Expression[] {
  const operands = applies.flatMap(({ mode, plan }) => [
    ...(mode.kind === 'quantified' ? [mode.comparison] : []),
    ...(plan.kind === 'stored-call' || plan.kind === 'values' ? expressionsOf(plan) : []),
  ]);
  return [...expressions, ...operands];
}

export function outputUids(applies: Iterable<PendingApply>): Set<number> {
  return uidsOf([...applies].flatMap(({ output }) => output));
}

export class EvaluationSteps {
  /** The input, with the steps so far on top. */
  plan: LogicalPlan;
  readonly #context: BindContext;
  readonly #effects: ReadonlyMap<PendingApply, Effects>;
  readonly #keepsOrder: boolean;
  readonly #byUid = new Map<number, PendingApply>();
  /** The result columns of all the subqueries, and of those with effects. */
  readonly #results: ReadonlySet<number>;
  readonly #effectResults: ReadonlySet<number>;
  /** The latest step for each subquery. */
  readonly #added = new Map<PendingApply, { guard: Guard | undefined; output: readonly PlanColumn[] }>();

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
    this.#keepsOrder = keepsOrder;
    this.#context = context;
    this.#effects = effects;
    for (const pending of effects.keys()) for (const { uid } of pending.output) this.#byUid.set(uid, pending);
    this.#results = new Set(this.#byUid.keys());
    this.#effectResults = outputUids([...effects].filter(([, kind]) => isSequential(kind)).map(([pending]) => pending));
  }

  /** Adds the steps for a list of expressions, and returns what remains to be evaluated after them. */
  add(expressions: readonly Expression[]): Expression[] {
    return this.#operands(expressions, undefined);
  }

  /** Adds the subqueries that no expression has used. */
  addUnused(): void {
    for (const pending of this.#effects.keys()) if (!this.#added.has(pending)) this.#subquery(pending, undefined);
  }

  #operands(operands: readonly Expression[], guard: Guard | undefined): Expression[] {
    const lastCall = operands.findLastIndex((operand) => touches(operand, this.#effectResults));
    return operands.map((operand, i) => {
      const rest = this.#expression(operand, guard);
      return i < lastCall && isVolatile(rest) ? this.#stored(rest, guard) : rest;
    });
  }

  #expression(expression: Expression, guard: Guard | undefined): Expression {
    if (!touches(expression, this.#results)) return expression;
    if (expression.kind === 'column') return { ...expression, index: this.#result(expression.index, guard) };
    const call = expression as CallExpression;
    const args = CONDITIONAL.has(call.name) ? this.#branches(call, guard) : this.#operands(call.args, guard);
    return { ...call, args };
  }

  #branches({ name, args }: CallExpression, guard: Guard | undefined): Expression[] {
    const last = args.findLastIndex((arg) => touches(arg, this.#results));
    const rest: Expression[] = [];
    // The guard for the case that no earlier argument has decided the result.
    let undecided = guard;
    const test = (operator: string, ...operands: Expression[]): Expression => this.#context.call(operator, operands);
    for (const [i, arg] of args.entries()) {
      const previous = rest.at(-1);
      let own = undecided;
      if (i > 0 && i <= last && previous !== undefined) {
        if (name === 'elt') {
          own = this.#within(guard, test('=', rest[0] as Expression, integerConstant(i)));
        } else if (name === 'if' || name === 'case') {
          if (i % 2 === 1) own = this.#within(undecided, test('is true', previous));
          else own = undecided = this.#within(undecided, test('is not true', rest[i - 2] as Expression));
        } else {
          const goesOn = name === 'and' ? 'is not false' : name === 'or' ? 'is not true' : 'is null';
          own = undecided = this.#within(undecided, test(goesOn, previous));
        }
      }
      const value = this.#expression(arg, own);
      const isBranchValue = name === 'elt' ? i > 0 : (name === 'if' || name === 'case') && i % 2 === 1;
      rest.push(i < last && !isBranchValue ? this.#repeatable(value, own) : value);
    }
    return rest;
  }

  #within(parent: Guard | undefined, term: Expression): Guard {
    if (parent === undefined) return { condition: term, parent, terms: 1 };
    const condition = this.#context.call('and', [parent.condition, term]);
    if (parent.terms < MAX_GUARD_TERMS) return { condition, parent, terms: parent.terms + 1 };
    return { condition: this.#stored(condition, undefined), parent, terms: 1 };
  }

  /** Returns an equal expression whose repeated evaluation cannot be observed. */
  #repeatable(expression: Expression, guard: Guard | undefined): Expression {
    return isVolatile(expression) || !cannotWarnOrFail(expression) ? this.#stored(expression, guard) : expression;
  }

  /** Adds a step that evaluates the expression, and returns its column. */
  #stored(expression: Expression, guard: Guard | undefined): Expression {
    const step = valueStep(expression, () => this.#context.nextUid());
    this.#inPlace(step, guard, isVolatile(expression) ? 'ordered' : 'may fail');
    const { type } = expression;
    return { ...columnOf(step.output[0] as PlanColumn), type, coercibility: coercibilityOf(expression) };
  }

  /** Returns the column that holds a subquery's result wherever `guard` is true. */
  #result(uid: number, guard: Guard | undefined): number {
    const pending = this.#byUid.get(uid) as PendingApply;
    const known = this.#added.get(pending);
    const output = known !== undefined && implies(guard, known.guard) ? known.output : this.#subquery(pending, guard);
    return (output[pending.output.findIndex((column) => column.uid === uid)] as PlanColumn).uid;
  }

  #subquery(pending: PendingApply, guard: Guard | undefined): readonly PlanColumn[] {
    const effects = this.#effects.get(pending) as Effects;
    const mode = mapMode(pending.mode, (comparison) => this.#comparison(comparison, pending.plan, guard));
    let plan = this.#inputs(pending.plan, guard);
    let { output } = pending;
    if (this.#added.has(pending)) {
      // An alias is used in two unrelated branches, so its subquery runs in both.
      output = output.map((column) => ({ ...column, uid: this.#context.nextUid() }));
      if (mode.kind === 'join') plan = project(plan, output, plan.columns.map(columnOf));
    }
    // A predicate that is always needed may still become a semi join, as it does in MySQL.
    const isPredicate = mode.kind === 'exists' || mode.kind === 'quantified';
    const isMovable = effects === 'may fail' || (effects === 'side effects' && isPredicate);
    const isFree = !this.#keepsOrder && (effects === 'none' || (guard === undefined && isMovable));
    if (isFree) this.plan = apply(this.plan, plan, mode, output);
    else this.#inPlace({ mode, plan, output }, guard, effects);
    this.#added.set(pending, { guard, output });
    return output;
  }

  /** Adds the steps for the left operands of IN, ANY or ALL. */
  #comparison(comparison: Expression, subquery: LogicalPlan, guard: Guard | undefined): Expression {
    const inner = uidsOf(subquery.columns);
    return rewrite(comparison, (node) => {
      if (touches(node, inner)) return undefined;
      const operand = this.#expression(node, guard);
      return guard === undefined ? operand : this.#repeatable(operand, guard);
    });
  }

  /** Adds the steps for the arguments of a call, or for the aliases that a subquery references. */
  #inputs(plan: LogicalPlan, guard: Guard | undefined): LogicalPlan {
    if (plan.kind === 'stored-call') return { ...plan, args: this.#operands(plan.args, guard) };
    if (plan.kind === 'values') return { ...plan, rows: plan.rows.map((row) => this.#operands(row, guard)) };
    const moved = new Map<number, Expression>();
    for (const uid of freeUids(plan)) {
      const column = this.#byUid.get(uid)?.output.find((candidate) => candidate.uid === uid);
      const result = column === undefined ? uid : this.#result(uid, guard);
      if (column !== undefined && result !== uid) moved.set(uid, columnOf({ ...column, uid: result }));
    }
    return moved.size === 0 ? plan : mapExpressions(plan, (expression) => substituteColumns(expression, moved));
  }

  #inPlace({ mode, plan, output }: PendingApply, guard: Guard | undefined, effects: Effects): void {
    const placement = {
      guard: guard?.condition,
      isSequential: isSequential(effects),
      isRepeated: effects === 'ordered',
    };
    this.plan = apply(this.plan, plan, { kind: 'in-place', result: mode, ...placement }, output);
  }
}

function implies(guard: Guard | undefined, other: Guard | undefined): boolean {
  for (let one = guard; one !== undefined; one = one.parent) if (one === other) return true;
  return other === undefined;
}

/**
 * An expression in a stored program. A simple one is bound to the types of the program's variables and compiled, and
 * stays cached while the relevant settings are unchanged. One with subqueries or functions that may wait runs as a
 * separate SELECT.
 */

import type { ValueOrPromise } from '../../../base/index.ts';
import {
  compileExpression,
  compilePredicate,
  type Datum,
  type Expression,
  type FieldType,
  functionTraits,
  sqlErrors,
  type TypedValue,
} from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { queryOf, treeNodes } from '../../../parser/index.ts';
import { ExpressionBinder } from '../../planning/binder/bind-expression.ts';
import { newBlock } from '../../planning/binder/block.ts';
import { newBindContext } from '../../planning/binder/prepare-query.ts';
import { FromScope } from '../../planning/binder/scope.ts';
import { isStoredCall } from '../../planning/binder/stored-calls.ts';
import type { ProgramCallFrame } from './activation.ts';
import type { BodySql, ProgramHost } from './program-host.ts';
import { type Names, slotName, type Variable, withPlaceholders, withSlots } from './variable-names.ts';

const QUERY_NODE_KINDS: ReadonlySet<string> = new Set([
  'subquery',
  'exists',
  'in-subquery',
  'quantified',
  'aggregate',
  'window-function',
]);

interface Dependencies {
  needsQuery: boolean;
  readsSystemVariables: boolean;
  readonly userVariables: string[];
}

function dependenciesOf(tree: unknown): Dependencies {
  const found: Dependencies = { needsQuery: false, readsSystemVariables: false, userVariables: [] };
  for (const node of treeNodes(tree)) {
    const kind = String(node.kind);
    if (QUERY_NODE_KINDS.has(kind)) found.needsQuery = true;
    if (kind === 'system-variable') found.readsSystemVariables = true;
    if (kind === 'user-variable') found.userVariables.push((node as ast.UserVariable).name);
    if (kind === 'call') {
      const call = node as ast.FunctionCall;
      if (isStoredCall(call) || functionTraits(call.name).waits) found.needsQuery = true;
    }
  }
  return found;
}

type RowFunction = ReturnType<typeof compileExpression>['evaluateRow'];

/** A compiled expression, valid for the settings and types that it was bound with. */
export interface BoundExpression {
  readonly type: FieldType;
  readonly value: RowFunction;
  readonly expression: Expression;
  /** Tests whether the value is true, rather than false or NULL. It is compiled on first use. */
  test?: ReturnType<typeof compilePredicate>['test'];
}

export class BodyExpression {
  readonly #node: ast.Expression;
  readonly #variables: readonly Variable[];
  readonly #untypedVariables: readonly Variable[];
  readonly #userVariables: readonly string[];
  readonly #readsSystemVariables: boolean;
  readonly #query: BodySql | undefined;
  readonly #isStrict: boolean;
  #boundExpression: BoundExpression | undefined;
  #settingsAtBind: object | undefined;
  /** The types of the untyped and user variables at the time of binding. */
  #typesAtBind: readonly FieldType[] = [];

  /** `isStrict` applies strict conversion, as is needed for a value that is assigned to a variable. */
  constructor(node: ast.Expression, source: Buffer, names: Names, isStrict = false) {
    this.#isStrict = isStrict;
    const found = dependenciesOf(node);
    const { tree, variables } = found.needsQuery ? withPlaceholders(node, names) : withSlots(node, names);
    this.#node = tree;
    this.#variables = variables;
    this.#untypedVariables = variables.filter(({ isUntyped }) => isUntyped === true);
    this.#userVariables = found.userVariables;
    this.#readsSystemVariables = found.readsSystemVariables;
    this.#query = found.needsQuery
      ? { statement: queryOf([tree], tree), source, parameterCount: variables.length, isStrict, isExpression: true }
      : undefined;
  }

  /** Returns the compiled expression, or undefined if it must be run with `query`. Throws SqlError. */
  bound({ host, types }: ProgramCallFrame): BoundExpression | undefined {
    if (this.#query !== undefined) return undefined;
    const { settings } = host;
    if (this.#boundExpression !== undefined && this.#settingsAtBind === settings && this.#isBindingValid(host, types))
      return this.#boundExpression;
    this.#typesAtBind = this.#currentVariableTypes(host, types);
    this.#settingsAtBind = settings;
    this.#boundExpression = this.#bind(host, types);
    return this.#boundExpression;
  }

  #isBindingValid(host: ProgramHost, types: readonly FieldType[]): boolean {
    if (this.#readsSystemVariables) return false;
    if (this.#userVariables.length === 0 && this.#untypedVariables.length === 0) return true;
    return this.#currentVariableTypes(host, types).every((type, i) => type === this.#typesAtBind[i]);
  }

  #currentVariableTypes({ evaluation }: ProgramHost, types: readonly FieldType[]): readonly FieldType[] {
    return [
      ...this.#untypedVariables.map(({ slot, type }) => types[slot] ?? type),
      ...this.#userVariables.map((name) => evaluation.session.userVariable(name).type),
    ];
  }

  #bind(host: ProgramHost, types: readonly FieldType[]): BoundExpression {
    const scope = FromScope.ofComputed(
      this.#variables.map((variable) => ({
        uid: variable.slot,
        type: variable.isUntyped === true ? (types[variable.slot] ?? variable.type) : variable.type,
        name: slotName(variable),
      })),
    );
    const context = newBindContext({ ...host.environment(), parameterTypes: [] });
    const block = newBlock(undefined, undefined, scope);
    const binder = new ExpressionBinder({ context, block, clause: 'field list', applies: [], literals: 'constant' });
    const expression = binder.bind(this.#node);
    const { type, evaluateRow } = compileExpression(expression);
    return { type, value: evaluateRow, expression };
  }

  async query(run: ProgramCallFrame): Promise<TypedValue> {
    const query = this.#query as BodySql;
    const { rowCount } = run.host;
    const { columns, rows } = await run.host.query(query, run.valuesOf(this.#variables), 1);
    // Evaluating an expression must not change ROW_COUNT().
    run.host.rowCount = rowCount;
    const type = columns[0]?.type;
    if (type === undefined || columns.length !== 1) throw sqlErrors.operandColumns(1);
    return { type, value: rows[0]?.[0] ?? null };
  }

  valueOf(bound: BoundExpression, { values, host }: ProgramCallFrame): Datum {
    return bound.value(values, this.#isStrict ? host.evaluation : host.lenient) ?? null;
  }

  evaluate(run: ProgramCallFrame): ValueOrPromise<TypedValue> {
    const bound = this.bound(run);
    if (bound === undefined) return this.query(run);
    return { type: bound.type, value: this.valueOf(bound, run) };
  }
}

/** A `BodyExpression` that is used as a condition. */
export class BodyCondition {
  readonly #expression: BodyExpression;

  constructor(node: ast.Expression, source: Buffer, names: Names) {
    const { start, end } = node;
    const isTrue: ast.Expression = { kind: 'is', operand: node, test: 'true', negated: false, start, end };
    this.#expression = new BodyExpression(dependenciesOf(node).needsQuery ? isTrue : node, source, names);
  }

  /** Returns false for NULL as well. */
  test(run: ProgramCallFrame): ValueOrPromise<boolean> {
    const bound = this.#expression.bound(run);
    if (bound === undefined) return this.#expression.query(run).then(({ value }) => value === 1);
    bound.test ??= compilePredicate(bound.expression).test;
    return bound.test(run.values, run.host.conditions);
  }
}

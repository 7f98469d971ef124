/**
 * Binds calls of stored functions and LOAD_FILE(). Expression evaluation is synchronous, but a stored function may run
 * statements that wait, so a call is planned like a subquery. It runs where it stands in its expression and
 * passes its result in a column. A DETERMINISTIC function of constants runs once per statement instead if that cannot be
 * observed, or if it is part of a condition, where MySQL also takes it for a constant.
 */

import {
  type CallExpression,
  defaultCollation,
  type Expression,
  type FieldType,
  findCollation,
  functionTraits,
  isPure,
  isTextual,
  sqlErrors,
} from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { KEYWORD_FUNCTIONS } from '../../../parser/index.ts';
import { routinePrivilege } from '../../schema/privilege/program-privileges.ts';
import { givenOrCurrentDatabase } from '../../statement/default-database.ts';
import type { ProgramInfo } from '../../statement/program-info.ts';
import { columnOf, columnUids, sameExpressions } from '../plan/expressions.ts';
import type { AsyncSqlFunction, PlanColumn, StoredFunctionCall } from '../plan/logical-plan.ts';
import type { BindContext } from './bind-context.ts';
import type { ExpressionBinder } from './bind-expression.ts';
import { columnType } from './column-type.ts';
import { parsedProgram } from './parsed-program.ts';
import { type FunctionEffects, functionEffects } from './stored-calls.ts';
import { variableOf } from './subquery-effects.ts';

/**
 * Resolves a type declared in a stored program. Strings default to the database collation at the time the program was
 * created.
 */
export function declaredType(
  name: string,
  type: ast.DataType,
  { databaseCollation }: Pick<ProgramInfo, 'databaseCollation'>,
): FieldType {
  const collation = findCollation(databaseCollation) ?? defaultCollation;
  return { ...columnType(name, type, { collation }), nullable: true };
}

function returnedType(program: ProgramInfo): FieldType {
  const { definition } = parsedProgram(program).statement;
  if (definition.kind !== 'routine' || definition.returns === undefined)
    throw new Error('stored function has no RETURNS clause');
  return declaredType(program.name, definition.returns, program);
}

/** Throws 1046, 1305 and 1318. */
export function bindStoredCall(binder: ExpressionBinder, node: ast.FunctionCall): Expression {
  const { context } = binder;
  const { catalog, currentDatabase, needs } = context.environment;
  const database = givenOrCurrentDatabase(node.schema, currentDatabase);
  const name = `${database}.${node.name}`;
  const program = catalog.program('function', database, node.name);
  needs.push(routinePrivilege({ type: 'function', database, name: node.name }, 'EXECUTE', program));
  if (program === undefined) {
    const isKeyword = KEYWORD_FUNCTIONS.has(node.name.toUpperCase());
    throw isKeyword ? sqlErrors.funcInexistentNameCollision(name) : sqlErrors.spDoesNotExist('FUNCTION', name);
  }
  const { definition } = parsedProgram(program).statement;
  const expected = definition.kind === 'routine' ? definition.parameters.length : 0;
  if (node.args.length !== expected) {
    throw sqlErrors.spWrongNoOfArgs('FUNCTION', name, expected, node.args.length);
  }
  const args = binder.with({ literals: 'constant' }).bindAll(node.args);
  const effects = functionEffects(program, catalog);
  context.hasStoredCalls = true;
  return bindCallResult(binder, program, {
    name: node.name,
    args,
    type: returnedType(program),
    isForEachRow: program.routine?.isDeterministic !== true || !canPreEvaluate(binder, effects),
    hasEffects: effects.hasEffects,
  });
}

function canPreEvaluate(binder: ExpressionBinder, { hasEffects, signals, readsTables }: FunctionEffects): boolean {
  if (!binder.mayBeSkipped) return true;
  // Outside a condition, a function that reads tables must see the rows that the statement has written.
  return !hasEffects && !signals && (binder.isCondition || !readsTables);
}

/** Returns whether an argument has the same value throughout the statement. */
function isStatementConstant(context: BindContext, argument: Expression): boolean {
  if (argument.kind !== 'call') return argument.kind !== 'column';
  const variable = variableOf(argument);
  if (variable !== undefined) return !context.assignsVariable(variable);
  return (
    functionTraits(argument.name).volatility !== 'volatile' &&
    argument.args.every((arg) => isStatementConstant(context, arg))
  );
}

/**
 * Binds LOAD_FILE(name). Where no Apply operator is available, as in the rows of an INSERT, a call with varying
 * arguments stays in the expression and suspends the statement.
 */
export function bindLoadFile(binder: ExpressionBinder, node: ast.FunctionCall): Expression {
  const call = binder.call(node.name, binder.with({ literals: 'constant' }).bindAll(node.args));
  if (call.kind !== 'call') return call;
  const { name, args, type } = call;
  const isSteady = args.every((arg) => isPure(arg) && columnUids(arg).size === 0);
  if (binder.options.callsOnce && !isSteady) return call;
  return bindCallResult(binder, 'load_file', { name, args, type, isForEachRow: false, hasEffects: false });
}

interface BoundCall extends Pick<CallExpression, 'name' | 'args' | 'type'> {
  /** The function is called for each row even if its arguments are constant. */
  readonly isForEachRow: boolean;
  readonly hasEffects: boolean;
}

function bindCallResult(binder: ExpressionBinder, program: AsyncSqlFunction, call: BoundCall): Expression {
  const { context } = binder;
  const { name, args, type, isForEachRow, hasEffects } = call;
  // GROUP BY and ORDER BY reuse a call that they repeat from the select list.
  const reusable = binder.clause === 'group statement' || binder.clause === 'order clause' ? binder.block.calls : [];
  const selected = reusable.find((other) => other.call.program === program && sameExpressions(other.call.args, args));
  if (selected !== undefined) return resultOf(context, selected.column);
  const answer: PlanColumn = { uid: context.nextUid(), type, name };
  const plan: StoredFunctionCall = { kind: 'stored-call', columns: [answer], program, hasEffects, args };
  if (!isForEachRow && args.every((arg) => isStatementConstant(context, arg))) {
    const slot = context.nextSlot();
    const defersErrors = binder.mayBeSkipped;
    context.initialSubqueries.push({ slot, mode: 'scalar', plan, defersErrors });
    return { kind: 'parameter', index: slot, type, origin: 'subquery', mayFail: defersErrors };
  }
  const output: PlanColumn = { ...answer, uid: context.nextUid() };
  binder.options.applies.push({ mode: { kind: 'scalar' }, plan, output: [output] });
  if (binder.clause === 'field list') binder.block.calls.push({ call: plan, column: output });
  return resultOf(context, output);
}

/** As in MySQL, the result of a function has the coercibility of a literal. */
function resultOf(context: BindContext, column: PlanColumn): Expression {
  if (!isTextual(column.type.class)) return columnOf(column);
  context.strings.functionResults.add(column.uid);
  return { ...columnOf(column), coercibility: 4 };
}

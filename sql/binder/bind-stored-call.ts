/**
 * Binds calls of stored functions and LOAD_FILE(). Expression evaluation is synchronous, but a stored function may run
 * statements that wait, so a call is planned like a subquery. It runs once per row and passes its result in a column,
 * or once per statement if the function is DETERMINISTIC and its arguments are constant.
 */

import {
  defaultCollation,
  type Expression,
  type FieldType,
  findCollation,
  isPure,
  sqlErrors,
} from '../../engine/index.ts';
import type * as ast from '../../parser/index.ts';
import { KEYWORD_FUNCTIONS } from '../../parser/index.ts';
import { columnOf, columnUids, sameExpression } from '../plan/expressions.ts';
import type { PlanColumn, StoredCall, WaitingFunction } from '../plan/logical-plan.ts';
import { routinePrivilege } from '../privilege/program-privileges.ts';
import type { ProgramInfo } from '../statement/program-info.ts';
import type { ExpressionBinder } from './bind-expression.ts';
import { columnType } from './column-type.ts';
import { parsedProgram } from './parsed-program.ts';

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
  return { ...columnType(name, type, { collation, byLanguage: true }), nullable: true };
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
  const database = node.schema?.name ?? currentDatabase;
  if (database === null) throw sqlErrors.noDb();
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
  const args = binder.with({ fixLiterals: true }).bindAll(node.args);
  return bindAnswer(binder, program, {
    name: node.name,
    args,
    type: returnedType(program),
    isForEachRow: program.routine?.isDeterministic !== true && !binder.callsOnce,
  });
}

/**
 * Binds LOAD_FILE(name). Where no Apply operator is available, as in the rows of an INSERT, a call with varying
 * arguments stays in the expression and suspends the statement.
 */
export function bindLoadFile(binder: ExpressionBinder, node: ast.FunctionCall): Expression {
  const call = binder.call(node.name, binder.with({ fixLiterals: true }).bindAll(node.args));
  if (call.kind !== 'call') return call;
  const { name, args, type } = call;
  const isSteady = args.every((arg) => isPure(arg) && columnUids(arg).size === 0);
  if (binder.callsOnce && !isSteady) return call;
  return bindAnswer(binder, 'load_file', { name, args, type, isForEachRow: false });
}

interface BoundCall {
  readonly name: string;
  readonly args: readonly Expression[];
  readonly type: FieldType;
  /** The function is called for each row even if its arguments are constant. */
  readonly isForEachRow: boolean;
}

function bindAnswer(binder: ExpressionBinder, program: WaitingFunction, call: BoundCall): Expression {
  const { context } = binder;
  const { name, args, type, isForEachRow } = call;
  const selected = selectedCall(binder, program, args);
  if (selected !== undefined) return selected;
  const answer: PlanColumn = { uid: context.nextUid(), type, name };
  const plan: StoredCall = { kind: 'stored-call', columns: [answer], program, args };
  if (!isForEachRow && args.every((arg) => columnUids(arg).size === 0)) {
    const slot = context.nextSlot();
    context.initialSubqueries.push({ slot, mode: 'scalar', plan });
    return { kind: 'parameter', index: slot, type, origin: 'subquery' };
  }
  const output: PlanColumn = { ...answer, uid: context.nextUid() };
  binder.applies.push({ mode: { kind: 'scalar' }, plan, output: [output] });
  if (binder.clause === 'field list') binder.block.calls.push({ call: plan, column: output });
  return columnOf(output);
}

/** Reuses a call from the select list if GROUP BY or ORDER BY repeats it. */
function selectedCall(
  { block, clause }: ExpressionBinder,
  program: WaitingFunction,
  args: readonly Expression[],
): Expression | undefined {
  if (clause !== 'group statement' && clause !== 'order clause') return undefined;
  const found = block.calls.find(
    ({ call }) => call.program === program && call.args.every((arg, i) => sameExpression(arg, args[i] as Expression)),
  );
  return found && columnOf(found.column);
}

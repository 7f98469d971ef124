/**
 * Compiles the SQL statements in a stored program, which may reference its variables. SET, DO, CALL, SELECT … INTO and
 * the diagnostics statements get special handling.
 */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import { type FieldType, sqlErrors, type TypedValue } from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { plainColumn } from '../../../parser/index.ts';
import type { Instruction, ProgramCallFrame } from './activation.ts';
import { variableAssigner } from './assigner.ts';
import type { BodyCompiler } from './body-compiler.ts';
import { checkLimitClauseVariables, checkStatementAllowed } from './body-rules.ts';
import { compileDiagnostics, compileSignal } from './diagnostics-statements.ts';
import type { BodySql, CallArgument } from './program-host.ts';
import { variableOf, withPlaceholders } from './variable-names.ts';

export function compileSql(compiler: BodyCompiler, statement: ast.Statement): void {
  checkStatementAllowed(compiler.context.type, statement);
  checkLimitClauseVariables(compiler.names, statement);
  switch (statement.kind) {
    case 'set':
      for (const assignment of statement.assignments) compileAssignment(compiler, assignment);
      break;
    case 'do':
      for (const node of statement.expressions) emitEvaluation(compiler, node, () => undefined);
      break;
    case 'call':
      compileCall(compiler, statement);
      break;
    case 'signal':
    case 'resignal':
      compileSignal(compiler, statement);
      break;
    case 'get-diagnostics':
      compileDiagnostics(compiler, statement);
      break;
    case 'query':
      if (statement.into?.kind === 'variables') compileSelectInto(compiler, statement, statement.into.targets);
      else compileOrdinaryStatement(compiler, statement);
      break;
    default:
      compileOrdinaryStatement(compiler, statement);
  }
}

/** SHOW WARNINGS and SHOW ERRORS report on the previous statement, so they must not clear the diagnostics. */
function keepsDiagnostics(statement: ast.Statement): boolean {
  return statement.kind === 'show' && /^(warning|error)/.test(statement.what.kind);
}

function compileOrdinaryStatement(compiler: BodyCompiler, node: ast.Statement): void {
  const { tree, variables } = withPlaceholders(node, compiler.names);
  const statement: BodySql = { statement: tree, source: compiler.source, parameterCount: variables.length };
  const after = compiler.nextStep;
  const step: Instruction = (run) => chain(run.host.run(statement, run.valuesOf(variables)), () => after);
  compiler.emit(step, keepsDiagnostics(node) ? 'silent' : 'statement');
}

/* ------------------------------------------------------------------ SET and DO */

function compileAssignment(compiler: BodyCompiler, assignment: ast.SetAssignment): void {
  switch (assignment.kind) {
    case 'user-variable': {
      const { name } = assignment;
      emitEvaluation(compiler, assignment.value, (run, value) => {
        run.host.setUserVariable(name, value);
        run.host.rowCount = 0;
      });
      return;
    }
    case 'row-variable':
      compileTriggerRowAssignment(compiler, assignment);
      return;
    case 'system-variable':
      compileVariableAssignment(compiler, assignment);
      return;
    default: {
      const after = compiler.nextStep;
      compiler.emit((run) => chain(run.host.assign(assignment, undefined), () => after), 'statement');
    }
  }
}

/** Compiles an assignment to a program variable or, if there is none of that name, to a system variable. */
function compileVariableAssignment(
  compiler: BodyCompiler,
  assignment: ast.SetAssignment & { readonly kind: 'system-variable' },
): void {
  const { scope, name, value } = assignment;
  const variable = scope === undefined ? compiler.names.scope.variable(name) : undefined;
  if (variable !== undefined) {
    if (value === 'default') throw sqlErrors.parseError('DEFAULT', 1);
    compiler.setVariable(variable, compiler.expression(bareWordAsIdentifier(compiler, value), true));
    return;
  }
  compiler.context.checkVariable?.(name);
  if (value === 'default') {
    const after = compiler.nextStep;
    compiler.emit((run) => chain(run.host.assign(assignment, undefined), () => after), 'statement');
    return;
  }
  const word = bareWordAsIdentifier(compiler, value);
  const isVariable = word.kind === 'column' && variableOf(compiler.names, word) !== undefined;
  emitEvaluation(compiler, isVariable ? word : value, (run, given) => run.host.assign(assignment, given));
}

/**
 * The parser reads a bare word after `=` as a string, which is right only for system variables. This converts it back
 * to a name.
 */
function bareWordAsIdentifier({ source }: BodyCompiler, value: ast.Expression): ast.Expression {
  if (value.kind !== 'string' || value.charset !== undefined || value.national) return value;
  const first = source[value.start];
  const isQuoted = first === 0x27 || (first === 0x22 && source[value.end - 1] === 0x22);
  if (isQuoted) return value;
  return plainColumn({ name: value.value, quoted: false }, value);
}

/** Throws 1362 and 1363. */
function compileTriggerRowAssignment(
  compiler: BodyCompiler,
  { row, column, value }: ast.SetAssignment & { readonly kind: 'row-variable' },
): void {
  const { rows } = compiler.context;
  if (rows === undefined) throw sqlErrors.unknownSystemVariable(column.name);
  if (row.name.toUpperCase() === 'OLD') throw sqlErrors.trgCantChangeRow('OLD', '');
  const variable = rows.assignmentTarget(column);
  if (rows.time === 'AFTER') throw sqlErrors.trgCantChangeRow('NEW', 'after ');
  compiler.setVariable(variable, compiler.expression(value, true));
}

function emitEvaluation(
  compiler: BodyCompiler,
  node: ast.Expression,
  take: (run: ProgramCallFrame, value: TypedValue) => ValueOrPromise<void>,
): void {
  const expression = compiler.expression(node);
  const after = compiler.nextStep;
  const step: Instruction = (run) => chain(expression.evaluate(run), (value) => chain(take(run, value), () => after));
  compiler.emit(step, 'expression');
}

/* ------------------------------------------------------------------ SELECT … INTO */

function compileSelectInto(
  compiler: BodyCompiler,
  query: ast.QueryExpression,
  into: readonly (ast.UserVariable | ast.LocalVariable)[],
): void {
  const setters = into.map((target) => compiler.setterOf(target.kind === 'user-variable' ? target : target.name));
  const { tree, variables } = withPlaceholders({ ...query, into: undefined }, compiler.names);
  const isStrict = into.some(({ kind }) => kind !== 'user-variable');
  const { source } = compiler;
  const statement: BodySql = { statement: tree, source, parameterCount: variables.length, isStrict };
  const after = compiler.nextStep;
  const step: Instruction = async (run) => {
    const { host } = run;
    const { columns, rows } = await host.query(statement, run.valuesOf(variables), 1);
    if (columns.length !== setters.length) throw sqlErrors.wrongNumberOfColumnsInSelect();
    const [row] = rows;
    host.rowCount = rows.length;
    if (row === undefined) {
      const { errno, sqlState, message } = sqlErrors.spFetchNoData();
      host.warn({ level: 'Warning', errno, sqlState, message });
      return after;
    }
    for (const [i, set] of setters.entries()) set(run, { value: row[i] ?? null, type: columns[i]?.type as FieldType });
    return after;
  };
  compiler.emit(step, 'statement');
}

/* ------------------------------------------------------------------ CALL */

function compileCall(compiler: BodyCompiler, { procedure, args }: ast.CallStatement): void {
  const given = args.map((node) => {
    const expression = compiler.expression(node);
    const variable = node.kind === 'column' ? variableOf(compiler.names, node) : undefined;
    const mayStore = variable !== undefined && compiler.mayAssign(variable);
    const assign = variable === undefined ? undefined : variableAssigner(variable);
    const { rows } = compiler.context;
    const storeNeeds =
      variable !== undefined && rows?.rowOf(variable) !== undefined ? rows.privilegesFor(variable, 'UPDATE') : [];
    return (run: ProgramCallFrame): CallArgument => {
      const value = (): ValueOrPromise<TypedValue> => expression.evaluate(run);
      if (mayStore && variable !== undefined && assign !== undefined) {
        const store = ({ type, value: back }: TypedValue): void => {
          run.host.checkPrivileges(storeNeeds);
          run.values[variable.slot] = assign(type)(run.host.evaluation, back, 1);
        };
        return { value, store };
      }
      if (node.kind === 'user-variable') {
        return { value, store: (back) => run.host.setUserVariable(node.name, back) };
      }
      return { value };
    };
  });
  const after = compiler.nextStep;
  const step: Instruction = (run) =>
    chain(
      run.host.call(
        procedure,
        given.map((argument) => argument(run)),
      ),
      () => after,
    );
  compiler.emit(step, 'statement');
}

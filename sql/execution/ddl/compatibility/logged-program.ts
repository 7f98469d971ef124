/** Normalizes the definitions of events for the binlog, and reports views and programs that a MySQL replica cannot create. */

import type { Steps } from '../../../../base/index.ts';
import { SqlError, sqlErrors } from '../../../../engine/index.ts';
import type * as ast from '../../../../parser/index.ts';
import { DdlTextEditor, isLiteralKind, treeNodes } from '../../../../parser/index.ts';
import { reportUnreplicable, reportUnreplicableOnNewer } from '../../../statement/compatibility.ts';
import type { EventInfo } from '../../../statement/program-info.ts';
import type { DdlContext } from '../ddl-context.ts';
import { localTimeText } from '../program-text.ts';
import { vectorFunctionError } from './logged-vectors.ts';
import { newerMysqlBodyError } from './newer-mysql.ts';
import { shoalOnlyNameError } from './shoal-only-names.ts';
import { shoalOnlySyntaxError } from './shoal-only-syntax.ts';

/** A replica knows the statement's time and time zone, but no variables. */
function isSameOnReplica(expression: ast.Expression): boolean {
  return treeNodes(expression).every((node) => {
    const { kind } = node;
    if (kind === 'call') return (node as ast.FunctionCall).name === 'now';
    return kind === undefined || isLiteralKind(kind) || kind === 'binary' || kind === 'date-arithmetic';
  });
}

/** Logs the computed schedule instead of expressions that a replica cannot evaluate, and the definer of ALTER EVENT. */
export function logEventDefinition({ job, statement }: DdlContext, event: EventInfo, definer: string): void {
  if (job === undefined) return;
  const { sqlMode, timeZone } = statement.evaluation;
  const editor = new DdlTextEditor(job.query, sqlMode);
  const node = editor.statement as ast.CreateProgram | ast.AlterProgram;
  const { schedule } = (node.kind === 'create-program' ? node.definition : node.changes) as ast.EventDefinition;
  const fix = (expression: ast.Expression | undefined, text: string): void => {
    if (expression !== undefined && !isSameOnReplica(expression)) editor.replace(expression, `'${text}'`);
  };
  if (schedule?.kind === 'at') fix(schedule.at, localTimeText(event.at ?? 0, timeZone));
  if (schedule?.kind === 'every') {
    fix(schedule.amount, event.every?.amount.replace(/['\\]/g, ' ') ?? '');
    fix(schedule.starts, localTimeText(event.starts ?? 0, timeZone));
    fix(schedule.ends, localTimeText(event.ends ?? 0, timeZone));
  }
  hideExtensions(editor);
  const invoker = node.kind === 'alter-program' ? definer : undefined;
  if (editor.isEdited || invoker !== undefined)
    job.setBinlogRewrite({ statements: [editor.isEdited ? editor.toString() : job.query], invoker });
}

function hideExtensions(editor: DdlTextEditor): void {
  editor.hideFromMysql('batch');
  editor.hideFromMysql('returning');
  // This comes last, because it skips the types inside the hidden clauses.
  editor.commentOutVectorTypes();
}

/** Returns the definition of a stored program with VECTOR types, BATCH and RETURNING in the form that MySQL 8.0 accepts. */
export function programForReplicas(text: string, mode: ast.ParserMode): string {
  if (!/vector|batch|returning/i.test(text)) return text;
  const editor = new DdlTextEditor(text, mode, { keepsExtensions: true });
  hideExtensions(editor);
  return editor.isEdited ? editor.toString() : text;
}

export function logRoutineOrTrigger({ job, statement }: DdlContext): void {
  if (job === undefined) return;
  const text = programForReplicas(job.query, statement.evaluation.sqlMode);
  if (text !== job.query) job.setBinlogRewrite({ statements: [text] });
}

/** Reports a view or stored program whose body a MySQL replica would reject. */
export function* checkBodyForReplicas({ job, statement }: DdlContext, kind: 'view' | 'program'): Steps<void> {
  if (job === undefined) return;
  yield;
  const refusal = mysqlBodyError(job.query, statement);
  yield;
  if (refusal !== undefined) reportUnreplicable(statement, refusal);
  else reportUnreplicableOnNewer(statement, () => newerMysqlBodyError(job.query, statement.evaluation.sqlMode, kind));
}

function mysqlBodyError(text: string, statement: DdlContext['statement']): SqlError | undefined {
  let editor: DdlTextEditor;
  try {
    editor = new DdlTextEditor(text.replaceAll('/*T!', '/* '), statement.evaluation.sqlMode);
  } catch (error) {
    // MySQL skips the comments that Shoal executes, and the rest may be incomplete.
    if (error instanceof SqlError) return error;
    throw error;
  }
  const { statement: node, firstExtension } = editor;
  if (firstExtension !== undefined) return sqlErrors.syntaxOfShoalOnly(firstExtension);
  return mysqlQueryError(node) ?? shoalOnlyNameError(node, statement.currentDatabase());
}

function mysqlQueryError(root: ast.Statement): SqlError | undefined {
  for (const node of treeNodes(root)) {
    const error = shoalOnlySyntaxError(node);
    if (error !== undefined) return error;
    // MySQL finds the following only when it resolves a query, which it does not do for the body of a program.
    if (root.kind !== 'create-view') continue;
    if ((node.kind === 'in-subquery' || node.kind === 'quantified') && (node as ast.InSubquery).query.limit)
      return sqlErrors.notSupportedYet('LIMIT & IN/ALL/ANY/SOME subquery');
    if (node.kind !== 'aggregate') continue;
    const { name, distinct, over } = node as ast.AggregateFunction;
    if (name.startsWith('approx_')) return sqlErrors.spDoesNotExist('FUNCTION', name);
    if (over !== undefined && name === 'group_concat')
      return sqlErrors.notSupportedYet('group_concat as window function');
    if (over !== undefined && distinct) return sqlErrors.notSupportedYet('<window function>(DISTINCT ..)');
  }
  return root.kind === 'create-view' ? vectorFunctionError(root) : undefined;
}

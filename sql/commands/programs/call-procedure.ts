/** CALL, from clients and from other programs. */

import type { ValueOrPromise } from '../../../base/index.ts';
import { sqlErrors, type TypedValue } from '../../../engine/index.ts';
import type { CallStatement, Expression, TableName } from '../../../parser/index.ts';
import { routineNeed } from '../../privilege/program-needs.ts';
import { argumentValues, type CompiledProgram, compiledProgram, runProcedure } from '../../program/compiled-program.ts';
import type { CallArgument } from '../../program/program-host.ts';
import type { BoundParameter } from '../../server/session-port.ts';
import { Capability } from '../../server/wire/constants.ts';
import { markersOf } from '../../session/binlog-metadata.ts';
import type { Answer, Session } from '../../session/session.ts';
import type { ProgramInfo } from '../../statement/program-info.ts';
import { userVariableOf } from '../../variables/typed-variable.ts';
import { answerRows, resultColumn } from '../rows.ts';
import { BodyHost, type HostOptions, ProcedureWriter } from './body-host.ts';
import { enterProgram } from './program-settings.ts';

/** Programs inside programs. */
const MAX_DEPTH = 256;

/** Throws 1046, 1305 and 1370. */
export function findProcedure(
  session: Session,
  { schema, name }: TableName,
): { readonly info: ProgramInfo; readonly fullName: string } {
  const database = schema?.name ?? session.state.database;
  if (database === null) throw sqlErrors.noDb();
  const info = session.server.planner.schema().program('procedure', database, name.name);
  session.access.check([routineNeed({ type: 'procedure', database, name: name.name }, 'EXECUTE', info)]);
  const fullName = `${database}.${name.name}`;
  if (info === undefined) throw sqlErrors.spDoesNotExist('PROCEDURE', fullName);
  return { info, fullName };
}

/** The arguments belong to the caller: they are evaluated and assigned outside the procedure. Throws 1046, 1305, 1370 and 1456. */
export async function callProcedure(
  session: Session,
  procedure: TableName,
  args: readonly CallArgument[],
  options: HostOptions,
): Promise<void> {
  const { info, fullName } = findProcedure(session, procedure);
  const program = compiledProgram(session.env.host, info);
  const values = await argumentValues(program, fullName, args);
  const results = await insideProgram(session, program, () =>
    runProcedure(program, new BodyHost(session, options), values),
  );
  for (const { index, name, value } of results) args[index]?.store?.(value, name);
}

/** Runs `body` with the session as the program wants it. Throws 1424, 1436 and 1456. */
export async function insideProgram<T>(
  session: Session,
  program: CompiledProgram,
  body: () => ValueOrPromise<T>,
): Promise<T> {
  const { info } = program;
  const { running } = session.programs;
  checkDepth(session, info);
  const leave = enterProgram(session, program);
  running.push(info);
  try {
    return await body();
  } finally {
    running.pop();
    leave();
  }
}

export function checkDepth({ programs: { running }, state }: Session, info: ProgramInfo): void {
  if (running.length >= MAX_DEPTH) throw sqlErrors.stackOverrunNeedMore(running.length, MAX_DEPTH, 1);
  const depth = running.filter(({ id }) => id === info.id).length;
  if (depth === 0) return;
  if (info.kind !== 'procedure') throw sqlErrors.spNoRecursion();
  const limit = state.number('max_sp_recursion_depth');
  if (depth > limit) throw sqlErrors.spRecursionLimit(limit, info.name);
}

/** What comes back to the markers of a prepared CALL, which the client gets as a row. */
interface ReturnedParameter {
  readonly name: string;
  readonly value: TypedValue;
}

/** CALL of a client. */
export async function runCall(
  session: Session,
  statement: CallStatement,
  source: Buffer,
  answer: Answer,
): Promise<void> {
  const returned: ReturnedParameter[] = [];
  const bound = session.unbound;
  const args = statement.args.map((node) => argumentOf(session, node, { source, bound, returned }));
  await callProcedure(session, statement.procedure, args, {
    inner: undefined,
    outer: undefined,
    writer: new ProcedureWriter(answer.writer),
    handled: () => undefined,
  });
  const { state } = session;
  const affectedRows = Math.max(0, state.rowCount);
  const mayTell = (session.identity.capabilities & Capability.PS_MULTI_RESULTS) !== 0;
  if (returned.length > 0 && mayTell) answerParameters(session, returned, answer);
  answer.writer.ok({ affectedRows, lastInsertId: 0, warnings: state.warningCount, info: '' }, answer.more);
}

function answerParameters(session: Session, returned: readonly ReturnedParameter[], { writer }: Answer): void {
  const { state } = session;
  const columns = returned.map(({ name, value }) => resultColumn(name, value.type));
  state.answersParameters = true;
  try {
    answerRows(session, columns, [returned.map(({ value }) => value.value)], { writer, more: true });
  } finally {
    state.answersParameters = false;
  }
}

interface CallText {
  readonly source: Buffer;
  /** The values of its markers. */
  readonly bound: readonly BoundParameter[];
  readonly returned: ReturnedParameter[];
}

function argumentOf(session: Session, node: Expression, { source, bound, returned }: CallText): CallArgument {
  const value = (): Promise<TypedValue> => {
    session.unbound = markersOf(node).flatMap(({ index }) => bound[index] ?? []);
    return session.evaluate(source.subarray(node.start, node.end));
  };
  if (node.kind === 'parameter') {
    const own = bound[node.index]?.store;
    return { value, store: own ?? ((back, name) => void returned.push({ name, value: back })) };
  }
  if (node.kind !== 'user-variable') return { value };
  const store = (back: TypedValue): void => session.state.setUserVariable(node.name, userVariableOf(back));
  return { value, store };
}

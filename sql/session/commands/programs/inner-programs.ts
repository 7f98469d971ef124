/** Runs stored functions and triggers, which execute inside another statement. */

import { chain, type ValueOrPromise, withFinally } from '../../../../base/index.ts';
import type { Datum, TableInfo, TypedValue } from '../../../../engine/index.ts';
import {
  type CompiledProgram,
  compiledProgram,
  runFunction,
  runTrigger,
} from '../../../execution/program/compiled-program.ts';
import type { ProgramInfo } from '../../../statement/program-info.ts';
import type { TriggeredRow } from '../../../statement/statement-context.ts';
import type { Session } from '../../state/session.ts';
import type { StatementRun } from '../../state/statement-run.ts';
import { BodyHost, RefusingWriter } from './body-host.ts';
import { runInside } from './inner-runner.ts';
import { checkDepth, enterProgram } from './program-settings.ts';

/** Runs a program inside `outer`. The call stays synchronous unless the program waits. */
function inside<T>(
  session: Session,
  outer: StatementRun,
  program: CompiledProgram,
  body: (host: BodyHost) => ValueOrPromise<T>,
): ValueOrPromise<T> {
  const { info } = program;
  checkDepth(session, info);
  const leave = enterProgram(session, program);
  session.programs.running.push(info);
  const { state, functions } = session;
  const { lastInsertId, rowCount, foundRows } = state;
  const { lastInsertIdChanges } = functions;
  const leaveSavepoints = session.transaction.savepoints.enterScope();
  const writer = new RefusingWriter(info.kind);
  return withFinally(
    () =>
      runInside(session, outer, (inner) =>
        body(new BodyHost(session, { inner, outer, writer, handled: () => undefined })),
      ),
    () => {
      session.programs.running.pop();
      leave();
      leaveSavepoints();
      // Restore the outer statement's LAST_INSERT_ID(), ROW_COUNT() and FOUND_ROWS().
      Object.assign(state, { lastInsertId, rowCount, foundRows });
      session.functions.lastInsertIdChanges = lastInsertIdChanges;
    },
  );
}

export function callFunction(
  session: Session,
  outer: StatementRun,
  info: ProgramInfo,
  args: readonly TypedValue[],
): ValueOrPromise<Datum> {
  const program = compiledProgram(session.env.host, info);
  return inside(session, outer, program, (host) => runFunction(program, host, args));
}

export function fireTriggers(
  session: Session,
  outer: StatementRun,
  triggers: readonly ProgramInfo[],
  table: TableInfo,
  row: TriggeredRow,
): ValueOrPromise<void> {
  return triggers.reduce<ValueOrPromise<void>>((before, info) => {
    const program = compiledProgram(session.env.host, info, table);
    return chain(before, () => inside(session, outer, program, (host) => runTrigger(program, host, row)));
  }, undefined);
}

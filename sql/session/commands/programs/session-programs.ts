/**
 * A session's stored program state: the stack of running programs, and the entry points for calling functions and
 * triggers.
 */

import { chain, type ValueOrPromise, withFinally } from '../../../../base/index.ts';
import type { Datum, TableInfo, TypedValue } from '../../../../engine/index.ts';
import {
  type CompiledProgram,
  compiledProgram,
  runFunction,
  runTrigger,
} from '../../../execution/program/compiled-program.ts';
import type { SessionAccess } from '../../../schema/privilege/session-access.ts';
import { Diagnostics } from '../../../statement/diagnostics.ts';
import type { ProgramInfo } from '../../../statement/program-info.ts';
import type { TriggeredRow } from '../../../statement/statement-context.ts';
import type { ProgramCall, ProgramRunner } from '../../state/runners.ts';
import type { StatementRun } from '../../state/statement-run.ts';
import type { ProgramSession } from './body-host.ts';
import { ResultSetRejectingWriter, StoredProgramHost } from './body-host.ts';
import { enterProgram } from './program-settings.ts';

export class SessionPrograms implements ProgramRunner {
  readonly calls: ProgramCall[] = [];
  readonly definers = new Map<string, { readonly generation: number; readonly access: SessionAccess }>();
  readonly #session: ProgramSession;

  constructor(session: ProgramSession) {
    this.#session = session;
  }

  /**
   * Runs `body`, whose statements are nested in the current one and are part of its transaction. Each sees earlier
   * writes, commits nothing, and on failure undoes only its own changes. They share a separate diagnostics area.
   */
  runNested<T>(body: () => ValueOrPromise<T>): ValueOrPromise<T> {
    const { state, locks } = this.#session;
    const { diagnostics } = state;
    state.diagnostics = new Diagnostics();
    locks.innerDepth++;
    return withFinally(body, () => {
      locks.innerDepth--;
      state.diagnostics = diagnostics;
    });
  }

  callFunction(run: StatementRun, info: ProgramInfo, args: readonly TypedValue[]): ValueOrPromise<Datum> {
    const program = compiledProgram(this.#session.env.host, info);
    return this.#runProgram(run, program, (host) => runFunction(program, host, args));
  }

  fireTriggers(
    run: StatementRun,
    triggers: readonly ProgramInfo[],
    table: TableInfo,
    row: TriggeredRow,
  ): ValueOrPromise<void> {
    return triggers.reduce<ValueOrPromise<void>>((before, info) => {
      const program = compiledProgram(this.#session.env.host, info, table);
      return chain(before, () => this.#runProgram(run, program, (host) => runTrigger(program, host, row)));
    }, undefined);
  }

  /** Runs a program inside `outer`. The call stays synchronous unless the program waits. */
  #runProgram<T>(
    outer: StatementRun,
    program: CompiledProgram,
    body: (host: StoredProgramHost) => ValueOrPromise<T>,
  ): ValueOrPromise<T> {
    const session = this.#session;
    const leave = enterProgram(session, program);
    const { state, functions } = session;
    const { lastInsertId, rowCount, foundRows } = state;
    const { lastInsertIdChanges } = functions;
    const leaveSavepoints = session.transaction.savepoints.enterScope();
    const writer = new ResultSetRejectingWriter(program.info.kind);
    return withFinally(
      () => this.runNested(() => body(new StoredProgramHost(session, { outer, writer }))),
      () => {
        leave();
        leaveSavepoints();
        // Restore the outer statement's LAST_INSERT_ID(), ROW_COUNT() and FOUND_ROWS().
        Object.assign(state, { lastInsertId, rowCount, foundRows });
        session.functions.lastInsertIdChanges = lastInsertIdChanges;
      },
    );
  }
}

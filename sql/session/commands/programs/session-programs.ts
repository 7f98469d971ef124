/**
 * A session's stored program state: the stack of running programs, and the entry points for calling functions and
 * triggers.
 */

import type { ValueOrPromise } from '../../../../base/index.ts';
import type { Datum, MemoryTracker, TableInfo, TypedValue } from '../../../../engine/index.ts';
import type { SessionAccess } from '../../../schema/privilege/account-access.ts';
import type { ProgramInfo } from '../../../statement/program-info.ts';
import type { TriggeredRow } from '../../../statement/statement-context.ts';
import type { ProgramRunner } from '../../state/runners.ts';
import type { Session } from '../../state/session.ts';
import type { StatementRun } from '../../state/statement-run.ts';
import { callFunction, fireTriggers } from './inner-programs.ts';
import { type InnerRunner, runInside } from './inner-runner.ts';

export class SessionPrograms implements ProgramRunner {
  readonly running: ProgramInfo[] = [];
  readonly definers = new Map<string, { readonly generation: number; readonly access: SessionAccess }>();
  readonly #session: Session;

  constructor(session: Session) {
    this.#session = session;
  }

  /** See `StatementContext.inside`. */
  inside<T>(memory: MemoryTracker, body: (statements: InnerRunner) => ValueOrPromise<T>): ValueOrPromise<T> {
    return runInside(this.#session, memory, body);
  }

  callFunction(run: StatementRun, program: ProgramInfo, args: readonly TypedValue[]): ValueOrPromise<Datum> {
    return callFunction(this.#session, run, program, args);
  }

  fireTriggers(
    run: StatementRun,
    triggers: readonly ProgramInfo[],
    table: TableInfo,
    row: TriggeredRow,
  ): ValueOrPromise<void> {
    return fireTriggers(this.#session, run, triggers, table, row);
  }
}

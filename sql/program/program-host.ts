/** What a running program asks of the session that runs it. */

import type { ValueOrPromise } from '../../base/index.ts';
import type { Datum, EvaluationContext, HeldRows, SqlWarning, TypedValue } from '../../engine/index.ts';
import type { SetAssignment, Statement, TableName } from '../../parser/index.ts';
import type { PlanEnvironment } from '../binder/bind-context.ts';
import type { Diagnostics } from '../statement/diagnostics.ts';
import type { Need } from '../statement/required-privileges.ts';
import type { ResultColumn } from '../statement/result.ts';
import type { Condition } from './conditions.ts';

/** A statement of a body; whoever keeps it keeps its plans. */
export interface BodySql {
  readonly statement: Statement;
  /** UTF-8; what the spans of the tree refer to. */
  readonly source: Buffer;
  readonly parameterCount: number;
  /** Bad data are errors, as for a column; else warnings. */
  readonly isStrict?: boolean | undefined;
}

export interface KeptRows {
  readonly columns: readonly ResultColumn[];
  readonly rows: readonly (readonly Datum[])[];
}

/** An argument of CALL. */
export interface CallArgument {
  value(): ValueOrPromise<TypedValue>;
  /** Takes what comes back from an OUT or INOUT parameter; absent where nothing can. */
  readonly store?: ((value: TypedValue, parameter: string) => void) | undefined;
}

export interface ProgramHost {
  /** For values that variables take: bad data are errors in strict mode, as for columns. */
  readonly evaluation: EvaluationContext;
  /** For values that go elsewhere: bad data are warnings. */
  readonly lenient: EvaluationContext;
  /** For conditions: as strict as the statement around the program, so in triggers bad data are errors. */
  readonly conditions: EvaluationContext;
  /** Another object once something has changed that the meaning of expressions depends on. */
  readonly settings: object;
  /** The diagnostics area of the statement under way. */
  diagnostics: Diagnostics;
  environment(): PlanEnvironment;
  /** Throws MySQL's error for the first need that the account of the running program does not meet. */
  checkPrivileges(needs: readonly Need[]): void;
  /** Another statement of the body begins: what the one before said is forgotten, and the time is a new one. */
  beginStatement(): void;
  /** Throws what no handler may take: 1317, and 3024. A promise when it is the turn of others. */
  pause(): Promise<void> | undefined;
  /** Results go where those of the program go. Throws SqlError, for handlers, and other errors, which end the program. */
  run(statement: BodySql, parameters: readonly TypedValue[]): ValueOrPromise<void>;
  /** The same with the rows as an answer: 1172 for more than `maxRows`. */
  query(statement: BodySql, parameters: readonly TypedValue[], maxRows: number): Promise<KeptRows>;
  /** The same for as many rows as there are, which whoever asks closes. */
  hold(statement: BodySql, parameters: readonly TypedValue[]): Promise<HeldRows>;
  call(procedure: TableName, args: readonly CallArgument[]): ValueOrPromise<void>;
  /** Adds to what the statement under way says, as far as @@max_error_count lets it. */
  warn(warning: SqlWarning): void;
  setUserVariable(name: string, value: TypedValue): void;
  /** SET of anything but variables of the program; `value` undefined for DEFAULT and where the assignment has none. */
  assign(assignment: SetAssignment, value: TypedValue | undefined): ValueOrPromise<void>;
  /** What the innermost handler of the programs around this one has taken. */
  readonly handled: Condition | undefined;
  /** ROW_COUNT(). */
  rowCount: number;
}

/** No handler takes what is wrapped in it: it ends the program, and the statement around it. */
export function isFinal(errno: number): boolean {
  return errno === 1317 || errno === 3024;
}

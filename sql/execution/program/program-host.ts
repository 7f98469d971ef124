/** The interface through which a running stored program uses its session. */

import type { ValueOrPromise } from '../../../base/index.ts';
import type { Datum, EvaluationContext, SpillableRowBuffer, SqlWarning, TypedValue } from '../../../engine/index.ts';
import type { SetAssignment, Statement, TableName } from '../../../parser/index.ts';
import type { PlanEnvironment } from '../../planning/binder/bind-context.ts';
import type { Diagnostics } from '../../statement/diagnostics.ts';
import type { PrivilegeRequirement } from '../../statement/required-privileges.ts';
import type { ResultColumn } from '../../statement/result.ts';

/** A SQL statement in a program. Its cached plans live as long as this object. */
export interface BodySql {
  readonly statement: Statement;
  /** The UTF-8 source that the AST's spans refer to. */
  readonly source: Buffer;
  readonly parameterCount: number;
  /** If true, invalid values are errors, as when storing into a column. Otherwise they are warnings. */
  readonly isStrict?: boolean | undefined;
  /** The query stands for an expression, and so locks what it reads. */
  readonly isExpression?: boolean | undefined;
}

export interface BufferedRows {
  readonly columns: readonly ResultColumn[];
  readonly rows: readonly (readonly Datum[])[];
}

/** An argument of CALL. */
export interface CallArgument {
  value(): ValueOrPromise<TypedValue>;
  /** Receives the value of an OUT or INOUT parameter. Absent if the argument is not assignable. */
  readonly store?: ((value: TypedValue, parameter: string) => void) | undefined;
}

export interface ProgramHost {
  /** The context for values assigned to variables. As for columns, invalid values are errors in strict mode. */
  readonly evaluation: EvaluationContext;
  /** The context for other values, in which invalid values are warnings. */
  readonly lenient: EvaluationContext;
  /** The context for conditions. It is as strict as the calling statement, so in triggers invalid values are errors. */
  readonly conditions: EvaluationContext;
  /** An identity token that is replaced whenever a setting that affects expressions changes. */
  readonly settings: object;
  /** The diagnostics area of the current statement. */
  diagnostics: Diagnostics;
  environment(): PlanEnvironment;
  /** Throws MySQL's error for the first privilege that the program's account lacks. */
  checkPrivileges(needs: readonly PrivilegeRequirement[]): void;
  /** Starts a statement of the program: clears the diagnostics and refreshes the statement time. */
  beginStatement(): void;
  /** Throws 1317 or 3024, which no handler can catch. Returns a promise when the program must yield. */
  pause(): Promise<void> | undefined;
  /**
   * Runs a statement and sends its results to the program's caller. Handlers can catch a SqlError, and any other error
   * ends the program.
   */
  run(statement: BodySql, parameters: readonly TypedValue[]): ValueOrPromise<void>;
  /** Runs a query and returns its rows. Throws 1172 if there are more than `maxRows`. */
  query(statement: BodySql, parameters: readonly TypedValue[], maxRows: number): Promise<BufferedRows>;
  /** Runs a query and returns all its rows in a spillable buffer, which the caller must close. */
  queryIntoBuffer(statement: BodySql, parameters: readonly TypedValue[]): Promise<SpillableRowBuffer>;
  call(procedure: TableName, args: readonly CallArgument[]): ValueOrPromise<void>;
  /** Adds a warning to the current statement, up to @@max_error_count. */
  warn(warning: SqlWarning): void;
  setUserVariable(name: string, value: TypedValue): void;
  /**
   * Runs a SET of anything but a program variable. `value` is undefined for DEFAULT and for assignments without one.
   */
  assign(assignment: SetAssignment, value: TypedValue | undefined): ValueOrPromise<void>;
  /** ROW_COUNT(). */
  rowCount: number;
}

/** Returns whether no handler can catch the error, so that it ends the program and the calling statement. */
export function isUncatchable(errno: number): boolean {
  return errno === 1317 || errno === 3024;
}

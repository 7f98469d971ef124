/** The interfaces through which commands and stored programs run further statements in their session. */

import type { ValueOrPromise } from '../../../base/index.ts';
import type { TypedValue } from '../../../engine/index.ts';
import type { LoadData, Statement } from '../../../parser/index.ts';
import type { LoadBatch } from '../../execution/dml/load-rows.ts';
import type { ReplaySettings } from '../../execution/dml/replay-plan.ts';
import type { BoundParameter } from '../../protocol/mysql/session-port.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import type { SessionAccess } from '../../schema/privilege/session-access.ts';
import type { ReplayedRows } from '../../statement/event-decoder.ts';
import type { ProgramInfo } from '../../statement/program-info.ts';
import type { CachedPreparedStatement, PreparedStatement } from '../plan-cache/prepared-statements.ts';
import type { ResultDestination } from './session.ts';
import type { StoredProgramCallStack } from './statement-run.ts';

export interface StatementRunner {
  /**
   * The parameter values of a prepared command (SET, DO, CALL, ...). Its expressions are evaluated through `runText`,
   * which consumes these values in order.
   */
  unbound: readonly BoundParameter[];
  /** The schema that information_schema shows during `withDescribedSchema`. */
  readonly described: CatalogSnapshot | undefined;
  /** Resets the counters of one statement. Call it before each statement of a procedure. */
  begin(): void;
  /** Parses a text for PREPARE. The result keeps a reference to `text`. Throws 1037, 1064, 1065 and 3170. */
  parsePrepared(text: Buffer): CachedPreparedStatement;
  /** Throws 1210 if the number of parameters is wrong. */
  runPrepared(
    prepared: PreparedStatement,
    parameters: readonly BoundParameter[],
    answer: ResultDestination,
  ): ValueOrPromise<void>;
  /** Runs a query or DDL statement that the server has composed, as part of the current statement. */
  runText(sql: string | Buffer, answer: ResultDestination): ValueOrPromise<void>;
  /** Like `runText`, for a query that is likely to recur with other literals. It uses the plan cache. */
  runCachedText(sql: string, answer: ResultDestination): ValueOrPromise<void>;
  /** Calls `run` with information_schema describing `schema`, or the cluster's current schema if it is undefined. */
  withDescribedSchema(schema: CatalogSnapshot | undefined, run: () => ValueOrPromise<void>): ValueOrPromise<void>;
  /** Returns the value of `SELECT expression`. */
  evaluate(expression: string | Buffer): Promise<TypedValue>;
  /** Inserts one batch of LOAD DATA as a statement of the open transaction. */
  loadRows(statement: LoadData, ignore: boolean, batch: LoadBatch): ValueOrPromise<void>;
  /** Applies the row events of a BINLOG statement as one statement. */
  applyRowEvents(events: readonly ReplayedRows[], settings?: Partial<ReplaySettings>): ValueOrPromise<void>;
  /**
   * Checks the privileges of a command. `PlanRunner` checks those of planned statements. Where MySQL looks an object up
   * first, a missing object gives its own error.
   */
  authorize(statement: Statement): void;
}

export interface ProgramCall {
  readonly program: ProgramInfo;
  /** The privileges that were in effect before the program started. */
  readonly caller: SessionAccess;
}

export interface ProgramRunner extends StoredProgramCallStack {
  /** The stored programs that are running, the innermost last. */
  readonly calls: ProgramCall[];
  /** The privileges of definers by account, each valid for one generation of the account store. */
  readonly definers: Map<string, { readonly generation: number; readonly access: SessionAccess }>;
}

/**
 * Nested statements, which make up the bodies of triggers and stored functions. Each is part of the calling statement's
 * transaction. It sees earlier writes, commits nothing, and on failure undoes only its own changes. Nested statements
 * share a diagnostics area that is separate from the calling statement's.
 */

import type { Datum, TypedValue } from '../../engine/index.ts';
import type { Statement } from '../../parser/index.ts';
import type { Diagnostics } from './diagnostics.ts';
import type { ResultColumn } from './result.ts';

/** An AST for repeated execution. Its plan is cached with it. */
export interface InnerStatement {
  readonly statement: Statement;
  /** The UTF-8 text that the AST's spans refer to. */
  readonly source: Buffer;
  /** The number of `?` placeholders, which carry local variables and the columns of NEW and OLD. */
  readonly parameterCount: number;
}

export interface InnerResult {
  readonly columns: readonly ResultColumn[];
  /** Charged to the running statement. */
  readonly rows: readonly (readonly Datum[])[];
  readonly affectedRows: number;
}

export interface InnerStatements {
  prepare(statement: Statement, source: Buffer): InnerStatement;
  /**
   * Throws SqlError, which a condition handler may catch. Earlier statements keep their effects. The error is 1422 for
   * a statement that would commit, and 1436 for too deep nesting. Any other kind of error also ends the outer
   * statement.
   */
  run(statement: InnerStatement, parameters: readonly TypedValue[]): Promise<InnerResult>;
  /** The diagnostics of the last statement. */
  readonly diagnostics: Diagnostics;
}

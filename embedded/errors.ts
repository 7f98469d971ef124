/** The errors of the library's statements. This file imports no types, so that its declarations stand alone. */

import { SqlError as EngineError, loadErrorNames } from '../engine/index.ts';

/** A statement was refused or has failed. The fields have the same names and values as in mysql2's errors. */
export class SqlError extends Error {
  override readonly name = 'SqlError';
  /** MySQL's name of the error, such as 'ER_DUP_ENTRY'. An error that MySQL lacks has its number, as in 'ER_9006'. */
  readonly code: string;
  /** MySQL's error number, such as 1062. */
  readonly errno: number;
  /** Five characters, such as '23000'. */
  readonly sqlState: string;
  /** For `run`, the line of the script on which the failed statement starts, counted from 1. */
  declare readonly line?: number;

  constructor(message: string, { code, errno, sqlState, line }: SqlErrorFields) {
    super(message);
    this.code = code;
    this.errno = errno;
    this.sqlState = sqlState;
    if (line !== undefined) this.line = line;
  }
}

export type SqlErrorFields = Pick<SqlError, 'code' | 'errno' | 'sqlState' | 'line'>;

/** Converts an error of the SQL layer, and returns any other error as it is. @internal */
export async function publicError(error: unknown, line?: number): Promise<unknown> {
  if (!(error instanceof EngineError)) return error;
  const { message, errno, sqlState } = error;
  const code = (await loadErrorNames())[errno] ?? `ER_${errno}`;
  return new SqlError(message, { code, errno, sqlState, ...(line !== undefined && { line }) });
}

/** Converts mysql2's error for a failed statement, and returns any other error as it is. @internal */
export function fromDriverError(error: unknown): unknown {
  const { sqlMessage, sqlState, errno, code } = Object(error) as Partial<SqlErrorFields & { sqlMessage: string }>;
  if (sqlMessage === undefined || sqlState === undefined || errno === undefined) return error;
  return new SqlError(sqlMessage, { code: code ?? `ER_${errno}`, errno, sqlState });
}

/** The stack of a call into the library. A statement runs later, when that stack is gone. @internal */
export interface CallerStack {
  readonly stack?: string;
}

/** Captures the frames above `method`. They are formatted only if the statement fails. @internal */
export function captureCallerStack(method: (...args: never[]) => unknown): CallerStack {
  const caller = {};
  // Older versions of Firefox and Safari lack this function.
  Error.captureStackTrace?.(caller, method);
  return caller;
}

/** Replaces the stack of an error that the caller's input has caused. Other errors keep theirs. @internal */
export function withCallerStack(error: unknown, caller: CallerStack): unknown {
  if (!(error instanceof SqlError || error instanceof ArgumentError) || caller.stack === undefined) return error;
  // V8 starts a stack with the error's name, and other engines start it with the first frame.
  const frames = caller.stack.replace(/^Error:? *\n?/, '');
  error.stack = `${error.name}: ${error.message}\n${frames}`;
  return error;
}

/** The error that mysql2 reports for a lost connection, for sessions that have no socket. @internal */
export class ConnectionLost extends Error {
  override readonly name = 'ConnectionLost';
  readonly code = 'PROTOCOL_CONNECTION_LOST';

  constructor(cause = 'The server closed the connection.') {
    super(`Connection lost: ${cause}`);
  }
}

/** @internal */
export function databaseClosed(): Error {
  return new Error('the database is closed');
}

/** A TypeError for invalid arguments of a statement, as opposed to one that a bug causes. @internal */
export class ArgumentError extends TypeError {}

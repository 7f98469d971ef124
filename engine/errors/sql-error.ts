/**
 * A SQL error with MySQL's error number, SQLSTATE and message. Only the named constructors of `sql-errors.ts` create
 * one. It is thrown inside a session and converted to an ERR packet in one place.
 */
export class SqlError extends Error {
  override readonly name = 'SqlError';
  /** MySQL's error number, e.g. 1062. */
  readonly errno: number;
  /** Five characters, e.g. '23000'. */
  readonly sqlState: string;
  constructor(errno: number, sqlState: string, message: string) {
    super(message);
    this.errno = errno;
    this.sqlState = sqlState;
  }
}

/**
 * Thrown by a function that must wait, such as SLEEP or GET_LOCK. It is not an error: the session awaits `ready` and
 * runs the statement again from the start, and the suspended call then returns its result.
 */
export class StatementSuspended extends Error {
  override readonly name = 'StatementSuspended';
  readonly ready: Promise<void>;
  constructor(ready: Promise<void>) {
    super('the statement is suspended');
    this.ready = ready;
  }
}

export type WarningLevel = 'Note' | 'Warning' | 'Error';

/** One row of SHOW WARNINGS. */
export interface SqlWarning {
  readonly level: WarningLevel;
  readonly errno: number;
  readonly message: string;
  /** Absent if it is not known. */
  readonly sqlState?: string | undefined;
  /** The other condition information items that SIGNAL has set, by lowercase name. */
  readonly items?: Readonly<Record<string, string>> | undefined;
  /** The warning is not repeated within a statement. */
  readonly isOncePerStatement?: true;
}

/** A shorthand for the error tables in this folder. */
export function error(errno: number, sqlState: string, message: string): SqlError {
  return new SqlError(errno, sqlState, message);
}

/** Returns an error with MySQL's general SQLSTATE. */
export function generalError(errno: number, message: string): SqlError {
  return new SqlError(errno, 'HY000', message);
}

/** Truncates a name or text inside a message to a number of characters. */
export function clip(text: string, length: number): string {
  return text.length > length ? text.slice(0, length) : text;
}

/** Truncates a value to a number of UTF-8 bytes, as MySQL does. Unlike MySQL, it does not split a character. */
export function clipBytes(value: string, maxBytes: number): string {
  if (value.length * 3 <= maxBytes) return value;
  return value.slice(0, new TextEncoder().encodeInto(value, new Uint8Array(maxBytes)).read);
}

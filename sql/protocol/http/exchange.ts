/** An HTTP request and its response, independent of whether they use a socket, and the JSON form of errors. */

import type { ValueOrPromise } from '../../../base/index.ts';
import { SqlError, sqlErrors } from '../../../engine/index.ts';
import type { ClientProcess } from '../mysql/auth/admission.ts';
import type { ConnectionControl } from '../mysql/session-port.ts';

/** The header with which a client can mark the copies of one request. */
export const IDEMPOTENCY_HEADER = 'idempotency-key';

export type HttpHeaders = Readonly<Record<string, string>>;

export interface HttpClient extends Pick<ConnectionControl, 'tlsDetails'>, ClientProcess {
  /** The client's address, in the form used in account names. */
  readonly host: string;
  readonly tls: boolean;
  /** The request may have crossed a network in clear. */
  readonly isReadableOnNetwork: boolean;
}

export interface HttpExchange {
  readonly method: string;
  readonly path: string;
  readonly client: HttpClient;
  /** `name` is in lower case. */
  header(name: string): string | undefined;
  /**
   * Returns undefined if the body is longer than `maxBytes`. A transport calls `reserve` with the body's size before it
   * receives that much, waits for its promise, and passes its error on.
   */
  readBody(
    maxBytes: number,
    reserve: (bytes: number) => Promise<void> | undefined,
  ): ValueOrPromise<Uint8Array | undefined>;
  /** Sends a part of a response with status 200. It returns a promise under backpressure, which never rejects. */
  write(headers: HttpHeaders, text: string): ValueOrPromise<void>;
  /** Sends the response, or its last part, in which case `status` and `headers` are ignored. */
  end(status: number, headers: HttpHeaders, text: string): void;
  /** True if the client went away before the end of the response. */
  readonly isAborted: boolean;
  /** The transport calls this when `isAborted` becomes true. */
  onAbort?: (() => void) | undefined;
  /** Closes the connection if the response is waiting for the client to read. */
  abortIfStalled?(): void;
}

/** The names of Vitess's error codes, which clients find in `error.body.code`. */
type ErrorCode = keyof typeof ERROR_NUMBERS | 'UNKNOWN';

const ER_NO_DB_ERROR = 1046;

const ERROR_NUMBERS = {
  ABORTED: [1213, 1317],
  ALREADY_EXISTS: [1007, 1050, 1061, 1062],
  DEADLINE_EXCEEDED: [1205, 3024],
  FAILED_PRECONDITION: [1046, 1451, 1452],
  INVALID_ARGUMENT: [1048, 1064, 1065],
  NOT_FOUND: [1049, 1054, 1146],
  PERMISSION_DENIED: [1044, 1142, 1143, 1227],
  RESOURCE_EXHAUSTED: [1037, 1040, 1153, 1203, 1226],
  UNAUTHENTICATED: [1045, 1862, 3118, 3159, 3955],
  UNAVAILABLE: [1030, 1053],
  UNIMPLEMENTED: [1235],
};

/** The status of a request that fails before its statement starts. The default is 400. */
const STATUS_BY_CODE: Partial<Record<ErrorCode, number>> = {
  PERMISSION_DENIED: 403,
  RESOURCE_EXHAUSTED: 429,
  UNAUTHENTICATED: 401,
  UNAVAILABLE: 503,
};

function codeOf({ errno }: SqlError): ErrorCode {
  const [code = 'UNKNOWN'] = Object.entries(ERROR_NUMBERS).find(([, numbers]) => numbers.includes(errno)) ?? [];
  return code as ErrorCode;
}

/** A request was refused for a reason that MySQL has no error number for. */
export class RequestError extends Error {
  readonly status: number;
  readonly code: ErrorCode;

  constructor(status: number, code: ErrorCode, message: string) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

export function malformedRequest(problem: string): RequestError {
  return new RequestError(400, 'INVALID_ARGUMENT', `The request is malformed: ${problem}`);
}

/** A client or a proxy may repeat a request whose response was lost, so the refusal says nothing about the first copy. */
const REPEATED_COMMIT = 'This COMMIT did not run, but if it was sent before, it may or may not have taken effect then';

export function isCommit(query: string): boolean {
  return /^\s*COMMIT\b/i.test(query);
}

export function sessionEnded(query: string): RequestError {
  const effect = 'The statement did not run, and whatever the session had not committed was rolled back';
  return new RequestError(
    410,
    'ABORTED',
    `The session has expired or ended. ${isCommit(query) ? REPEATED_COMMIT : effect}`,
  );
}

export function transactionEnded(query: string): RequestError {
  const effect = isCommit(query) ? REPEATED_COMMIT : 'The statement did not run';
  return new RequestError(409, 'ABORTED', `The transaction had already ended. ${effect}`);
}

export function statusOf(error: SqlError | RequestError): number {
  return error instanceof SqlError ? (STATUS_BY_CODE[codeOf(error)] ?? 400) : error.status;
}

/** Returns the `error` member of a response. */
export function errorJson(error: SqlError | RequestError): string {
  if (error instanceof RequestError) return JSON.stringify({ code: error.code, message: error.message });
  const hint = error.errno === ER_NO_DB_ERROR ? "; the URL's path is not sent, so log in as USER+DATABASE" : '';
  return JSON.stringify({ code: codeOf(error), message: errorText(error, hint) });
}

/**
 * Prisma reads the error number from this form of the message. It parses only one line, and takes the first number in it,
 * so a quoted value must add neither a line break nor a number.
 */
export function errorText({ message, errno, sqlState }: SqlError, suffix = ''): string {
  const line = message
    .replace(/[\n\r\u2028\u2029]/g, (end) => (end === '\n' ? '\\n' : end === '\r' ? '\\r' : ' '))
    .replace(/\(errno (?=\d+\) \(sqlstate )/g, '(errno: ');
  return `${line}${suffix} (errno ${errno}) (sqlstate ${sqlState})`;
}

export function requestTooLarge(maxBytes: number): RequestError {
  const text = errorText(sqlErrors.netPacketTooLarge(), `: the request exceeds ${maxBytes} bytes`);
  return new RequestError(413, 'RESOURCE_EXHAUSTED', text);
}

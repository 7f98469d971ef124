/**
 * The per-statement context of expression evaluation. Everything that is not a pure function of the input rows, such as
 * the clock, session state and warnings, goes through it.
 */

import type { TemporaryFile } from '../../base/index.ts';
import type { SqlError, SqlWarning } from '../errors/sql-error.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType, VectorFormat, VectorInfo } from '../types/field-type.ts';
import type { GtidSet } from '../types/gtid-set.ts';
import type { TimeZone } from '../types/time-zone.ts';
import type { HostCodecs } from './host-codecs.ts';

/**
 * Advances a long-running function call by one step, and returns whether it has finished. Throws whatever the call
 * would throw.
 */
export type ResumableCallStep = () => boolean;

export interface EvaluationContext {
  /** Values of ParameterExpression by index. */
  readonly parameters: readonly Datum[];
  /** The errors of the subqueries that could not supply their parameter, by index. Those parameters are NULL. */
  readonly parameterErrors?: Map<number, SqlError> | undefined;
  readonly sqlMode: SqlMode;
  /** The session time zone. */
  readonly timeZone: TimeZone;
  /** @@lc_time_names. The default is en_US. */
  readonly timeLocale?: string | undefined;
  /** Set when a value may depend on the time zone, so that the binlog records it. */
  usesTimeZone?: boolean;
  /** Looks up a time zone by name or offset, for CONVERT_TZ. Returns undefined for an unknown one. */
  readonly findTimeZone?: ((name: string) => TimeZone | undefined) | undefined;
  /** The statement's start, fixed for its duration: microseconds since the Unix epoch (NOW, CURDATE …). */
  readonly statementMicros: number;
  /** Returns the current time, for SYSDATE. */
  currentMicros(): number;
  /** Returns the time for UUID(), if it is not `currentMicros`. */
  uuidMicros?(): number | undefined;
  /** Returns a uniform random number in [0, 1), for RAND() without a seed. */
  random(): number;
  randomBytes(length: number): Uint8Array;
  /** Computes a hash. The host provides it, because this layer must not import `node:crypto`. */
  digest(algorithm: 'md5' | 'sha1' | 'sha224' | 'sha256' | 'sha384' | 'sha512', bytes: Uint8Array): Uint8Array;
  /** Encryption, compression and short UUIDs, provided by the host. */
  readonly codecs: HostCodecs;
  /** Session values: DATABASE(), USER(), CONNECTION_ID(), LAST_INSERT_ID() … and user and system variables. */
  readonly session: SessionFunctions;
  /** The kind of statement. In strict mode, data errors are thrown only in INSERT, UPDATE and DELETE. */
  readonly statementKind: 'select' | 'insert' | 'update' | 'delete' | 'other';
  /** INSERT IGNORE, UPDATE IGNORE: data errors become warnings. */
  readonly ignoreErrors: boolean;
  warn(warning: SqlWarning): void;
  warnError(error: SqlError): void;
  readonly maxAllowedPacket: number;
  /** Throws when the statement was killed (1317) or ran out of time (3024); called once per batch. */
  checkInterrupted(): void;
  /** Returns a promise if the statement has used up its time slice. Operators await it between batches. */
  readonly yieldIfDue?: (() => Promise<void> | undefined) | undefined;
  /**
   * Called before a long computation that cannot yield. Throws StatementSuspended if the statement can continue in a
   * helper process. Only in that case is `step` run, to find out whether the call would fail anyway.
   */
  readonly beforeLongCall?: ((step?: ResumableCallStep) => void) | undefined;
  /** Called before a function gets a long value. `work` is in characters that a loop would visit. Throws like `beforeLongCall`. */
  readonly beforeCallOnLongValue?: ((work: number) => void) | undefined;
  /** The statement's memory tracker, which throws when the quota is exceeded. */
  readonly memory: MemoryTracker;
  /** The space for spilling to disk. Without it, operators keep everything in memory, up to the quota. */
  readonly spill?: SpillSpace | undefined;
}

/** The purpose for which an operator buffers rows. MySQL has a separate limit for each but columnar loops. */
export type SpillPurpose = 'sort' | 'join' | 'table' | 'loops';

/** Temporary disk space for the operators of a statement. */
export interface SpillSpace {
  /** Returns whether an operator that holds `heldBytes` should spill instead of allocating `moreBytes` more. */
  shouldSpill(use: SpillPurpose, heldBytes: number, moreBytes: number): boolean;
  /** Creates an empty file, which the caller must close. */
  create(): TemporaryFile;
}

/** Null if the file cannot be read, and 'too long' if it exceeds max_allowed_packet. */
export type FileContents = Uint8Array | 'too long' | null;

export interface SessionFunctions {
  database(): string | null;
  /** 'user@host' as authenticated (CURRENT_USER()) and as given by the client (USER()). */
  currentUser(): string;
  user(): string;
  /** The active roles as CURRENT_ROLE() shows them; 'NONE' without any. */
  currentRole(): string;
  connectionId(): number;
  lastInsertId(): number | bigint;
  setLastInsertId(value: number | bigint): void;
  /** The number of calls of `setLastInsertId`, which shows whether a statement used LAST_INSERT_ID(n). */
  readonly lastInsertIdChanges: number;
  rowCount(): number;
  /** Returns whether the statement's list of warnings lacks this one and has room for it. */
  isNewWarning?(warning: SqlWarning): boolean;
  /** While a write runs, this collects the form of its first value for each VECTOR column whose format is undecided. */
  firstVectorFormats?: Map<VectorInfo, VectorFormat> | undefined;
  foundRows(): number;
  version(): string;
  userVariable(name: string): TypedValue;
  setUserVariable(name: string, value: TypedValue): void;
  systemVariable(scope: 'session' | 'global' | undefined, name: string): TypedValue;
  /** Returns the statement with its literals replaced, or throws error 3676. Absent if the host has no SQL parser. */
  readonly statementDigestText?: ((text: string) => string) | undefined;
  /**
   * SLEEP and the user-level locks throw StatementSuspended if they must wait. The session waits and runs the statement
   * again, and the same call then returns.
   */
  sleep(seconds: number): number;
  /**
   * Calls `action` repeatedly, for BENCHMARK. If that takes long, it yields with StatementSuspended and resumes with
   * the remaining calls. If it is absent, the calls are made without yielding.
   */
  readonly repeat?: ((times: number, action: () => void) => void) | undefined;
  getLock(name: string, timeoutSeconds: number): number | null;
  /** WAIT_FOR_EXECUTED_GTID_SET. Returns 0, or 1 on timeout. A timeout of 0 means no limit. */
  waitForGtids(gtids: GtidSet, timeoutSeconds: number): number;
  /** SOURCE_POS_WAIT(): -1 on timeout, and null if the channel's applier is not running. */
  waitForSourcePosition(wait: SourcePositionWait): number | null;
  /** LOAD_FILE(), which waits in the same way as SLEEP. Absent if the host has no file access. */
  readonly loadFile?: ((name: string) => FileContents) | undefined;
  /** Returns 1 if the lock was released, 0 if another session holds it, and null if it is not held. */
  releaseLock(name: string): number | null;
  releaseAllLocks(): number;
  /** Returns the id of the connection that holds the lock. */
  lockHolder(name: string): number | null;
}

export interface TypedValue {
  readonly value: Datum;
  readonly type: FieldType;
}

/** The flags of sql_mode. */
export interface SqlMode {
  readonly strict: boolean;
  readonly strictAllTables: boolean;
  readonly noZeroDate: boolean;
  readonly noZeroInDate: boolean;
  readonly allowInvalidDates: boolean;
  readonly errorForDivisionByZero: boolean;
  readonly noUnsignedSubtraction: boolean;
  readonly padCharToFullLength: boolean;
  readonly onlyFullGroupBy: boolean;
  readonly noAutoValueOnZero: boolean;
  readonly ansiQuotes: boolean;
  readonly pipesAsConcat: boolean;
  readonly noBackslashEscapes: boolean;
  readonly highNotPrecedence: boolean;
  readonly ignoreSpace: boolean;
  readonly realAsFloat: boolean;
  readonly timeTruncateFractional: boolean;
  /** The server's version as a number, such as 80407, which decides what versioned comments run. The default is 8.0's. */
  readonly versionId?: number | undefined;
}

/** A hierarchical memory tracker. `consume` throws SqlError if its quota or that of an ancestor is exceeded. */
export interface MemoryTracker {
  consume(bytes: number): void;
  release(bytes: number): void;
  /**
   * Reports that `owner` has this much data in transit, such as a fetched page or the buffers of a spill file. The
   * largest size of each owner counts until the statement ends. If memory is short, the statement waits when it next
   * yields. This call may also throw error 1037 or StatementSuspended.
   */
  holdInTransit?(owner: object, bytes: number): void;
}

export interface SourcePositionWait {
  readonly file: string;
  readonly position: number;
  /** 0 means no limit. */
  readonly timeoutSeconds: number;
  readonly channel: string | undefined;
}

/** Throws if the statement was interrupted, and returns a promise if it must yield. */
export function yieldOrInterrupt(context: EvaluationContext): Promise<void> | undefined {
  context.checkInterrupted();
  return context.yieldIfDue?.();
}

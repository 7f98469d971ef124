/** What evaluation needs beyond its input rows. Made per statement; everything impure comes through here. */

import type { TemporaryFile } from '../../base/index.ts';
import type { SqlError, SqlWarning } from '../errors/sql-error.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import type { GtidSet } from '../types/gtid-set.ts';
import type { TimeZone } from '../types/time-zone.ts';
import type { HostCodecs } from './host-codecs.ts';

/** Takes a long call a little further, and answers whether it has ended. Throws what the call would. */
export type LongCallStep = () => boolean;

export interface EvaluationContext {
  /** Values of ParameterExpression by index. */
  readonly parameters: readonly Datum[];
  readonly sqlMode: SqlMode;
  /** Seconds east of UTC at a given UTC instant (microseconds since the epoch) in the session's time zone. */
  readonly timeZone: TimeZone;
  /** @@lc_time_names; en_US where absent. */
  readonly timeLocale?: string | undefined;
  /** Set where a value depends on it, or might have: the binlog is told so. */
  usesTimeZone?: boolean;
  /** Another time zone by name or offset (CONVERT_TZ); undefined for unknown ones. */
  readonly findTimeZone?: ((name: string) => TimeZone | undefined) | undefined;
  /** The statement's start, fixed for its duration: microseconds since the Unix epoch (NOW, CURDATE …). */
  readonly statementMicros: number;
  /** The clock at this instant (SYSDATE). */
  currentMicros(): number;
  /** Uniform in [0, 1): RAND() without a seed. */
  random(): number;
  randomBytes(length: number): Uint8Array;
  /** md5, sha1, sha256 … of bytes; the host provides them (`node:crypto` is not for pure code). */
  digest(algorithm: 'md5' | 'sha1' | 'sha224' | 'sha256' | 'sha384' | 'sha512', bytes: Uint8Array): Uint8Array;
  /** Ciphers, compression, short ids. */
  readonly codecs: HostCodecs;
  /** Session values: DATABASE(), USER(), CONNECTION_ID(), LAST_INSERT_ID() … and user and system variables. */
  readonly session: SessionFunctions;
  /** How data errors inside DML behave: strict mode raises, otherwise a warning and a best-effort value. */
  readonly statementKind: 'select' | 'insert' | 'update' | 'delete' | 'other';
  /** INSERT IGNORE, UPDATE IGNORE: data errors become warnings. */
  readonly ignoreErrors: boolean;
  warn(warning: SqlWarning): void;
  warnError(error: SqlError): void;
  readonly maxAllowedPacket: number;
  /** Throws when the statement was killed (1317) or ran out of time (3024); called once per batch. */
  checkInterrupted(): void;
  /** A promise when the statement has held the event loop for too long: operators wait for it between batches. */
  readonly yieldIfDue?: (() => Promise<void> | undefined) | undefined;
  /**
   * A call is about to go on for long, and gives way to nobody. Throws StatementSuspended where the statement can go on elsewhere;
   * only then are steps taken, which tell whether the call fails anyway.
   */
  readonly beforeLongCall?: ((step?: LongCallStep) => void) | undefined;
  /** Memory account of the statement; throws when over quota. */
  readonly memory: MemoryTracker;
  /** Where operators go on when memory gets short. Without it everything is held in memory, as far as the quota goes. */
  readonly spill?: SpillSpace | undefined;
}

/** What an operator holds rows for; MySQL has limits of its own for each. */
export type SpillUse = 'sort' | 'join' | 'table';

/** Space on disk for what a statement holds. */
export interface SpillSpace {
  /** Whether an operator that holds `heldBytes` should go on on disk rather than take `moreBytes` more. */
  isDue(use: SpillUse, heldBytes: number, moreBytes: number): boolean;
  /** An empty file; whoever asked for it closes it. */
  create(): TemporaryFile;
}

/** Null for a file that cannot be had; too long: for a packet. */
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
  /** How often that was called: whether a statement gave an id with LAST_INSERT_ID(n). */
  readonly lastInsertIdChanges: number;
  rowCount(): number;
  foundRows(): number;
  version(): string;
  userVariable(name: string): TypedValue;
  setUserVariable(name: string, value: TypedValue): void;
  systemVariable(scope: 'session' | 'global' | undefined, name: string): TypedValue;
  /** The statement without its values. Throws 3676. Absent where nobody reads SQL. */
  readonly statementDigestText?: ((text: string) => string) | undefined;
  /**
   * SLEEP and the user-level locks. What has to wait throws StatementSuspended; the session waits and runs the statement
   * again, and the same call then answers.
   */
  sleep(seconds: number): number;
  /**
   * Calls `action` so many times. Where that takes long others get their turn by StatementSuspended, and the statement goes on
   * with the calls that are left. Without it they are made in one go.
   */
  readonly repeat?: ((times: number, action: () => void) => void) | undefined;
  getLock(name: string, timeoutSeconds: number): number | null;
  /** WAIT_FOR_EXECUTED_GTID_SET: 0, or 1 when the time was up first; 0 seconds are no limit. */
  waitForGtids(gtids: GtidSet, timeoutSeconds: number): number;
  /** LOAD_FILE(); waits like SLEEP. Absent where there are no files. */
  readonly loadFile?: ((name: string) => FileContents) | undefined;
  /** 1, or 0 for another session's lock, or null when nobody holds it. */
  releaseLock(name: string): number | null;
  releaseAllLocks(): number;
  /** The connection that holds the lock. */
  lockHolder(name: string): number | null;
}

export interface TypedValue {
  readonly value: Datum;
  readonly type: FieldType;
}

/** The modes that change how values are computed; parser-only modes are the parser's business. */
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
}

/** Hierarchical byte account; `consume` throws SqlError when a quota above it is exhausted. */
export interface MemoryTracker {
  consume(bytes: number): void;
  release(bytes: number): void;
}

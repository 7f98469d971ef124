/**
 * The evaluation context of one coprocessor call. It collects warnings for the response and bounds memory. Functions
 * that need a session are never pushed down.
 */

import { AssertionError } from '../../base/index.ts';
import {
  type Datum,
  type EvaluationContext,
  type MemoryTracker,
  type SessionFunctions,
  type SqlError,
  type SqlWarning,
  sqlErrors,
} from '../../engine/index.ts';
import { MAX_MEMORY_BYTES, MAX_REPLY_WARNINGS, REPLY_MEMORY_BYTES } from './limits.ts';
import type { DagSettings } from './request.ts';

export class DagEvaluation implements EvaluationContext, MemoryTracker {
  readonly parameters: readonly Datum[];
  readonly sqlMode: EvaluationContext['sqlMode'];
  readonly timeZone: EvaluationContext['timeZone'];
  readonly statementKind: EvaluationContext['statementKind'];
  readonly ignoreErrors: boolean;
  readonly maxAllowedPacket: number;
  readonly statementMicros = 0;
  readonly warnings: SqlWarning[] = [];
  readonly yieldIfDue: () => Promise<void> | undefined;
  #usedBytes = 0;

  /** `pause` returns a promise when the call should yield to other work of the store. */
  constructor(parameters: readonly Datum[], settings: DagSettings, pause: () => Promise<void> | undefined) {
    this.parameters = parameters;
    this.sqlMode = settings.sqlMode;
    this.timeZone = settings.timeZone;
    this.statementKind = settings.statementKind;
    this.ignoreErrors = settings.ignoreErrors;
    this.maxAllowedPacket = settings.maxAllowedPacket;
    this.yieldIfDue = pause;
  }

  get memory(): MemoryTracker {
    return this;
  }

  /** Whether the warnings or retained rows have reached the limit for one response. */
  get isFull(): boolean {
    return this.#usedBytes > REPLY_MEMORY_BYTES || this.warnings.length >= MAX_REPLY_WARNINGS;
  }

  consume(bytes: number): void {
    if (this.#usedBytes + bytes > MAX_MEMORY_BYTES) throw sqlErrors.outOfMemory(bytes);
    this.#usedBytes += bytes;
  }

  release(bytes: number): void {
    this.#usedBytes -= bytes;
  }

  warn(warning: SqlWarning): void {
    this.warnings.push(warning);
  }

  warnError(error: SqlError): void {
    this.warnings.push({ level: 'Warning', errno: error.errno, message: error.message });
  }

  checkInterrupted(): void {}

  currentMicros(): number {
    return throwUnavailableInCoprocessor();
  }

  random(): number {
    return throwUnavailableInCoprocessor();
  }

  randomBytes(): Uint8Array {
    return throwUnavailableInCoprocessor();
  }

  digest(): Uint8Array {
    return throwUnavailableInCoprocessor();
  }

  get codecs(): EvaluationContext['codecs'] {
    return throwUnavailableInCoprocessor();
  }

  get session(): SessionFunctions {
    return throwUnavailableInCoprocessor();
  }
}

function throwUnavailableInCoprocessor(): never {
  throw new AssertionError('session-dependent functions are never pushed down');
}

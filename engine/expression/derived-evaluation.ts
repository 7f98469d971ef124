/**
 * An evaluation context that overrides some values of a base context. Everything else is delegated lazily, which keeps
 * it cheap enough to create for each execution of an UPDATE.
 */

import type { SqlError, SqlWarning } from '../errors/sql-error.ts';
import type { EvaluationContext, ResumableCallStep } from './evaluation-context.ts';

export type ContextOverrides = Partial<
  Pick<EvaluationContext, 'parameters' | 'parameterErrors' | 'ignoreErrors' | 'statementKind' | 'sqlMode' | 'timeZone'>
> & {
  /** Receives the warnings instead of the base context. */
  readonly hear?: (errno: number, level: SqlWarning['level']) => void;
  /** Receives a function that reports each warning, so that the caller can report it later or drop it. */
  readonly defer?: (report: () => void) => void;
};

class OverridingEvaluationContext implements EvaluationContext {
  readonly parameters: EvaluationContext['parameters'];
  readonly parameterErrors: EvaluationContext['parameterErrors'];
  readonly ignoreErrors: boolean;
  readonly statementKind: EvaluationContext['statementKind'];
  readonly #sqlMode: EvaluationContext['sqlMode'] | undefined;
  readonly #timeZone: EvaluationContext['timeZone'] | undefined;
  /** The number of warnings raised through this context. */
  warnings = 0;
  readonly #base: EvaluationContext;
  readonly #deferWarning: ContextOverrides['defer'];
  readonly #onWarning: ContextOverrides['hear'];

  constructor(base: EvaluationContext, changes: ContextOverrides) {
    this.#base = base;
    this.#deferWarning = changes.defer;
    this.#onWarning = changes.hear;
    this.parameters = changes.parameters ?? base.parameters;
    this.parameterErrors = changes.parameterErrors ?? base.parameterErrors;
    this.ignoreErrors = changes.ignoreErrors ?? base.ignoreErrors;
    this.statementKind = changes.statementKind ?? base.statementKind;
    this.#sqlMode = changes.sqlMode;
    this.#timeZone = changes.timeZone;
  }

  get sqlMode(): EvaluationContext['sqlMode'] {
    return this.#sqlMode ?? this.#base.sqlMode;
  }

  get timeZone(): EvaluationContext['timeZone'] {
    return this.#timeZone ?? this.#base.timeZone;
  }

  get timeLocale(): string | undefined {
    return this.#base.timeLocale;
  }

  get usesTimeZone(): boolean {
    return this.#base.usesTimeZone === true;
  }

  set usesTimeZone(uses: boolean) {
    this.#base.usesTimeZone = uses;
  }

  get statementMicros(): number {
    return this.#base.statementMicros;
  }

  get session(): EvaluationContext['session'] {
    return this.#base.session;
  }

  get maxAllowedPacket(): number {
    return this.#base.maxAllowedPacket;
  }

  get memory(): EvaluationContext['memory'] {
    return this.#base.memory;
  }

  get spill(): EvaluationContext['spill'] {
    return this.#base.spill;
  }

  get codecs(): EvaluationContext['codecs'] {
    return this.#base.codecs;
  }

  findTimeZone(name: string): EvaluationContext['timeZone'] | undefined {
    return this.#base.findTimeZone?.(name);
  }

  uuidMicros(): number | undefined {
    return this.#base.uuidMicros?.();
  }

  currentMicros(): number {
    return this.#base.currentMicros();
  }

  random(): number {
    return this.#base.random();
  }

  randomBytes(length: number): Uint8Array {
    return this.#base.randomBytes(length);
  }

  digest(algorithm: Parameters<EvaluationContext['digest']>[0], bytes: Uint8Array): Uint8Array {
    return this.#base.digest(algorithm, bytes);
  }

  warn(warning: SqlWarning): void {
    this.warnings++;
    if (this.#deferWarning !== undefined) this.#deferWarning(() => this.#reportDeferred(warning));
    else if (this.#onWarning === undefined) this.#base.warn(warning);
    else this.#onWarning(warning.errno, warning.level);
  }

  #reportDeferred(warning: SqlWarning): void {
    // An earlier row may have reported the same warning since this one was deferred.
    if (warning.isOncePerStatement && this.session.isNewWarning?.(warning) === false) return;
    this.#base.warn(warning);
  }

  warnError(error: SqlError): void {
    this.warnings++;
    if (this.#deferWarning !== undefined) this.#deferWarning(() => this.#base.warnError(error));
    else if (this.#onWarning === undefined) this.#base.warnError(error);
    else this.#onWarning(error.errno, 'Warning');
  }

  checkInterrupted(): void {
    this.#base.checkInterrupted();
  }

  yieldIfDue(): Promise<void> | undefined {
    return this.#base.yieldIfDue?.();
  }

  beforeCallOnLongValue(work: number): void {
    this.#base.beforeCallOnLongValue?.(work);
  }

  beforeLongCall(step?: ResumableCallStep): void {
    this.#base.beforeLongCall?.(step);
  }
}

/** Returns a context that counts the warnings it forwards to `base`. */
export function countWarnings(base: EvaluationContext): {
  readonly evaluation: EvaluationContext;
  readonly count: () => number;
} {
  const evaluation = new OverridingEvaluationContext(base, {});
  return { evaluation, count: () => evaluation.warnings };
}

export function deriveEvaluation(base: EvaluationContext, changes: ContextOverrides): EvaluationContext {
  return new OverridingEvaluationContext(base, changes);
}

export function withoutWarnings(evaluation: EvaluationContext): EvaluationContext {
  return deriveEvaluation(evaluation, { defer: () => undefined });
}

/** Returns a context for IGNORE, in which data errors become warnings. */
export function withIgnore(evaluation: EvaluationContext): EvaluationContext {
  return deriveEvaluation(evaluation, { ignoreErrors: true });
}

/** Returns a context that throws data errors, regardless of the statement and its sql_mode. */
export function withStrictMode(evaluation: EvaluationContext): EvaluationContext {
  const sqlMode = { ...evaluation.sqlMode, strict: true, noZeroDate: true, noZeroInDate: true };
  return deriveEvaluation(evaluation, { sqlMode, ignoreErrors: false, statementKind: 'insert', hear: () => undefined });
}

/**
 * An evaluation context like another one, with some of its values replaced. What is not replaced is asked of the other
 * one when it is needed: an UPDATE makes one of these per execution.
 */

import type { SqlError, SqlWarning } from '../errors/sql-error.ts';
import type { EvaluationContext, LongCallStep } from './evaluation-context.ts';

export type EvaluationChanges = Partial<
  Pick<EvaluationContext, 'parameters' | 'ignoreErrors' | 'statementKind' | 'sqlMode' | 'timeZone'>
> & {
  /** Gets the warnings, which then do not reach the other one. */
  readonly hear?: (errno: number, level: SqlWarning['level']) => void;
  /** Receives a function that reports each warning, so that the caller can report it later or drop it. */
  readonly defer?: (report: () => void) => void;
};

class DerivedEvaluation implements EvaluationContext {
  readonly parameters: EvaluationContext['parameters'];
  readonly ignoreErrors: boolean;
  readonly statementKind: EvaluationContext['statementKind'];
  readonly #sqlMode: EvaluationContext['sqlMode'] | undefined;
  readonly #timeZone: EvaluationContext['timeZone'] | undefined;
  /** Warnings on their way to the other one. */
  warnings = 0;
  readonly #base: EvaluationContext;
  readonly #defer: EvaluationChanges['defer'];
  readonly #hear: EvaluationChanges['hear'];

  constructor(base: EvaluationContext, changes: EvaluationChanges) {
    this.#base = base;
    this.#defer = changes.defer;
    this.#hear = changes.hear;
    this.parameters = changes.parameters ?? base.parameters;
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
    if (this.#defer !== undefined) this.#defer(() => this.#base.warn(warning));
    else if (this.#hear === undefined) this.#base.warn(warning);
    else this.#hear(warning.errno, warning.level);
  }

  warnError(error: SqlError): void {
    this.warnings++;
    if (this.#defer !== undefined) this.#defer(() => this.#base.warnError(error));
    else if (this.#hear === undefined) this.#base.warnError(error);
    else this.#hear(error.errno, 'Warning');
  }

  checkInterrupted(): void {
    this.#base.checkInterrupted();
  }

  yieldIfDue(): Promise<void> | undefined {
    return this.#base.yieldIfDue?.();
  }

  beforeLongCall(step?: LongCallStep): void {
    this.#base.beforeLongCall?.(step);
  }
}

/** A context that counts the warnings on their way to `base`. */
export function countWarnings(base: EvaluationContext): {
  readonly evaluation: EvaluationContext;
  readonly count: () => number;
} {
  const evaluation = new DerivedEvaluation(base, {});
  return { evaluation, count: () => evaluation.warnings };
}

export function deriveEvaluation(base: EvaluationContext, changes: EvaluationChanges): EvaluationContext {
  return new DerivedEvaluation(base, changes);
}

/** What IGNORE makes of errors: warnings. */
export function ignoring(evaluation: EvaluationContext): EvaluationContext {
  return deriveEvaluation(evaluation, { ignoreErrors: true });
}

/** Data errors are thrown, whatever the statement and its sql_mode make of them. */
export function strictly(evaluation: EvaluationContext): EvaluationContext {
  const sqlMode = { ...evaluation.sqlMode, strict: true, noZeroDate: true, noZeroInDate: true };
  return deriveEvaluation(evaluation, { sqlMode, ignoreErrors: false, statementKind: 'insert', hear: () => undefined });
}

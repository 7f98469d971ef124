/**
 * One execution (activation) of a stored program, with its variables, open cursors and active handlers. Steps run
 * synchronously until one returns a promise. Errors and warnings jump to the matching handler.
 */

import { chain, isPromise, type ValueOrPromise, withCleanup } from '../../../base/index.ts';
import { type Datum, type FieldType, forEachSequentially, SqlError, type TypedValue } from '../../../engine/index.ts';
import { Diagnostics } from '../../statement/diagnostics.ts';
import {
  type Condition,
  conditionOf,
  conditionOfWarning,
  findHandler,
  type Handler,
  type HandlerScope,
} from './conditions.ts';
import type { Cursor } from './cursor.ts';
import { isUncatchable, type ProgramHost } from './program-host.ts';
import type { Variable } from './variable-names.ts';

/** One instruction of a compiled program. It returns the index of the next step. */
export type Instruction = (run: ProgramCallFrame) => ValueOrPromise<number>;

/**
 * How a step treats the diagnostics area. An 'expression' step clears it first, and for a 'statement' step the session
 * does. The warnings of both can activate a handler. A 'silent' step does neither.
 */
export type InstructionKind = 'expression' | 'statement' | 'silent';

export interface Step {
  readonly execute: Instruction;
  readonly kind: InstructionKind;
  /** The handlers in scope. */
  readonly scope: HandlerScope | undefined;
  /** Where execution resumes after a CONTINUE handler, if not at the following step. */
  readonly next: { readonly at: number } | undefined;
}

export interface Code {
  readonly steps: readonly Step[];
  readonly variables: readonly Variable[];
}

/** A handler that is currently running. */
export interface ActiveHandler {
  readonly handler: Handler;
  readonly condition: Condition;
  /** GET STACKED DIAGNOSTICS reads it. */
  readonly stacked: Diagnostics;
  readonly rowCount: number;
  readonly continueAt: number;
}

/** The number of steps between two checks for cancellation and yielding. */
const STEPS_PER_YIELD_CHECK = 256;

export class ProgramCallFrame {
  readonly host: ProgramHost;
  readonly values: Datum[];
  /** The current types of untyped variables, by slot. */
  readonly types: FieldType[] = [];
  readonly cursors: (Cursor | undefined)[] = [];
  readonly handlers: ActiveHandler[] = [];
  /** The value of RETURN. */
  result: Datum | undefined;
  readonly #steps: readonly Step[];
  #executedInstructionCount = 0;

  constructor(code: Code, host: ProgramHost) {
    this.#steps = code.steps;
    this.host = host;
    this.values = new Array<Datum>(code.variables.length).fill(null);
  }

  valuesOf(variables: readonly Variable[]): TypedValue[] {
    return variables.map(({ slot, type, isUntyped }) => ({
      type: isUntyped === true ? (this.types[slot] ?? type) : type,
      value: this.values[slot] ?? null,
    }));
  }

  /** Runs the program to its end. Throws any error that no handler catches. */
  run(): ValueOrPromise<void> {
    try {
      const done = this.#runFrom(0);
      if (!isPromise(done)) return this.#closeCursors();
      return withCleanup(done, () => this.#closeCursors());
    } catch (error) {
      if (this.cursors.length === 0) throw error;
      return chain(this.#closeCursors(), () => {
        throw error;
      });
    }
  }

  #runFrom(first: number): ValueOrPromise<void> {
    const steps = this.#steps;
    let at = first;
    while (at < steps.length) {
      if (++this.#executedInstructionCount % STEPS_PER_YIELD_CHECK === 0) {
        const pause = this.host.pause();
        if (pause !== undefined) return pause.then(() => this.#runFrom(at));
      }
      const next = this.#executeInstruction(at);
      if (isPromise(next)) return this.#continueAsync(at, next);
      at = next;
    }
  }

  #executeInstruction(at: number): ValueOrPromise<number> {
    const { host } = this;
    const { kind, execute } = this.#steps[at] as Step;
    if (kind === 'expression') host.beginStatement();
    try {
      const next = execute(this);
      if (isPromise(next) || host.diagnostics.warningCount === 0) return next;
      return this.#handleWarnings(at, next);
    } catch (error) {
      return this.#handleError(error, at);
    }
  }

  /** Continues asynchronously in a loop, so that a long program does not build a long promise chain. */
  async #continueAsync(first: number, pending: Promise<number>): Promise<void> {
    let at = first;
    let waiting = pending;
    for (;;) {
      try {
        const next = await waiting;
        at = this.host.diagnostics.warningCount === 0 ? next : this.#handleWarnings(at, next);
      } catch (error) {
        at = this.#handleError(error, at);
      }
      await this.host.pause();
      for (;;) {
        if (at >= this.#steps.length) return;
        if (++this.#executedInstructionCount % STEPS_PER_YIELD_CHECK === 0) await this.host.pause();
        const next = this.#executeInstruction(at);
        if (isPromise(next)) {
          waiting = next;
          break;
        }
        at = next;
      }
    }
  }

  #closeCursors(): ValueOrPromise<void> {
    if (this.cursors.length === 0) return undefined;
    return forEachSequentially(this.cursors.splice(0), (cursor) => cursor?.close());
  }

  // ---- conditions -----------------------------------------------------------------------------------------------------

  /** Returns the first step of the handler for an error, or rethrows it if there is none. */
  #handleError(error: unknown, at: number): number {
    if (!(error instanceof SqlError) || isUncatchable(error.errno)) throw error;
    const condition = conditionOf(error);
    const handler = findHandler(this.#steps[at]?.scope, condition);
    if (handler === undefined) throw error;
    // Statements record their own errors. Those of expressions, SET and CALL are recorded here, for GET DIAGNOSTICS.
    const { errno, message, sqlState } = error;
    if (!this.host.diagnostics.warnings.some((kept) => kept.level === 'Error' && kept.errno === errno)) {
      this.host.warn({ level: 'Error', errno, message, sqlState });
    }
    this.host.rowCount = -1;
    return this.#enterHandler(handler, condition, this.#steps[at]?.next?.at ?? at + 1);
  }

  /** Enters the handler for the last warning that has one. Otherwise returns `next`. */
  #handleWarnings(at: number, next: number): number {
    const { scope, kind } = this.#steps[at] as Step;
    if (scope === undefined || kind === 'silent') return next;
    const { warnings } = this.host.diagnostics;
    for (let i = warnings.length - 1; i >= 0; i--) {
      const condition = conditionOfWarning(warnings[i] as (typeof warnings)[number]);
      if (condition.level === 'Error') continue;
      const handler = findHandler(scope, condition);
      if (handler !== undefined) return this.#enterHandler(handler, condition, next);
    }
    return next;
  }

  #enterHandler(handler: Handler, condition: Condition, continueAt: number): number {
    const { host } = this;
    const stacked = host.diagnostics;
    const { rowCount } = host;
    const own = new Diagnostics();
    own.addAll(stacked, Number.POSITIVE_INFINITY);
    host.diagnostics = own;
    this.handlers.push({ handler, condition, stacked, rowCount, continueAt });
    return handler.start;
  }

  /** Ends the current handler, clears the diagnostics, and returns the step at which to resume. */
  leaveHandler(): number {
    const active = this.handlers.pop();
    if (active === undefined) throw new Error('cannot leave a condition handler, because none is active');
    this.host.diagnostics = new Diagnostics();
    return active.handler.action === 'continue' ? active.continueAt : active.handler.exit.at;
  }
}

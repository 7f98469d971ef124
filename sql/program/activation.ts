/**
 * One run of a program: its variables, open cursors and active handlers. Steps follow each other without a promise as long as
 * they have their answers at once; errors and warnings jump to the handler that takes them.
 */

import { chain, isPromise, type ValueOrPromise } from '../../base/index.ts';
import { type Datum, type FieldType, inTurn, SqlError, type TypedValue } from '../../engine/index.ts';
import { Diagnostics } from '../statement/diagnostics.ts';
import {
  type Condition,
  conditionOf,
  findHandler,
  type Handler,
  type HandlerScope,
  keptCondition,
} from './conditions.ts';
import type { Cursor } from './cursor.ts';
import { isFinal, type ProgramHost } from './program-host.ts';
import type { Variable } from './variable-names.ts';

/** Answers the number of the step that follows. */
export type Step = (run: Activation) => ValueOrPromise<number>;

/**
 * Before an expression earlier diagnostics are forgotten; before a statement the session sees to that. What both say may be for
 * a handler. Everything else is silent.
 */
export type StepKind = 'expression' | 'statement' | 'silent';

export interface Code {
  readonly steps: readonly Step[];
  /** By step: the handlers in sight. */
  readonly scopes: readonly (HandlerScope | undefined)[];
  /** By step: where a CONTINUE handler goes on. */
  readonly next: readonly { readonly at: number }[];
  readonly kinds: readonly StepKind[];
  readonly variables: readonly Variable[];
}

/** A handler at work. */
export interface ActiveHandler {
  readonly handler: Handler;
  readonly condition: Condition;
  /** GET STACKED DIAGNOSTICS reads it. */
  readonly stacked: Diagnostics;
  readonly rowCount: number;
  readonly continueAt: number;
}

/** Steps between two looks at the clock. */
const STEPS_PER_LOOK = 256;

export class Activation {
  readonly host: ProgramHost;
  readonly values: Datum[];
  /** Of variables without a declared one. */
  readonly types: FieldType[] = [];
  readonly cursors: (Cursor | undefined)[] = [];
  readonly handlers: ActiveHandler[] = [];
  /** What RETURN gave. */
  result: Datum | undefined;
  readonly #code: Code;
  #steps = 0;

  constructor(code: Code, host: ProgramHost) {
    this.#code = code;
    this.host = host;
    this.values = new Array<Datum>(code.variables.length).fill(null);
  }

  valuesOf(variables: readonly Variable[]): TypedValue[] {
    return variables.map(({ slot, sentType, isUntyped }) => ({
      type: isUntyped === true ? (this.types[slot] ?? sentType) : sentType,
      value: this.values[slot] ?? null,
    }));
  }

  /** Runs to the end. Throws what no handler has taken. */
  run(): ValueOrPromise<void> {
    try {
      const done = this.#runFrom(0);
      if (!isPromise(done)) return this.#closeCursors();
      return this.#finish(done);
    } catch (error) {
      if (this.cursors.length === 0) throw error;
      return chain(this.#closeCursors(), () => {
        throw error;
      });
    }
  }

  async #finish(done: Promise<void>): Promise<void> {
    try {
      await done;
    } finally {
      await this.#closeCursors();
    }
  }

  #runFrom(first: number): ValueOrPromise<void> {
    const { steps } = this.#code;
    let at = first;
    while (at < steps.length) {
      if (++this.#steps % STEPS_PER_LOOK === 0) {
        const pause = this.host.pause();
        if (pause !== undefined) return pause.then(() => this.#runFrom(at));
      }
      const next = this.#step(at);
      if (isPromise(next)) return this.#goOn(at, next);
      at = next;
    }
  }

  #step(at: number): ValueOrPromise<number> {
    const { host } = this;
    if (this.#code.kinds[at] === 'expression') host.beginStatement();
    try {
      const next = (this.#code.steps[at] as Step)(this);
      if (isPromise(next) || host.diagnostics.warningCount === 0) return next;
      return this.#afterWarnings(at, next);
    } catch (error) {
      return this.#handle(error, at);
    }
  }

  /** From here on in a loop of its own, so that a long program makes no long chain of promises. */
  async #goOn(first: number, pending: Promise<number>): Promise<void> {
    let at = first;
    let waiting = pending;
    for (;;) {
      try {
        const next = await waiting;
        at = this.host.diagnostics.warningCount === 0 ? next : this.#afterWarnings(at, next);
      } catch (error) {
        at = this.#handle(error, at);
      }
      await this.host.pause();
      for (;;) {
        if (at >= this.#code.steps.length) return;
        if (++this.#steps % STEPS_PER_LOOK === 0) await this.host.pause();
        const next = this.#step(at);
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
    return inTurn(this.cursors.splice(0), (cursor) => cursor?.close());
  }

  // ---- conditions -----------------------------------------------------------------------------------------------------

  /** Where an error goes on; throws it where nobody takes it. */
  #handle(error: unknown, at: number): number {
    if (!(error instanceof SqlError) || isFinal(error.errno)) throw error;
    const condition = conditionOf(error);
    const handler = findHandler(this.#code.scopes[at], condition);
    if (handler === undefined) throw error;
    // Statements record their own errors. Those of expressions, SET and CALL are recorded here, for GET DIAGNOSTICS.
    const { errno, message, sqlState } = error;
    if (!this.host.diagnostics.warnings.some((kept) => kept.level === 'Error' && kept.errno === errno)) {
      this.host.warn({ level: 'Error', errno, message, sqlState });
    }
    this.host.rowCount = -1;
    return this.#enter(handler, condition, this.#code.next[at]?.at ?? at + 1);
  }

  /** The last warning that a handler takes. */
  #afterWarnings(at: number, next: number): number {
    const scope = this.#code.scopes[at];
    if (scope === undefined || this.#code.kinds[at] === 'silent') return next;
    const { warnings } = this.host.diagnostics;
    for (let i = warnings.length - 1; i >= 0; i--) {
      const condition = keptCondition(warnings[i] as (typeof warnings)[number]);
      if (condition.level === 'Error') continue;
      const handler = findHandler(scope, condition);
      if (handler !== undefined) return this.#enter(handler, condition, next);
    }
    return next;
  }

  #enter(handler: Handler, condition: Condition, continueAt: number): number {
    const { host } = this;
    const stacked = host.diagnostics;
    const { rowCount } = host;
    const own = new Diagnostics();
    own.addAll(stacked, Number.POSITIVE_INFINITY);
    host.diagnostics = own;
    this.handlers.push({ handler, condition, stacked, rowCount, continueAt });
    return handler.start;
  }

  /** The handler has done its work; what it took is forgotten. */
  leaveHandler(): number {
    const active = this.handlers.pop();
    if (active === undefined) throw new Error('no handler is active');
    this.host.diagnostics = new Diagnostics();
    return active.handler.action === 'continue' ? active.continueAt : active.handler.exit.at;
  }
}

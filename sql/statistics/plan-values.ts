/**
 * The values of a statement while its plan is made. Parameters have those that it will first run with; the plan goes on to
 * serve other values for as long as the estimates that rest on parameters stay of the same size, and until its tables have
 * become others.
 */

import {
  compileExpression,
  type Datum,
  type EvaluationContext,
  type Expression,
  type SqlMode,
  type TableInfo,
} from '../../engine/index.ts';
import { QuietEvaluation } from '../statement/sessionless-evaluation.ts';
import type { PlanValues } from './table-figures.ts';

/** What a plan rests on. */
export interface TableState {
  readonly rows: number;
  /** Another object after each collection of statistics; two may come in one second. */
  readonly collection: object | undefined;
}

export interface PlanSource {
  /** Changes when the answers of `stateOf` may have. */
  readonly epoch: number;
  stateOf(table: TableInfo): TableState;
}

export interface PlanSettings {
  readonly parameters: readonly Datum[] | undefined;
  readonly sqlMode: SqlMode;
  readonly nowMicros: number;
}

interface Question {
  readonly rows: number;
  again(): number;
}

/** Estimates that differ by less do not change what is best. */
const SAME_SIZE = 4;
/** Below so many rows nothing depends on a plan. */
const FEW_ROWS = 100;
const MAX_QUESTIONS = 4;
const MAX_SWITCHES = 32;

export class StatementValues implements PlanValues {
  readonly #source: PlanSource;
  readonly #evaluation: QuietEvaluation;
  readonly #hasParameters: boolean;
  readonly #tables = new Map<TableInfo, TableState>();
  /** By the parameter that they are about. */
  readonly #questions = new Map<Expression, Question>();
  readonly #switches = new Map<Expression, boolean>();
  readonly #compiled = new Map<Expression, (row: readonly Datum[], context: EvaluationContext) => Datum>();
  #epoch: number;

  constructor(source: PlanSource, { parameters, ...settings }: PlanSettings) {
    this.#source = source;
    this.#epoch = source.epoch;
    this.#hasParameters = parameters !== undefined;
    this.#evaluation = new QuietEvaluation(parameters ?? [], settings);
  }

  uses(table: TableInfo): void {
    this.#tables.set(table, this.#source.stateOf(table));
  }

  valueOf(expression: Expression): Datum | undefined {
    if (expression.kind === 'constant') return expression.value;
    if (!this.#isKnown(expression)) return undefined;
    if (expression.kind === 'parameter') return this.#evaluation.parameters[expression.index] ?? null;
    try {
      let value = this.#compiled.get(expression);
      if (value === undefined) {
        value = compileExpression(expression).evaluateRow;
        this.#compiled.set(expression, value);
      }
      return value(NO_ROW, this.#evaluation);
    } catch {
      return undefined;
    }
  }

  #isKnown(expression: Expression): boolean {
    if (expression.kind === 'column') return false;
    if (expression.kind === 'call') return expression.args.every((arg) => this.#isKnown(arg));
    if (expression.kind === 'constant') return true;
    return this.#hasParameters && expression.index < this.#evaluation.parameters.length;
  }

  remember(values: readonly Expression[], rows: number, again: () => number): void {
    const about = values.find((value) => hasParameter(value) && this.#isKnown(value));
    if (about === undefined) return;
    if (this.#questions.size < MAX_QUESTIONS || this.#questions.has(about)) this.#questions.set(about, { rows, again });
  }

  isFalse(condition: Expression): boolean {
    const isFalse = this.#isFalse(condition);
    if (hasParameter(condition) && this.#switches.size < MAX_SWITCHES) this.#switches.set(condition, isFalse);
    return isFalse;
  }

  #isFalse(condition: Expression): boolean {
    const value = this.valueOf(condition);
    return value === null || value === 0;
  }

  /** The plan is made: its first values may be large, and nobody asks for them any more. */
  forget(): void {
    this.#evaluation.parameters = [];
  }

  /** Whether the plan is as good for these values, in the tables as they are now. */
  fits(parameters: readonly Datum[]): boolean {
    if (this.isOutdated()) return false;
    if (this.#questions.size === 0 && this.#switches.size === 0) return true;
    this.#evaluation.parameters = parameters;
    try {
      for (const [condition, wasFalse] of this.#switches) if (this.#isFalse(condition) !== wasFalse) return false;
      for (const { rows, again } of this.#questions.values()) if (!isSameSize(rows, again())) return false;
      return true;
    } finally {
      this.forget();
    }
  }

  /** Its tables have new statistics, or many more or fewer rows. */
  isOutdated(): boolean {
    const { epoch } = this.#source;
    if (this.#epoch === epoch) return false;
    for (const [table, before] of this.#tables) {
      const { rows, collection } = this.#source.stateOf(table);
      if (collection !== before.collection || !isSameSize(rows, before.rows)) return true;
    }
    this.#epoch = epoch;
    return false;
  }
}

const NO_ROW: readonly Datum[] = [];

function isSameSize(left: number, right: number): boolean {
  const [small, large] = left < right ? [left, right] : [right, left];
  return large <= FEW_ROWS || large <= Math.max(small, 1) * SAME_SIZE;
}

function hasParameter(expression: Expression): boolean {
  if (expression.kind === 'parameter') return expression.origin !== 'subquery';
  return expression.kind === 'call' && expression.args.some(hasParameter);
}

/**
 * Supplies the optimizer with a statement's parameter values, and decides when the cached plan no longer fits. A plan
 * is made with the values of the first execution. It is reused for other values as long as they give similar row
 * estimates and the tables have not changed much.
 */

import { reportIfBug } from '../../../base/index.ts';
import {
  compileExpression,
  type Datum,
  type EvaluationContext,
  type Expression,
  NO_ROW,
  type SqlMode,
  type TableInfo,
} from '../../../engine/index.ts';
import { SessionlessEvaluation } from '../../statement/sessionless-evaluation.ts';
import type { PlanTimeValues } from './table-estimates.ts';

/** The state of a table that a plan depends on. */
export interface TableState {
  readonly rows: number;
  /** Compared by identity, because two collections may happen within the same second. */
  readonly collection: object | undefined;
}

export interface StatisticsSource {
  /** Changes whenever the results of `stateOf` may have changed. */
  readonly epoch: number;
  stateOf(table: TableInfo): TableState;
}

export interface PlanSettings {
  readonly parameters: readonly Datum[] | undefined;
  readonly sqlMode: SqlMode;
  readonly nowMicros: number;
}

interface RecordedEstimate {
  readonly rows: number;
  again(): number;
}

/** Estimates that differ by up to this factor are assumed to lead to the same plan. */
const SIMILAR_SIZE_RATIO = 4;
/** Up to this many rows, the choice of plan does not matter. */
const NEGLIGIBLE_ROW_COUNT = 100;
const MAX_RECORDED_ESTIMATES = 4;
const MAX_PARAMETER_CONDITIONS = 32;

export class StatementPlanValues implements PlanTimeValues {
  readonly #source: StatisticsSource;
  readonly #evaluation: SessionlessEvaluation;
  readonly #hasParameters: boolean;
  readonly #tables = new Map<TableInfo, TableState>();
  /** The estimates to recheck, by the expression with the parameter that they depend on. */
  readonly #recordedEstimates = new Map<Expression, RecordedEstimate>();
  readonly #parameterConditionIsFalse = new Map<Expression, boolean>();
  readonly #compiledExpressions = new Map<Expression, (row: readonly Datum[], context: EvaluationContext) => Datum>();
  #statisticsEpoch: number;

  constructor(source: StatisticsSource, { parameters, ...settings }: PlanSettings) {
    this.#source = source;
    this.#statisticsEpoch = source.epoch;
    this.#hasParameters = parameters !== undefined;
    this.#evaluation = new SessionlessEvaluation(parameters ?? [], settings);
  }

  trackTable(table: TableInfo): void {
    this.#tables.set(table, this.#source.stateOf(table));
  }

  valueOf(expression: Expression): Datum | undefined {
    if (expression.kind === 'constant') return expression.value;
    if (!this.#isKnownAtPlanTime(expression)) return undefined;
    if (expression.kind === 'parameter') return this.#evaluation.parameters[expression.index] ?? null;
    try {
      let value = this.#compiledExpressions.get(expression);
      if (value === undefined) {
        value = compileExpression(expression).evaluateRow;
        this.#compiledExpressions.set(expression, value);
      }
      return value(NO_ROW, this.#evaluation);
    } catch (error) {
      reportIfBug(error);
      return undefined;
    }
  }

  #isKnownAtPlanTime(expression: Expression): boolean {
    if (expression.kind === 'column') return false;
    if (expression.kind === 'call') return expression.args.every((arg) => this.#isKnownAtPlanTime(arg));
    if (expression.kind === 'constant') return true;
    return this.#hasParameters && expression.index < this.#evaluation.parameters.length;
  }

  recordEstimate(values: readonly Expression[], rows: number, again: () => number): void {
    const about = values.find((value) => hasParameter(value) && this.#isKnownAtPlanTime(value));
    if (about === undefined) return;
    if (this.#recordedEstimates.size < MAX_RECORDED_ESTIMATES || this.#recordedEstimates.has(about))
      this.#recordedEstimates.set(about, { rows, again });
  }

  isFalse(condition: Expression): boolean {
    const isFalse = this.#isFalse(condition);
    if (hasParameter(condition) && this.#parameterConditionIsFalse.size < MAX_PARAMETER_CONDITIONS)
      this.#parameterConditionIsFalse.set(condition, isFalse);
    return isFalse;
  }

  #isFalse(condition: Expression): boolean {
    const value = this.valueOf(condition);
    return value === null || value === 0;
  }

  /** Releases the parameter values after planning, because they may be large. */
  forget(): void {
    this.#evaluation.parameters = [];
  }

  /** Returns true if the plan also suits these parameter values and the current state of the tables. */
  isPlanReusableFor(parameters: readonly Datum[]): boolean {
    if (this.isOutdated()) return false;
    if (this.#recordedEstimates.size === 0 && this.#parameterConditionIsFalse.size === 0) return true;
    this.#evaluation.parameters = parameters;
    try {
      for (const [condition, wasFalse] of this.#parameterConditionIsFalse)
        if (this.#isFalse(condition) !== wasFalse) return false;
      for (const { rows, again } of this.#recordedEstimates.values())
        if (!isSimilarRowCount(rows, again())) return false;
      return true;
    } finally {
      this.forget();
    }
  }

  /** Returns true if a table has new statistics or a very different row count. */
  isOutdated(): boolean {
    const { epoch } = this.#source;
    if (this.#statisticsEpoch === epoch) return false;
    for (const [table, before] of this.#tables) {
      const { rows, collection } = this.#source.stateOf(table);
      if (collection !== before.collection || !isSimilarRowCount(rows, before.rows)) return true;
    }
    this.#statisticsEpoch = epoch;
    return false;
  }
}

function isSimilarRowCount(left: number, right: number): boolean {
  const [small, large] = left < right ? [left, right] : [right, left];
  return large <= NEGLIGIBLE_ROW_COUNT || large <= Math.max(small, 1) * SIMILAR_SIZE_RATIO;
}

function hasParameter(expression: Expression): boolean {
  if (expression.kind === 'parameter') return expression.origin !== 'subquery';
  return expression.kind === 'call' && expression.args.some(hasParameter);
}

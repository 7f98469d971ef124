/**
 * Generates the JavaScript code for the hash aggregation of a columnar query. Each row looks up its group and updates
 * that group's accumulators. The parts are in `groups/`.
 */

import {
  type AggregateDescriptor,
  concatOrderOf,
  type EvaluationContext,
  type Expression,
  type FieldType,
  type MemoryTracker,
} from '../../../engine/index.ts';
import type { PhysicalAggregate } from '../../planning/plan/physical-plan.ts';
import { encodingOfType, NO_ID, ValueList } from './form.ts';
import {
  Accumulators,
  ExpressionKeyedCache,
  type GroupedRow,
  type GroupResult,
  withNullGuard,
} from './groups/accumulators.ts';
import { compileGroupConcat } from './groups/concatenation.ts';
import { compileBitAggregate, compileMinMax, percentileOf } from './groups/extremes.ts';
import { KeyIndex } from './groups/key-index.ts';
import { KeyTable, NOT_FOUND } from './groups/key-table.ts';
import { countOf, mergedCountOf, sumOf, varianceOf } from './groups/sums.ts';
import { type ComputedColumn, rowsOfColumns } from './pipeline/buffers.ts';
import { ScopedMemoryTracker } from './pipeline/held-memory.ts';
import type { ComputedRows } from './source.ts';
import { newSlotScope, type Sink } from './stream.ts';
import { type CompiledTerm, NULL_TERM, TermWriter } from './term.ts';
import { hasDeclaredScale, INT } from './terms/term-code.ts';
import { limbMagnitude, type WideNumberTerm } from './wide/limb-code.ts';
import type { RunningMinMax } from './zone-map-filter.ts';

type AggregateResult = GroupResult<ComputedColumn | Generator<void, ComputedColumn>>;
type Aggregate = (states: Accumulators, descriptor: AggregateDescriptor) => AggregateResult;

const minMaxAggregate: Aggregate = (states, { name, args }) => compileMinMax(states, name, args[0]!);

const AGGREGATES: Readonly<Record<string, Aggregate>> = {
  // The rows that reach a DISTINCT aggregate have no NULL.
  count: (states, { args, distinct }) => countOf(states, distinct ? [] : args),
  'count merge': (states, { args }) => mergedCountOf(states, args[0]!),
  sum: sumOf,
  avg: sumOf,
  'avg merge': sumOf,
  min: minMaxAggregate,
  max: minMaxAggregate,
  any_value: minMaxAggregate,
  bit_and: compileBitAggregate,
  bit_or: compileBitAggregate,
  bit_xor: compileBitAggregate,
  stddev_pop: varianceOf,
  stddev_samp: varianceOf,
  var_pop: varianceOf,
  var_samp: varianceOf,
  approx_percentile: percentileOf,
  group_concat: compileGroupConcat,
};

/** Returns whether generated loops support the aggregate. */
export function isKnownAggregate(descriptor: AggregateDescriptor): boolean {
  const { name, type, distinct } = descriptor;
  // ORDER BY sorts JSON values differently from GROUP_CONCAT, which compares whole documents.
  if (name === 'group_concat')
    return concatOrderOf(descriptor).every(({ expression }) => expression.type.class !== 'json');
  if (name.startsWith('bit_') && type.class === 'bytes') return false;
  return name in AGGREGATES && (!distinct || ['count', 'sum', 'avg'].includes(name));
}

export class CompiledHashAggregation {
  readonly #plan: PhysicalAggregate;
  readonly #evaluation: EvaluationContext;
  readonly #memory: MemoryTracker;
  /** The memory of the DISTINCT aggregates' sets, which the result does not need. */
  readonly #distinctMemory: ScopedMemoryTracker;
  /** The keys that distinguish groups. The others are functionally dependent on them. */
  readonly #keys: readonly Expression[];
  readonly #index: KeyIndex;
  /** The table of an aggregation without keys. */
  #ungroupedTable: KeyTable | undefined;
  /** The accumulators and the set of each list of DISTINCT arguments. The empty list stands for all rows. */
  readonly #accumulatorsByArguments = new ExpressionKeyedCache();
  /** The dependent keys, followed by the aggregates. Undefined until a loop has been generated. */
  #results: readonly AggregateResult[] | undefined;
  readonly #slotScope = newSlotScope();

  constructor(plan: PhysicalAggregate, evaluation: EvaluationContext, memory: MemoryTracker) {
    const { groupBy, determined = [], child } = plan;
    this.#plan = plan;
    this.#evaluation = evaluation;
    this.#memory = memory;
    this.#distinctMemory = new ScopedMemoryTracker(memory);
    this.#keys = groupBy.filter((_, k) => !determined.includes(k));
    this.#index = new KeyIndex(
      this.#keys.map(({ type }) => type),
      child.estimatedRows,
      memory,
    );
  }

  get sink(): Sink {
    return (writer, columns) => {
      const { groupBy, aggregates, determined = [] } = this.#plan;
      const terms = new TermWriter(writer, columns, this.#evaluation, this.#slotScope);
      const values = this.#keys.map((key) => (hasDeclaredScale(key) ? terms.termOrWide(key) : terms.value(key)));
      const keys = values.length === 0 ? undefined : this.#index.encode(writer, values, true);
      const group = keys && writer.name();
      const table = this.#index.table ?? this.#ensureUngroupedTable();
      const row: GroupedRow = {
        writer,
        terms,
        table,
        memory: this.#memory,
        evaluation: this.#evaluation,
        group,
        operands: new ExpressionKeyedCache(),
      };
      const sets: { readonly args: readonly Expression[]; readonly states: Accumulators }[] = [];
      const known = new ExpressionKeyedCache();
      const statesFor = (args: readonly Expression[]): Accumulators =>
        known.get('states', args, () => {
          const states = new Accumulators(
            row,
            this.#accumulatorsByArguments.get('states', args, () => new ExpressionKeyedCache()),
          );
          sets.push({ args, states });
          return states;
        });
      const results = [
        ...determined.map((k) => compileMinMax(statesFor([]), 'any_value', groupBy[k]!)),
        ...aggregates.map(({ descriptor }) =>
          AGGREGATES[descriptor.name]!(statesFor(descriptor.distinct ? descriptor.args : []), descriptor),
        ),
      ];
      this.#results ??= results;
      // The lookup comes after the accumulators have been declared, because a new group may replace their arrays.
      if (keys !== undefined) writer.line(this.#index.lookup(writer, keys, group!));
      for (const { args, states } of sets)
        writer.line(args.length === 0 ? states.updates.join('\n') : this.#distinctUpdateCode(states, args));
    };
  }

  /** If the whole result is the MIN and MAX of some columns, describes the rows that can still change it. */
  get extremes(): readonly RunningMinMax[] | undefined {
    const { groupBy, aggregates } = this.#plan;
    const extremes = aggregates.flatMap(({ descriptor: { name, args } }, at): RunningMinMax[] => {
      const [arg] = args;
      if ((name !== 'min' && name !== 'max') || arg?.kind !== 'column') return [];
      return [{ index: arg.index, isMax: name === 'max', bound: () => this.#results?.[at]?.bound?.() ?? Number.NaN }];
    });
    return groupBy.length === 0 && extremes.length > 0 && extremes.length === aggregates.length ? extremes : undefined;
  }

  #ensureUngroupedTable(): KeyTable {
    if (this.#ungroupedTable === undefined) {
      this.#ungroupedTable = new KeyTable(0, this.#memory);
      this.#ungroupedTable.add();
    }
    return this.#ungroupedTable;
  }

  /** Returns statements that update the accumulators if the group has not had these values of `args` yet. */
  #distinctUpdateCode(states: Accumulators, args: readonly Expression[]): string {
    const { writer, group } = states.row;
    const operands = args.map((arg) => states.operand(arg));
    const groups: CompiledTerm[] =
      group === undefined ? [] : [{ code: group, form: INT, nullable: false, least: 0, greatest: NOT_FOUND }];
    // A number needs no type.
    const types = [...args, ...groups.map(() => args[0]!)].map(({ type }) => type);
    const index = this.#accumulatorsByArguments.get(
      'set',
      args,
      () => new KeyIndex(types, this.#plan.child.estimatedRows, this.#distinctMemory),
    );
    const keys = index.encode(writer, [...operands.map(asNonNullOperand), ...groups], false);
    return withNullGuard(operands, `{ ${index.lookup(writer, keys, writer.name(), states.updates.join('\n'))} }`);
  }

  /** Returns the groups as rows, with the keys followed by the aggregates. Yields whenever the caller may pause. */
  *finish(): Generator<void, ComputedRows> {
    const { groupBy, aggregates, determined = [] } = this.#plan;
    this.#distinctMemory.release();
    if (this.#results === undefined) {
      const empty = [
        ...groupBy.map(({ type }) => emptyResult('key', type)),
        ...aggregates.map(({ descriptor }) => emptyResult(descriptor.name, descriptor.type)),
      ];
      return rowsOfColumns(empty, groupBy.length === 0 ? 1 : 0);
    }
    const keys = this.#keys.length === 0 ? [] : [...this.#index.decode()];
    const results: ComputedColumn[] = [];
    for (const compute of this.#results) {
      const result = compute();
      results.push('shape' in result ? result : yield* result);
    }
    const all = groupBy.map((_, k) => (determined.includes(k) ? results[determined.indexOf(k)]! : keys.shift()!));
    return rowsOfColumns(
      [...all, ...results.slice(determined.length)],
      (this.#index.table ?? this.#ensureUngroupedTable()).count,
    );
  }
}

/** Describes an operand after its check for NULL. A single limb is an ordinary number. */
function asNonNullOperand(operand: CompiledTerm | WideNumberTerm): CompiledTerm | WideNumberTerm {
  if (!('limbs' in operand)) return { ...operand, nullable: false };
  const [limb, ...more] = operand.limbs;
  const isNumber = more.length === 0 && limbMagnitude(limb!) <= Number.MAX_SAFE_INTEGER;
  return isNumber ? { ...limb!, form: operand.form, nullable: false } : { ...operand, isNull: 'false' };
}

/** Returns the value of an aggregate over no rows, as a column with one row. */
function emptyResult(name: string, type: FieldType): ComputedColumn {
  if (name === 'bit_and') {
    const form = { kind: 'id', values: { size: 1, at: () => 2n ** 64n - 1n } } as const;
    return { shape: { form, nullable: false, least: 0, greatest: 0 }, values: Int32Array.of(0) };
  }
  if (name.startsWith('count') || name.startsWith('bit_')) {
    return { shape: { form: INT, nullable: false, least: 0, greatest: 0 }, values: Int32Array.of(0) };
  }
  const form = encodingOfType(type, () => new ValueList());
  const { code: _, ...shape } = { ...NULL_TERM, form };
  return { shape, values: form.kind === 'id' ? Int32Array.of(NO_ID) : Float64Array.of(Number.NaN) };
}

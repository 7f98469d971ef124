/** The aggregates that pick or combine values without adding them: MIN, MAX, ANY_VALUE, BIT_* and APPROX_PERCENTILE. */

import {
  type AggregateDescriptor,
  comparatorOf,
  type Expression,
  type MemoryTracker,
} from '../../../../engine/index.ts';
import { NO_ID, Unsupported } from '../form.ts';
import { NumericRowBuffer, shapeOf } from '../number-rows.ts';
import type { ComputedColumn } from '../pipeline/buffers.ts';
import { type CompiledTerm, hasDeclaredScale } from '../terms/term-code.ts';
import { idComparator, sortRanksOf } from '../text/ranks.ts';
import { type TextOrder, textOrderOf } from '../text/text-order.ts';
import { TextList, TextPool } from '../text/text-pool.ts';
import {
  doubleApproximationCode,
  emitSetupStatements,
  LIMB_BASE,
  normalizeLimbs,
  termToWideNumber,
  type WideNumberTerm,
} from '../wide/limb-code.ts';
import { WidePool } from '../wide/wide-pool.ts';
import { type Accumulators, GROUP_NUMBER, type GroupResult, withNullGuard } from './accumulators.ts';
import { exactColumn } from './exact-results.ts';
import type { KeyColumn } from './key-table.ts';

/** Computes MIN, MAX, or ANY_VALUE (the first value that is not NULL). */
export function compileMinMax(states: Accumulators, name: string, arg: Expression): GroupResult {
  const { writer, terms, operands } = states.row;
  // MIN and MAX pad their result to the declared scale.
  const isPadded = name !== 'any_value' && (hasDeclaredScale(arg) || arg.type.computedScale === undefined);
  const value = operands.get(`extreme ${isPadded}`, [arg], () => (isPadded ? terms.termOrWide(arg) : terms.value(arg)));
  const sign = name === 'min' ? '<' : '>';
  if ('limbs' in value) return compileWideMinMax(states, name, arg, value);
  const { form, code } = value;
  if (form.kind !== 'id') {
    const update = (column: KeyColumn): string => {
      const best = states.groupElementCode(column);
      const isBetter = name === 'any_value' ? `${best} !== ${best}` : `!(${best} ${sign}= ${code})`;
      return withNullGuard([value], `if (${isBetter}) ${best} = ${code};`);
    };
    const column = states.getOrCreateState(name, [arg], () => states.column(Number.NaN), update);
    const isAlways = !value.nullable && states.row.group !== undefined;
    const result = (): ComputedColumn => ({ shape: { ...shapeOf(value), nullable: !isAlways }, values: column.values });
    return Object.assign(result, { bound: () => column.values[0]! });
  }
  const { values } = form;
  if (name !== 'any_value' && values instanceof WidePool)
    return compileWideMinMax(states, name, arg, termToWideNumber(writer, value)!);
  const isCopied = name !== 'any_value' && values instanceof TextPool && values.size === Number.POSITIVE_INFINITY;
  const make = (): { readonly column: KeyColumn<Int32Array>; readonly copies: StringMinMax | undefined } => ({
    column: states.row.table.addColumn(Int32Array, 1, NO_ID),
    copies: isCopied
      ? new StringMinMax(values, textOrderOf(arg.type), name === 'min' ? -1 : 1, states.row.memory)
      : undefined,
  });
  const { column, copies } = states.getOrCreateState(name, [arg], make, (state) => {
    const best = states.groupElementCode(state.column);
    if (name === 'any_value') return `if (${best} < 0) ${best} = ${code};`;
    if (isCopied)
      return `if (${code} >= 0) ${best} = ${writer.constant(state, 'copies', () => state.copies)}.pickMinOrMax(${best}, ${code});`;
    const compare = writer.constant(state, 'order', () => {
      const own = comparatorOf(arg.type);
      return arg.type.class === 'json'
        ? (a: number, b: number) => own(values.at(a), values.at(b))
        : idComparator(values, arg.type);
    });
    return `if (${code} >= 0 && (${best} < 0 || (${code} !== ${best} && ${compare}(${code}, ${best}) ${sign} 0))) ${best} = ${code};`;
  });
  return () => {
    const copied = copies && ({ form: { kind: 'id', values: copies }, least: NO_ID, greatest: copies.count } as const);
    return { shape: { ...shapeOf(value), ...copied, nullable: true }, values: column.values };
  };
}

/** Keeps a copy of each string that was the best of its group so far, so that its block need not be read again. */
class StringMinMax extends TextList {
  readonly #source: TextPool;
  readonly #order: TextOrder;
  readonly #comparisonSign: number;

  constructor(source: TextPool, order: TextOrder, sign: number, memory: MemoryTracker) {
    super(order.isBinary, memory);
    this.#source = source;
    this.#order = order;
    this.#comparisonSign = sign;
  }

  /** Returns the copy `best`, or a new copy of the source's string if that is better. */
  pickMinOrMax(best: number, id: number): number {
    const run = this.#source.chunkOf(id);
    if (best >= 0) {
      const own = this.chunkOf(best);
      if (this.#order.compare(run, id - run.first, own, best - own.first) * this.#comparisonSign <= 0) return best;
    }
    return this.append(run, id - run.first);
  }
}

/** More than the relative error of a wide number as a double. */
const MAX_RELATIVE_ERROR = 2 ** -48;

function compileWideMinMax(states: Accumulators, name: string, arg: Expression, value: WideNumberTerm): GroupResult {
  const { writer, table, memory } = states.row;
  const wide = emitSetupStatements(writer, normalizeLimbs(writer, value));
  const update = (columns: readonly KeyColumn[]): string => {
    const best = columns.map((column) => states.groupElementCode(column));
    const difference = doubleApproximationCode({
      limbs: wide.limbs.map((limb, k) => ({ ...limb, code: `(${limb.code} - ${best[k]})` })),
    });
    // The difference is NaN while the group has no value.
    const stores = wide.limbs.map(({ code }, k) => `${best[k]} = ${code};`);
    return withNullGuard([wide], `if (!(${difference} ${name === 'min' ? '>=' : '<='} 0)) { ${stores.join(' ')} }`);
  };
  const columns = states.getOrCreateState(name, [arg], () => wide.limbs.map(() => states.column(Number.NaN)), update);
  const limbs = (): Float64Array[] => columns.map(({ values }) => values);
  const bound = (): number => {
    const best = limbs().reduceRight((high, limb) => high * LIMB_BASE + limb[0]!, 0);
    return best + Math.abs(best) * (name === 'min' ? MAX_RELATIVE_ERROR : -MAX_RELATIVE_ERROR);
  };
  return Object.assign(() => exactColumn({ count: table.count, form: wide.form, limbs: limbs() }, memory), { bound });
}

/** Computes BIT_AND, BIT_OR or BIT_XOR on the two halves of 64 bits. */
export function compileBitAggregate(states: Accumulators, { name, args }: AggregateDescriptor): GroupResult {
  const { writer, table, memory } = states.row;
  const operand = states.operand(args[0]!);
  if (!('limbs' in operand)) throw new Unsupported('the argument of a bit aggregate has an unsupported encoding');
  const wide = emitSetupStatements(writer, normalizeLimbs(writer, operand, 2));
  const operator = { bit_and: '&', bit_or: '|' }[name] ?? '^';
  const update = (columns: readonly KeyColumn[]): string =>
    withNullGuard(
      [wide],
      columns
        .map((column) => states.groupElementCode(column))
        .map((cell, k) => `${cell} = (${cell} ${operator} ${wide.limbs[k]!.code}) >>> 0;`)
        .join(' '),
    );
  const columns = states.getOrCreateState(
    name,
    args,
    () => [0, 1].map(() => states.column(name === 'bit_and' ? LIMB_BASE - 1 : 0)),
    update,
  );
  return () =>
    exactColumn({ count: table.count, form: { kind: 'int' }, limbs: columns.map(({ values }) => values) }, memory);
}

/** The values of all groups, in the order of the rows. */
class GroupValues extends NumericRowBuffer {
  add(group: number, value: number): void {
    const row = this.addRow();
    this.columns[0]![row] = group;
    this.columns[1]![row] = value;
  }
}

/** Computes APPROX_PERCENTILE exactly, as the engine does: the least value that is not below that share of the values. */
export function percentileOf(states: Accumulators, { args }: AggregateDescriptor): GroupResult {
  const { writer, terms, table, memory, operands, group = '0' } = states.row;
  const arg = args[0]!;
  const percent = terms.tryTerm(args[1]!)?.least ?? Number.NaN;
  if (!(percent >= 1 && percent <= 100)) throw new Unsupported('the percentage is out of range');
  const term: CompiledTerm = operands.get('percentile', [arg], () => terms.value(arg));
  const rows = states.getOrCreateState(
    'percentile',
    [arg],
    () => new GroupValues([GROUP_NUMBER, shapeOf(term)], memory),
    (own) => withNullGuard([term], `${writer.constant(own, 'values', () => own)}.add(${group}, ${term.code});`),
  );
  return (): ComputedColumn => {
    const [groups, values] = rows.columns as [Int32Array, Int32Array | Float64Array];
    const { form } = term;
    const keys = form.kind === 'id' ? sortRanksOf(values, rows.count, form.values, arg.type, memory) : values;
    memory.consume(12 * (rows.count + table.count));
    // A counting sort brings the values of each group together.
    const ends = new Int32Array(table.count + 1);
    for (let row = 0; row < rows.count; row++) ends[groups[row]! + 1]!++;
    for (let at = 1; at <= table.count; at++) ends[at]! += ends[at - 1]!;
    const sorted = new Float64Array(rows.count);
    for (let row = 0; row < rows.count; row++) sorted[ends[groups[row]!]!++] = keys[row]!;
    const found = new Float64Array(table.count).map((_, at) => {
      const own = sorted.subarray(ends[at - 1] ?? 0, ends[at]).sort();
      return own[Math.ceil((own.length * percent) / 100) - 1] ?? Number.NaN;
    });
    const shape = { ...shapeOf(term), nullable: true };
    if (form.kind !== 'id') return { shape, values: found };
    const ids = new Int32Array(rows.count);
    for (let row = 0; row < rows.count; row++) ids[keys[row]!] = values[row]!;
    return { shape, values: Int32Array.from(found, (rank) => ids[rank] ?? NO_ID) };
  };
}

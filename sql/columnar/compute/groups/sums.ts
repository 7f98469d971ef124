/** COUNT, SUM and AVG, the merging of their partial results, and variance. */

import type { AggregateDescriptor, Expression } from '../../../../engine/index.ts';
import { isExecutionConstant } from '../../../planning/plan/expressions.ts';
import { Unsupported } from '../form.ts';
import type { ComputedColumn } from '../pipeline/buffers.ts';
import { type CompiledTerm, INT, isSameForm, REAL, UNBOUNDED_RANGE } from '../terms/term-code.ts';
import { emitSetupStatements, limbMagnitude, withSmallLimbs } from '../wide/limb-code.ts';
import { type Accumulators, type GroupResult, isNullCode, withNullGuard } from './accumulators.ts';
import { averagesOf, BIGINT_MAP_ENTRY_BYTES, exactColumn } from './exact-results.ts';
import type { KeyColumn } from './key-table.ts';

/** An accumulator is moved to a bigint above this, so that it stays exact when a limb is added. */
const MAX_EXACT_SUM = 2 ** 52;
/** Larger values are split into limbs, so that an accumulator takes thousands of them before it overflows. */
const MAX_UNSPLIT_ADDEND = 2 ** 40;
/** No query has enough rows for a sum of such small values to overflow. */
const MAX_OVERFLOW_FREE_ADDEND = 2 ** 11;
/** The engine raises an error for a sum with more than 65 digits. */
const MAX_SUM_MAGNITUDE = 1e64;

export function countOf(states: Accumulators, args: readonly Expression[]): GroupResult {
  const { table, memory } = states.row;
  const counts = states.count(args);
  return () => exactColumn({ count: table.count, form: INT as { kind: 'int' }, limbs: [counts.values] }, memory);
}

/** Adds up partial counts. */
export function mergedCountOf(states: Accumulators, arg: Expression): GroupResult {
  const sum = exactSumOf(states, arg, undefined);
  return () => {
    const { shape, values } = sum();
    return { shape: { ...shape, form: INT }, values };
  };
}

export function sumOf(states: Accumulators, { name, args, type }: AggregateDescriptor): GroupResult {
  const { table, memory, group } = states.row;
  const arg = args[0]!;
  const base = splitConstantAddend(states, arg)?.base ?? arg;
  // A group always has rows, so its sum is NULL only if all values are NULL.
  const isAlways = name === 'sum' && group !== undefined && base === arg && isNullCode(states.operand(arg)) === 'false';
  const counts = isAlways ? undefined : states.count([base]);
  const sum = type.class === 'real' ? realSumOf(states, arg, counts) : exactSumOf(states, arg, counts);
  if (name === 'sum') return sum;
  const merged = name === 'avg merge' ? mergedCountOf(states, args[1]!) : undefined;
  return () => averagesOf(sum(), merged?.().values ?? counts!.values, table.count, { summed: arg.type, type }, memory);
}

/** Splits `x + constant`, so that the sums of one value with different constants share the accumulator of the value. */
function splitConstantAddend(
  { row: { terms } }: Accumulators,
  arg: Expression,
): { readonly base: Expression; readonly offset: number } | undefined {
  if (arg.kind !== 'call' || (arg.name !== '+' && arg.name !== '-') || arg.type.unsigned) return undefined;
  const [base, constant] = arg.args as [Expression, Expression];
  if (arg.type.class === 'real' || base.kind !== 'column' || !isExecutionConstant(constant)) return undefined;
  const [whole, value, added] = [arg, base, constant].map((expression) => terms.tryTerm(expression));
  if (whole === undefined || value === undefined || added === undefined) return undefined;
  if (added.nullable || added.least !== added.greatest) return undefined;
  if (!isSameForm(whole.form, value.form) || !isSameForm(whole.form, added.form)) return undefined;
  return { base, offset: arg.name === '+' ? added.least : -added.least };
}

/** The sums of each limb, and the parts of them that were moved to a bigint. */
class LimbSums {
  readonly limbs: readonly KeyColumn<Float64Array>[];
  readonly carries = new Map<number, bigint>();
  readonly #states: Accumulators;

  constructor(states: Accumulators, limbCount: number) {
    this.limbs = Array.from({ length: limbCount }, () => states.column());
    this.#states = states;
  }

  /** Moves the sum of limb `k` into the group's carry. Returns 0, the accumulator's new value. */
  carry(k: number, group: number, sum: number): number {
    if (!this.carries.has(group)) this.#states.row.memory.consume(BIGINT_MAP_ENTRY_BYTES);
    this.carries.set(group, (this.carries.get(group) ?? 0n) + (BigInt(sum) << BigInt(32 * k)));
    return 0;
  }
}

/** Without `counts`, a group that has only NULLs gets the sum 0. */
function exactSumOf(states: Accumulators, arg: Expression, counts: KeyColumn | undefined): GroupResult {
  const { writer, table, memory, group = '0' } = states.row;
  const { base, offset } = (counts && splitConstantAddend(states, arg)) ?? { base: arg, offset: 0 };
  const operand = states.operand(base);
  if (!('limbs' in operand)) throw new Unsupported('the SUM argument has an unsupported encoding');
  const wide = states.row.operands.get('summed', [base], () =>
    emitSetupStatements(writer, withSmallLimbs(writer, operand, MAX_UNSPLIT_ADDEND)),
  );
  const update = (totals: LimbSums): string => {
    const additions = wide.limbs.map((limb, k) => {
      const cell = states.groupElementCode(totals.limbs[k]!);
      if (limbMagnitude(limb) <= MAX_OVERFLOW_FREE_ADDEND) return `${cell} += ${limb.code};`;
      const sum = writer.name();
      const isLarge = limb.least >= 0 ? `${sum} > ${MAX_EXACT_SUM}` : `Math.abs(${sum}) > ${MAX_EXACT_SUM}`;
      const carry = `${writer.constant(totals, 'totals', () => totals)}.carry(${k}, ${group}, ${sum})`;
      return `const ${sum} = ${cell} + ${limb.code}; ${cell} = ${isLarge} ? +${carry} : ${sum};`;
    });
    return withNullGuard([wide], additions.join(' '));
  };
  const totals = states.getOrCreateState('sum', [base], () => new LimbSums(states, wide.limbs.length), update);
  const form = { kind: 'decimal', scale: wide.form.kind === 'decimal' ? wide.form.scale : 0 } as const;
  return () => {
    const { count } = table;
    const limbs = totals.limbs.map(({ values }) => values);
    const carries = new Map(totals.carries);
    if (offset !== 0) {
      memory.consume(8 * count);
      limbs[0] = limbs[0]!.slice(0, count);
      for (let row = 0; row < count; row++) {
        const added = offset * counts!.values[row]!;
        if (Math.abs(added) + Math.abs(limbs[0][row]!) > MAX_EXACT_SUM) {
          carries.set(row, (carries.get(row) ?? 0n) + BigInt(offset) * BigInt(counts!.values[row]!));
        } else limbs[0][row]! += added;
      }
    }
    setEmptyGroupsNull(limbs[0]!, counts, count);
    const column = exactColumn({ count, form, limbs, carries }, memory);
    if (column.magnitude > MAX_SUM_MAGNITUDE) throw new Unsupported('a DECIMAL may be out of range');
    return column;
  };
}

function setEmptyGroupsNull(sums: Float64Array, counts: KeyColumn | undefined, count: number): void {
  if (counts === undefined) return;
  const { values } = counts;
  for (let group = 0; group < count; group++) if (values[group] === 0) sums[group] = Number.NaN;
}

function realOperand(states: Accumulators, arg: Expression): CompiledTerm {
  const term = states.operand(arg);
  if ('limbs' in term || term.form.kind === 'id')
    throw new Unsupported('the DOUBLE argument has an unsupported encoding');
  return term;
}

function realColumn(values: Float64Array): ComputedColumn {
  return { shape: { form: REAL, nullable: true, ...UNBOUNDED_RANGE }, values };
}

function realSumOf(states: Accumulators, arg: Expression, counts: KeyColumn | undefined): GroupResult {
  const term = realOperand(states, arg);
  const sums = states.getOrCreateState(
    'real sum',
    [arg],
    () => states.column(),
    (column) => withNullGuard([term], `${states.groupElementCode(column)} += ${term.code};`),
  );
  return () => {
    const { count } = states.row.table;
    for (let group = 0; group < count; group++) {
      if (!Number.isFinite(sums.values[group]) && counts?.values[group] !== 0)
        throw new Unsupported('a DOUBLE out of range');
    }
    setEmptyGroupsNull(sums.values, counts, count);
    return realColumn(sums.values);
  };
}

/** Computes variance and standard deviation with Welford's algorithm, in the same steps as the engine. */
export function varianceOf(states: Accumulators, { name, args }: AggregateDescriptor): GroupResult {
  const { writer, table, memory } = states.row;
  const term = realOperand(states, args[0]!);
  const update = (columns: readonly KeyColumn[]): string => {
    const [count, mean, squares] = columns.map((column) => states.groupElementCode(column));
    const [x, distance] = [term.code, writer.name()];
    return withNullGuard(
      [term],
      `const ${distance} = ${x} - ${mean}; ${mean} += ${distance} / ++${count}; ${squares} += ${distance} * (${x} - ${mean});`,
    );
  };
  const [counts, , squares] = states.getOrCreateState(
    'variance',
    args,
    () => [states.column(), states.column(), states.column()] as const,
    update,
  );
  return () => {
    memory.consume(8 * table.count);
    const values = new Float64Array(table.count);
    for (let group = 0; group < table.count; group++) {
      const degrees = counts.values[group]! - (name.endsWith('_samp') ? 1 : 0);
      if (!Number.isFinite(squares.values[group])) throw new Unsupported('a DOUBLE out of range');
      const variance = degrees <= 0 ? Number.NaN : squares.values[group]! / degrees;
      values[group] = name.startsWith('stddev') ? Math.sqrt(variance) : variance;
    }
    return realColumn(values);
  };
}

/**
 * Aggregate accumulators for the JavaScript loops that columnar queries are compiled to. Each accumulator is an array
 * with one number per group. Aggregates such as SUM(x), AVG(x) and COUNT(*) share accumulators, so a row updates each
 * one only once.
 */

import {
  averageOf,
  comparatorOf,
  computedScaleOf,
  type Datum,
  Decimal,
  type Expression,
  type FieldType,
  type MemoryTracker,
} from '../../../engine/index.ts';
import { sameExpression } from '../../plan/expressions.ts';
import type { PhysicalAggregate } from '../../plan/physical-plan.ts';
import { type Form, NO_PLACE, type Places, Unfit } from './form.ts';
import { DistinctPairs, type GroupTable } from './group-table.ts';
import type { KernelWriter } from './kernel.ts';
import { type ColumnShape, type NumberColumn, shapeOf } from './number-rows.ts';
import { isNull, type Term, type TermWriter } from './term.ts';
import { hasClasses, ValueClasses } from './value-classes.ts';

type Descriptor = PhysicalAggregate['aggregates'][number]['descriptor'];

/** A sum stays exact as long as neither it nor the added value exceeds this. */
const MAX_SUM = 2 ** 52;

const KNOWN: ReadonlySet<string> = new Set(['count', 'sum', 'avg', 'min', 'max', 'any_value']);

/** Returns whether generated loops support the aggregate. */
export function isKnownAggregate({ name, args, distinct }: Descriptor): boolean {
  return KNOWN.has(name) && args.length <= 1 && (!distinct || name === 'count');
}

/** The variable names that the generated code uses for the current row's group. */
export interface GroupedRow {
  readonly writer: KernelWriter;
  readonly terms: TermWriter;
  readonly table: string;
  readonly group: string;
  /** The names of the accumulator arrays. */
  readonly states: readonly string[];
}

interface State {
  readonly kind: string;
  readonly arg: Expression | undefined;
  readonly initial: number;
  write(row: GroupedRow, old: string): void;
}

export interface GroupColumn {
  readonly shape: ColumnShape;
  readonly values: NumberColumn;
}

export type GroupResult = (table: GroupTable) => GroupColumn;

export class AggregateStates {
  readonly #states: State[] = [];
  readonly #memory: MemoryTracker;
  /** There is no GROUP BY, so exactly one group exists even if there are no rows. */
  readonly #isOneGroup: boolean;

  constructor(isOneGroup: boolean, memory: MemoryTracker) {
    this.#isOneGroup = isOneGroup;
    this.#memory = memory;
  }

  get initial(): readonly number[] {
    return this.#states.map(({ initial }) => initial);
  }

  write(row: GroupedRow): void {
    for (const [n, state] of this.#states.entries()) state.write(row, `${row.states[n]}[${row.group}]`);
  }

  /** Returns the index of the accumulator for `kind` and `arg`, and creates it if necessary. */
  #number(kind: string, arg: Expression | undefined, initial: number, write: State['write']): number {
    const known = this.#states.findIndex((state) => state.kind === kind && isSame(state.arg, arg));
    return known >= 0 ? known : this.#states.push({ kind, arg, initial, write }) - 1;
  }

  aggregate({ name, args, distinct, type }: Descriptor): GroupResult {
    const [arg] = args;
    if (name === 'count') return this.#count(distinct && arg !== undefined ? this.#distinct(arg) : this.#present(arg));
    if (arg === undefined) throw new Unfit(`${name} without an argument`);
    if (name === 'sum' || name === 'avg') return this.#sum(arg, type, name === 'avg');
    return this.extreme(arg, name);
  }

  #count(n: number): GroupResult {
    return ({ states, count }) => {
      const values = states[n]!;
      let greatest = 0;
      for (let i = 0; i < count; i++) if (values[i]! > greatest) greatest = values[i]!;
      return { shape: { form: { kind: 'int' }, nullable: false, least: 0, greatest }, values };
    };
  }

  /** Returns the accumulator that counts the group's rows, or those in which `arg` is not NULL. */
  #present(arg: Expression | undefined): number {
    if (arg === undefined || !arg.type.nullable) {
      return this.#number('rows', undefined, 0, ({ writer }, old) => writer.line(`${old}++;`));
    }
    return this.#number('count', arg, 0, ({ writer, terms }, old) => {
      const term = terms.term(arg);
      writer.line(term.nullable ? `if (!${isNull(term)}) ${old}++;` : `${old}++;`);
    });
  }

  #distinct(arg: Expression): number {
    const classes = hasClasses(arg.type) ? new ValueClasses(arg.type) : undefined;
    const pairs = new DistinctPairs(this.#memory);
    return this.#number('distinct', arg, 0, ({ writer, terms, group }, old) => {
      const term = terms.term(arg);
      const met = writer.constant(pairs, 'pairs', () => pairs);
      writer.line(`if (!${isNull(term)}) ${old} += ${met}.add(${group}, ${classOf(writer, term, classes)});`);
    });
  }

  #sum(arg: Expression, type: FieldType, isAverage: boolean): GroupResult {
    const isReal = type.class === 'real';
    const scale = arg.type.class === 'decimal' ? computedScaleOf(arg.type) : 0;
    const sum = this.#number(isReal ? 'real sum' : 'sum', arg, 0, (row, old) => {
      const term = row.terms.term(arg);
      if (term.form.kind === 'decimal' && term.form.scale !== scale)
        throw new Unfit('the SUM argument has an unexpected scale');
      if (isReal) writeRealSum(row, old, term);
      else writeSum(row, old, term, row.states.indexOf(old.slice(0, old.indexOf('['))));
    });
    // A group always has rows, so its sum is NULL only if all values are NULL.
    const isAlways = !isAverage && !this.#isOneGroup && !arg.type.nullable;
    const present = isAlways ? undefined : this.#present(arg);
    return (table) => {
      const counts = present === undefined ? undefined : table.states[present]!;
      if (isReal) return realResult(table.states[sum]!, counts, table.count, isAverage);
      if (!isAverage && table.isWhole(sum)) {
        return wholeResult(table.states[sum]!, counts, table.count, scale);
      }
      return exactResult(table.count, type, (group) => {
        const count = counts === undefined ? 1 : counts[group]!;
        if (count === 0) return null;
        const total = new Decimal(canonical(table.total(sum, group)), scale);
        return isAverage ? averageOf(total, count, arg.type, type) : total;
      });
    };
  }

  /** Computes MIN, MAX, or ANY_VALUE (the first non-NULL value). */
  extreme(arg: Expression, name: string): GroupResult {
    const compare = comparatorOf(arg.type);
    const found: { shape: ColumnShape } = { shape: NO_VALUE };
    const n = this.#number(name, arg, Number.NaN, ({ writer, terms }, old) => {
      const term = terms.value(arg);
      found.shape = shapeOf(term);
      const { form, code } = term;
      const isFirst = `${old} !== ${old}`;
      const isBetter = name === 'any_value' ? '' : ` || ${betterThan(writer, form, name, { old, code }, compare)}`;
      const present = term.nullable ? `!${isNull(term)} && ` : '';
      writer.line(`if (${present}(${isFirst}${isBetter})) ${old} = ${code};`);
    });
    return ({ states, count }) => {
      const values = states[n]!;
      const shape = { ...found.shape, nullable: true };
      if (shape.form.kind !== 'place') return { shape, values };
      return { shape, values: Int32Array.from(values.subarray(0, count), (place) => (place >= 0 ? place : NO_PLACE)) };
    };
  }
}

function isSame(one: Expression | undefined, other: Expression | undefined): boolean {
  if (one === undefined || other === undefined) return one === other;
  return sameExpression(one, other);
}

const NO_VALUE: ColumnShape = { form: { kind: 'int' }, nullable: true, least: 0, greatest: 0 };

/** Returns code for a number that is the same for equal values. */
function classOf(writer: KernelWriter, { form, code }: Term, classes: ValueClasses | undefined): string {
  if (form.kind !== 'place') return code;
  if (classes === undefined) throw new Unfit('the DISTINCT argument has mixed encodings');
  const { values } = form;
  return `${writer.constant(classes, `over ${code}`, () => classes.over(values))}(${code})`;
}

function writeRealSum({ writer }: GroupedRow, old: string, term: Term): void {
  if (term.form.kind !== 'real') throw new Unfit('the SUM argument has an unsupported encoding');
  writer.line(`${term.nullable ? `if (!${isNull(term)}) ` : ''}${old} += ${term.code};`);
}

/** Generates an exact integer sum. When the sum grows too large for a double, it is carried into a bigint. */
function writeSum({ writer, table, group }: GroupedRow, old: string, term: Term, state: number): void {
  const { form, code, least, greatest } = term;
  if (form.kind !== 'decimal' && form.kind !== 'int') throw new Unfit('the SUM argument has an unsupported encoding');
  const isLarge = (value: string): string => {
    const isLow = least >= 0 ? '' : ` || ${value} < ${-MAX_SUM}`;
    return `${value} > ${MAX_SUM}${isLow}`;
  };
  const carried = (value: string): string => `${table}.carry(${state}, ${group}, ${value})`;
  const mayBeLarge = !(least >= -MAX_SUM && greatest <= MAX_SUM);
  const added = mayBeLarge ? `(${isLarge(code)} ? ${carried(code)} : ${code})` : code;
  const next = writer.name();
  if (term.nullable) writer.line(`if (!${isNull(term)}) {`);
  writer.line(`const ${next} = ${old} + ${added};`);
  writer.line(`${old} = ${isLarge(next)} ? ${carried(next)} : ${next};${term.nullable ? ' }' : ''}`);
}

function canonical(value: number | bigint): number | bigint {
  return typeof value === 'bigint' && Number.isSafeInteger(Number(value)) ? Number(value) : value;
}

function realResult(
  sums: NumberColumn,
  counts: NumberColumn | undefined,
  count: number,
  isAverage: boolean,
): GroupColumn {
  const values = new Float64Array(count);
  for (let group = 0; group < count; group++) {
    const sum = sums[group]!;
    if (!Number.isFinite(sum)) throw new Unfit('a DOUBLE out of range');
    const present = counts === undefined ? 1 : counts[group]!;
    values[group] = present === 0 ? Number.NaN : isAverage ? sum / present : sum;
  }
  const bounds = { least: Number.NEGATIVE_INFINITY, greatest: Number.POSITIVE_INFINITY };
  return { shape: { form: { kind: 'real' }, nullable: true, ...bounds }, values };
}

/** Returns the sums directly from their accumulator. None of them has a carry. */
function wholeResult(sums: NumberColumn, counts: NumberColumn | undefined, count: number, scale: number): GroupColumn {
  let [least, greatest, nullable] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, false];
  for (let group = 0; group < count; group++) {
    if (counts !== undefined && counts[group] === 0) {
      nullable = true;
      sums[group] = Number.NaN;
      continue;
    }
    const sum = sums[group]!;
    if (sum < least) least = sum;
    if (sum > greatest) greatest = sum;
  }
  return { shape: { form: { kind: 'decimal', scale }, nullable, least, greatest }, values: sums };
}

/** Encodes decimal results as numbers if all of them fit, and otherwise as positions in a list. */
function exactResult(count: number, type: FieldType, resultOf: (group: number) => Decimal | null): GroupColumn {
  const values = new Float64Array(count);
  const results: (Decimal | null)[] = [];
  let [least, greatest, nullable] = [Number.POSITIVE_INFINITY, Number.NEGATIVE_INFINITY, false];
  let isSafe = true;
  let commonScale: number | undefined;
  for (let group = 0; group < count; group++) {
    const result = resultOf(group);
    results.push(result);
    if (result === null) {
      nullable = true;
      values[group] = Number.NaN;
      continue;
    }
    const { coefficient, scale } = result;
    commonScale ??= scale;
    if (typeof coefficient !== 'number' || scale !== commonScale) isSafe = false;
    else {
      values[group] = coefficient;
      least = Math.min(least, coefficient);
      greatest = Math.max(greatest, coefficient);
    }
  }
  if (isSafe)
    return {
      shape: { form: { kind: 'decimal', scale: commonScale ?? computedScaleOf(type) }, nullable, least, greatest },
      values,
    };
  const places: Places = { size: count, at: (group) => results[group]! };
  return {
    shape: { form: { kind: 'place', values: places }, nullable: true, least: NO_PLACE, greatest: count },
    values: Int32Array.from(results, (result, group) => (result === null ? NO_PLACE : group)),
  };
}

function betterThan(
  writer: KernelWriter,
  form: Form,
  name: string,
  { old, code }: { readonly old: string; readonly code: string },
  compare: (one: Datum, other: Datum) => number,
): string {
  const sign = name === 'min' ? '<' : '>';
  if (form.kind !== 'place') return `${code} ${sign} ${old}`;
  const { values } = form;
  const order = writer.constant(
    values,
    'order',
    () => (one: number, other: number) => compare(values.at(one), values.at(other)),
  );
  return `(${code} !== ${old} && ${order}(${code}, ${old}) ${sign} 0)`;
}

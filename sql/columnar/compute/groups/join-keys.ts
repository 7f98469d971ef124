/** Encodes a join key as one number that is equal on both sides exactly if the values are. */

import type { Datum, FieldType, MemoryTracker } from '../../../../engine/index.ts';
import { writeLimbs } from '../../storage/limbs.ts';
import {
  boxOf,
  comparableNumber,
  type Form,
  flooredInteger,
  NO_ID,
  type OrderedForm,
  toNumericOperand,
  type ValuePool,
} from '../form.ts';
import type { KernelWriter } from '../kernel.ts';
import { EXACT, isNull, isSameForm, type Term, UNBOUND } from '../terms/term-code.ts';
import { classesOf, hasClasses, type ValueClasses } from '../value-classes.ts';
import { approximation, evaluated, LIMB, normalized, wideOfTerm } from '../wide/limb-code.ts';
import { WidePool } from '../wide/wide-pool.ts';
import { KeyTable, NOT_FOUND } from './key-table.ts';

/** A key that is not NULL, and equals no integer. */
const NO_MATCH = 0.5;
/** Nothing reads the value of a key that is a class. */
const CLASSES: ValuePool = { size: Number.POSITIVE_INFINITY, at: () => null };

/** The hashed side decides the encoding: its own numbers if it has any, and otherwise classes of equal values. */
export class JoinKey {
  readonly #type: FieldType;
  readonly #memory: MemoryTracker;
  /** The form of the hashed side's values. */
  #form: Form | undefined;
  #classes: ValueClasses | undefined;
  #wide: KeyTable | undefined;

  constructor(type: FieldType, memory: MemoryTracker) {
    this.#type = type;
    this.#memory = memory;
  }

  /** Encodes a key of the hashed side. */
  stored(writer: KernelWriter, term: Term): Term {
    this.#form ??= term.form;
    return this.#encode(writer, term, true);
  }

  /** Encodes a key of the other side, after all keys have been stored. */
  sought(writer: KernelWriter, term: Term): Term {
    return this.#encode(writer, term, false);
  }

  #encode(writer: KernelWriter, term: Term, isStored: boolean): Term {
    const form = this.#form ?? term.form;
    if (form.kind !== 'id' && !hasClasses(this.#type)) return inNumberForm(writer, term, form, this.#type);
    const code =
      form.kind === 'id' && form.values instanceof WidePool
        ? this.#wideClass(writer, term, form.values, isStored)
        : this.#valueClass(writer, term, isStored);
    return {
      code,
      form: { kind: 'id', values: CLASSES },
      nullable: term.nullable,
      least: NO_ID,
      greatest: NOT_FOUND,
    };
  }

  #valueClass(writer: KernelWriter, term: Term, isStored: boolean): string {
    const { form, code } = term;
    this.#classes ??= classesOf(this.#type, this.#memory);
    const [classes, lookup] = [this.#classes, isStored ? 'class' : 'known class'] as const;
    if (form.kind === 'id')
      return writer.bind(
        `${writer.constant(this, `${lookup} ${slotOf(writer, form.values)}`, () => classes.over(form.values, lookup))}.of(${code})`,
      );
    const classOf = writer.constant(this, `${lookup} ${JSON.stringify(form)}`, () =>
      classes.ofNumbers(boxOf(form), lookup),
    );
    return writer.bind(`(${isNull(term)} ? ${NO_ID} : ${classOf}(${code}))`);
  }

  #wideClass(writer: KernelWriter, term: Term, stored: WidePool, isStored: boolean): string {
    const count = stored.limbCount;
    const least = stored.isUnsigned ? 0 : -LIMB / 2;
    this.#wide ??= new KeyTable(count, this.#memory);
    const own = wideOfTerm(writer, term);
    let fits: string;
    let limbs: readonly string[];
    if (own !== undefined && isSameForm(own.form, stored.form)) {
      const wide = evaluated(writer, normalized(writer, own, count));
      const top = writer.bind(approximation({ limbs: wide.limbs.slice(count - 1) }));
      fits = `${top} >= ${least} && ${top} < ${least + LIMB}`;
      limbs = wide.limbs.slice(0, count).map(({ code }) => code);
    } else {
      const scratch = writer.state.slots[writer.state.slot(this, 'limbs', () => new Int32Array(count))] as Int32Array;
      const write = writer.constant(this, `convert ${slotOf(writer, term.form)}`, () =>
        limbWriter(boxOf(term.form), this.#type, stored, scratch),
      );
      fits = `${write}(${term.code})`;
      limbs = Array.from(scratch, (_, k) => `${writer.constant(this, 'limbs', () => scratch)}[${k}]`);
    }
    const [number, ...words] = Array.from({ length: count + 1 }, () => writer.name());
    writer.line(`let ${number} = ${isNull(term)} ? ${NO_ID} : ${NOT_FOUND};`);
    writer.line(
      `if (${number} >= 0 && ${fits}) { const ${words.map((word, k) => `${word} = ${limbs[k]} | 0`).join(', ')};`,
    );
    writer.line(`${this.#wide.lookup(writer, number!, words, isStored ? '' : undefined)} }`);
    return number!;
  }
}

/** Returns a text that identifies a form or a list within the pipeline. */
function slotOf(writer: KernelWriter, owner: Form | ValuePool): string {
  if ('kind' in owner) return owner.kind === 'id' ? slotOf(writer, owner.values) : JSON.stringify(owner);
  return `${writer.state.slot(owner, 'identity', () => undefined)}`;
}

/** Returns a function that writes a value's limbs in the shape of `stored`, and returns false if it has none. */
function limbWriter(
  box: (number: number) => Datum,
  type: FieldType,
  stored: WidePool,
  limbs: Int32Array,
): (number: number) => boolean {
  const bits = 32 * stored.limbCount;
  return (number) => {
    const { floor, isExact } = flooredInteger(stored.form, toNumericOperand(box(number), type, stored.form));
    writeLimbs(floor, stored.limbCount, limbs, 0, 1);
    return isExact && floor === (stored.isUnsigned ? BigInt.asUintN(bits, floor) : BigInt.asIntN(bits, floor));
  };
}

/** Converts a key to the numbers of the hashed side. */
function inNumberForm(writer: KernelWriter, term: Term, form: OrderedForm, type: FieldType): Term {
  const own = term.form;
  if (isSameForm(own, form) || (own.kind !== 'id' && term.least > term.greatest)) return { ...term, form };
  const converted = (code: string): Term => ({
    code: writer.bind(`(${isNull(term)} ? NaN : ${code})`),
    form,
    nullable: term.nullable,
    ...UNBOUND,
  });
  if (own.kind === 'decimal' && form.kind === 'decimal' && Math.abs(own.scale - form.scale) <= MAX_EXACT_POWER) {
    const factor = 10 ** Math.abs(own.scale - form.scale);
    if (own.scale < form.scale) return converted(`${term.code} * ${factor}`);
    return converted(`(${term.code} % ${factor} === 0 ? ${term.code} / ${factor} : ${NO_MATCH})`);
  }
  const wide = wideOfTerm(writer, term);
  // A value that is not a safe integer is rounded to another such value, which no stored key equals.
  if (wide !== undefined && isSameForm(wide.form, form)) return converted(approximation(evaluated(writer, wide)));
  const numberOf = writer.constant(form, `from ${slotOf(writer, own)}`, () => {
    const box = boxOf(own);
    return (number: number): number => {
      if (form.kind === 'instant') return comparableNumber(form, box(number)) ?? NO_MATCH;
      if (form.kind === 'real') return Number(box(number));
      const { floor, isExact } = flooredInteger(form, toNumericOperand(box(number), type, form));
      return isExact && Math.abs(Number(floor)) <= EXACT ? Number(floor) : NO_MATCH;
    };
  });
  return converted(`${numberOf}(${term.code})`);
}

const MAX_EXACT_POWER = 22;

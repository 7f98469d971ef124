/** Encodes a join key as one number that is equal on both sides exactly if the values are. */

import type { Datum, FieldType, MemoryTracker } from '../../../../engine/index.ts';
import { writeLimbs } from '../../storage/limbs.ts';
import {
  comparableNumber,
  type Form,
  flooredInteger,
  NO_ID,
  type OrderedEncoding,
  toNumericOperand,
  type ValuePool,
  valueDecoderFor,
} from '../form.ts';
import type { KernelWriter } from '../kernel.ts';
import { idShape } from '../number-rows.ts';
import { type CompiledTerm, isNull, isSameForm, MAX_EXACT_INTEGER, UNBOUNDED_RANGE } from '../terms/term-code.ts';
import { type EquivalenceClasses, needsEquivalenceClasses, newEquivalenceClasses } from '../value-classes.ts';
import {
  doubleApproximationCode,
  emitSetupStatements,
  LIMB_BASE,
  normalizeLimbs,
  termToWideNumber,
} from '../wide/limb-code.ts';
import { WidePool } from '../wide/wide-pool.ts';
import { KeyTable, NOT_FOUND } from './key-table.ts';

/** A key that is not NULL, and equals no integer. */
const UNMATCHABLE_KEY = 0.5;
/** Nothing reads the value of a key that is a class. */
const EQUIVALENCE_CLASS_POOL: ValuePool = { size: Number.POSITIVE_INFINITY, at: () => null };

/** The hashed side decides the encoding: its own numbers if it has any, and otherwise classes of equal values. */
export class JoinKeyEncoder {
  readonly #type: FieldType;
  readonly #memory: MemoryTracker;
  /** The form of the hashed side's values. */
  #buildSideEncoding: Form | undefined;
  #equivalenceClasses: EquivalenceClasses | undefined;
  #wideNumberKeys: KeyTable | undefined;

  constructor(type: FieldType, memory: MemoryTracker) {
    this.#type = type;
    this.#memory = memory;
  }

  /** Encodes a key of the hashed side. */
  encodeBuildKey(writer: KernelWriter, term: CompiledTerm): CompiledTerm {
    this.#buildSideEncoding ??= term.form;
    return this.#encode(writer, term, true);
  }

  /** Encodes a key of the other side, after all keys have been stored. */
  encodeProbeKey(writer: KernelWriter, term: CompiledTerm): CompiledTerm {
    return this.#encode(writer, term, false);
  }

  #encode(writer: KernelWriter, term: CompiledTerm, isStored: boolean): CompiledTerm {
    const form = this.#buildSideEncoding ?? term.form;
    if (form.kind !== 'id' && !needsEquivalenceClasses(this.#type))
      return toBuildSideEncoding(writer, term, form, this.#type);
    const code =
      form.kind === 'id' && form.values instanceof WidePool
        ? this.#wideNumberIdCode(writer, term, form.values, isStored)
        : this.#equivalenceClassCode(writer, term, isStored);
    return { code, ...idShape(EQUIVALENCE_CLASS_POOL, term.nullable, NOT_FOUND) };
  }

  #equivalenceClassCode(writer: KernelWriter, term: CompiledTerm, isStored: boolean): string {
    const { form, code } = term;
    this.#equivalenceClasses ??= newEquivalenceClasses(this.#type, this.#memory);
    const [classes, lookup] = [this.#equivalenceClasses, isStored ? 'class' : 'known class'] as const;
    if (form.kind === 'id')
      return writer.bind(
        `${writer.constant(this, `${lookup} ${encodingIdentifier(writer, form.values)}`, () => classes.classCacheFor(form.values, lookup))}.of(${code})`,
      );
    const classOf = writer.constant(this, `${lookup} ${JSON.stringify(form)}`, () =>
      classes.numberClassifier(valueDecoderFor(form), lookup),
    );
    return writer.bind(`(${isNull(term)} ? ${NO_ID} : ${classOf}(${code}))`);
  }

  #wideNumberIdCode(writer: KernelWriter, term: CompiledTerm, stored: WidePool, isStored: boolean): string {
    const count = stored.limbCount;
    const least = stored.isUnsigned ? 0 : -LIMB_BASE / 2;
    this.#wideNumberKeys ??= new KeyTable(count, this.#memory);
    const own = termToWideNumber(writer, term);
    let fits: string;
    let limbs: readonly string[];
    if (own !== undefined && isSameForm(own.form, stored.form)) {
      const wide = emitSetupStatements(writer, normalizeLimbs(writer, own, count));
      const top = writer.bind(doubleApproximationCode({ limbs: wide.limbs.slice(count - 1) }));
      fits = `${top} >= ${least} && ${top} < ${least + LIMB_BASE}`;
      limbs = wide.limbs.slice(0, count).map(({ code }) => code);
    } else {
      const scratch = writer.state.value(this, 'limbs', () => new Int32Array(count));
      const write = writer.constant(this, `convert ${encodingIdentifier(writer, term.form)}`, () =>
        limbWriter(valueDecoderFor(term.form), this.#type, stored, scratch),
      );
      fits = `${write}(${term.code})`;
      limbs = Array.from(scratch, (_, k) => `${writer.constant(this, 'limbs', () => scratch)}[${k}]`);
    }
    const [number, ...words] = Array.from({ length: count + 1 }, () => writer.name());
    writer.line(`let ${number} = ${isNull(term)} ? ${NO_ID} : ${NOT_FOUND};`);
    writer.line(
      `if (${number} >= 0 && ${fits}) { const ${words.map((word, k) => `${word} = ${limbs[k]} | 0`).join(', ')};`,
    );
    writer.line(`${this.#wideNumberKeys.lookup(writer, number!, words, isStored ? '' : undefined)} }`);
    return number!;
  }
}

/** Returns a text that identifies a form or a list within the pipeline. */
function encodingIdentifier(writer: KernelWriter, owner: Form | ValuePool): string {
  if ('kind' in owner) return owner.kind === 'id' ? encodingIdentifier(writer, owner.values) : JSON.stringify(owner);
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
function toBuildSideEncoding(
  writer: KernelWriter,
  term: CompiledTerm,
  form: OrderedEncoding,
  type: FieldType,
): CompiledTerm {
  const own = term.form;
  if (isSameForm(own, form) || (own.kind !== 'id' && term.least > term.greatest)) return { ...term, form };
  const converted = (code: string): CompiledTerm => ({
    code: writer.bind(`(${isNull(term)} ? NaN : ${code})`),
    form,
    nullable: term.nullable,
    ...UNBOUNDED_RANGE,
  });
  if (own.kind === 'decimal' && form.kind === 'decimal' && Math.abs(own.scale - form.scale) <= MAX_EXACT_POWER_OF_TEN) {
    const factor = 10 ** Math.abs(own.scale - form.scale);
    if (own.scale < form.scale) return converted(`${term.code} * ${factor}`);
    return converted(`(${term.code} % ${factor} === 0 ? ${term.code} / ${factor} : ${UNMATCHABLE_KEY})`);
  }
  const wide = termToWideNumber(writer, term);
  // A value that is not a safe integer is rounded to another such value, which no stored key equals.
  if (wide !== undefined && isSameForm(wide.form, form))
    return converted(doubleApproximationCode(emitSetupStatements(writer, wide)));
  const numberOf = writer.constant(form, `from ${encodingIdentifier(writer, own)}`, () => {
    const box = valueDecoderFor(own);
    return (number: number): number => {
      if (form.kind === 'instant') return comparableNumber(form, box(number)) ?? UNMATCHABLE_KEY;
      if (form.kind === 'real') return Number(box(number));
      const { floor, isExact } = flooredInteger(form, toNumericOperand(box(number), type, form));
      return isExact && Math.abs(Number(floor)) <= MAX_EXACT_INTEGER ? Number(floor) : UNMATCHABLE_KEY;
    };
  });
  return converted(`${numberOf}(${term.code})`);
}

const MAX_EXACT_POWER_OF_TEN = 22;

/**
 * Numeric encodings of SQL values. The JavaScript loops that columnar queries are compiled to represent every value as
 * a number. A `Form` says what the number means: the value itself, a decimal's coefficient, a date, or the id of
 * a value in a pool, as in dictionary encoding. NULL is NaN, or NO_ID for an id.
 */

import {
  type DateTime,
  type Datum,
  Decimal,
  datumBytes,
  type FieldType,
  type MemoryTracker,
  type TimeZone,
  timestampFromUtc,
  timestampToUtc,
} from '../../../engine/index.ts';
import {
  dateOrigin,
  fromNumber,
  type NumberEncoding,
  numberEncodingOf,
  toNumber,
  unitsPerDay,
} from '../storage/number-form.ts';

/** A list of values that loops refer to by id, which is their position. */
export interface ValuePool {
  at(id: number): Datum;
  /** The exclusive upper bound of positions, or Infinity if there are too many for a lookup table. */
  readonly size: number;
  /** Set if the values are read from so many blocks of a replica that they should be read in the order of their ids. */
  readonly hasManyBlocks?: boolean;
}

/** A TIMESTAMP as it is stored, in UTC, for a session in another zone. It is converted only where its local time is read. */
export interface UtcTimestampEncoding {
  readonly kind: 'instant';
  readonly digits: number;
  readonly zone: TimeZone;
}

/** The forms whose numbers are ordered like their values. */
export type OrderedEncoding = NumberEncoding | UtcTimestampEncoding;

export type Form = OrderedEncoding | { readonly kind: 'id'; readonly values: ValuePool };

export const NO_ID = -1;

/** Thrown when a generated loop cannot represent a value or result. The query then falls back to ordinary operators. */
export class Unsupported extends Error {
  override readonly name = 'Unsupported';
}

/** With more fraction digits than this, the coefficient of an ordinary quotient is not a safe integer. */
const MAX_COMPUTED_SCALE = 12;

/** Returns the form for computed values of a type. Values without a numeric encoding are positions in a new list. */
export function encodingOfType(type: FieldType, list: () => ValueList): Form {
  if (type.computedScale !== undefined) {
    return type.computedScale <= MAX_COMPUTED_SCALE
      ? { kind: 'decimal', scale: type.computedScale }
      : { kind: 'id', values: list() };
  }
  return numberEncodingOf(type) ?? { kind: 'id', values: list() };
}

/** Returns what the stored numbers of a column mean in a session's time zone. */
export function storedEncodingOf(type: FieldType, zone: TimeZone): OrderedEncoding | undefined {
  const isUtc = zone.isFixed && zone.offsetSecondsAt(0) === 0;
  return type.name === 'timestamp' && !isUtc ? { kind: 'instant', digits: type.scale, zone } : numberEncodingOf(type);
}

function utcEncodingOf({ digits }: UtcTimestampEncoding): NumberEncoding {
  return { kind: 'datetime', digits };
}

/** Returns undefined if no instant has this local time. */
function utcOf({ zone }: UtcTimestampEncoding, local: DateTime): DateTime | undefined {
  if (local.hasZeroPart) return local.isZero ? local : undefined;
  const utc = timestampToUtc(local, zone);
  return timestampFromUtc(utc, zone).equals(local) ? utc : undefined;
}

/** Returns a function that decodes a number to its SQL value, including NULL. */
export function valueDecoderFor(form: Form): (number: number) => Datum {
  if (form.kind === 'id') {
    const { values } = form;
    return (id) => (id < 0 ? null : values.at(id));
  }
  if (form.kind === 'instant') {
    const toUtc = fromNumber(utcEncodingOf(form));
    return (number) => (Number.isNaN(number) ? null : timestampFromUtc(toUtc(number) as DateTime, form.zone));
  }
  const toValue = fromNumber(form);
  return (number) => (Number.isNaN(number) ? null : toValue(number));
}

/** Returns a function that encodes a SQL value as a number. That function throws Unsupported if there is no encoding. */
export function valueEncoderFor(form: Form): (value: Datum) => number {
  if (form.kind === 'id') {
    const { values } = form;
    if (!(values instanceof ValueList)) throw new Unsupported('cannot add a value to a read-only list');
    return (value) => (value === null ? NO_ID : values.add(value));
  }
  return (value) => {
    if (value === null) return Number.NaN;
    const number = encodeAsNumber(form, value);
    if (number === undefined) throw new Unsupported('the value has no exact numeric encoding');
    return number;
  };
}

/** Returns whether `valueEncoderFor` accepts the value. */
export function hasEncoding(form: Form, value: Datum): boolean {
  if (value === null || form.kind === 'id') return true;
  return encodeAsNumber(form, value) !== undefined;
}

function encodeAsNumber(form: OrderedEncoding, value: Datum): number | undefined {
  if (form.kind !== 'instant')
    return toNumber(form, form.kind === 'decimal' ? atScale(value as Decimal, form.scale) : value);
  const utc = utcOf(form, value as DateTime);
  return utc && toNumber(utcEncodingOf(form), utc);
}

function atScale(value: Decimal, scale: number): Decimal {
  return value.scale < scale ? value.round(scale) : value;
}

/** The maximum number of values in a `ValueList`. */
const MAX_VALUE_LIST_SIZE = 4_000_000;
/**
 * Unlike the other buffers of a loop, a list is on the heap and cannot spill. It is charged twice, so that the loop
 * gives up while the heap still has room for the row operators that take over.
 */
export const HEAP_CHARGE_FACTOR = 2;

/** A growing list of values. Equal strings share a position, unless the list is transient (`isPassing`). */
export class ValueList implements ValuePool {
  readonly size = Number.POSITIVE_INFINITY;
  /** The list is transient: its positions are reused once the current rows have been output. */
  readonly isPassing: boolean;
  #values: Datum[] = [];
  readonly #idsByString = new Map<string, number>();
  readonly #memory: MemoryTracker | undefined;

  constructor(isPassing = false, memory?: MemoryTracker) {
    this.#memory = memory;
    this.isPassing = isPassing;
  }

  at(id: number): Datum {
    return this.#values[id]!;
  }

  add(value: Datum): number {
    const isShared = typeof value === 'string' && !this.isPassing;
    const known = isShared ? this.#idsByString.get(value) : undefined;
    if (known !== undefined) return known;
    const id = this.#values.length;
    if (id >= MAX_VALUE_LIST_SIZE) throw new Unsupported('too many values');
    this.#memory?.consume(HEAP_CHARGE_FACTOR * datumBytes(value));
    this.#values.push(value);
    if (isShared) this.#idsByString.set(value, id);
    return id;
  }

  /** Discards the values of rows that have been output. */
  clear(): void {
    this.#values = [];
  }
}

/**
 * Returns a value that compares with numbers of `form` as `value` does. A TIMESTAMP in the second occurrence of a period
 * equals no local time, and sorts just before the period's end.
 */
export function toNumericOperand(value: Datum, type: FieldType, form: OrderedEncoding): Datum {
  if (form.kind === 'instant') return value;
  if (value === null || type.name !== 'timestamp' || (value as DateTime).repeatSeconds === 0) return value;
  return (value as DateTime).endOfRepeatedPeriod().plus(0, -0.5) ?? value;
}

/** Returns the greatest integer of an exact form that is not above the value, which must not be NULL. */
export function flooredInteger(
  form: NumberEncoding,
  value: Datum,
): { readonly floor: bigint; readonly isExact: boolean } {
  if (form.kind === 'date' || form.kind === 'datetime') {
    const { date, micros } = value as DateTime;
    if (form.kind === 'date') return { floor: BigInt(date), isExact: micros === 0 };
    const unit = 1_000_000 / 10 ** form.digits;
    const midnight = BigInt(date - dateOrigin(form.digits)) * BigInt(unitsPerDay(form.digits));
    return { floor: midnight + BigInt(Math.floor(micros / unit)), isExact: micros % unit === 0 };
  }
  const { coefficient, scale } = value instanceof Decimal ? value : Decimal.fromInt(value as number | bigint);
  const shift = (form.kind === 'decimal' ? form.scale : 0) - scale;
  if (shift >= 0) return { floor: BigInt(coefficient) * 10n ** BigInt(shift), isExact: true };
  const divisor = 10n ** BigInt(-shift);
  const rest = BigInt(coefficient) % divisor;
  return { floor: BigInt(coefficient) / divisor - (rest < 0n ? 1n : 0n), isExact: rest === 0n };
}

/**
 * Encodes a constant for comparison with numbers of `form`. If it has no exact encoding, returns a number between its
 * two neighbours, or undefined if there is none. Beyond the safe integers, the result is rounded.
 */
export function comparableNumber(form: OrderedEncoding, value: Datum): number | undefined {
  if (value === null) return Number.NaN;
  if (form.kind === 'instant') {
    const utc = utcOf(form, value as DateTime);
    return utc && comparableNumber(utcEncodingOf(form), utc);
  }
  if (form.kind === 'real' || typeof value === 'number') return Number(value);
  const { floor, isExact } = flooredInteger(form, value);
  const number = Number(floor);
  if (isExact || Math.abs(number) > 2 ** 53) return number;
  return Math.abs(number) < 2 ** 52 ? number + 0.5 : undefined;
}

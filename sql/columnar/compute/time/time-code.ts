/** Generates the conversions between the encodings of dates and times. `calendar.ts` defines packed and epoch numbers. */

import { DateTime, EPOCH_DAY_NUMBER, type Expression, type TimeZone } from '../../../../engine/index.ts';
import { dateOrigin, unitsPerDay } from '../../storage/number-form.ts';
import type { KernelWriter } from '../kernel.ts';
import {
  type CompiledTerm,
  callCode,
  exactTerm,
  INT,
  magnitudeOf,
  rangeOf,
  type TermContext,
  withTemporaries,
} from '../terms/term-code.ts';
import { MAX_DIVIDEND } from '../wide/long-division.ts';
import { DAYS, type DayConversion, dateOfEpochDay, MAX_DATE, TO_EPOCH, TO_PACKED } from './calendar.ts';
import { ZoneOffsets } from './zone-offsets.ts';

/** Returns the fraction digits of a date or time. */
export function fractionDigitsOf({ form }: CompiledTerm): number {
  return 'digits' in form ? form.digits : 0;
}

/** Returns the last two arguments of the functions in `calendar.ts`. */
export function calendarArguments(digits: number): string {
  return `${unitsPerDay(digits)}, ${dateOrigin(digits)}`;
}

/** Such numbers are computed as 32-bit integers, which is faster than rounding doubles. */
function isNonNegativeInt32({ least, greatest }: Pick<CompiledTerm, 'least' | 'greatest'>): boolean {
  return least >= 0 && greatest < 2 ** 31;
}

/** Returns the quotient, rounded down. It is exact up to MAX_DIVIDEND. */
export function floorDivideTerm(term: CompiledTerm, divisor: number): CompiledTerm {
  if (divisor === 1) return { ...term, form: INT };
  const [least, greatest] = rangeOf(term).map((bound) => Math.floor(bound / divisor)) as [number, number];
  const isSmall = !term.nullable && isNonNegativeInt32({ least, greatest });
  const code = isSmall ? `((${term.code} / ${divisor}) | 0)` : `Math.floor(${term.code} / ${divisor})`;
  return { code, form: INT, nullable: term.nullable, least, greatest };
}

export function remainder(writer: KernelWriter, term: CompiledTerm, divisor: number): CompiledTerm {
  const code = withTemporaries(writer, [term.code], (x) =>
    isNonNegativeInt32(term)
      ? `${x} === ${x} ? (${x} | 0) % ${divisor} : NaN`
      : `${x} - Math.floor(${x} / ${divisor}) * ${divisor}`,
  );
  return { code, form: INT, nullable: term.nullable, least: 0, greatest: divisor - 1 };
}

/** Returns a date or time with bounds that let it be divided exactly. Up to four fraction digits, all have such bounds. */
export function withExactDivisionBounds(term: CompiledTerm | undefined): CompiledTerm | undefined {
  if (term === undefined || !['date', 'datetime', 'instant'].includes(term.form.kind)) return undefined;
  const digits = fractionDigitsOf(term);
  if (dateOrigin(digits) !== 0) return magnitudeOf(term) <= MAX_DIVIDEND ? term : undefined;
  const [least, greatest] = rangeOf(term);
  const end = MAX_DATE * (term.form.kind === 'date' ? 1 : unitsPerDay(digits));
  return { ...term, least: Math.max(0, least), greatest: Math.min(end, greatest) };
}

/** Compiles the argument of a function that reads a local date or time. */
export function localTimeOperand(context: TermContext, value: Expression): CompiledTerm | undefined {
  const term = value.type.class === 'datetime' ? withExactDivisionBounds(context.operand(value)) : undefined;
  return term && inLocalTime(context.writer, term);
}

/** Converts an instant to its local time, and returns any other term as it is. */
export function inLocalTime(writer: KernelWriter, term: CompiledTerm): CompiledTerm {
  if (term.form.kind !== 'instant') return term;
  const { digits, zone } = term.form;
  const local = (code: string): CompiledTerm =>
    epochToPackedTime(
      writer,
      applyZoneOffset(writer, packedTimeToEpoch(writer, { ...term, code }), digits, zone, 'to local'),
      digits,
    );
  const shifted = { ...local(term.code), nullable: term.nullable };
  if (!mayBeZeroDate(term)) return shifted;
  return {
    ...shifted,
    least: 0,
    code: withTemporaries(writer, [term.code], (x) => `${x} === 0 ? 0 : ${local(x).code}`),
  };
}

/** Like `inLocalTime`, but only if that keeps the order and identity of all instants. */
export function inFixedZone(writer: KernelWriter, term: CompiledTerm): CompiledTerm {
  return term.form.kind === 'instant' && term.form.zone.isFixed ? inLocalTime(writer, term) : term;
}

/** Returns whether a date or time may be 0000-00-00 00:00:00. */
export function mayBeZeroDate(term: CompiledTerm): boolean {
  return dateOrigin(fractionDigitsOf(term)) === 0 && !(term.least > 0);
}

/** Converts an epoch number between UTC and the local time of a zone. */
export function applyZoneOffset(
  writer: KernelWriter,
  epoch: CompiledTerm,
  digits: number,
  zone: TimeZone,
  direction: 'to local' | 'to UTC',
): CompiledTerm {
  const [sign, method] = direction === 'to local' ? ['+', 'atInstant'] : ['-', 'atLocalTime'];
  const code = withTemporaries(writer, [epoch.code], (x) => {
    const offset = zone.isFixed
      ? writer.constant(zone, 'offset', () => zone.offsetSecondsAt(0))
      : `${zoneOffsetsVariable(writer, zone)}.${method}(${floorDivideTerm({ ...epoch, code: x }, 10 ** digits).code})`;
    return `${x} ${sign} ${offset} * ${10 ** digits}`;
  });
  return { ...epoch, code, least: epoch.least - unitsPerDay(digits), greatest: epoch.greatest + unitsPerDay(digits) };
}

/** Returns the name of the zone's `ZoneOffsets` in the loop. */
export function zoneOffsetsVariable(writer: KernelWriter, zone: TimeZone): string {
  return writer.constant(zone, 'offsets', () => ZoneOffsets.of(zone));
}

/** Returns the packed date of a divisible term. */
export function dateOf(term: CompiledTerm): CompiledTerm {
  if (term.form.kind === 'date') return term;
  const origin = dateOrigin(fractionDigitsOf(term));
  const { code, nullable, least, greatest } = floorDivideTerm(term, unitsPerDay(fractionDigitsOf(term)));
  const bounds = { least: least + origin, greatest: greatest + origin };
  return { code: origin === 0 ? code : `(${code} + ${origin})`, form: { kind: 'date' }, nullable, ...bounds };
}

/** Returns code for what a conversion adds to a day. It is arbitrary for NULL. */
function dayOffsetCode(writer: KernelWriter, conversion: DayConversion, day: CompiledTerm): string {
  const table = conversion.tableFor(day.least, day.greatest);
  if (table !== undefined)
    return `${writer.constant(table, 'addends', () => table)}[${day.code} & ${table.length - 1}]`;
  return withTemporaries(writer, [day.code], (x) => `${callCode(writer, conversion.convert, x)} - ${x}`);
}

/** Returns the days since the epoch of a divisible term. */
export function epochDaysOf(writer: KernelWriter, term: CompiledTerm): CompiledTerm {
  const date = dateOf(term);
  const dayOf = (packed: number): number => new DateTime(packed, 0).dayNumber - EPOCH_DAY_NUMBER;
  // Invalid dates and those with zero parts are out of order by up to a month.
  const bounds = { least: dayOf(date.least) - DAYS, greatest: dayOf(date.greatest) + DAYS };
  const code = withTemporaries(
    writer,
    [date.code],
    (x) => `${x} + ${dayOffsetCode(writer, TO_EPOCH, { ...date, code: x })}`,
  );
  return { code, form: INT, nullable: true, ...bounds };
}

/** Returns the epoch number of a divisible term that has a time of day. An instant stays in UTC. */
export function packedTimeToEpoch(writer: KernelWriter, term: CompiledTerm): CompiledTerm {
  const digits = fractionDigitsOf(term);
  const days = epochDaysOf(writer, term);
  const code = withTemporaries(writer, [term.code], (x) => {
    const addend = dayOffsetCode(writer, TO_EPOCH, dateOf({ ...term, code: x }));
    return `${x} + (${addend} + ${dateOrigin(digits)}) * ${unitsPerDay(digits)}`;
  });
  return {
    ...days,
    code,
    least: days.least * unitsPerDay(digits),
    greatest: (days.greatest + 1) * unitsPerDay(digits),
  };
}

/** Reverses `packedTimeToEpoch`. The caller must check that the result is divisible. */
export function epochToPackedTime(writer: KernelWriter, epoch: CompiledTerm, digits: number): CompiledTerm {
  const [day, origin] = [unitsPerDay(digits), dateOrigin(digits)];
  return {
    code: withTemporaries(
      writer,
      [epoch.code],
      (x) =>
        `${x} + (${dayOffsetCode(writer, TO_PACKED, floorDivideTerm({ ...epoch, code: x }, day))} - ${origin}) * ${day}`,
    ),
    form: { kind: 'datetime', digits },
    nullable: true,
    least: ((dateOfEpochDay(Math.floor(epoch.least / day)) || 0) - origin) * day,
    greatest: ((dateOfEpochDay(Math.ceil(epoch.greatest / day)) || MAX_DATE) - origin) * day,
  };
}

/** Converts a DATE or DATETIME to a DATETIME with at least as many fraction digits. */
export function withFractionDigits(given: CompiledTerm | undefined, digits: number): CompiledTerm | undefined {
  if (given?.form.kind === 'datetime' && given.form.digits === digits) return given;
  const term = withExactDivisionBounds(given);
  if (term === undefined || term.form.kind === 'instant' || fractionDigitsOf(term) > digits) return undefined;
  const day = term.form.kind === 'date' ? 1 : unitsPerDay(fractionDigitsOf(term));
  const [start, factor] = [(dateOrigin(digits) - dateOrigin(fractionDigitsOf(term))) * day, unitsPerDay(digits) / day];
  const bounds = rangeOf(term).map((bound) => (bound - start) * factor);
  return exactTerm(`(${term.code} - ${start}) * ${factor}`, { kind: 'datetime', digits }, term.nullable, bounds);
}

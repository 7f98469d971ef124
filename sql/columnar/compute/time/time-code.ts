/** Generates the conversions between the encodings of dates and times. `calendar.ts` defines packed and epoch numbers. */

import { DateTime, EPOCH_DAY_NUMBER, type Expression, type TimeZone } from '../../../../engine/index.ts';
import { dateOrigin, unitsPerDay } from '../../storage/number-form.ts';
import type { KernelWriter } from '../kernel.ts';
import {
  callCode,
  exactTerm,
  INT,
  magnitudeOf,
  rangeOf,
  type Term,
  type TermContext,
  withValues,
} from '../terms/term-code.ts';
import { MAX_DIVIDEND } from '../wide/long-division.ts';
import { DAYS, type DayConversion, dateOfEpochDay, MAX_DATE, TO_EPOCH, TO_PACKED } from './calendar.ts';
import { ZoneOffsets } from './zone-offsets.ts';

/** Returns the fraction digits of a date or time. */
export function digitsOf({ form }: Term): number {
  return 'digits' in form ? form.digits : 0;
}

/** Returns the last two arguments of the functions in `calendar.ts`. */
export function calendarArguments(digits: number): string {
  return `${unitsPerDay(digits)}, ${dateOrigin(digits)}`;
}

/** Such numbers are computed as 32-bit integers, which is faster than rounding doubles. */
function isSmallAndPositive({ least, greatest }: Pick<Term, 'least' | 'greatest'>): boolean {
  return least >= 0 && greatest < 2 ** 31;
}

/** Returns the quotient, rounded down. It is exact up to MAX_DIVIDEND. */
export function divided(term: Term, divisor: number): Term {
  if (divisor === 1) return { ...term, form: INT };
  const [least, greatest] = rangeOf(term).map((bound) => Math.floor(bound / divisor)) as [number, number];
  const isSmall = !term.nullable && isSmallAndPositive({ least, greatest });
  const code = isSmall ? `((${term.code} / ${divisor}) | 0)` : `Math.floor(${term.code} / ${divisor})`;
  return { code, form: INT, nullable: term.nullable, least, greatest };
}

export function remainder(writer: KernelWriter, term: Term, divisor: number): Term {
  const code = withValues(writer, [term.code], (x) =>
    isSmallAndPositive(term)
      ? `${x} === ${x} ? (${x} | 0) % ${divisor} : NaN`
      : `${x} - Math.floor(${x} / ${divisor}) * ${divisor}`,
  );
  return { code, form: INT, nullable: term.nullable, least: 0, greatest: divisor - 1 };
}

/** Returns a date or time with bounds that let it be divided exactly. Up to four fraction digits, all have such bounds. */
export function divisible(term: Term | undefined): Term | undefined {
  if (term === undefined || !['date', 'datetime', 'instant'].includes(term.form.kind)) return undefined;
  const digits = digitsOf(term);
  if (dateOrigin(digits) !== 0) return magnitudeOf(term) <= MAX_DIVIDEND ? term : undefined;
  const [least, greatest] = rangeOf(term);
  const end = MAX_DATE * (term.form.kind === 'date' ? 1 : unitsPerDay(digits));
  return { ...term, least: Math.max(0, least), greatest: Math.min(end, greatest) };
}

/** Compiles the argument of a function that reads a local date or time. */
export function localOperand(context: TermContext, value: Expression): Term | undefined {
  const term = value.type.class === 'datetime' ? divisible(context.operand(value)) : undefined;
  return term && inLocalTime(context.writer, term);
}

/** Converts an instant to its local time, and returns any other term as it is. */
export function inLocalTime(writer: KernelWriter, term: Term): Term {
  if (term.form.kind !== 'instant') return term;
  const { digits, zone } = term.form;
  const local = (code: string): Term =>
    packedOf(writer, zoneShifted(writer, epochOf(writer, { ...term, code }), digits, zone, 'to local'), digits);
  const shifted = { ...local(term.code), nullable: term.nullable };
  if (!mayBeZero(term)) return shifted;
  return { ...shifted, least: 0, code: withValues(writer, [term.code], (x) => `${x} === 0 ? 0 : ${local(x).code}`) };
}

/** Like `inLocalTime`, but only if that keeps the order and identity of all instants. */
export function inFixedZone(writer: KernelWriter, term: Term): Term {
  return term.form.kind === 'instant' && term.form.zone.isFixed ? inLocalTime(writer, term) : term;
}

/** Returns whether a date or time may be 0000-00-00 00:00:00. */
export function mayBeZero(term: Term): boolean {
  return dateOrigin(digitsOf(term)) === 0 && !(term.least > 0);
}

/** Converts an epoch number between UTC and the local time of a zone. */
export function zoneShifted(
  writer: KernelWriter,
  epoch: Term,
  digits: number,
  zone: TimeZone,
  direction: 'to local' | 'to UTC',
): Term {
  const [sign, method] = direction === 'to local' ? ['+', 'atInstant'] : ['-', 'atLocalTime'];
  const code = withValues(writer, [epoch.code], (x) => {
    const offset = zone.isFixed
      ? writer.constant(zone, 'offset', () => zone.offsetSecondsAt(0))
      : `${offsetsOf(writer, zone)}.${method}(${divided({ ...epoch, code: x }, 10 ** digits).code})`;
    return `${x} ${sign} ${offset} * ${10 ** digits}`;
  });
  return { ...epoch, code, least: epoch.least - unitsPerDay(digits), greatest: epoch.greatest + unitsPerDay(digits) };
}

/** Returns the name of the zone's `ZoneOffsets` in the loop. */
export function offsetsOf(writer: KernelWriter, zone: TimeZone): string {
  return writer.constant(zone, 'offsets', () => ZoneOffsets.of(zone));
}

/** Returns the packed date of a divisible term. */
export function dateOf(term: Term): Term {
  if (term.form.kind === 'date') return term;
  const origin = dateOrigin(digitsOf(term));
  const { code, nullable, least, greatest } = divided(term, unitsPerDay(digitsOf(term)));
  const bounds = { least: least + origin, greatest: greatest + origin };
  return { code: origin === 0 ? code : `(${code} + ${origin})`, form: { kind: 'date' }, nullable, ...bounds };
}

/** Returns code for what a conversion adds to a day. It is arbitrary for NULL. */
function addendOf(writer: KernelWriter, conversion: DayConversion, day: Term): string {
  const table = conversion.tableFor(day.least, day.greatest);
  if (table !== undefined)
    return `${writer.constant(table, 'addends', () => table)}[${day.code} & ${table.length - 1}]`;
  return withValues(writer, [day.code], (x) => `${callCode(writer, conversion.convert, x)} - ${x}`);
}

/** Returns the days since the epoch of a divisible term. */
export function epochDaysOf(writer: KernelWriter, term: Term): Term {
  const date = dateOf(term);
  const dayOf = (packed: number): number => new DateTime(packed, 0).dayNumber - EPOCH_DAY_NUMBER;
  // Invalid dates and those with zero parts are out of order by up to a month.
  const bounds = { least: dayOf(date.least) - DAYS, greatest: dayOf(date.greatest) + DAYS };
  const code = withValues(writer, [date.code], (x) => `${x} + ${addendOf(writer, TO_EPOCH, { ...date, code: x })}`);
  return { code, form: INT, nullable: true, ...bounds };
}

/** Returns the epoch number of a divisible term that has a time of day. An instant stays in UTC. */
export function epochOf(writer: KernelWriter, term: Term): Term {
  const digits = digitsOf(term);
  const days = epochDaysOf(writer, term);
  const code = withValues(writer, [term.code], (x) => {
    const addend = addendOf(writer, TO_EPOCH, dateOf({ ...term, code: x }));
    return `${x} + (${addend} + ${dateOrigin(digits)}) * ${unitsPerDay(digits)}`;
  });
  return {
    ...days,
    code,
    least: days.least * unitsPerDay(digits),
    greatest: (days.greatest + 1) * unitsPerDay(digits),
  };
}

/** Reverses `epochOf`. The caller must check that the result is divisible. */
export function packedOf(writer: KernelWriter, epoch: Term, digits: number): Term {
  const [day, origin] = [unitsPerDay(digits), dateOrigin(digits)];
  return {
    code: withValues(
      writer,
      [epoch.code],
      (x) => `${x} + (${addendOf(writer, TO_PACKED, divided({ ...epoch, code: x }, day))} - ${origin}) * ${day}`,
    ),
    form: { kind: 'datetime', digits },
    nullable: true,
    least: ((dateOfEpochDay(Math.floor(epoch.least / day)) || 0) - origin) * day,
    greatest: ((dateOfEpochDay(Math.ceil(epoch.greatest / day)) || MAX_DATE) - origin) * day,
  };
}

/** Converts a DATE or DATETIME to a DATETIME with at least as many fraction digits. */
export function withDigits(given: Term | undefined, digits: number): Term | undefined {
  if (given?.form.kind === 'datetime' && given.form.digits === digits) return given;
  const term = divisible(given);
  if (term === undefined || term.form.kind === 'instant' || digitsOf(term) > digits) return undefined;
  const day = term.form.kind === 'date' ? 1 : unitsPerDay(digitsOf(term));
  const [start, factor] = [(dateOrigin(digits) - dateOrigin(digitsOf(term))) * day, unitsPerDay(digits) / day];
  const bounds = rangeOf(term).map((bound) => (bound - start) * factor);
  return exactTerm(`(${term.code} - ${start}) * ${factor}`, { kind: 'datetime', digits }, term.nullable, bounds);
}

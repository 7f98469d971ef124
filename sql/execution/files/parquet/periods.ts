/** Converts the periods of pandas, such as the month 2024-01, to their start. The file counts them from the period of 1970-01-01. */

import { fieldTypes, sqlErrors } from '../../../../engine/index.ts';
import {
  type ConversionContext,
  dateTimeText,
  type FieldConverter,
  floorDivide,
  isNumberColumn,
  MICROS_PER_DAY,
  toMicros,
} from './read-values.ts';

const MONTHS = ['JAN', 'FEB', 'MAR', 'APR', 'MAY', 'JUN', 'JUL', 'AUG', 'SEP', 'OCT', 'NOV', 'DEC'];
const WEEKDAYS = ['SUN', 'MON', 'TUE', 'WED', 'THU', 'FRI', 'SAT'];
/** A multiple, which does not change the count; a unit; and the month or weekday in which a period ends. */
const FREQUENCY = /^\d*([a-zA-Z]+)(?:-([A-Z]{3}))?$/;
/** The units below a day, also with their names before pandas 2.2. */
const MICROS_PER_UNIT: ReadonlyMap<string, bigint> = new Map(
  Object.entries({ 'h H': 3_600_000_000n, 'min T': 60_000_000n, 's S': 1_000_000n, 'ms L': 1000n, 'us U': 1n }).flatMap(
    ([names, micros]) => names.split(' ').map((name) => [name, micros] as const),
  ),
);
/** The Gregorian calendar repeats after 400 years. */
const MONTHS_PER_CYCLE = 4800n;
const DAYS_PER_CYCLE = 146_097n;

function firstDayOfMonth(months: bigint): bigint {
  const days = Date.UTC(1970, Number(months % MONTHS_PER_CYCLE)) / 86_400_000;
  return (months / MONTHS_PER_CYCLE) * DAYS_PER_CYCLE + BigInt(days);
}

/** Returns the function that gives a period's first day since 1970, or undefined for periods below a day. */
function firstDayFunction(frequency: string): ((ordinal: bigint) => bigint) | undefined {
  const [, unit = '', end] = FREQUENCY.exec(frequency) ?? [];
  const monthsAhead = BigInt(11 - MONTHS.indexOf(end ?? 'DEC'));
  if (/^(A|YE?)$/.test(unit)) return (ordinal) => firstDayOfMonth(12n * ordinal - monthsAhead);
  if (/^QE?$/.test(unit)) return (ordinal) => firstDayOfMonth(3n * ordinal - monthsAhead);
  if (/^ME?$/.test(unit)) return firstDayOfMonth;
  // 1970-01-01 was a Thursday.
  if (unit === 'W') return (ordinal) => 7n * ordinal + BigInt(WEEKDAYS.indexOf(end ?? 'SUN')) - 10n;
  if (unit === 'B') return (ordinal) => ordinal + 2n * floorDivide(ordinal + 3n, 5n);
  return unit === 'D' ? (ordinal) => ordinal : undefined;
}

export function periodSqlType(frequency: string): string {
  return firstDayFunction(frequency) === undefined ? 'DATETIME(6)' : 'DATE';
}

/** Throws 1235 for an unknown frequency. */
export function periodConverter(frequency: string, conversion: ConversionContext): FieldConverter {
  const { target, report } = conversion;
  if (isNumberColumn(target)) {
    report(`periods of the frequency ${frequency} became their number since 1970`);
    return String;
  }
  report(`periods of the frequency ${frequency} became their start`);
  const firstDay = firstDayFunction(frequency);
  const [date, dateTime] = [fieldTypes.date(), fieldTypes.datetime(6)];
  if (firstDay !== undefined) {
    const length = target?.name === 'year' ? 'YYYY'.length : undefined;
    return (value) =>
      dateTimeText(firstDay(value as bigint) * MICROS_PER_DAY, date, conversion)?.slice(0, length) ?? null;
  }
  const unit = FREQUENCY.exec(frequency)?.[1] ?? '';
  if (unit === 'ns' || unit === 'N')
    return (value) => dateTimeText(toMicros(value, 'NANOS', conversion), dateTime, conversion);
  const micros = MICROS_PER_UNIT.get(unit);
  if (micros === undefined) throw sqlErrors.notSupportedYet(`periods of the frequency ${frequency} in a Parquet file`);
  return (value) => dateTimeText((value as bigint) * micros, dateTime, conversion);
}

/** Converts Arrow's durations and Parquet's INTERVAL, for which MySQL has only TIME, with its limit of 838:59:59. */

import type { DurationUnit } from './arrow-types.ts';
import { type ConversionContext, type FieldConverter, isNumberColumn, NANOS_TRUNCATED_WARNING } from './read-values.ts';

const NANOS_PER_UNIT: Readonly<Record<DurationUnit, bigint>> = {
  seconds: 1_000_000_000n,
  milliseconds: 1_000_000n,
  microseconds: 1000n,
  nanoseconds: 1n,
};
const MAX_TIME_NANOS = (839n * 3600n - 1n) * NANOS_PER_UNIT.seconds;
const MILLIS_PER_DAY = 86_400_000n;

export function fitsTime(count: bigint, unit: DurationUnit): boolean {
  const nanos = count * NANOS_PER_UNIT[unit];
  return nanos <= MAX_TIME_NANOS && nanos >= -MAX_TIME_NANOS;
}

function timeText(count: bigint, unit: DurationUnit, { report, outOfRange }: ConversionContext): string | null {
  const nanos = (count < 0n ? -count : count) * NANOS_PER_UNIT[unit];
  const seconds = nanos / NANOS_PER_UNIT.seconds;
  const clock = [seconds / 3600n, (seconds / 60n) % 60n, seconds % 60n].map((part) => String(part).padStart(2, '0'));
  const fraction = String((nanos % NANOS_PER_UNIT.seconds) / 1000n).padStart(6, '0');
  const text = `${count < 0n ? '-' : ''}${clock.join(':')}.${fraction}`;
  if (nanos > MAX_TIME_NANOS) return outOfRange(text);
  if (nanos % 1000n !== 0n) report(NANOS_TRUNCATED_WARNING);
  return text;
}

export function durationConverter(unit: DurationUnit, conversion: ConversionContext): FieldConverter {
  return conversion.target?.name === 'time' ? (value) => timeText(value as bigint, unit, conversion) : String;
}

/** An INTERVAL is three unsigned little-endian integers. */
function intervalParts(value: unknown): readonly [months: number, days: number, millis: number] {
  const bytes = value as Buffer;
  return [bytes.readUInt32LE(0), bytes.readUInt32LE(4), bytes.readUInt32LE(8)];
}

/** Returns undefined for an interval with months, which has no fixed length. */
export function intervalMillis(value: unknown): bigint | undefined {
  const [months, days, millis] = intervalParts(value);
  return months === 0 ? BigInt(days) * MILLIS_PER_DAY + BigInt(millis) : undefined;
}

/** Returns the notation of ISO 8601, such as P1Y2M3DT4.5S. */
export function intervalText(value: unknown): string {
  const [months, days, millis] = intervalParts(value);
  const part = (count: number, unit: string): string => (count === 0 ? '' : `${count}${unit}`);
  const date = part(Math.floor(months / 12), 'Y') + part(months % 12, 'M') + part(days, 'D');
  const minutes = Math.floor(millis / 60_000);
  const time = part(Math.floor(minutes / 60), 'H') + part(minutes % 60, 'M') + part((millis % 60_000) / 1000, 'S');
  return time === '' ? `P${date || '0D'}` : `P${date}T${time}`;
}

export function intervalConverter(conversion: ConversionContext): FieldConverter {
  const { target, outOfRange } = conversion;
  if (target?.name !== 'time' && !isNumberColumn(target)) return intervalText;
  const convert = durationConverter('milliseconds', conversion);
  return (value) => {
    const millis = intervalMillis(value);
    return millis === undefined ? outOfRange(intervalText(value)) : convert(millis);
  };
}

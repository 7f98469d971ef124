/**
 * Draws the conditions under which the random tests run: time zones, character sets, SQL modes, names and boundary
 * values. All SQL that is generated here is valid in every mode that is drawn here, and clients always send UTF-8.
 */

import type { Choices } from './choices.ts';

/** For each zone, one instant at which its clocks were set back and one at which they were set forward. */
const TRANSITIONS: Readonly<Record<string, readonly [back: string, forward: string]>> = {
  'Europe/Berlin': ['2025-10-26T01:00Z', '2025-03-30T01:00Z'],
  // Its clocks move by half an hour.
  'Australia/Lord_Howe': ['2025-04-05T15:00Z', '2025-10-04T15:30Z'],
  'America/St_Johns': ['2024-11-03T04:30Z', '2024-03-10T05:30Z'],
  // Its clocks moved at midnight.
  'America/Sao_Paulo': ['2018-02-18T02:00Z', '2017-10-15T03:00Z'],
};

/** The zones that a MySQL server must have loaded. See `timeZones` of `startMySql`. */
export const NAMED_ZONES: readonly string[] = Object.keys(TRANSITIONS);

/** Consecutive seeds cover all zones, because a system zone lasts for a whole run. Every fifth seed has UTC. */
export function systemZoneOf(seed: number): string {
  return NAMED_ZONES[(seed % (NAMED_ZONES.length + 1)) - 1] ?? 'UTC';
}

export interface Conditions {
  /** The value of `time_zone`: `SYSTEM`, a name or an offset. */
  readonly timeZone: string;
  /** The same zone, with `SYSTEM` replaced by its name. */
  readonly effectiveZone: string;
  readonly sqlMode: readonly string[];
  /** The collation of literals. */
  readonly connectionCollation: string;
}

const DEFAULT_MODES = [
  'ONLY_FULL_GROUP_BY',
  'STRICT_TRANS_TABLES',
  'NO_ZERO_IN_DATE',
  'NO_ZERO_DATE',
  'ERROR_FOR_DIVISION_BY_ZERO',
  'NO_ENGINE_SUBSTITUTION',
];
const BASE_MODES = [DEFAULT_MODES, DEFAULT_MODES, [], ['STRICT_ALL_TABLES'], ['ONLY_FULL_GROUP_BY']];
const FURTHER_MODES = [
  'ALLOW_INVALID_DATES',
  'ANSI_QUOTES',
  'NO_AUTO_VALUE_ON_ZERO',
  'NO_BACKSLASH_ESCAPES',
  'NO_UNSIGNED_SUBTRACTION',
  'PIPES_AS_CONCAT',
  'REAL_AS_FLOAT',
  'TIME_TRUNCATE_FRACTIONAL',
];
const UNICODE_COLLATIONS = [
  'utf8mb4_0900_ai_ci',
  'utf8mb4_0900_ai_ci',
  'utf8mb4_general_ci',
  'utf8mb4_unicode_ci',
  'utf8mb4_0900_as_cs',
  'utf8mb4_bin',
];
const OTHER_COLLATIONS = ['latin1_swedish_ci', 'latin1_german2_ci', 'utf8mb3_general_ci', 'utf16_general_ci'];

export function drawConditions(choices: Choices, systemZone: string): Conditions {
  const timeZone = choices.of(['SYSTEM', 'SYSTEM', 'SYSTEM', ...NAMED_ZONES, '+00:00', '+05:45', '-09:30']);
  return {
    timeZone,
    effectiveZone: timeZone === 'SYSTEM' ? systemZone : timeZone,
    sqlMode: [...choices.of(BASE_MODES), ...FURTHER_MODES.filter(() => choices.once(6))],
    connectionCollation: choices.of(UNICODE_COLLATIONS),
  };
}

/** Returns the statement that puts a session under the conditions. */
export function setStatement({ timeZone, sqlMode, connectionCollation }: Conditions): string {
  return `SET time_zone = '${timeZone}', sql_mode = '${sqlMode.join(',')}', collation_connection = '${connectionCollation}'`;
}

/** Returns a collation for a database, a table or a column. It implies the character set. */
export function drawCollation(choices: Choices): string {
  return choices.of([...UNICODE_COLLATIONS, ...OTHER_COLLATIONS]);
}

/** Returns an identifier that begins with the stem and needs no quotes. Half of them are not ASCII. */
export function drawName(choices: Choices, stem: string): string {
  return choices.once(2) ? stem : `${stem}_${choices.of(['größe', 'É', 'имя', '表'])}`;
}

const MINUTES_FROM_TRANSITION = [-90, -60, -45, -30, -15, -15, 0, 15, 15, 30, 45, 60];

/** Returns Unix time in seconds near a transition of the zone, or of any named zone if this one has none. */
export function drawInstant(choices: Choices, zone: string): number {
  const [back, forward] = TRANSITIONS[zone] ?? choices.of(Object.values(TRANSITIONS));
  return Date.parse(choices.once(4) ? forward : back) / 1000 + 60 * choices.of(MINUTES_FROM_TRANSITION);
}

/** Returns whether the literal is a time within a day of one at which a zone's clocks were set back. */
export function isNearRepeatedHour(literal: string): boolean {
  const day = Date.parse(/^'(\d{4}-\d\d-\d\d) /.exec(literal)?.[1] ?? '');
  return Object.values(TRANSITIONS).some(([back]) => Math.abs(Date.parse(back) - day) < 2 * 86_400_000);
}

/** Returns a literal with an offset, which denotes the same instant in every zone. */
export function instantLiteral(seconds: number): string {
  return `'${new Date(seconds * 1000).toISOString().slice(0, 19).replace('T', ' ')}+00:00'`;
}

/** Returns a literal of the local time at the instant. In a repeated hour, two instants have the same one. */
export function localLiteral(seconds: number, zone: string): string {
  const timeZone = zone in TRANSITIONS ? zone : 'UTC';
  return `'${new Date(seconds * 1000).toLocaleString('sv-SE', { timeZone })}'`;
}

/** Each group has literals that are equal in some collations and differ in others. All exist in latin1. */
export const EQUAL_STRINGS: readonly (readonly string[])[] = [
  ["'Malmo'", "'Malmö'", "'MALMO'"],
  ["'a'", "'A'", "'á'", "'a '"],
  ["'ss'", "'ß'", "'SS'"],
  ["''", "' '"],
];

const INTEGER_BITS: Readonly<Record<string, bigint>> = {
  TINYINT: 8n,
  SMALLINT: 16n,
  MEDIUMINT: 24n,
  INT: 32n,
  BIGINT: 64n,
};

function integerBoundaries(bits: bigint, isUnsigned: boolean): readonly string[] {
  const least = isUnsigned ? 0n : -(1n << (bits - 1n));
  const most = least + (1n << bits) - 1n;
  const inner = [-256n, -1n, 0n, 1n, 127n, 128n, 255n, 256n, 65535n, 65536n, (1n << 53n) + 1n, 1n << 63n];
  return [least, ...inner.filter((value) => value > least && value < most), most - 1n, most].map(String);
}

/**
 * Returns literals at the boundaries of a type, which is given in upper case as in CREATE TABLE. All of them fit the
 * type in every mode and zone. The list is empty for a type without boundaries, such as ENUM.
 */
export function boundaryValues(type: string): readonly string[] {
  const [, name = '', first, second] = /^(\w+)(?:\((\d+)(?:, ?(\d+))?\))?/.exec(type) ?? [];
  const [length, scale] = [Number(first ?? 0), Number(second ?? 0)];
  const bits = INTEGER_BITS[name];
  if (bits !== undefined) return integerBoundaries(bits, type.includes('UNSIGNED'));
  const nines = (digits: number): string => (digits === 0 ? '' : `.${'9'.repeat(digits)}`);
  switch (name) {
    case 'DECIMAL': {
      const most = `${'9'.repeat((length || 10) - scale)}${nines(scale)}`;
      const step = scale === 0 ? '1' : `0.${'1'.padStart(scale, '0')}`;
      return ['0', step, most, ...(type.includes('UNSIGNED') ? [] : [`-${step}`, `-${most}`])];
    }
    case 'FLOAT':
      return ['0', '255', '256', '16777216', '3.4e38', '-3.4e38', '1.2e-38'];
    case 'DOUBLE':
      return ['0', '255', '256', '9007199254740992', '1.7976931348623157e308', '-1.7976931348623157e308', '2.3e-308'];
    case 'BIT':
      return ['0', '1', String((1n << BigInt(length || 1)) - 1n)];
    case 'YEAR':
      return ['0', '1901', '2155'];
    case 'DATE':
      return ["'1000-01-01'", "'1969-12-31'", "'2024-02-29'", "'2038-01-20'", "'9999-12-31'"];
    case 'DATETIME':
      return [
        "'1000-01-01 00:00:00'",
        "'1970-01-01 00:00:00'",
        "'2038-01-19 03:14:08'",
        `'9999-12-31 23:59:59${nines(length)}'`,
      ];
    case 'TIMESTAMP':
      return [instantLiteral(1), instantLiteral(2 ** 31 - 1)];
    case 'TIME':
      return ["'-838:59:59'", "'00:00:00'", `'23:59:59${nines(length)}'`, "'24:00:00'", "'838:59:59'"];
    case 'CHAR':
    case 'VARCHAR':
      return [...EQUAL_STRINGS.flat().filter((text) => text.length - 2 <= length), `'${'ÿ'.repeat(length)}'`];
    case 'TEXT':
      return [...EQUAL_STRINGS.flat(), `'${'x'.repeat(255)}'`, `'${'x'.repeat(256)}'`];
    case 'BINARY':
    case 'VARBINARY':
    case 'BLOB':
      return ["X''", "X'00'", "X'20'", "X'FF'", `X'${'FF'.repeat(name === 'BLOB' ? 256 : length)}'`];
    default:
      return [];
  }
}

/** Returns a boundary value of the type, if it has any. A TIMESTAMP mostly lies near a transition of the zone. */
export function drawBoundary(choices: Choices, type: string, zone: string): string | undefined {
  if (type.startsWith('TIMESTAMP') && !choices.once(6)) return instantLiteral(drawInstant(choices, zone));
  if (type.startsWith('DATETIME') && choices.once(3)) return localLiteral(drawInstant(choices, zone), zone);
  const values = boundaryValues(type);
  return values.length === 0 ? undefined : choices.of(values);
}

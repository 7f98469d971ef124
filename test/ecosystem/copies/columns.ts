/** Random columns for the copies test, with their values and with expressions over them. */

import type { Choices } from '../../fuzz/choices.ts';
import { drawBoundary, drawCollation } from '../../fuzz/conditions.ts';

export interface Column {
  name: string;
  type: string;
  readonly isNullable: boolean;
}

/** ALTER TABLE changes the type of a column within its family, or to a string. */
const FAMILIES = {
  number: [
    'TINYINT',
    'SMALLINT UNSIGNED',
    'MEDIUMINT',
    'INT',
    'BIGINT',
    'BIGINT UNSIGNED',
    'DECIMAL(12,3)',
    'DECIMAL(65,30)',
  ],
  float: ['FLOAT', 'DOUBLE'],
  bits: ['BIT(1)', 'BIT(9)', 'BIT(64)'],
  date: ['DATE', 'DATETIME', 'DATETIME(6)', 'TIMESTAMP', 'TIMESTAMP(3)'],
  time: ['TIME', 'TIME(2)'],
  year: ['YEAR'],
  text: ['CHAR(4)', 'CHAR(64)', 'VARCHAR(8)', 'VARCHAR(255)', 'VARCHAR(256)', 'TEXT'],
  bytes: ['BINARY(3)', 'VARBINARY(256)', 'BLOB'],
  members: ["ENUM('b','é','1')", "ENUM('b','👍','👎') COLLATE utf8mb4_bin", "SET('é','b','?')"],
  json: ['JSON'],
  geometry: ['GEOMETRY'],
} as const;
type Family = keyof typeof FAMILIES;

/**
 * Under PAD SPACE, a string that continues with a control character sorts before its own prefix. None ends with a space
 * and a character without weight, which Shoal's indexes treat differently from MySQL's (see docs/sql/query-plans.md).
 */
export const CONTROL_STRINGS: readonly string[] = ["'a'", "'a\r'", "'a\n'", "'a\tx'", "'a \n'", "'\u001a'"];

const VALUES: Readonly<Record<Family, readonly string[]>> = {
  number: ['2', '7', '65', '1.5'],
  float: ['0.1', '1.2345678', '-1e-7'],
  bits: ['1'],
  date: ["'2026-03-01 05:00:00'", "'2026-02-28 23:59:59.9996'", "'2001-09-09'", "'0000-00-00'", "'2023-02-31'"],
  time: ["'-00:00:00.55'", "'12:30:00'"],
  year: ['2024'],
  text: ["'it''s'", "'😀'", "'表'", "'a\\\\b'", "'€\t'", "'NULL'", ...CONTROL_STRINGS],
  bytes: ["X'5C4E'", "X'0A09'"],
  members: ["'b'", '1', '2', '3'],
  json: [
    `'{"a": 1, "é": [1.0, "😀", null]}'`,
    `'{"a": "Malmö", "n": 18446744073709551615}'`,
    "'null'",
    "JSON_OBJECT('a', 19.99)",
    "JSON_ARRAY(1.50, DATE'9999-12-31')",
  ],
  geometry: ['POINT(1, -0.5)', "ST_GeomFromText('LINESTRING(48 11, 49 12)', 4326)"],
};

/** Expressions over a column `#`, each with a type that holds its results. */
const EXPRESSIONS: Readonly<Partial<Record<Family, readonly (readonly [sql: string, type: string])[]>>> = {
  number: [
    ['# % 7', 'INT'],
    ['SIGN(#) / 3', 'DECIMAL(12,6)'],
    ['# > 255', 'TINYINT'],
  ],
  float: [['# / 4', 'DOUBLE']],
  date: [
    ['CAST(# AS DATE)', 'DATE'],
    ['HOUR(#)', 'INT'],
  ],
  time: [['TIME_TO_SEC(#)', 'INT']],
  text: [
    ['LOWER(LEFT(#, 3))', 'VARCHAR(8)'],
    ['LENGTH(#)', 'INT'],
    // Without CONVERT, MySQL rewrites the literal in the column's character set, and may damage it.
    ["CONCAT(CONVERT(LEFT(#, 2) USING utf8mb4), 'é')", 'VARCHAR(8)'],
  ],
  bytes: [['CRC32(#)', 'BIGINT']],
  json: [
    ["CAST(# ->> '$.a' AS CHAR(20))", 'VARCHAR(20)'],
    ['JSON_LENGTH(#)', 'INT'],
  ],
};

function familyOf(type: string): Family {
  const entries = Object.entries(FAMILIES) as [Family, readonly string[]][];
  const found = entries.find(([, types]) => types.some((each) => type === each || type.startsWith(`${each} `)));
  if (found === undefined) throw new Error(`the type ${type} has no family`);
  return found[0];
}

function withCollation(choices: Choices, type: string): string {
  return familyOf(type) === 'text' && choices.once(2) ? `${type} COLLATE ${drawCollation(choices)}` : type;
}

export function drawType(choices: Choices): string {
  return withCollation(choices, choices.of(Object.values(FAMILIES).flat()));
}

export function drawChangedType(choices: Choices, { type }: Column): string {
  const family = familyOf(type);
  return withCollation(
    choices,
    family !== 'geometry' && choices.once(4) ? 'VARCHAR(255)' : choices.of(FAMILIES[family]),
  );
}

export function drawValue(choices: Choices, { type, isNullable }: Column, zone: string): string {
  if (isNullable && choices.once(7)) return 'NULL';
  return (choices.once(4) ? undefined : drawBoundary(choices, type, zone)) ?? choices.of(VALUES[familyOf(type)]);
}

function drawDefault(choices: Choices, column: Column, zone: string): string {
  const { type } = column;
  const now = type.replace(/^(TIMESTAMP|DATETIME)/, 'CURRENT_TIMESTAMP');
  if (now !== type && choices.once(2)) return `${now} ON UPDATE ${now}`;
  if (familyOf(type) === 'members') return "'b'";
  // MySQL rounds a longer default when it copies the definition.
  if (familyOf(type) === 'float') return '0.1';
  const value = drawValue(choices, column, zone);
  // MySQL 8.0.33 damages an empty hexadecimal literal and an emoji when it stores an expression.
  return /^(TEXT|BLOB|JSON|GEOMETRY)/.test(type) ? `(${value.replace("X''", "''").replace('😀', '表')})` : value;
}

export function drawDefinition(choices: Choices, column: Column, zone: string): string {
  return [
    `${column.name} ${column.type} ${column.isNullable ? 'NULL' : 'NOT NULL'}`,
    ...(choices.once(3) ? [`DEFAULT ${drawDefault(choices, column, zone)}`] : []),
    ...(choices.once(6) ? ['INVISIBLE'] : []),
    ...(choices.once(10) ? ["COMMENT 'l''été'"] : []),
  ].join(' ');
}

export function drawExpression(choices: Choices, column: Column): { readonly sql: string; readonly type: string } {
  const [sql, type] = choices.of(EXPRESSIONS[familyOf(column.type)] ?? [['# IS NULL', 'TINYINT'] as const]);
  return { sql: sql.replace('#', column.name), type };
}

export function drawKeyPart(choices: Choices, column: Column): string {
  if (/^(JSON|GEOMETRY)/.test(column.type) || choices.once(2)) return `(${drawExpression(choices, column).sql})`;
  return `${column.name}${/^(TEXT|BLOB)/.test(column.type) ? '(3)' : ''}${choices.once(4) ? ' DESC' : ''}`;
}

/** The ordinary and boundary values of each type, and how a client binds them. */

import mysql from 'mysql2/promise';

export type Kind =
  'integer' | 'decimal' | 'real' | 'text' | 'bytes' | 'date' | 'datetime' | 'time' | 'json' | 'geometry';

export interface ValueType {
  /** The name of its column and of its variable. */
  readonly name: string;
  readonly definition: string;
  readonly kind: Kind;
}

export interface Value {
  readonly type: ValueType;
  /** The value as an application has it, or null. */
  readonly text: string | null;
  readonly literal: string;
}

function literalOf({ kind, definition }: ValueType, text: string): string {
  if (kind === 'integer' || kind === 'decimal' || kind === 'geometry') return text;
  if (kind === 'real') return text.includes('e') ? text : `${text}e0`;
  if (kind === 'json') return `CAST('${text}' AS JSON)`;
  if (kind === 'bytes') return `_binary'${text}'`;
  if (kind === 'text' || text.startsWith('0000')) return `'${text}'`;
  return `${definition.startsWith('DATETIME') ? 'TIMESTAMP' : definition.replace(/\(.*/, '')} '${text}'`;
}

function valuesOf(name: string, definition: string, kind: Kind, texts: readonly (string | null)[]): Value[] {
  const type = { name: `v_${name}`, definition, kind };
  return texts.map((text) => ({ type, text, literal: text === null ? 'NULL' : literalOf(type, text) }));
}

export const VALUES: readonly Value[] = [
  valuesOf('tiny', 'TINYINT', 'integer', ['2', '-4']),
  valuesOf('int', 'INT', 'integer', ['0', '24', '20240105', null]),
  valuesOf('big', 'BIGINT', 'integer', ['9007199254740993', '-9223372036854775807']),
  valuesOf('unsigned', 'BIGINT UNSIGNED', 'integer', ['3', '18446744073709551615']),
  valuesOf('zerofill', 'INT(6) ZEROFILL', 'integer', ['42']),
  valuesOf('year', 'YEAR', 'integer', ['2024']),
  valuesOf('bit', 'BIT(8)', 'integer', ['65']),
  valuesOf('decimal', 'DECIMAL(10,2)', 'decimal', ['2.50', '-19.99']),
  valuesOf('whole', 'DECIMAL(10,0)', 'decimal', ['-7']),
  valuesOf('wide', 'DECIMAL(36,18)', 'decimal', ['123456789012.123456789012345678']),
  valuesOf('double', 'DOUBLE', 'real', ['2', '2.5', '-0.1']),
  valuesOf('float', 'FLOAT', 'real', ['1.5']),
  valuesOf('text', 'VARCHAR(60)', 'text', [
    ...['abc', 'Straße', '', '7 days', '$.a', 'POINT(1 2)', null],
    ...['2024-02-31', '2024-01-00', '2024-01-05T10:00:00', '1:30'],
  ]),
  valuesOf('char', 'CHAR(8)', 'text', ['b']),
  valuesOf('latin', 'VARCHAR(20) CHARSET latin1', 'text', ['é']),
  valuesOf('long', 'TEXT', 'text', ['a,b']),
  valuesOf('enum', "ENUM('new','paid','b')", 'text', ['paid']),
  valuesOf('set', "SET('a','b','c')", 'text', ['a,c']),
  valuesOf('bytes', 'VARBINARY(20)', 'bytes', ['ABC', '10']),
  valuesOf('binary', 'BINARY(4)', 'bytes', ['abcd']),
  valuesOf('date', 'DATE', 'date', ['2024-01-05', '0000-00-00']),
  valuesOf('datetime', 'DATETIME', 'datetime', ['2024-01-05 10:00:00', '0000-00-00 00:00:00']),
  valuesOf('millis', 'DATETIME(3)', 'datetime', ['2024-02-29 23:59:59.750']),
  valuesOf('timestamp', 'TIMESTAMP', 'datetime', ['2024-01-06 22:30:00']),
  valuesOf('time', 'TIME', 'time', ['10:00:00', '-100:30:00']),
  valuesOf('fraction', 'TIME(2)', 'time', ['22:30:00.25']),
  valuesOf('json', 'JSON', 'json', ['{"a": 1}', '"abc"', '10']),
  valuesOf('vector', 'VARCHAR(20)', 'text', ['[3, 4]']),
  valuesOf('point', 'GEOMETRY', 'geometry', ['POINT(1, 2)']),
].flat();

export const VALUE_TYPES: readonly ValueType[] = [...new Set(VALUES.map(({ type }) => type))];

export interface Binding {
  /** The name of the protocol type. */
  readonly name: string;
  readonly wire: unknown;
}

const { TypedParameter: Wire } = mysql;
type WireName = Exclude<keyof typeof Wire, 'prototype'>;

function binding(name: WireName, value: unknown): Binding {
  return { name, wire: (Wire[name] as (value: unknown) => unknown)(value) };
}

const INTEGER_WIRES: Readonly<Record<string, WireName>> = { v_tiny: 'TINY', v_year: 'SHORT', v_int: 'LONG' };

function typedBinding({ name, kind }: ValueType, text: string): Binding | undefined {
  if (name === 'v_unsigned') return { name: 'UNSIGNED', wire: Wire.LONGLONG.unsigned(BigInt(text)) };
  if (kind === 'integer') return binding(INTEGER_WIRES[name] ?? 'LONGLONG', BigInt(text));
  if (kind === 'decimal') return binding('NEWDECIMAL', text);
  if (kind === 'real') return binding(name === 'v_float' ? 'FLOAT' : 'DOUBLE', Number(text));
  if (kind === 'bytes') return binding('BLOB', text);
  if (kind === 'time') return binding('TIME', text);
  if (kind === 'json') return binding('JSON', text);
  // mysql2 cannot bind the zero date as a date.
  if ((kind !== 'date' && kind !== 'datetime') || text.startsWith('0000')) return undefined;
  const date = new Date(kind === 'date' ? text : `${text.replace(' ', 'T')}Z`);
  return binding(kind === 'date' ? 'DATE' : name === 'v_timestamp' ? 'TIMESTAMP' : 'DATETIME', date);
}

/** Returns the value in its own protocol type, and as the string that many drivers send for everything. */
export function bindingsOf({ type, text }: Value): readonly Binding[] {
  if (text === null) return type.kind === 'text' ? [{ name: 'NULL', wire: null }] : [];
  if (type.kind === 'geometry') return [];
  const typed = typedBinding(type, text);
  return [...(typed === undefined ? [] : [typed]), binding('VAR_STRING', text)];
}

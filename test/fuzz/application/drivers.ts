/** Chooses the wire type of a parameter as mysql2, Connector/J, PDO and Go's driver choose it. */

import mysql, { type TypedParameterValue } from 'mysql2/promise';
import type { Choices } from '../choices.ts';

export type ValueKind = 'integer' | 'decimal' | 'real' | 'text' | 'bytes' | 'date' | 'datetime' | 'time' | 'json';

/** A value as an application has it. */
export interface Value {
  readonly kind: ValueKind;
  readonly text: string;
}

export interface Binding {
  /** The argument for mysql2's `execute`. */
  readonly wire: unknown;
  /** The wire type and the value, for a report. */
  readonly shown: string;
  /** The value as the application wrote it. */
  readonly text: string;
  /** An expression with the value and its wire type. A string or byte string has none, as its context decides its type. */
  readonly literal?: string;
}

type Driver = (value: Value, choices: Choices) => Binding;

const { TypedParameter: Wire, Types } = mysql;
const INT64_MAX = 2n ** 63n - 1n;

function bound(text: string, wire: TypedParameterValue): Binding {
  return { wire, text, shown: `${(Types as unknown as readonly string[])[wire.type]}(${text})` };
}

function string(text: string, type = Wire.VAR_STRING): Binding {
  return bound(text, type(text));
}

function integer(text: string, type = Wire.LONGLONG): Binding {
  const value = BigInt(text);
  return { ...bound(text, value > INT64_MAX ? type.unsigned(value) : type(value)), literal: `(${text})` };
}

function decimalLiteral(text: string): string {
  return `CAST(${text} AS DECIMAL(50, ${text.split('.')[1]?.length ?? 0}))`;
}

function decimal(given: string): Binding {
  const text = given.includes('e') ? BigInt(Number(given)).toString() : given;
  return { ...bound(text, Wire.NEWDECIMAL(text)), literal: decimalLiteral(text) };
}

function double(value: number, type = Wire.DOUBLE): Binding {
  const text = String(value);
  return { ...bound(text, type(value)), literal: `(${value.toExponential()})` };
}

function dateTime(text: string, type = Wire.DATETIME): Binding {
  const iso = text.includes(' ') ? `${text.replace(' ', 'T')}Z` : text;
  return {
    ...bound(text, type(new Date(iso))),
    literal: `CAST('${text}' AS ${type === Wire.DATE ? 'DATE' : 'DATETIME(6)'})`,
  };
}

/** Decimals and large ids are strings, because a JavaScript number would round them. */
const mysql2: Driver = ({ kind, text }, choices) => {
  if (kind === 'integer' && Number.isSafeInteger(Number(text)) && !choices.once(3))
    return choices.once(2) ? integer(text) : double(Number(text));
  if (kind === 'real') return double(Number(text));
  if ((kind === 'datetime' || kind === 'date') && choices.once(2)) return dateTime(text);
  return string(text, kind === 'bytes' ? Wire.BLOB : kind === 'json' ? Wire.JSON : Wire.VAR_STRING);
};

const jdbc: Driver = ({ kind, text }, choices) => {
  switch (kind) {
    case 'integer': {
      const isSmall = Math.abs(Number(text)) < 128;
      return integer(text, choices.of(isSmall ? [Wire.TINY, Wire.SHORT, Wire.LONG, Wire.LONGLONG] : [Wire.LONGLONG]));
    }
    case 'decimal':
      return decimal(text);
    case 'real':
      return choices.once(3) ? double(Math.fround(Number(text)), Wire.FLOAT) : double(Number(text));
    case 'date':
      return dateTime(text, Wire.DATE);
    case 'datetime':
      return dateTime(text, choices.of([Wire.DATETIME, Wire.TIMESTAMP]));
    case 'time':
      return { ...bound(text, Wire.TIME(text)), literal: `CAST('${text}' AS TIME(6))` };
    default:
      return string(text, kind === 'bytes' ? Wire.BLOB : Wire.VAR_STRING);
  }
};

/** Everything is a string, unless the application asks for PARAM_INT. */
const pdo: Driver = ({ kind, text }, choices) => (kind === 'integer' && choices.once(3) ? integer(text) : string(text));

const go: Driver = ({ kind, text }) => {
  if (kind === 'integer') return integer(text);
  return kind === 'real' ? double(Number(text)) : string(text, Wire.STRING);
};

export const DRIVERS: Readonly<Record<string, Driver>> = { mysql2, jdbc, pdo, go };

export const NULL_BINDING: Binding = { wire: null, shown: 'NULL', text: 'NULL', literal: 'NULL' };

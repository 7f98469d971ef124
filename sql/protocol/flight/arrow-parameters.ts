/** Converts Arrow data from clients into statement parameters and column definitions. */

import type { DataType, Field, RecordBatch, Schema, Vector } from 'apache-arrow';
import { RpcError } from '../../../base/rpc/index.ts';
import { canonicalInt, DateTime, Decimal, type FieldType, fieldTypes } from '../../../engine/index.ts';
import { quoteIdentifier } from '../../../parser/index.ts';
import { boundBytes, boundText } from '../mysql/messages/bound-parameters.ts';
import type { BoundParameter } from '../mysql/session-port.ts';
import type { Arrow } from './arrow-columns.ts';
import { type ArrowMessage, ipcStreamBytes } from './arrow-messages.ts';

type ParameterReader = (row: number) => BoundParameter;

const NULL: BoundParameter = { value: null, type: fieldTypes.null() };
const MICROS_PER_DAY = 86_400_000_000n;
const MAX_INT64 = 2n ** 63n - 1n;

export interface ArrowRows {
  readonly schema: Schema;
  readonly batches: AsyncIterable<RecordBatch>;
}

/** Reads a client's messages as they arrive. Rejects with RpcError if they are not valid Arrow. */
export async function readArrow(arrow: Arrow, messages: AsyncIterable<ArrowMessage>): Promise<ArrowRows | undefined> {
  const parts = ipcChunksOf(messages);
  const first = await parts.next();
  // Statements without parameters come without a schema.
  if (first.done === true) return undefined;
  try {
    const reader = await arrow.RecordBatchReader.from(prependItem(first.value, parts));
    await reader.open();
    return { schema: reader.schema, batches: reader as unknown as AsyncIterable<RecordBatch> };
  } catch (error) {
    throw new RpcError('invalid-argument', `the data is not a valid Arrow stream: ${String(error)}`);
  }
}

async function* ipcChunksOf(messages: AsyncIterable<ArrowMessage>): AsyncGenerator<Uint8Array, void> {
  for await (const message of messages) if (message.dataHeader.length > 0) yield ipcStreamBytes(message);
}

export async function* prependItem<T>(first: T, rest: AsyncIterable<T>): AsyncGenerator<T> {
  yield first;
  yield* rest;
}

/** Converts the rows of a record batch to statement parameters. */
export function parameterRows(arrow: Arrow, batch: RecordBatch): BoundParameter[][] {
  const columns = batch.schema.fields.map((field, i) => parameterReaderOf(arrow, field.type, batch.getChildAt(i)));
  return Array.from({ length: batch.numRows }, (_, row) => columns.map((valueAt) => valueAt(row)));
}

function parameterReaderOf(arrow: Arrow, type: DataType, vector: Vector | null): ParameterReader {
  if (vector === null) return () => NULL;
  const convert = parameterConverter(arrow, type);
  return (row) => (vector.isValid(row) ? convert(vector, row) : NULL);
}

/** Reads the raw integer, which Arrow's own accessor would round. */
function rawIntegerAt(vector: Vector, row: number): bigint {
  const data = vector.data[0]!;
  return BigInt((data.values as BigInt64Array | Int32Array)[row]!);
}

function integerParameter(value: number | bigint): BoundParameter {
  const isLong = typeof value === 'bigint';
  const type = fieldTypes.bigint({ unsigned: isLong && value > MAX_INT64 });
  return { value: isLong ? canonicalInt(value) : value, type };
}

function isText({ DataType }: Arrow, type: DataType): boolean {
  return DataType.isUtf8(type) || DataType.isLargeUtf8(type) || DataType.isUtf8View(type);
}

function isBytes({ DataType }: Arrow, type: DataType): boolean {
  return DataType.isBinary(type) || DataType.isLargeBinary(type) || DataType.isBinaryView(type);
}

function parameterConverter(arrow: Arrow, type: DataType): (vector: Vector, row: number) => BoundParameter {
  const { DataType } = arrow;
  if (DataType.isInt(type)) return (vector, row) => integerParameter(vector.get(row) as number | bigint);
  if (DataType.isBool(type)) return (vector, row) => integerParameter(Number(vector.get(row)));
  if (DataType.isFloat(type)) return (vector, row) => doubleParameter(vector.get(row) as number);
  if (DataType.isDecimal(type)) {
    const of = fieldTypes.decimal(Math.min(65, type.precision), type.scale);
    const words = type.bitWidth / 64;
    return (vector, row) => ({ value: new Decimal(decimalAt(vector, row, words), type.scale), type: of });
  }
  if (DataType.isDate(type)) {
    const isDays = type.unit === arrow.DateUnit.DAY;
    return (vector, row) =>
      dateTimeParameter(rawIntegerAt(vector, row) * (isDays ? MICROS_PER_DAY : 1000n), fieldTypes.date());
  }
  if (DataType.isTimestamp(type)) {
    const micros = microsOf(arrow, type.unit);
    const isZoned = type.timezone !== null && type.timezone !== undefined && type.timezone !== '';
    return (vector, row) => {
      const local = dateTimeParameter(micros(rawIntegerAt(vector, row)), fieldTypes.datetime(6));
      return isZoned ? boundText(`${(local.value as DateTime).toString(6)}+00:00`) : local;
    };
  }
  if (DataType.isTime(type) || DataType.isDuration(type)) {
    const micros = microsOf(arrow, type.unit);
    return (vector, row) => ({ value: Number(micros(rawIntegerAt(vector, row))), type: fieldTypes.time(6) });
  }
  if (isText(arrow, type)) return (vector, row) => boundText(String(vector.get(row)));
  if (isBytes(arrow, type) || DataType.isFixedSizeBinary(type)) {
    return (vector, row) => boundBytes((vector.get(row) as Uint8Array).slice());
  }
  if (DataType.isDictionary(type)) return dictionaryValue(arrow, type.dictionary as DataType);
  if (DataType.isNull(type)) return () => NULL;
  return (vector, row) => boundText(JSON.stringify(vector.get(row), jsonReplacer));
}

function dictionaryValue(arrow: Arrow, type: DataType): (vector: Vector, row: number) => BoundParameter {
  const { DataType } = arrow;
  if (isText(arrow, type) || DataType.isInt(type) || DataType.isFloat(type)) return parameterConverter(arrow, type);
  throw new RpcError('invalid-argument', `a dictionary of ${String(type)} is not supported`);
}

function jsonReplacer(_: string, value: unknown): unknown {
  return typeof value === 'bigint' ? Number(value) : value;
}

/** There is no NaN in SQL. */
function doubleParameter(value: number): BoundParameter {
  return Number.isFinite(value) ? { value, type: fieldTypes.double() } : NULL;
}

function decimalAt(vector: Vector, row: number, words: number): number | bigint {
  const { values } = vector.data[0]!;
  const bits = new BigInt64Array((values as Uint32Array).slice(row * words * 2, (row + 1) * words * 2).buffer);
  let value = bits[words - 1]!;
  for (let word = words - 2; word >= 0; word--) value = (value << 64n) | BigInt.asUintN(64, bits[word]!);
  return canonicalInt(value);
}

function microsOf(arrow: Arrow, unit: number): (value: bigint) => bigint {
  switch (unit) {
    case arrow.TimeUnit.SECOND:
      return (value) => value * 1_000_000n;
    case arrow.TimeUnit.MILLISECOND:
      return (value) => value * 1000n;
    case arrow.TimeUnit.MICROSECOND:
      return (value) => value;
    default:
      return (value) => value / 1000n;
  }
}

function dateTimeParameter(micros: bigint, type: FieldType): BoundParameter {
  const rest = ((micros % MICROS_PER_DAY) + MICROS_PER_DAY) % MICROS_PER_DAY;
  const day = DateTime.fromEpochMicros(0)!.dayNumber + Number((micros - rest) / MICROS_PER_DAY);
  const value = DateTime.fromDayNumber(day, Number(rest));
  if (value === undefined) throw new RpcError('out-of-range', 'a date is outside the years 0 to 9999');
  return { value, type };
}

/** Returns the SQL column definition for an Arrow field. */
export function columnDefinition(arrow: Arrow, { name, type, nullable }: Field): string {
  return `${quoteIdentifier(name)} ${typeName(arrow, type)}${nullable ? '' : ' NOT NULL'}`;
}

function typeName(arrow: Arrow, type: DataType): string {
  const { DataType } = arrow;
  if (DataType.isInt(type)) {
    const name = { 8: 'TINYINT', 16: 'SMALLINT', 32: 'INT', 64: 'BIGINT' }[type.bitWidth];
    return type.isSigned ? name : `${name} UNSIGNED`;
  }
  if (DataType.isBool(type)) return 'BOOLEAN';
  if (DataType.isFloat(type)) return type.precision === arrow.Precision.DOUBLE ? 'DOUBLE' : 'FLOAT';
  if (DataType.isDecimal(type)) return `DECIMAL(${Math.min(65, type.precision)}, ${type.scale})`;
  if (DataType.isDate(type)) return 'DATE';
  if (DataType.isTimestamp(type)) return type.timezone ? 'TIMESTAMP(6)' : 'DATETIME(6)';
  if (DataType.isTime(type) || DataType.isDuration(type)) return 'TIME(6)';
  if (isBytes(arrow, type)) return 'LONGBLOB';
  if (DataType.isFixedSizeBinary(type)) return type.byteWidth <= 255 ? `BINARY(${type.byteWidth})` : 'LONGBLOB';
  if (DataType.isDictionary(type)) return typeName(arrow, type.dictionary as DataType);
  if (isText(arrow, type) || DataType.isNull(type)) return 'LONGTEXT';
  return 'JSON';
}

/**
 * Encodes record batches for Arrow Flight, which carries the header and the body of each IPC message separately.
 *
 * In the IPC stream format a message is `ffffffff ‖ i32 header length ‖ header ‖ body`, and a zero-length header ends
 * the stream.
 */

import type { Field, RecordBatch, Schema } from 'apache-arrow';
import { type Batch, type Datum, datumBytes } from '../../../engine/index.ts';
import type { ResultColumn } from '../../statement/result.ts';
import { type Arrow, type ArrowData, arrowColumn } from './arrow-columns.ts';
import { BATCH_ROWS, BATCH_TEXT_BYTES } from './limits.ts';

export interface ArrowMessage {
  readonly dataHeader: Uint8Array;
  readonly dataBody: Uint8Array;
}

const IPC_PREFIX_BYTES = 8;
const IPC_CONTINUATION_MARKER = 0xffff_ffff;
const NO_BYTES = new Uint8Array();

/** The column metadata that goes into an Arrow schema. */
export type ColumnDescription = Pick<ResultColumn, 'name' | 'type'> &
  Partial<Pick<ResultColumn, 'database' | 'originalTable'>>;

function fieldOf(arrow: Arrow, column: ColumnDescription): Field {
  const { name, type } = column;
  // An invalid date becomes NULL even in a NOT NULL column.
  const isNullable = type.nullable || type.class === 'datetime';
  return new arrow.Field(name, arrowColumn(arrow, type).type, isNullable, fieldMetadataOf(column));
}

/**
 * Returns a field's metadata. Catalog results have none, because clients compare their schemas with the specification.
 */
function fieldMetadataOf({ type, database, originalTable }: ColumnDescription): Map<string, string> {
  const labels = new Map<string, string>();
  if (database === undefined || originalTable === undefined) return labels;
  const add = (name: string, value: string | number): unknown => labels.set(`ARROW:FLIGHT:SQL:${name}`, String(value));
  add('TYPE_NAME', type.vector === undefined ? type.name.toUpperCase() : 'VECTOR');
  if (database !== '') add('DB_SCHEMA_NAME', database);
  if (originalTable !== '') add('TABLE_NAME', originalTable);
  if (type.class === 'decimal') {
    add('PRECISION', type.length);
    add('SCALE', type.scale);
  }
  return labels;
}

export function schemaOf(arrow: Arrow, columns: readonly ColumnDescription[]): Schema {
  return new arrow.Schema(columns.map((column) => fieldOf(arrow, column)));
}

function lengthOfHeader(stream: Uint8Array, at: number): number {
  return new DataView(stream.buffer, stream.byteOffset + at).getInt32(4, true);
}

/** Returns the schema message including its prefix, as FlightInfo carries it. */
export function schemaMessage(arrow: Arrow, schema: Schema): Uint8Array {
  const stream = arrow.tableToIPC(new arrow.Table(schema), 'stream');
  return stream.subarray(0, IPC_PREFIX_BYTES + lengthOfHeader(stream, 0));
}

/** Returns the schema message that starts every stream. */
export function initialSchemaMessage(arrow: Arrow, schema: Schema): ArrowMessage {
  return { dataHeader: schemaMessage(arrow, schema).subarray(IPC_PREFIX_BYTES), dataBody: NO_BYTES };
}

export function batchMessage(arrow: Arrow, schema: Schema, columns: readonly ArrowData[], rows: number): ArrowMessage {
  const type = new arrow.Struct(schema.fields);
  const data = arrow.makeData({ type, length: rows, nullCount: 0, children: columns } as never);
  const batch = new arrow.RecordBatch(schema, data as never) as RecordBatch;
  // An Arrow Table is not used, because it cannot have two columns with the same name.
  const stream = arrow.RecordBatchStreamWriter.writeAll([batch]).toUint8Array(true);
  const begin = IPC_PREFIX_BYTES + lengthOfHeader(stream, 0);
  const body = begin + IPC_PREFIX_BYTES + lengthOfHeader(stream, begin);
  return {
    dataHeader: stream.subarray(begin + IPC_PREFIX_BYTES, body),
    dataBody: stream.subarray(body, stream.length - IPC_PREFIX_BYTES),
  };
}

/** Converts a client's Flight message back to the IPC stream format. */
export function ipcStreamBytes({ dataHeader, dataBody }: ArrowMessage): Uint8Array {
  const prefix = new DataView(new ArrayBuffer(IPC_PREFIX_BYTES));
  const padding = -dataHeader.length & 7;
  prefix.setUint32(0, IPC_CONTINUATION_MARKER, true);
  prefix.setInt32(4, dataHeader.length + padding, true);
  return Buffer.concat([new Uint8Array(prefix.buffer), dataHeader, new Uint8Array(padding), dataBody]);
}

/** Yields the schema, and then the rows, which are buffered until they fill a record batch. */
export async function* resultMessages(
  arrow: Arrow,
  descriptions: readonly ColumnDescription[],
  batches: AsyncIterable<Batch>,
): AsyncGenerator<ArrowMessage> {
  const schema = schemaOf(arrow, descriptions);
  const columns = descriptions.map(({ type }) => arrowColumn(arrow, type));
  const emptyBuffer = () => ({ values: columns.map((): Datum[] => []), rows: 0, textBytes: 0 });
  let buffer = emptyBuffer();
  const flush = (): ArrowMessage => {
    const { values, rows } = buffer;
    buffer = emptyBuffer();
    const data = columns.map((column, i) => column.data(values[i] ?? []));
    return batchMessage(arrow, schema, data, rows);
  };
  yield initialSchemaMessage(arrow, schema);
  for await (const batch of batches) {
    const sources = batch.columns.map(({ values }) => values);
    for (let row = 0; row < batch.length; row++) {
      buffer.textBytes += appendRow(buffer.values, sources, row);
      if (++buffer.rows >= BATCH_ROWS || buffer.textBytes >= BATCH_TEXT_BYTES) yield flush();
    }
  }
  if (buffer.rows > 0) yield flush();
}

/** Returns the size of the values that were appended, apart from numbers. */
function appendRow(columns: readonly Datum[][], sources: readonly (readonly Datum[])[], row: number): number {
  let textBytes = 0;
  for (let i = 0; i < columns.length; i++) {
    const value = sources[i]?.[row] ?? null;
    (columns[i] as Datum[]).push(value);
    if (typeof value === 'object' || typeof value === 'string') textBytes += datumBytes(value);
  }
  return textBytes;
}

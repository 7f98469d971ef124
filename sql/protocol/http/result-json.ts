/**
 * Writes a statement's result as the JSON form of Vitess's QueryResult. A row is a list of lengths and the concatenated
 * values in base64. The values are those of MySQL's text protocol, and text is always UTF-8.
 */

import type { ValueOrPromise } from '../../../base/index.ts';
import { type Batch, sqlErrors } from '../../../engine/index.ts';
import type { OkResult, ResultColumn } from '../../statement/result.ts';
import { type ColumnDescription, describeColumn } from '../mysql/messages/column-definition.ts';
import { resultCharsetOf } from '../mysql/messages/result-charset.ts';
import { textEncoderOf, textWriter, type ValueWriter } from '../mysql/messages/text-row.ts';
import type { ResultWriter } from '../mysql/session-port.ts';
import { BINARY_COLLATION_ID, WireType } from '../mysql/wire/constants.ts';
import { PacketBuffer } from '../mysql/wire/packet-buffer.ts';
import { RESPONSE_PART_BYTES } from './limits.ts';

const UTF8 = resultCharsetOf('utf8mb4', undefined);
const NULL_MARKER = 0xfb;
/** The size of a length prefix by its first byte, if it is longer than that byte. */
const PREFIX_BYTES: Readonly<Record<number, number>> = { 252: 3, 253: 4, 254: 9 };

/**
 * Vitess's type names: for signed numbers and text, and then for unsigned numbers and bytes. A SET is a CHAR, as in
 * MySQL's protocol, because Prisma refuses a result that has the type SET.
 */
const TYPE_NAMES: Readonly<Record<number, readonly [string, string?]>> = {
  [WireType.TINY]: ['INT8', 'UINT8'],
  [WireType.SHORT]: ['INT16', 'UINT16'],
  [WireType.INT24]: ['INT24', 'UINT24'],
  [WireType.LONG]: ['INT32', 'UINT32'],
  [WireType.LONGLONG]: ['INT64', 'UINT64'],
  [WireType.FLOAT]: ['FLOAT32'],
  [WireType.DOUBLE]: ['FLOAT64'],
  [WireType.NEWDECIMAL]: ['DECIMAL'],
  [WireType.BIT]: ['BIT'],
  [WireType.YEAR]: ['YEAR'],
  [WireType.DATE]: ['DATE'],
  [WireType.DATETIME]: ['DATETIME'],
  [WireType.TIMESTAMP]: ['TIMESTAMP'],
  [WireType.TIME]: ['TIME'],
  [WireType.STRING]: ['CHAR', 'BINARY'],
  [WireType.VAR_STRING]: ['VARCHAR', 'VARBINARY'],
  [WireType.BLOB]: ['TEXT', 'BLOB'],
  [WireType.JSON]: ['JSON'],
  [WireType.GEOMETRY]: ['GEOMETRY'],
};

/** Returns undefined for the type of NULL, which the protocol omits. */
function typeNameOf({ type, wireType, collationId }: ColumnDescription): string | undefined {
  if (type.name === 'enum') return 'ENUM';
  const [first, second = first] = TYPE_NAMES[wireType] ?? [];
  return (type.class === 'int' ? type.unsigned : collationId === BINARY_COLLATION_ID) ? second : first;
}

function fieldOf(column: ResultColumn): object {
  const description = describeColumn(column, UTF8);
  const { name, table, originalTable: orgTable, database, originalName: orgName } = column;
  const { length: columnLength, collationId: charset, decimals, flags } = description;
  const type = typeNameOf(description);
  return { name, type, table, orgTable, database, orgName, columnLength, charset, decimals, flags };
}

interface EncodedFields {
  readonly json: string;
  readonly writers: readonly ValueWriter[];
}

/** A cached plan has the same array of columns in each execution. */
const encodedFields = new WeakMap<readonly ResultColumn[], EncodedFields>();

function encodeFields(columns: readonly ResultColumn[]): EncodedFields {
  const encoded = encodedFields.get(columns) ?? {
    json: JSON.stringify(columns.map(fieldOf)),
    writers: columns.map(({ type }) => textWriter(type, textEncoderOf(type, UTF8))),
  };
  encodedFields.set(columns, encoded);
  return encoded;
}

/** Removes the length prefix of the value that starts at `start`, and returns the length, which is -1 for NULL. */
function removeLengthPrefix(out: PacketBuffer, start: number): number {
  const first = out.buffer[start] as number;
  const prefixBytes = PREFIX_BYTES[first] ?? 1;
  out.buffer.copyWithin(start, start + prefixBytes, out.position);
  out.position -= prefixBytes;
  return first === NULL_MARKER ? -1 : out.position - start;
}

export class JsonResultWriter implements ResultWriter {
  /** A row exists in base64, as a string and as bytes. */
  readonly buffering = { bytes: 3 * RESPONSE_PART_BYTES, copies: 3 };
  readonly #sendPart: (text: string) => ValueOrPromise<void>;
  /** The part of the response that has not been sent. */
  #text = '{"result":{';
  #writers: readonly ValueWriter[] | undefined;
  #hasRows = false;
  #ok: OkResult | undefined;

  constructor(sendPart: (text: string) => ValueOrPromise<void>) {
    this.#sendPart = sendPart;
  }

  ok(result: OkResult): void {
    this.#ok = result;
  }

  columns(columns: readonly ResultColumn[]): void {
    if (this.#writers !== undefined) throw sqlErrors.notSupportedYet('more than one result set over HTTP');
    const { json, writers } = encodeFields(columns);
    this.#writers = writers;
    this.#text += `"fields":${json},"rows":[`;
  }

  rows(batch: Batch, from = 0): ValueOrPromise<void> {
    const out = new PacketBuffer();
    let row = from;
    while (row < batch.length && this.#text.length < RESPONSE_PART_BYTES) this.#appendRow(out, batch, row++);
    out.release();
    if (this.#text.length < RESPONSE_PART_BYTES) return undefined;
    const text = this.#text;
    this.#text = '';
    return Promise.resolve(this.#sendPart(text)).then(() => this.rows(batch, row));
  }

  #appendRow(out: PacketBuffer, { columns }: Batch, row: number): void {
    out.position = 0;
    const lengths = this.#writers?.map((write, column) => {
      const [value, start] = [columns[column]?.values[row] ?? null, out.position];
      if (value === null) return '"-1"';
      write(out, value);
      return `"${removeLengthPrefix(out, start)}"`;
    });
    const values = out.buffer.toString('base64', 0, out.position);
    this.#text += `${this.#hasRows ? ',' : ''}{"lengths":[${lengths}],"values":"${values}"}`;
    this.#hasRows = true;
  }

  end(_warnings: number, _moreResults: boolean, written?: OkResult): void {
    this.#ok = written;
  }

  /** Returns the rest of the response. `members` follow the result, so that an error can come after some of its rows. */
  finish(members: string): string {
    const { affectedRows = 0, lastInsertId = 0 } = this.#ok ?? {};
    const counts = `"rowsAffected":"${affectedRows}","insertId":"${lastInsertId}"`;
    return `${this.#text}${this.#writers === undefined ? '' : '],'}${counts}},${members}}`;
  }
}

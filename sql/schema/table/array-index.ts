/**
 * Multi-valued indexes. The index's hidden column holds a JSON array with the elements of its expression, converted to
 * the declared type, sorted and deduplicated. A row has one entry per element, encoded as in an ordinary index with the
 * element in place of the array.
 */

import {
  type ColumnInfo,
  columnAssigner,
  compareJson,
  DateTime,
  type Datum,
  type FieldType,
  fieldTypes,
  type Handle,
  type IndexCodec,
  type IndexEntry,
  type IndexInfo,
  isJsonArray,
  isJsonObject,
  Json,
  type JsonArray,
  type JsonNode,
  type JsonTemporal,
  SqlError,
  sqlErrors,
  type TableInfo,
  type TimeZone,
  withStrictMode,
} from '../../../engine/index.ts';
import { PLAIN_EVALUATION } from '../../statement/sessionless-evaluation.ts';
import type { RowValue } from './table-rules.ts';

/** Elements are converted independently of any session's settings. */
const STRICT_EVALUATION = withStrictMode(PLAIN_EVALUATION);
const OUT_OF_RANGE_ERRNO = 1264;
const DATA_TOO_LONG_ERRNO = 1406;

export interface MultiValuedIndexEntry extends IndexEntry {
  readonly index: IndexCodec;
}

/** Returns the text of the expression in `CAST(… AS … ARRAY)`. */
export function arrayExpressionText({ generated }: ColumnInfo): string {
  return /^cast\((.*) as [a-z]+(\([\d, ]+\))? array\)$/s.exec(generated?.text ?? '')?.[1] ?? '';
}

export function elementsOf(node: JsonNode): JsonArray {
  return isJsonArray(node) ? node : [node];
}

function isNumeric({ class: kind }: FieldType): boolean {
  return kind === 'int' || kind === 'decimal';
}

/** Converts an element through its text, so that 2, 2.0 and "2" are the same number. Throws SqlError. */
function elementConverter(column: ColumnInfo, type: FieldType): (node: JsonNode) => Datum {
  const assign = columnAssigner(fieldTypes.longtext(), { ...column, type });
  return (node) => {
    if (typeof node === 'string') return assign(STRICT_EVALUATION, node, 1);
    const text = new Json(typeof node === 'boolean' && isNumeric(type) ? BigInt(node) : node).toString();
    return assign(STRICT_EVALUATION, text.replace(/^"(.*)"$/s, '$1'), 1);
  };
}

function datumToJsonNode(value: Datum, type: FieldType): JsonNode {
  if (type.class === 'int') return BigInt(value as number | bigint);
  if (type.class === 'time' || value instanceof DateTime) return { kind: type.name, value } as JsonTemporal;
  return type.class === 'bytes' ? Buffer.from(value as Uint8Array).toString() : (value as JsonNode);
}

function jsonNodeToDatum(node: JsonNode, type: FieldType): Datum {
  if (type.class === 'time' || type.class === 'datetime') return (node as JsonTemporal).value;
  return type.class === 'bytes' ? Buffer.from(node as string) : (node as Datum);
}

/**
 * Computes the hidden column from `document`. As in MySQL, an element that does not fit is an error in every sql_mode.
 */
export function arrayValue(table: TableInfo, column: ColumnInfo, type: FieldType, document: RowValue): RowValue {
  const name = table.indexes.find(({ columns }) => columns.some((part) => part.columnOffset === column.offset))?.name;
  const convert = elementConverter(column, type);
  const element = (node: JsonNode, row: number): JsonNode => {
    if (node === null) throw sqlErrors.functionalIndexInvalidJson(name ?? '');
    if (isJsonArray(node)) throw sqlErrors.notScalarInIndex(name ?? '');
    if (isJsonObject(node)) throw sqlErrors.notSupportedYet('CAST-ing JSON OBJECT type to array');
    try {
      return datumToJsonNode(convert(node), type);
    } catch (error) {
      throw error instanceof SqlError ? conversionError(error.errno, type, name ?? '', row) : error;
    }
  };
  return (values, context, row) => {
    const found = document(values, context, row) as Json | null;
    if (found === null) return null;
    const sorted = elementsOf(found.root).map((node) => element(node, row));
    sorted.sort(compareJson);
    return new Json(sorted.filter((node, at) => at === 0 || compareJson(node, sorted[at - 1] as JsonNode) !== 0));
  };
}

function conversionError(errno: number, type: FieldType, index: string, row: number): SqlError {
  if (errno === DATA_TOO_LONG_ERRNO) return sqlErrors.functionalIndexTooLong(index);
  if (errno === OUT_OF_RANGE_ERRNO) return sqlErrors.functionalIndexOutOfRange(index, row);
  return isNumeric(type) ? sqlErrors.functionalIndexInvalidJson(index) : sqlErrors.functionalIndexTruncated(index, row);
}

/** Returns the position of the array among the key parts of a multi-valued index. */
export function arrayKeyPartPosition(table: TableInfo, index: IndexInfo): number {
  return index.columns.findIndex(({ columnOffset }) => table.columns[columnOffset]?.elementType !== undefined);
}

export class MultiValuedIndex {
  readonly index: IndexInfo;
  /** The codec for a single entry. */
  readonly codec: IndexCodec;
  readonly #keyPartPosition: number;
  readonly #columnOffset: number;
  readonly #type: FieldType;
  readonly #convert: (node: JsonNode) => Datum;

  constructor(table: TableInfo, index: IndexInfo, codecOf: (table: TableInfo, index: IndexInfo) => IndexCodec) {
    this.index = index;
    this.#keyPartPosition = arrayKeyPartPosition(table, index);
    const column = table.columns[index.columns[this.#keyPartPosition]?.columnOffset ?? -1] as ColumnInfo;
    const type = column.elementType as FieldType;
    this.#columnOffset = column.offset;
    this.#type = type;
    this.#convert = elementConverter(column, type);
    this.codec = codecOf({ ...table, columns: table.columns.with(column.offset, { ...column, type }) }, index);
  }

  /** Returns a row's entries. NULL and an empty array have none. */
  entries(values: readonly Datum[], handle: Handle, zone: TimeZone): MultiValuedIndexEntry[] {
    const array = (values[this.#columnOffset] ?? null) as Json | null;
    const row = values.slice();
    return (array === null ? [] : elementsOf(array.root)).map((node) => {
      row[this.#columnOffset] = jsonNodeToDatum(node, this.#type);
      return { ...this.codec.encode(row, handle, zone), index: this.codec };
    });
  }

  /**
   * Returns the key bytes of the entries for elements equal to `node`. Returns null if no row can have such an element,
   * and undefined if equal values may have different keys, as 1 and 1.0 do in a string index.
   */
  keyOf(node: JsonNode, zone: TimeZone): string | null | undefined {
    if (node === null) return null;
    if (isJsonArray(node) || isJsonObject(node) || !(typeof node === 'string' || isNumeric(this.#type)))
      return undefined;
    try {
      const stored = jsonNodeToDatum(datumToJsonNode(this.#convert(node), this.#type), this.#type);
      return this.codec.encodeColumn(this.#keyPartPosition, stored, zone);
    } catch (error) {
      if (error instanceof SqlError) return null;
      throw error;
    }
  }
}

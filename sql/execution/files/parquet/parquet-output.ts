/** Writes rows as a Parquet file, one row group at a time, so that only one is in memory. */

import type { DecodedArray } from 'hyparquet';
import type { SchemaElement } from 'hyparquet-writer';
import { type Batch, type Datum, sqlErrors, type TimeZone, valueFormatterOf } from '../../../../engine/index.ts';
import type { ResultColumn } from '../../../statement/result.ts';
import type { FileOutput } from '../file-output.ts';
import { type ParquetColumn, parquetColumn } from './write-values.ts';

export type ParquetWriterModule = typeof import('hyparquet-writer');

/** A row group is encoded synchronously and blocks the event loop. These limits keep that to about 50 ms. */
const ROW_GROUP_MAX_ROWS = 16_384;
const ROW_GROUP_MAX_VALUES = 65_536;
const ROW_GROUP_MAX_BYTES = 4 * 1024 * 1024;
/** An element of a list fills a group as much as any other value. */
const ASSUMED_LIST_ELEMENT_BYTES = ROW_GROUP_MAX_BYTES / ROW_GROUP_MAX_VALUES;

export class ParquetOutput implements FileOutput {
  readonly #columns: readonly ParquetColumn[];
  readonly #byteWriter: InstanceType<ParquetWriterModule['ByteWriter']>;
  readonly #writer: InstanceType<ParquetWriterModule['ParquetWriter']>;
  readonly #maxRowsPerGroup: number;
  #rowCount = 0;
  #values: unknown[][];
  #bufferedRowCount = 0;
  #bufferedBytes = 0;

  /** Throws 1060 for duplicate column names, because Parquet readers identify columns by name. */
  constructor(
    writing: ParquetWriterModule,
    columns: readonly Pick<ResultColumn, 'name' | 'type'>[],
    zone: TimeZone,
    createdBy: string,
  ) {
    const names = new Set<string>();
    for (const { name } of columns) {
      if (names.has(name.toLowerCase())) throw sqlErrors.dupFieldName(name);
      names.add(name.toLowerCase());
    }
    this.#columns = columns.map((column) => parquetColumn(column, zone));
    this.#values = columns.map(() => []);
    const fittingRows = Math.floor(ROW_GROUP_MAX_VALUES / columns.length);
    this.#maxRowsPerGroup = Math.max(1, Math.min(ROW_GROUP_MAX_ROWS, fittingRows));
    const root: SchemaElement = { name: 'root', num_children: columns.length };
    this.#byteWriter = new writing.ByteWriter();
    const schema = [root, ...this.#columns.flatMap(({ element, descendants = [] }) => [element, ...descendants])];
    this.#writer = new writing.ParquetWriter({ writer: this.#byteWriter, schema, createdBy });
  }

  /** Throws 1292 for a date that is not in the calendar. */
  *encodeBatch({ length, columns }: Batch): Generator<Uint8Array> {
    for (let row = 0; row < length; row++) {
      this.#rowCount++;
      for (const [at, { element, toParquet }] of this.#columns.entries()) {
        const value: Datum = columns[at]!.values[row]!;
        const written = value === null ? null : toParquet(value);
        if (written === undefined)
          throw sqlErrors.dateNotForParquet(valueFormatterOf(columns[at]!.type)(value!), element.name, this.#rowCount);
        if (typeof written === 'string' || written instanceof Uint8Array) this.#bufferedBytes += written.length;
        else if (Array.isArray(written)) this.#bufferedBytes += written.length * ASSUMED_LIST_ELEMENT_BYTES;
        this.#values[at]!.push(written);
      }
      if (++this.#bufferedRowCount >= this.#maxRowsPerGroup || this.#bufferedBytes >= ROW_GROUP_MAX_BYTES)
        yield* this.#writeRowGroup();
    }
  }

  *#writeRowGroup(): Generator<Uint8Array> {
    if (this.#bufferedRowCount === 0) return;
    const columnData = this.#columns.map(({ element }, at) => ({
      name: element.name,
      data: this.#values[at] as DecodedArray,
    }));
    void this.#writer.write({ columnData, rowGroupSize: this.#bufferedRowCount });
    this.#values = this.#columns.map(() => []);
    this.#bufferedRowCount = 0;
    this.#bufferedBytes = 0;
    yield this.#drainBytes();
  }

  #drainBytes(): Uint8Array {
    const bytes = this.#byteWriter.getBytes().slice();
    this.#byteWriter.index = 0;
    return bytes;
  }

  *end(): Generator<Uint8Array> {
    yield* this.#writeRowGroup();
    void this.#writer.finish();
    yield this.#drainBytes();
  }
}

/** Writes rows as a Parquet file, one row group at a time, so that only one is in memory. */

import type { DecodedArray, SchemaElement } from 'hyparquet';
import { type Batch, type Datum, type SqlError, sqlErrors, type TimeZone } from '../../../../engine/index.ts';
import type { ResultColumn } from '../../../statement/result.ts';
import type { FileOutput } from '../file-output.ts';
import { type ParquetColumn, parquetColumn } from './write-values.ts';

export type ParquetWriting = typeof import('hyparquet-writer');

/** A row group is encoded synchronously and blocks the event loop. These limits keep that to about 50 ms. */
const GROUP_ROWS = 16_384;
const GROUP_VALUES = 65_536;
const GROUP_BYTES = 4 * 1024 * 1024;
/** An element of a list fills a group as much as any other value. */
const LIST_ELEMENT_WEIGHT = GROUP_BYTES / GROUP_VALUES;

export class ParquetOutput implements FileOutput {
  readonly #columns: readonly ParquetColumn[];
  readonly #bytes: InstanceType<ParquetWriting['ByteWriter']>;
  readonly #writer: InstanceType<ParquetWriting['ParquetWriter']>;
  readonly #groupRows: number;
  readonly #warn: (warning: SqlError) => void;
  /** The positions of the columns in which a date was invalid. */
  readonly #invalidDates = new Set<number>();
  #values: unknown[][];
  #rows = 0;
  #size = 0;

  /** Throws 1060 for duplicate column names, because Parquet readers identify columns by name. */
  constructor(
    writing: ParquetWriting,
    columns: readonly Pick<ResultColumn, 'name' | 'type'>[],
    zone: TimeZone,
    createdBy: string,
    warn: (warning: SqlError) => void,
  ) {
    this.#warn = warn;
    const names = new Set<string>();
    for (const { name } of columns) {
      if (names.has(name.toLowerCase())) throw sqlErrors.dupFieldName(name);
      names.add(name.toLowerCase());
    }
    this.#columns = columns.map((column) => parquetColumn(column, zone));
    this.#values = columns.map(() => []);
    this.#groupRows = Math.max(1, Math.min(GROUP_ROWS, Math.floor(GROUP_VALUES / columns.length)));
    const root: SchemaElement = { name: 'root', num_children: columns.length };
    this.#bytes = new writing.ByteWriter();
    const schema = [root, ...this.#columns.flatMap(({ element, descendants = [] }) => [element, ...descendants])];
    this.#writer = new writing.ParquetWriter({ writer: this.#bytes, schema, createdBy });
  }

  *piecesOf({ length, columns }: Batch): Generator<Uint8Array> {
    for (let row = 0; row < length; row++) {
      for (const [at, { toParquet }] of this.#columns.entries()) {
        const value: Datum = columns[at]!.values[row]!;
        const written = value === null ? null : (toParquet(value) ?? null);
        if (written === null && value !== null) this.#invalidDates.add(at);
        if (typeof written === 'string' || written instanceof Uint8Array) this.#size += written.length;
        else if (Array.isArray(written)) this.#size += written.length * LIST_ELEMENT_WEIGHT;
        this.#values[at]!.push(written);
      }
      if (++this.#rows >= this.#groupRows || this.#size >= GROUP_BYTES) yield* this.#group();
    }
  }

  *#group(): Generator<Uint8Array> {
    if (this.#rows === 0) return;
    const columnData = this.#columns.map(({ element }, at) => ({
      name: element.name,
      data: this.#values[at] as DecodedArray,
    }));
    void this.#writer.write({ columnData, rowGroupSize: this.#rows });
    this.#values = this.#columns.map(() => []);
    this.#rows = 0;
    this.#size = 0;
    yield this.#drainBytes();
  }

  #drainBytes(): Uint8Array {
    const bytes = this.#bytes.getBytes().slice();
    this.#bytes.index = 0;
    return bytes;
  }

  *end(): Generator<Uint8Array> {
    yield* this.#group();
    for (const at of this.#invalidDates)
      this.#warn(sqlErrors.parquetFieldChanged(this.#columns[at]!.element.name, 'invalid dates became NULL'));
    void this.#writer.finish();
    yield this.#drainBytes();
  }
}

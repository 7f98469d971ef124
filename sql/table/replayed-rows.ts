/**
 * Finds the rows that binlog row events refer to: by primary key if there is one, else by a NOT NULL unique key, else
 * by comparing all columns.
 */

import { chain, defined, type ValueOrPromise } from '../../base/index.ts';
import {
  type ColumnInfo,
  type Datum,
  type Handle,
  handleLayoutOf,
  type IndexCodec,
  type IndexInfo,
  RowEncoder,
  type TableInfo,
} from '../../engine/index.ts';
import type { StoredRow } from './stored-row.ts';
import { scanRecords } from './table-scan.ts';
import type { TableWriter } from './table-writer.ts';
import type { WriteSession } from './write-session.ts';

const SCAN_PAGE = 1024;

/** Decoders cache their work by the identity of a table's column list. */
const replicated = new WeakMap<TableInfo, readonly ColumnInfo[]>();

/** A row image from an event. Missing columns are undefined. */
export type RowImage = readonly (Datum | undefined)[];

export interface RowFinder {
  /** Returns undefined if there is no such row. */
  find(image: RowImage): ValueOrPromise<StoredRow | undefined>;
  /** Records the new values of the row that was found last. */
  changed(handle: Handle, values: readonly Datum[]): void;
}

/**
 * Returns a finder for images that all have the same columns. `images` must contain every image that will be searched
 * for.
 */
export async function findRows(
  session: WriteSession,
  writer: TableWriter,
  images: readonly RowImage[],
): Promise<RowFinder> {
  const { table } = writer;
  const [first = []] = images;
  const hasAll = (offsets: readonly number[]): boolean =>
    offsets.length > 0 && offsets.every((offset) => first[offset] !== undefined);
  if ((table.pkIsHandle || table.isCommonHandle) && hasAll(handleLayoutOf(table).columnOffsets)) {
    return {
      find: (image) => writer.read(session, writer.codec.handle(image as readonly Datum[], 0n, session.zone)),
      changed: () => undefined,
    };
  }
  const unique = writer.codec.indexes.find(({ index }) => isKey(table, index) && hasAll(offsetsOf(index)));
  if (unique !== undefined) return new UniqueFinder(session, writer, unique);
  const known = table.columns.filter(({ offset, generated }) => first[offset] !== undefined && generated === undefined);
  return ImageFinder.open(session, writer, known, images);
}

function offsetsOf({ columns }: IndexInfo): readonly number[] {
  return columns.map(({ columnOffset }) => columnOffset);
}

function isKey({ columns }: TableInfo, index: IndexInfo): boolean {
  if (!index.unique || index.state !== 'public') return false;
  return index.columns.every(
    ({ columnOffset, prefixLength }) => prefixLength < 0 && columns[columnOffset]?.type.nullable === false,
  );
}

class UniqueFinder implements RowFinder {
  readonly #session: WriteSession;
  readonly #writer: TableWriter;
  readonly #index: IndexCodec;

  constructor(session: WriteSession, writer: TableWriter, index: IndexCodec) {
    this.#session = session;
    this.#writer = writer;
    this.#index = index;
  }

  find(image: RowImage): ValueOrPromise<StoredRow | undefined> {
    const { transaction, forUpdateTs, waitTimeoutMs, zone } = this.#session;
    const key = this.#index.encodeKey(image as readonly Datum[], '' as Handle, zone);
    const buffered = transaction.buffered(key);
    const value =
      buffered === undefined
        ? chain(transaction.lockKeys([key], { forUpdateTs, waitTimeoutMs, returnValues: true }), ({ values }) =>
            values.get(key),
          )
        : (buffered ?? undefined);
    return chain(value, (entry) =>
      entry === undefined ? undefined : this.#writer.read(this.#session, this.#index.decodeHandle(key, entry)),
    );
  }

  changed(): void {}
}

/** Without a key, the table is scanned once for all rows of an event. Identical rows are interchangeable. */
class ImageFinder implements RowFinder {
  readonly #session: WriteSession;
  readonly #writer: TableWriter;
  readonly #columns: readonly ColumnInfo[];
  readonly #encoder: RowEncoder;
  /** The handles of matching rows, by encoded image. */
  readonly #found = new Map<string, Handle[]>();

  private constructor(session: WriteSession, writer: TableWriter, columns: readonly ColumnInfo[]) {
    this.#session = session;
    this.#writer = writer;
    this.#columns = columns;
    this.#encoder = new RowEncoder(columns);
  }

  static async open(
    session: WriteSession,
    writer: TableWriter,
    columns: readonly ColumnInfo[],
    images: readonly RowImage[],
  ): Promise<ImageFinder> {
    const finder = new ImageFinder(session, writer, columns);
    for (const image of images) finder.#found.set(finder.#textOf(image), []);
    await finder.#scan(images.length);
    return finder;
  }

  /** Collects at most `wanted` rows for each image, which is all that the event can need. */
  async #scan(wanted: number): Promise<void> {
    const { transaction, forUpdateTs, zone, evaluation } = this.#session;
    const { codec, table } = this.#writer;
    const decoder = codec.rowDecoder();
    const scanner = scanRecords(transaction.currentReader(forUpdateTs), table, {});
    try {
      for (;;) {
        const page = await scanner.next(SCAN_PAGE);
        if (page.length === 0) return;
        for (const { key, value } of page) {
          const handle = codec.handleOf(key);
          const alike = this.#found.get(this.#textOf(decoder.decode(handle, value, zone)));
          if (alike !== undefined && alike.length < wanted) alike.push(handle);
        }
        evaluation.checkInterrupted();
        await evaluation.yieldIfDue?.();
      }
    } finally {
      scanner.close();
    }
  }

  #textOf(image: RowImage): string {
    const values = this.#columns.map(({ offset }) => image[offset] ?? null);
    return this.#encoder.encode(values, this.#session.zone).toString('latin1');
  }

  find(image: RowImage): ValueOrPromise<StoredRow | undefined> {
    const handle = this.#found.get(this.#textOf(image))?.shift();
    return handle === undefined ? undefined : this.#writer.read(this.#session, handle);
  }

  changed(handle: Handle, values: readonly Datum[]): void {
    this.#found.get(this.#textOf(values))?.push(handle);
  }
}

/** Returns the columns that row events contain, in order. The hidden columns of functional indexes are excluded. */
export function replicatedColumns(table: TableInfo): readonly ColumnInfo[] {
  let columns = replicated.get(table);
  if (columns === undefined) {
    columns = table.columns.filter((column) => column.state === 'public' && column.isIndexExpression !== true);
    replicated.set(table, columns);
  }
  return columns;
}

/** Rearranges an image from the event's column order to the table's column offsets. */
export function placeImage(image: RowImage, columns: readonly ColumnInfo[], table: TableInfo): RowImage {
  const placed = new Array<Datum | undefined>(table.columns.length).fill(undefined);
  for (let i = 0; i < columns.length; i++) placed[defined(columns[i], 'the column exists').offset] = image[i];
  return placed;
}

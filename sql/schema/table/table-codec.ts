/** Encoders and decoders of one table at one schema version, made once and shared by all plans and sessions. */

import { encodeUint64, type Key, SoftMap, type TableId, type Ts } from '../../../base/index.ts';
import {
  type ColumnInfo,
  type Datum,
  decodeIntHandle,
  encodeCommonHandle,
  encodeIntHandle,
  type Handle,
  handleLayoutOf,
  hasEntryPerRow,
  hasLeftovers,
  IndexCodec,
  type IndexInfo,
  isGlobalIndex,
  isStoredInHandle,
  physicalIds,
  RowDecoder,
  RowEncoder,
  recordPrefix,
  type TableInfo,
  type TimeZone,
} from '../../../engine/index.ts';
import { type PartitionFunction, partitionFunction } from '../partition/partition-function.ts';
import { encodePartitionId, LocalIndexCodec, partitionIdInKey, recordKeyIn } from '../partition/partition-keys.ts';
import { MultiValuedIndex } from './array-index.ts';
import { SpatialIndexCodec } from './spatial-index.ts';
import { FulltextIndex } from './word-index.ts';
import { hasTimeZoneDependentRules } from './zone-dependence.ts';

export class TableCodec {
  readonly table: TableInfo;
  /** The prefix of all record keys. A record key is this prefix followed by the handle. */
  readonly recordPrefix: Key;
  /** The indexes in which entries are written and deleted. */
  readonly indexes: readonly IndexCodec[];
  /**
   * The indexes in the 'delete-only' state, whose entries are only deleted. Other servers may already, or still, be
   * writing them.
   */
  readonly fading: readonly IndexCodec[];
  /** FULLTEXT indexes that rows have entries in, one for each word. */
  readonly texts: readonly FulltextIndex[];
  /** Multi-valued indexes: rows have one entry for each element. */
  readonly arrays: readonly MultiValuedIndex[];
  readonly hasUniqueIndex: boolean;
  /** The unique indexes are checked in another order than that of the definition. */
  readonly hasCheckOrder: boolean;
  /** The indexes of `IndexInfo.suspended` keys. */
  readonly suspendedKeys: readonly IndexCodec[];
  /** DDL may be writing index entries for existing rows, or deleting leftover ones. */
  readonly isBeingIndexed: boolean;
  /** The table has no clustered key, so its handles are hidden row ids. */
  readonly hasRowId: boolean;
  /** Column that is the integer handle; −1 for hidden row ids and common handles. */
  readonly handleOffset: number;
  /** Generated columns, index expressions or checks may depend on the writer's time zone. */
  readonly dependsOnZone: boolean;
  readonly #encoder: RowEncoder;
  readonly #decoders = new Map<string, RowDecoder>();

  constructor(table: TableInfo) {
    this.table = table;
    this.recordPrefix = recordPrefix(table.id);
    const codecs = table.indexes
      .filter((index) => storesIndexEntries(table, index))
      .map((index) => newIndexCodec(table, index));
    this.indexes = codecs.filter(({ index }) => index.state !== 'delete-only');
    this.fading = codecs.filter(({ index }) => index.state === 'delete-only');
    this.texts = table.indexes
      .filter(({ kind, state, isOutdated }) => kind === 'fulltext' && state !== 'none' && !isOutdated)
      .map((index) => new FulltextIndex(table, index));
    this.arrays = table.indexes
      .filter(({ kind, state }) => kind === 'array' && state !== 'none')
      .map((index) => new MultiValuedIndex(table, index, newIndexCodec));
    this.hasUniqueIndex = [...this.indexes, ...this.arrays].some(({ index }) => index.unique || index.suspended);
    this.hasCheckOrder = table.indexes.some(({ checkOrder }) => checkOrder !== undefined);
    this.suspendedKeys = this.indexes.filter(({ index }) => index.suspended !== undefined);
    this.isBeingIndexed = hasLeftovers(table) || table.indexes.some(({ state }) => state === 'write-only');
    this.dependsOnZone = hasTimeZoneDependentRules(table);
    this.hasRowId = !table.pkIsHandle && !table.isCommonHandle;
    this.handleOffset = table.pkIsHandle ? (handleLayoutOf(table).columnOffsets[0] ?? -1) : -1;
    this.#encoder = RowEncoder.ofTableRows(table.columns.filter((column) => !isStoredInHandle(table, column)));
  }

  recordKey(handle: Handle): Key {
    return (this.recordPrefix + handle) as Key;
  }

  /**
   * Returns the key at which a transaction records that it changed the row, or undefined if no online DDL is tracking
   * changes.
   */
  changeLogKey(handle: Handle, startTs: Ts): Key | undefined {
    const { notesId } = this.table;
    return notesId === undefined ? undefined : ((recordPrefix(notesId) + handle + encodeUint64(startTs)) as Key);
  }

  handleOf(key: Key): Handle {
    return key.slice(this.recordPrefix.length);
  }

  /** Returns the handle of a complete row. `rowId` is used if the table has no clustered key. */
  handle(row: readonly Datum[], rowId: number | bigint, zone: TimeZone): Handle {
    if (this.handleOffset >= 0) return encodeIntHandle(row[this.handleOffset] as number | bigint);
    return this.table.isCommonHandle ? encodeCommonHandle(this.table, row, zone) : encodeIntHandle(rowId);
  }

  /** Returns the handle of an updated row, whose handle was `before`. */
  handleAfter(before: Handle, row: readonly Datum[], zone: TimeZone): Handle {
    return this.hasRowId ? before : this.handle(row, 0n, zone);
  }

  /** `row[i]` is the value of table column i. */
  encodeRow(row: readonly Datum[], zone: TimeZone): Buffer {
    return this.#encoder.encode(row, zone);
  }

  /** Decodes the columns at `offsets`, none of them −1. */
  decoder(offsets: readonly number[]): RowDecoder {
    const key = offsets.join();
    let decoder = this.#decoders.get(key);
    if (decoder === undefined) {
      decoder = new RowDecoder(
        this.table,
        offsets.map((offset) => this.table.columns[offset] as ColumnInfo),
      );
      this.#decoders.set(key, decoder);
    }
    return decoder;
  }

  /** Decodes whole rows, `row[i]` being table column i. */
  rowDecoder(): RowDecoder {
    return this.decoder(this.table.columns.map((column) => column.offset));
  }

  indexCodec(index: IndexInfo): IndexCodec {
    const found = this.indexes.find((codec) => codec.index.id === index.id);
    return found ?? this.arrays.find((array) => array.index.id === index.id)?.codec ?? newIndexCodec(this.table, index);
  }
}

function newIndexCodec(table: TableInfo, index: IndexInfo): IndexCodec {
  if (index.kind === 'spatial') return new SpatialIndexCodec(table, index);
  const isLocal = table.partitioning !== undefined && !isGlobalIndex(index);
  return isLocal ? new LocalIndexCodec(table, index) : new IndexCodec(table, index);
}

/**
 * The codec of a partitioned table. A handle ends with the id of the row's partition, so the handle alone locates the
 * row. Code that decodes a handle from its start can ignore that suffix.
 */
class PartitionedTableCodec extends TableCodec {
  readonly #partitionFunction: PartitionFunction;
  /** The encoded partition ids, by position among the leaf partitions. */
  readonly #encodedPartitionIds: readonly string[];

  constructor(table: TableInfo) {
    super(table);
    this.#partitionFunction = partitionFunction(table);
    this.#encodedPartitionIds = physicalIds(table).map(encodePartitionId);
  }

  override recordKey(handle: Handle): Key {
    return recordKeyIn(handle);
  }

  override handleOf(key: Key): Handle {
    return super.handleOf(key) + partitionIdInKey(key);
  }

  /** Throws 1526. */
  override handle(row: readonly Datum[], rowId: number | bigint, zone: TimeZone): Handle {
    const id = this.#encodedPartitionIds[this.#partitionFunction.leafOf(row, zone)];
    if (id === undefined) throw this.#partitionFunction.noPartitionError(row, zone);
    return super.handle(row, rowId, zone) + id;
  }

  override handleAfter(before: Handle, row: readonly Datum[], zone: TimeZone): Handle {
    return this.handle(row, this.hasRowId ? decodeIntHandle(before) : 0n, zone);
  }
}

function storesIndexEntries(table: TableInfo, index: IndexInfo): boolean {
  if (index.state === 'none' || !hasEntryPerRow(index)) return false;
  return !(index.primary && (table.pkIsHandle || table.isCommonHandle));
}

const codecs = new SoftMap<TableInfo, TableCodec>();

export function tableCodec(table: TableInfo): TableCodec {
  let codec = codecs.get(table);
  if (codec === undefined) {
    codec = table.partitioning === undefined ? new TableCodec(table) : new PartitionedTableCodec(table);
    codecs.set(table, codec);
  }
  return codec;
}

const TS_LENGTH = 8;

/** Returns the handle of the row that a change record refers to. */
export function rowHandleFromLogKey(notesId: TableId, key: Key): Handle {
  return key.slice(recordPrefix(notesId).length, -TS_LENGTH);
}

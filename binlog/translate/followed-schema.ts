/**
 * Tracks the schema as of the transaction that is being translated into binlog events. It starts from a snapshot of the
 * schema, and applies the changes of database and table definitions that arrive in the change feed (CDC). Each row is
 * therefore decoded with the schema that was valid at its commit.
 */

import { createHash } from 'node:crypto';
import { type Host, isHeapTight, memoized } from '../../base/index.ts';
import { type ForeignKeyInfo, physicalIds, type TableInfo, valueFormatterOf } from '../../engine/index.ts';
import {
  type CatalogDatabase,
  decodeDatabase,
  decodeTable,
  generatedKeyOf,
  parseSchemaKey,
  type SchemaKey,
} from '../../sql/index.ts';
import { EventBuffer } from '../format/event-buffer.ts';
import type { RowImageColumns } from '../format/rows-event.ts';
import { type TableFormat, tableFormat } from '../format/table-format.ts';
import { tableMap } from '../format/table-map.ts';
import type { RowMetadata } from '../format/table-metadata.ts';
import type { KeyChange } from '../merge/committed-transaction.ts';
import { type HashScanRisks, hashScanRisks } from './hash-scan.ts';
import { ReleasableDefinition } from './releasable-definition.ts';
import { StoredRowTranscoder } from './stored-rows.ts';
import { hasOnlyRowKeys } from './write-set.ts';

/** A table that refers to another one by a foreign key. */
export interface ChildForeignKey {
  readonly table: TrackedTable;
  readonly foreignKey: ForeignKeyInfo;
}

const EMPTY_ORIGIN = { seconds: 0, serverId: 0 };

export class TrackedTable {
  readonly info: TableInfo;
  readonly database: string;
  readonly format: TableFormat;
  readonly rows: StoredRowTranscoder;
  /** The table id in events, which identifies this version of the table's definition. */
  readonly number: number;
  /** The column lists of full row images. */
  readonly allColumns: RowImageColumns;
  readonly hashScanRisks: HashScanRisks | undefined;
  /** False if the declared storage engine is non-transactional in MySQL. */
  readonly hasTransactions: boolean;
  readonly #schema: TrackedSchema;
  readonly #tableMapEvents: Partial<Record<RowMetadata, Buffer>> = {};
  #childForeignKeys: readonly ChildForeignKey[] | undefined;
  /** Null until it has been computed. */
  #tables: readonly string[] | undefined | null = null;

  constructor(schema: TrackedSchema, database: string, info: TableInfo) {
    this.#schema = schema;
    this.database = database;
    this.info = info;
    this.format = tableFormat(database, info, schema.isForMariaDb);
    this.rows = new StoredRowTranscoder(info, this.format);
    this.hasTransactions = hasTransactionalEngine(info);
    this.number = tableMapIdOf(database, info);
    const all = this.format.columns.map((_, i) => i);
    this.allColumns = { before: all, after: all };
    this.hashScanRisks = hashScanRisks(info, this.format);
  }

  /** Drops what was derived from the definitions of other tables. */
  forgetRelatedTables(): void {
    this.#childForeignKeys = undefined;
    this.#tables = null;
  }

  get children(): readonly ChildForeignKey[] {
    this.#childForeignKeys ??= this.#schema.childForeignKeysOf(this.database, this.info.name);
    return this.#childForeignKeys;
  }

  /**
   * The table ids that represent this table's changes in a write set (`write-set.ts`), or undefined if the row keys do.
   */
  get tables(): readonly string[] | undefined {
    if (this.#tables === null) {
      const { id, foreignKeys } = this.info;
      const parents = foreignKeys.map(({ referencedDatabase, referencedTable }) =>
        this.#schema.tableNamed(referencedDatabase, referencedTable),
      );
      const isAlone = hasOnlyRowKeys(this.info) && this.children.length === 0;
      this.#tables = isAlone ? undefined : [id, ...parents.map((parent) => parent?.id)].map(String);
    }
    return this.#tables;
  }

  /** Returns the cached TABLE_MAP event, for `EventBuffer.appendEncodedEvent`. A unique key substitutes for a missing primary key. */
  tableMapEvent(metadata: RowMetadata): Buffer {
    const maps = this.#tableMapEvents;
    if (maps[metadata] === undefined) {
      const out = new EventBuffer(256);
      const { primaryKey, uniqueKey = [] } = this.format;
      const key = primaryKey.length > 0 ? primaryKey : uniqueKey.map((column) => ({ column, prefix: 0 }));
      const hasGeneratedKey = !this.#schema.isForMariaDb && generatedKeyOf(this.info) !== undefined;
      tableMap(out, EMPTY_ORIGIN, this.number, { ...this.format, primaryKey: key, hasGeneratedKey }, metadata);
      maps[metadata] = out.copy();
    }
    return maps[metadata];
  }
}

const NON_TRANSACTIONAL_ENGINES: ReadonlySet<string> = new Set(['myisam', 'memory', 'csv', 'archive']);

/** Returns whether the table's declared storage engine is transactional in MySQL. */
export function hasTransactionalEngine({ options }: Pick<TableInfo, 'options'>): boolean {
  return !NON_TRANSACTIONAL_ENGINES.has((options['engine'] ?? '').toLowerCase());
}

const TABLE_MAP_ID_BYTES = 6;

/**
 * Returns the table id for events. It must change with the definition and be the same on every node, so it is a hash of
 * the definition, excluding the parts that change only during an online schema change.
 */
function tableMapIdOf(database: string, table: TableInfo): number {
  const { id, name, comment, charset, collation, foreignKeys, checks, options } = table;
  const columns = table.columns
    .filter(({ state }) => state === 'public')
    .map(({ default: given, type, ...column }) => [
      [column.id, column.name, column.comment, column.invisible, column.autoIncrement, column.onUpdateNow],
      [type.name, type.length, type.scale, type.unsigned, type.nullable, type.collation.id, type.elements],
      [column.declaredType ?? '', column.generated ?? '', given.kind],
      given.kind === 'expression'
        ? given.text
        : given.kind === 'value' && given.value !== null
          ? valueFormatterOf(type)(given.value)
          : '',
    ]);
  const indexes = table.indexes
    .filter(({ state }) => state === 'public')
    .map((index) => [index.id, index.name, index.unique, index.primary, index.invisible, index.kind, index.columns]);
  const definition = [id, database, name, comment, charset, collation, columns, indexes, foreignKeys, checks, options];
  const digest = createHash('sha256').update(JSON.stringify(definition)).digest();
  // Stay below the value with all bits set, which means "no table".
  return (digest.readUIntLE(0, TABLE_MAP_ID_BYTES) % (2 ** 47 - 1)) + 1;
}

export interface TableNames {
  readonly database: string;
  readonly name: string;
}

/** A transaction adds about one definition, so releasing this many shrinks the heap without a long pause. */
const RELEASED_PER_TRANSACTION = 8;

interface KnownTable {
  readonly id: number;
  readonly definition: ReleasableDefinition;
  readonly lookupKeys: readonly string[];
  readonly partitionIds: readonly number[];
  /** Set if the table was renamed into another database and its record does not show that yet. */
  readonly database: string | undefined;
  /** Orders the tables by when their ids first appeared. */
  readonly position: number;
  followed: TrackedTable | undefined;
  /** The number of schema changes at the last use of `followed`. */
  checkedAt: number;
}

/** Returns the keys under which a table is found: its name, and the names of the tables that it references. */
function lookupKeysOf({ databaseId, name, foreignKeys }: TableInfo): readonly string[] {
  return [
    nameKey(databaseId, name),
    ...foreignKeys.map((key) => parentKey(key.referencedDatabase, key.referencedTable)),
  ];
}

function nameKey(databaseId: number | undefined, name: string): string {
  return `${databaseId} ${name}`;
}

function parentKey(database: string, name: string): string {
  return `parent ${database}\0${name}`;
}

export class TrackedSchema {
  readonly #databases = new Map<number, string>();
  readonly #tables = new Map<number, KnownTable>();
  readonly #databaseIds = new Map<string, number>();
  readonly #tablesByLookupKey = new Map<string, Set<KnownTable>>();
  readonly #tablesByPartitionId = new Map<number, KnownTable>();
  /** The tables whose definitions are in the heap, oldest first. */
  readonly #decoded = new Set<KnownTable>();
  /** True if a definition may have entered the heap since the last `releaseIfHeapIsTight`. */
  #hasGrown = false;
  #nextPosition = 0;
  #changeCount = 0;

  /** If true, tables are described with MariaDB's types. */
  readonly isForMariaDb: boolean;

  constructor(databases: Iterable<CatalogDatabase>, isForMariaDb = false) {
    this.isForMariaDb = isForMariaDb;
    for (const { info, tables } of databases) {
      this.#setDatabase(info.id, info.name);
      for (const table of tables.values()) this.#putTable(table);
    }
  }

  #setDatabase(id: number, name: string | undefined): void {
    const oldName = this.#databases.get(id);
    if (oldName !== undefined && this.#databaseIds.get(oldName) === id) this.#databaseIds.delete(oldName);
    this.#databases.delete(id);
    if (name === undefined) return;
    this.#databases.set(id, name);
    this.#databaseIds.set(name, id);
  }

  #putTable(info: TableInfo, database?: string): void {
    const old = this.#tables.get(info.id);
    if (old !== undefined) this.#removeTable(old);
    const position = old?.position ?? this.#nextPosition++;
    const known: KnownTable = {
      id: info.id,
      definition: new ReleasableDefinition(info),
      lookupKeys: lookupKeysOf(info),
      partitionIds: info.partitioning === undefined ? [] : physicalIds(info),
      database,
      position,
      followed: undefined,
      checkedAt: 0,
    };
    this.#tables.set(info.id, known);
    this.#infoOf(known);
    for (const key of known.lookupKeys) memoized(this.#tablesByLookupKey, key, () => new Set<KnownTable>()).add(known);
    for (const id of known.partitionIds) this.#tablesByPartitionId.set(id, known);
  }

  #infoOf(known: KnownTable): TableInfo {
    this.#decoded.add(known);
    this.#hasGrown = true;
    return known.definition.info;
  }

  /**
   * Moves some definitions out of a tight heap. DDL checks that the heap has room for the catalog's definitions, but a
   * binlog that lags adds its own later. It must be called between transactions, because it replaces `TrackedTable`s.
   */
  releaseIfHeapIsTight(host: Host): void {
    if (!this.#hasGrown) return;
    this.#hasGrown = false;
    if (!isHeapTight(host)) return;
    let count = 0;
    for (const known of this.#decoded) {
      if (++count > RELEASED_PER_TRANSACTION) break;
      this.#decoded.delete(known);
      known.definition.release();
      known.followed = undefined;
    }
    this.#changeCount++;
  }

  #removeTable(known: KnownTable): void {
    this.#tables.delete(known.id);
    this.#decoded.delete(known);
    for (const key of known.lookupKeys) {
      const group = this.#tablesByLookupKey.get(key);
      group?.delete(known);
      if (group?.size === 0) this.#tablesByLookupKey.delete(key);
    }
    // A table that replaces this one may already have taken over some partitions.
    for (const id of known.partitionIds)
      if (this.#tablesByPartitionId.get(id) === known) this.#tablesByPartitionId.delete(id);
  }

  #lookUp(key: string): readonly TableInfo[] {
    const group = [...(this.#tablesByLookupKey.get(key) ?? [])];
    return group.sort((left, right) => left.position - right.position).map((known) => this.#infoOf(known));
  }

  /**
   * Returns a table by its id or a partition id. Returns undefined for ids whose rows are not logged: views, shadow
   * tables, their change records, and dropped tables.
   */
  table(id: number): TrackedTable | undefined {
    const known = this.#tables.get(id) ?? this.#tablesByPartitionId.get(id);
    if (known === undefined) return undefined;
    if (known.followed !== undefined && known.checkedAt === this.#changeCount) return known.followed;
    const info = known.followed?.info ?? this.#infoOf(known);
    if (info.view !== undefined) return undefined;
    const database = known.database ?? this.databaseOf(info);
    if (known.followed?.database === database) known.followed.forgetRelatedTables();
    else known.followed = new TrackedTable(this, database, info);
    known.checkedAt = this.#changeCount;
    return known.followed;
  }

  databaseOf(table: TableInfo): string {
    return this.#databases.get(table.databaseId) ?? '';
  }

  tableNamed(database: string, name: string): TableInfo | undefined {
    return this.#lookUp(nameKey(this.#databaseIds.get(database), name))[0];
  }

  /**
   * Applies the rename of an ALTER TABLE early. The catalog renames the table in a separate change, but the rows in
   * between follow the statement in the binlog and need the new name.
   */
  rename(from: TableNames, to: TableNames): void {
    for (const info of this.#lookUp(nameKey(this.#databaseIds.get(from.database), from.name)))
      this.#putTable({ ...info, name: to.name }, to.database);
  }

  childForeignKeysOf(database: string, name: string): readonly ChildForeignKey[] {
    return this.#lookUp(parentKey(database, name)).flatMap(({ id, foreignKeys }) => {
      const table = this.table(id);
      const keys = foreignKeys.filter((key) => key.referencedDatabase === database && key.referencedTable === name);
      return table === undefined ? [] : keys.map((foreignKey) => ({ table, foreignKey }));
    });
  }

  /** Applies a committed transaction's changes to database and table records. Other changes are ignored. */
  apply(changes: readonly SchemaRecordChange[]): void {
    for (const { definition, value } of changes) {
      if (definition.kind === 'database') this.#setDatabase(definition.id, value && decodeDatabase(value).name);
      if (definition.kind !== 'table') continue;
      const { databaseId, id } = definition;
      const known = this.#tables.get(id);
      // Moving a table to another database deletes its old record and creates a new one.
      if (value !== undefined) this.#putTable(decodeTable(databaseId as TableInfo['databaseId'], value));
      else if (known?.definition.databaseId === databaseId) this.#removeTable(known);
    }
    this.#changeCount++;
  }
}

export interface SchemaRecordChange {
  readonly definition: SchemaKey;
  readonly value: Uint8Array | undefined;
  /** True if the record existed before. */
  readonly isKnown: boolean;
}

/** Returns undefined if the key is not a schema record. */
export function parseSchemaRecordChange({ key, before, after }: KeyChange): SchemaRecordChange | undefined {
  const definition = parseSchemaKey(key);
  return definition && { definition, value: after, isKnown: before !== undefined };
}

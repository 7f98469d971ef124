/**
 * The mutable definition of a table during ALTER TABLE. Columns are tracked by id, so that each action sees the result
 * of the others. Index column offsets are reassigned at the end.
 */

import type { IndexId } from '../../../base/index.ts';
import {
  type CheckInfo,
  type ColumnInfo,
  type ForeignKeyInfo,
  type IndexColumn,
  type IndexInfo,
  isOrderedIndex,
  sqlErrors,
  type TableInfo,
} from '../../../engine/index.ts';
import type { ColumnPosition } from '../../../parser/index.ts';
import { findById, findNamed } from '../../schema/find-named.ts';
import type { DdlContext } from './ddl-context.ts';
import { matchesImplicitPart } from './foreign-key.ts';
import { type IndexRequest, isLongString } from './index-definition.ts';
import { rowKeyKind, sortIndexes } from './table-definition.ts';

interface DraftKeyPart extends Omit<IndexColumn, 'columnOffset'> {
  readonly columnId: number;
}

export interface DraftIndex {
  readonly info: IndexInfo;
  readonly parts: readonly DraftKeyPart[];
}

export class TableDraft {
  readonly context: DdlContext;
  readonly database: string;
  /** The table before the statement. */
  readonly before: TableInfo;
  columns: ColumnInfo[];
  indexes: DraftIndex[];
  foreignKeys: ForeignKeyInfo[];
  checks: CheckInfo[];
  /** The remaining table attributes. */
  table: TableInfo;
  nextColumnId: number;
  nextIndexId: number;
  /** The actions that did nothing because of IF EXISTS or IF NOT EXISTS. */
  readonly skipped = new Set<object>();
  /** The ids of the indexes that the statement explicitly adds or drops. */
  readonly namedIndexes = new Set<number>();
  /** The ids of the columns that a new primary key has made NOT NULL. */
  readonly madeNotNull = new Set<number>();

  constructor(context: DdlContext, database: string, table: TableInfo) {
    this.context = context;
    this.database = database;
    this.before = table;
    this.table = table;
    this.columns = [...table.columns];
    this.indexes = table.indexes.map((info) => ({ info, parts: keyPartsByColumnId(info, table.columns) }));
    this.foreignKeys = [...table.foreignKeys];
    this.checks = [...table.checks];
    this.nextColumnId = table.nextColumnId;
    this.nextIndexId = table.nextIndexId;
  }

  find(name: string): ColumnInfo | undefined {
    return findColumn(this.columns, name);
  }

  /** Returns the current definition of the column that was called `name` before the statement. */
  findOriginal(name: string): ColumnInfo | undefined {
    const old = findColumn(this.before.columns, name);
    return old && this.columns.find((column) => column.id === old.id);
  }

  /** Like `findOriginal`, but throws 1054 if there is no such column. */
  requireOriginal(name: string): ColumnInfo {
    const found = this.findOriginal(name);
    if (found === undefined) throw sqlErrors.badField(name, this.table.name);
    return found;
  }

  findIndex(name: string): DraftIndex | undefined {
    return this.indexes.find(({ info }) => info.name.toLowerCase() === name.toLowerCase());
  }

  /** Gives the columns their final offsets, to which new index parts and expressions are bound. None may move afterwards. */
  assignOffsets(): void {
    this.columns = this.columns.map((column, offset) => (column.offset === offset ? column : { ...column, offset }));
  }

  /** Throws 1054 if the AFTER column does not exist. */
  insert(column: ColumnInfo, position: ColumnPosition): void {
    if (position === undefined) this.columns.push(column);
    else if (position.kind === 'first') this.columns.unshift(column);
    else {
      const after = this.find(position.column.name);
      if (after === undefined) throw sqlErrors.badField(position.column.name, this.table.name);
      this.columns.splice(this.columns.indexOf(after) + 1, 0, column);
    }
  }

  /** Replaces the column that has the same id. */
  replace(column: ColumnInfo): void {
    this.columns = this.columns.with(
      this.columns.findIndex(({ id }) => id === column.id),
      column,
    );
  }

  /** Drops the hidden columns of dropped functional indexes. */
  dropUnusedExpressions(): void {
    const used = new Set(this.indexes.flatMap(({ parts }) => parts.map((part) => part.columnId)));
    this.columns = this.columns.filter((column) => column.isIndexExpression !== true || used.has(column.id));
  }

  dropColumn(column: ColumnInfo): void {
    this.columns = this.columns.filter((other) => other !== column);
  }

  move(name: string, position: ColumnPosition): void {
    const column = position && this.find(name);
    if (column === undefined) return;
    this.columns = this.columns.filter((other) => other !== column);
    this.insert(column, position);
  }

  /**
   * Removes dropped columns from indexes. A new column with the same name replaces the old one. An index that loses or
   * changes a part gets a new id and is rebuilt.
   */
  updateIndexParts(): void {
    this.indexes = this.indexes.flatMap((index) => {
      const parts = index.parts.flatMap((part): DraftKeyPart[] => {
        const column = this.columns.find(({ id }) => id === part.columnId);
        if (column !== undefined) return [fitPrefixToColumn(part, column)];
        const old = findById(this.before.columns, part.columnId);
        const heir = old && this.find(old.name);
        return heir === undefined ? [] : [fitPrefixToColumn({ ...part, columnId: heir.id }, heir)];
      });
      if (parts.every((part, i) => part === index.parts[i]) && parts.length === index.parts.length) return [index];
      return parts.length === 0 ? [] : [{ info: { ...index.info, id: this.nextIndexId++ as IndexId }, parts }];
    });
  }

  /** Applies column renames to foreign keys, on both sides if a key is self-referencing. */
  renameForeignKeyColumns(): void {
    const follow = (name: string): string => this.findOriginal(name)?.name ?? name;
    this.foreignKeys = this.foreignKeys.map((key) => {
      const isSelf = key.referencedTable === this.before.name && key.referencedDatabase === this.database;
      const referencedColumns = isSelf ? key.referencedColumns.map(follow) : key.referencedColumns;
      return { ...key, columns: key.columns.map(follow), referencedColumns };
    });
  }

  /** Returns an existing index that can serve a new foreign key. */
  findIndexForForeignKey({ parts }: IndexRequest): DraftIndex | undefined {
    const ids = parts.map((part) => (part.kind === 'column' ? this.find(part.name.name)?.id : undefined));
    return this.indexes.find((index) => indexStartsWithColumns(index, ids));
  }

  /** Drops implicit foreign key indexes that are a prefix of another index. */
  dropRedundantIndexes(): void {
    this.indexes = this.indexes.filter((index) => {
      const ids = index.parts.map((part) => part.columnId);
      const isNeeded = !this.indexes.some((other) => other !== index && indexStartsWithColumns(other, ids));
      return index.info.implied !== true || isNeeded;
    });
  }

  addIndex(info: IndexInfo): void {
    if (info.implied !== true) this.namedIndexes.add(info.id);
    this.indexes.push({ info, parts: keyPartsByColumnId(info, this.columns) });
    this.nextIndexId = Math.max(this.nextIndexId, info.id + 1);
  }

  /** Returns the new table definition, with final ids and offsets. */
  finish(): TableInfo {
    const { columns } = this;
    const offsets = new Map(columns.map((column) => [column.id as number, column.offset]));
    const indexes = this.indexes.map(({ info, parts }) => ({
      ...info,
      columns: parts.map(({ columnId, ...part }) => ({ columnOffset: offsets.get(columnId) ?? -1, ...part })),
    }));
    return {
      ...this.table,
      columns,
      indexes: sortIndexes(this.context, indexes, columns, this.madeNotNull),
      foreignKeys: this.foreignKeys,
      checks: this.checks,
      ...rowKeyKind(columns, indexes),
      nextColumnId: this.nextColumnId,
      nextIndexId: this.nextIndexId,
    };
  }
}

function findColumn(columns: readonly ColumnInfo[], name: string): ColumnInfo | undefined {
  const first = findNamed(columns, name);
  if (first?.isIndexExpression !== true) return first;
  const wanted = name.toLowerCase();
  return columns.find((column) => column.name.toLowerCase() === wanted && column.isIndexExpression !== true);
}

/** Returns whether the index starts like an implicit index on these columns. */
function indexStartsWithColumns({ info, parts }: DraftIndex, columnIds: readonly (number | undefined)[]): boolean {
  if (!isOrderedIndex(info)) return false;
  return columnIds.every((id, i) => {
    const part = parts[i];
    return part !== undefined && part.columnId === id && matchesImplicitPart(part.prefixLength >= 0, part);
  });
}

function keyPartsByColumnId(info: IndexInfo, columns: readonly ColumnInfo[]): DraftKeyPart[] {
  return info.columns.map(({ columnOffset, ...part }) => ({ columnId: columns[columnOffset]?.id ?? -1, ...part }));
}

/** Removes the prefix length if the column is no longer a string, or if the prefix covers all of it. */
function fitPrefixToColumn(part: DraftKeyPart, column: ColumnInfo): DraftKeyPart {
  const { type } = column;
  const isString = type.class === 'string' || type.class === 'bytes';
  const fits = part.prefixLength < 0 || isLongString(column) || (isString && part.prefixLength < type.length);
  return fits ? part : { ...part, prefixLength: -1 };
}

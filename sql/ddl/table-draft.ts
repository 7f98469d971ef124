/**
 * A table while ALTER TABLE changes it. Columns are kept by id, so that actions in one statement see each other's result;
 * offsets in indexes are assigned again at the end.
 */

import type { IndexId } from '../../base/index.ts';
import {
  type CheckInfo,
  type ColumnInfo,
  type ForeignKeyInfo,
  type IndexInfo,
  isOrderedIndex,
  sqlErrors,
  type TableInfo,
} from '../../engine/index.ts';
import type { ColumnPosition } from '../../parser/index.ts';
import { type IndexRequest, isLongString } from './index-definition.ts';
import { handleKind, sortIndexes } from './table-definition.ts';

interface DraftPart {
  readonly columnId: number;
  readonly prefixLength: number;
  readonly descending: boolean;
}

export interface DraftIndex {
  readonly info: IndexInfo;
  readonly parts: readonly DraftPart[];
}

export class TableDraft {
  /** The table as it was. */
  readonly before: TableInfo;
  columns: ColumnInfo[];
  indexes: DraftIndex[];
  foreignKeys: ForeignKeyInfo[];
  checks: CheckInfo[];
  /** Everything else. */
  table: TableInfo;
  nextColumnId: number;
  nextIndexId: number;
  /** The actions that did nothing because of IF EXISTS or IF NOT EXISTS. */
  readonly skipped = new Set<object>();

  constructor(table: TableInfo) {
    this.before = table;
    this.table = table;
    this.columns = [...table.columns];
    this.indexes = table.indexes.map((info) => ({ info, parts: partsById(info, table.columns) }));
    this.foreignKeys = [...table.foreignKeys];
    this.checks = [...table.checks];
    this.nextColumnId = table.nextColumnId;
    this.nextIndexId = table.nextIndexId;
  }

  find(name: string): ColumnInfo | undefined {
    return findColumn(this.columns, name);
  }

  has(id: number): boolean {
    return this.columns.some((column) => column.id === id);
  }

  /** The column that had `name` before the statement, as it is now. */
  findOriginal(name: string): ColumnInfo | undefined {
    const old = findColumn(this.before.columns, name);
    return old && this.columns.find((column) => column.id === old.id);
  }

  /** The same; throws 1054 naming the table. */
  original(name: string): ColumnInfo {
    const found = this.findOriginal(name);
    if (found === undefined) throw sqlErrors.badField(name, this.table.name);
    return found;
  }

  findIndex(name: string): DraftIndex | undefined {
    return this.indexes.find(({ info }) => info.name.toLowerCase() === name.toLowerCase());
  }

  /** The columns with their present offsets: what index parts and expressions are bound to. */
  numbered(): ColumnInfo[] {
    return this.columns.map((column, offset) => (column.offset === offset ? column : { ...column, offset }));
  }

  /** Throws 1054 when there is no column to stand behind. */
  insert(column: ColumnInfo, position: ColumnPosition): void {
    if (position === undefined) this.columns.push(column);
    else if (position.kind === 'first') this.columns.unshift(column);
    else {
      const after = this.find(position.column.name);
      if (after === undefined) throw sqlErrors.badField(position.column.name, this.table.name);
      this.columns.splice(this.columns.indexOf(after) + 1, 0, column);
    }
  }

  /** Puts `column` in the place of the one with the same id. */
  replace(column: ColumnInfo): void {
    this.columns = this.columns.map((other) => (other.id === column.id ? column : other));
  }

  /** Columns that held expressions of indexes that are gone. */
  dropUnusedExpressions(): void {
    const used = new Set(this.indexes.flatMap(({ parts }) => parts.map((part) => part.columnId)));
    this.columns = this.columns.filter((column) => column.isIndexExpression !== true || used.has(column.id));
  }

  dropColumn(column: ColumnInfo): void {
    this.columns = this.columns.filter((other) => other !== column);
  }

  move(name: string, position: ColumnPosition): void {
    const column = this.find(name);
    if (column === undefined || position === undefined) return;
    this.columns = this.columns.filter((other) => other !== column);
    this.insert(column, position);
  }

  /**
   * Indexes without the parts whose columns are gone. A new column of the same name takes the place of an old one. An index
   * that lost or changed a part is written anew.
   */
  settleIndexParts(): void {
    this.indexes = this.indexes.flatMap((index) => {
      const parts = index.parts.flatMap((part): DraftPart[] => {
        const column = this.columns.find(({ id }) => id === part.columnId);
        if (column !== undefined) return [withFittingPrefix(part, column)];
        const old = this.before.columns.find(({ id }) => id === part.columnId);
        const heir = old && this.find(old.name);
        return heir === undefined ? [] : [withFittingPrefix({ ...part, columnId: heir.id }, heir)];
      });
      if (parts.every((part, i) => part === index.parts[i]) && parts.length === index.parts.length) return [index];
      return parts.length === 0 ? [] : [{ info: { ...index.info, id: this.takeIndexId() }, parts }];
    });
  }

  /** Foreign keys with the columns' new names; those that refer to this very table follow on both sides. */
  followNames(database: string): void {
    const follow = (name: string): string => this.findOriginal(name)?.name ?? name;
    this.foreignKeys = this.foreignKeys.map((key) => {
      const isSelf = key.referencedTable === this.before.name && key.referencedDatabase === database;
      const referencedColumns = isSelf ? key.referencedColumns.map(follow) : key.referencedColumns;
      return { ...key, columns: key.columns.map(follow), referencedColumns };
    });
  }

  /** An index that is there and can serve a new foreign key. */
  servingIndex({ parts }: IndexRequest): DraftIndex | undefined {
    const ids = parts.map((part) => (part.kind === 'column' ? this.find(part.name.name)?.id : undefined));
    return this.indexes.find((index) => beginsWith(index, ids));
  }

  /** Indexes that came with foreign keys go where another one begins with the same columns. */
  dropRedundantIndexes(): void {
    this.indexes = this.indexes.filter((index) => {
      const ids = index.parts.map((part) => part.columnId);
      const isNeeded = !this.indexes.some((other) => other !== index && beginsWith(other, ids));
      return index.info.implied !== true || isNeeded;
    });
  }

  addIndex(info: IndexInfo): void {
    this.indexes.push({ info, parts: partsById(info, this.numbered()) });
    this.nextIndexId = Math.max(this.nextIndexId, info.id + 1);
  }

  /** The table as it shall be, with ids and offsets in order. */
  finish(): TableInfo {
    const columns = this.numbered();
    const offsets = new Map(columns.map((column) => [column.id as number, column.offset]));
    const indexes = this.indexes.map(
      ({ info, parts }): IndexInfo => ({
        ...info,
        columns: parts.map(({ columnId, prefixLength, descending }) => ({
          columnOffset: offsets.get(columnId) ?? -1,
          prefixLength,
          descending,
        })),
      }),
    );
    return {
      ...this.table,
      columns,
      indexes: sortIndexes(indexes, columns),
      foreignKeys: this.foreignKeys,
      checks: this.checks,
      ...handleKind(columns, indexes),
      nextColumnId: this.nextColumnId,
      nextIndexId: this.nextIndexId,
    };
  }

  takeIndexId(): IndexId {
    return this.nextIndexId++ as IndexId;
  }
}

function findColumn(columns: readonly ColumnInfo[], name: string): ColumnInfo | undefined {
  const wanted = name.toLowerCase();
  return columns.find((column) => column.name.toLowerCase() === wanted && column.isIndexExpression !== true);
}

/** By whole columns. */
function beginsWith({ info, parts }: DraftIndex, columnIds: readonly (number | undefined)[]): boolean {
  if (!isOrderedIndex(info)) return false;
  return columnIds.every((id, i) => parts[i]?.columnId === id && (parts[i]?.prefixLength ?? -1) < 0);
}

function partsById(info: IndexInfo, columns: readonly ColumnInfo[]): DraftPart[] {
  return info.columns.map(({ columnOffset, prefixLength, descending }) => ({
    columnId: columns.find((column) => column.offset === columnOffset)?.id ?? -1,
    prefixLength,
    descending,
  }));
}

/** A column that is no text any more, or shorter than the prefix, is in the key as a whole. */
function withFittingPrefix(part: DraftPart, column: ColumnInfo): DraftPart {
  const { type } = column;
  const isString = type.class === 'string' || type.class === 'bytes';
  const fits = part.prefixLength < 0 || isLongString(column) || (isString && part.prefixLength <= type.length);
  return fits ? part : { ...part, prefixLength: -1 };
}

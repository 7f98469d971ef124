/** Creates minimal column and table definitions with default attributes, for views, system tables and tests. */

import type { ColumnId } from '../../base/index.ts';
import type { FieldType } from '../types/field-type.ts';
import type { ColumnInfo, TableInfo } from './schema.ts';

/** Returns a column without a default, whose id is derived from its offset. */
export function plainColumn(offset: number, name: string, type: FieldType): ColumnInfo {
  return {
    id: (offset + 1) as ColumnId,
    name,
    offset,
    type,
    default: { kind: 'none' },
    originDefault: undefined,
    autoIncrement: false,
    onUpdateNow: false,
    comment: '',
    invisible: false,
    state: 'public',
  };
}

type RequiredTableFields = Pick<TableInfo, 'id' | 'databaseId' | 'name' | 'charset' | 'collation' | 'columns'>;

/** Returns a table without indexes or constraints, whose rows have hidden row ids. */
export function tableWithDefaults(named: RequiredTableFields): TableInfo {
  return {
    ...named,
    comment: '',
    indexes: [],
    foreignKeys: [],
    checks: [],
    pkIsHandle: false,
    isCommonHandle: false,
    autoIncrementStart: 1,
    nextColumnId: named.columns.length + 1,
    nextIndexId: 1,
    createTime: 0,
    updateTs: '0',
    state: 'public',
    options: {},
  };
}

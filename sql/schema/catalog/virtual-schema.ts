/** The interface of virtual schemas, whose rows are computed: information_schema, performance_schema, mysql and sys. */

import type { ValueOrPromise } from '../../../base/index.ts';
import {
  type Collation,
  type DatabaseInfo,
  type Datum,
  type GroupKey,
  type SqlError,
  sqlErrors,
  type TableInfo,
} from '../../../engine/index.ts';
import type { ProgramInfo } from '../../statement/program-info.ts';
import type { StatementContext } from '../../statement/statement-context.ts';

/** A pushed-down filter on one string column. It only saves work: the statement tests the finished rows again. */
export interface ColumnFilter {
  /** Returns the ascending positions of the values that the statement may need, or undefined if it may need all. */
  select(values: string[]): readonly number[] | undefined;
  /** If the filter is an equality, the `groupKeyOf` keys of all values that it may select. */
  readonly equalTo?: { readonly collation: Collation; readonly keys: ReadonlySet<GroupKey> } | undefined;
}

/** Returns the filters on a column, which is named in upper case. */
export type PushedFilters = (column: string) => readonly ColumnFilter[];

export interface VirtualTable {
  readonly info: TableInfo;
  /** Returns rows with the values of the columns at `offsets`, in that order. They are read once per scan. */
  rows(
    context: StatementContext,
    offsets: readonly number[],
    filters: PushedFilters,
  ): ValueOrPromise<Iterable<readonly Datum[]>>;
}

export interface VirtualSchema {
  readonly name: string;
  /** Whether the name is case-sensitive, like that of a user database. */
  readonly isCaseSensitive?: boolean | undefined;
  /** By lower-case table name. */
  readonly tables: ReadonlyMap<string, VirtualTable>;
  /** Ordinary SQL views, by name. */
  readonly views?: ReadonlyMap<string, TableInfo> | undefined;
  /** By `programKey`. */
  readonly programs?: ReadonlyMap<string, ProgramInfo> | undefined;
}

export function virtualSchemaInfo({
  name,
}: Pick<VirtualSchema, 'name'>): Pick<DatabaseInfo, 'name' | 'charset' | 'collation'> {
  return name === 'information_schema'
    ? { name, charset: 'utf8mb3', collation: 'utf8mb3_general_ci' }
    : { name, charset: 'utf8mb4', collation: 'utf8mb4_0900_ai_ci' };
}

/** Returns the error for reading a table that does not exist. MySQL has one of its own for information_schema. */
export function missingTable(database: string, name: string): SqlError {
  const isOfServer = database.toLowerCase() === 'information_schema';
  return isOfServer
    ? sqlErrors.unknownTable(name.toUpperCase(), 'information_schema')
    : sqlErrors.noSuchTable(database, name);
}

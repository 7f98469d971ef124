/** The part of the catalog that the system schemas describe. `sql/schema/catalog` implements it. */

import type { DatabaseInfo, TableInfo } from '../../engine/index.ts';
import type { ProgramInfo } from '../statement/program-info.ts';

export interface CatalogView {
  readonly databases: ReadonlyMap<
    string,
    {
      readonly info: DatabaseInfo;
      readonly tables: ReadonlyMap<string, TableInfo>;
      readonly programs?: ReadonlyMap<string, ProgramInfo> | undefined;
    }
  >;
  readonly virtualSchemas: ReadonlyMap<
    string,
    {
      readonly name: string;
      readonly tables: ReadonlyMap<string, { readonly info: TableInfo }>;
      readonly views?: ReadonlyMap<string, TableInfo> | undefined;
      readonly programs?: ReadonlyMap<string, ProgramInfo> | undefined;
    }
  >;
}

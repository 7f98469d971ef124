/** Resolves the new name in FLASHBACK TABLE. */

import type { TableName } from './ast.ts';
import type { FlashbackTable } from './ast-ddl.ts';

/** Returns the name that the table gets. As in TiDB, a new name without a database is in the table's own database. */
export function flashbackTarget({ table, to }: FlashbackTable): TableName {
  return to === undefined ? table : { schema: to.schema ?? table.schema, name: to.name };
}

/**
 * Before event format 8, a cascade that returned to its table and went on to another was logged without a TABLE_MAP for
 * that other table. A table's number is a hash of its definition, so a restore can find the table in its snapshot.
 */

import type { CatalogDatabase } from '../../sql/index.ts';
import { CHECKSUM_BYTES, HEADER_BYTES } from '../format/event-types.ts';
import { TrackedSchema } from '../translate/followed-schema.ts';

/** Returns the body of the TABLE_MAP event for a table number, or undefined if no child table has that number. */
export function missingTableMap(databases: readonly CatalogDatabase[], number: number): Buffer | undefined {
  const schema = new TrackedSchema(databases);
  const children = databases.flatMap(({ tables }) =>
    [...tables.values()].filter(({ foreignKeys }) => foreignKeys.length > 0),
  );
  const table = children.map(({ id }) => schema.table(id)).find((child) => child?.number === number);
  return table?.tableMapEvent('full').subarray(HEADER_BYTES, -CHECKSUM_BYTES);
}

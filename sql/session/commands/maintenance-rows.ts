/** The result set of table maintenance statements, which has status messages for each table. */

import { sqlErrors, type TableInfo } from '../../../engine/index.ts';
import type { PartitionNames, TableName } from '../../../parser/index.ts';
import { givenOrCurrentDatabase } from '../../statement/default-database.ts';
import type { ResultColumn } from '../../statement/result.ts';
import type { Session } from '../state/session.ts';
import { type ResultRows, textColumn } from './rows.ts';

export const MAINTENANCE_COLUMNS: readonly ResultColumn[] = ['Table', 'Op', 'Msg_type', 'Msg_text'].map((name) =>
  textColumn(name, 128),
);

/** Throws 1046. */
export function qualifiedName(session: Session, table: TableName): string {
  const schema = givenOrCurrentDatabase(table.schema, session.state.database);
  return `${schema}.${table.name.name}`;
}

/** Returns the error messages if the table lacks a partition that the statement names, and undefined otherwise. */
export function unknownPartitionMessages(
  { planner, state }: Session,
  table: TableName,
  names: PartitionNames,
): readonly MaintenanceMessage[] | undefined {
  const schema = table.schema?.name ?? state.database ?? '';
  const partitioning = planner.schema().table(schema, table.name.name)?.partitioning;
  if (partitioning === undefined)
    return [['Error', sqlErrors.partitionMgmtOnNonpartitioned().message], OPERATION_FAILED];
  const parts = partitioning.partitions.flatMap((partition) => [partition, ...partition.subpartitions]);
  const known = new Set(parts.map(({ name }) => name.toLowerCase()));
  if (names === 'all' || names.every(({ name }) => known.has(name.toLowerCase()))) return undefined;
  return [['Error', sqlErrors.dropPartitionNonExistent(`${schema}.${table.name.name}`).message], OPERATION_FAILED];
}

export type MaintenanceMessage = readonly [type: string, text: string];

export const OPERATION_FAILED: MaintenanceMessage = ['status', 'Operation failed'];

/** The errors for a missing database, a missing table and a view. */
export const TABLE_ERRORS: ReadonlySet<number> = new Set([1049, 1146, 1347]);

/** Throws 1049, 1146, 1347. */
export function storedTable(session: Session, { schema, name }: TableName, planner = session.planner): TableInfo {
  return planner.storedTable(schema?.name ?? session.state.database ?? '', name.name);
}

/** Runs an operation on each table, and returns a row for each of its messages. */
export async function maintenanceRows(
  session: Session,
  tables: readonly TableName[],
  operation: string,
  run: (table: TableName) => Promise<readonly MaintenanceMessage[]>,
): Promise<ResultRows> {
  const rows: string[][] = [];
  for (const table of tables) {
    const name = qualifiedName(session, table);
    for (const [type, text] of await run(table)) rows.push([name, operation, type, text]);
  }
  return { columns: MAINTENANCE_COLUMNS, rows };
}

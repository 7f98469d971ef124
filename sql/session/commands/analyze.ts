/** ANALYZE TABLE, which collects statistics immediately or updates and drops histograms. */

import { type ColumnInfo, SqlError, sqlErrors, type TableInfo } from '../../../engine/index.ts';
import type { AnalyzeTable, TableName } from '../../../parser/index.ts';
import { isTemporaryTable } from '../../metadata/temporary-ids.ts';
import { supportsValueKeys } from '../../schema/statistics/value-keys.ts';
import type { Session } from '../state/session.ts';
import type { CommandResult } from './command.ts';
import {
  MAINTENANCE_COLUMNS,
  type MaintenanceMessage,
  maintenanceRows,
  qualifiedName,
  storedTable,
  TABLE_ERRORS,
  unknownPartitionMessages,
} from './maintenance-rows.ts';

export async function runAnalyze(session: Session, statement: AnalyzeTable): Promise<CommandResult> {
  const { histogram, tables, partitions } = statement;
  rejectDuplicateTables(session, tables);
  if (histogram === undefined) {
    return maintenanceRows(session, tables, 'analyze', async (table) => {
      const refusal = partitions.length > 0 ? unknownPartitionMessages(session, table, partitions) : undefined;
      return refusal ?? analyzeTable(session, table);
    });
  }
  checkHistogram(histogram);
  if (tables.length === 1)
    return maintenanceRows(session, tables, 'histogram', (table) => changeHistograms(session, table, histogram));
  const refusal = 'Only one table can be specified while modifying histogram statistics.';
  return { columns: MAINTENANCE_COLUMNS, rows: [['', 'histogram', 'Error', refusal]] };
}

/** Throws 1066 for a table that is named twice. */
function rejectDuplicateTables(session: Session, tables: readonly TableName[]): void {
  const seen = new Set<string>();
  for (const table of tables) {
    const name = qualifiedName(session, table);
    if (seen.has(name)) throw sqlErrors.nonUniqTable(table.name.name);
    seen.add(name);
  }
}

/** Analyzes one table and returns its result messages. */
export async function analyzeTable(session: Session, name: TableName): Promise<readonly MaintenanceMessage[]> {
  try {
    if (isVirtual(session, name)) return [['status', 'OK']];
    const table = storedTable(session, name);
    if (!isTemporaryTable(table))
      await session.planner.statistics.analyze(
        table,
        () => session.checkKilled(),
        undefined,
        session.process.connectionId,
      );
    return [['status', 'OK']];
  } catch (error) {
    if (!(error instanceof SqlError) || !TABLE_ERRORS.has(error.errno)) throw error;
    return [['Error', error.message], error.errno === 1049 ? ['error', 'Corrupt'] : ['status', 'Operation failed']];
  }
}

function isVirtual({ planner, state }: Session, { schema, name }: TableName): boolean {
  return planner.schema().virtualTable(schema?.name ?? state.database ?? '', name.name) !== undefined;
}

/* ------------------------------------------------------------------ histograms */

type Histogram = NonNullable<AnalyzeTable['histogram']>;

const DEFAULT_BUCKETS = 100;
const MAX_BUCKETS = 1024;

/** Throws 1690 and 1060. */
function checkHistogram(histogram: Histogram): void {
  const buckets = bucketsOf(histogram);
  if (buckets < 1 || buckets > MAX_BUCKETS) throw sqlErrors.dataOutOfRange('Number of buckets', 'ANALYZE TABLE');
  const seen = new Set<string>();
  for (const { name } of histogram.columns) {
    if (seen.has(name.toLowerCase())) throw sqlErrors.dupFieldName(name);
    seen.add(name.toLowerCase());
  }
}

function bucketsOf(histogram: Histogram): number {
  return histogram.action === 'update' ? (histogram.buckets ?? DEFAULT_BUCKETS) : DEFAULT_BUCKETS;
}

async function changeHistograms(
  session: Session,
  name: TableName,
  histogram: Histogram,
): Promise<readonly MaintenanceMessage[]> {
  let table: TableInfo;
  try {
    table = storedTable(session, name);
  } catch (error) {
    if (!(error instanceof SqlError) || !TABLE_ERRORS.has(error.errno)) throw error;
    return [['Error', error.errno === 1347 ? 'Cannot create histogram statistics for a view.' : error.message]];
  }
  if (isTemporaryTable(table)) return [['Error', 'Cannot create histogram statistics for a temporary table.']];
  const { statistics } = session.planner;
  const messages = new Map<string, MaintenanceMessage>();
  const wanted = new Map<number, string>();
  for (const { name: columnName } of histogram.columns) {
    const column = table.columns.find((each) => each.name.toLowerCase() === columnName.toLowerCase());
    const refusal = histogramErrorOf(table, column, columnName, histogram.action);
    if (refusal !== undefined) messages.set(columnName, ['Error', refusal]);
    else if (column !== undefined) wanted.set(column.id, column.name);
  }
  if (histogram.action === 'update') {
    const buckets = new Map([...wanted.keys()].map((id) => [id, bucketsOf(histogram)]));
    if (wanted.size > 0)
      await statistics.analyze(table, () => session.checkKilled(), buckets, session.process.connectionId);
    for (const column of wanted.values()) {
      messages.set(column, ['status', `Histogram statistics created for column '${column}'.`]);
    }
  } else {
    const dropped = await statistics.dropHistograms(table, [...wanted.keys()]);
    for (const [id, column] of wanted) messages.set(column, histogramDroppedMessage(column, dropped.has(id)));
  }
  return [...messages].sort(([left], [right]) => (left < right ? -1 : 1)).map(([, message]) => message);
}

function histogramDroppedMessage(column: string, wasThere: boolean): MaintenanceMessage {
  return wasThere
    ? ['status', `Histogram statistics removed for column '${column}'.`]
    : ['Error', `No histogram statistics found for column '${column}'.`];
}

function histogramErrorOf(
  table: TableInfo,
  column: ColumnInfo | undefined,
  name: string,
  action: Histogram['action'],
): string | undefined {
  if (column === undefined || column.isIndexExpression === true) return `The column '${name}' does not exist.`;
  if (action === 'drop') return undefined;
  if (!supportsValueKeys(column.type) || column.declaredType !== undefined) {
    return `The column '${column.name}' has an unsupported data type.`;
  }
  const isCovered = table.indexes.some(
    ({ unique, primary, columns }) =>
      (unique || primary) && columns.length === 1 && columns[0]?.columnOffset === column.offset,
  );
  return isCovered ? `The column '${column.name}' is covered by a single-part unique index.` : undefined;
}

/**
 * Statements that read whole tables: CHECK TABLE and CHECKSUM TABLE, and TiDB's ADMIN CHECK TABLE and ADMIN CHECKSUM
 * TABLE.
 */

import { type Key, keyToBytes, Task } from '../../../base/index.ts';
import {
  type Datum,
  deriveEvaluation,
  fieldTypes,
  SqlError,
  sqlErrors,
  type TableInfo,
  tableRanges,
  UTC,
} from '../../../engine/index.ts';
import type { TableName } from '../../../parser/index.ts';
import type { Reader } from '../../../tikv-lite/index.ts';
import { rowBinder } from '../../planning/binder/table-expression.ts';
import {
  checkIndexes,
  forEachKvPair,
  forEachRow,
  type IndexCheck,
  type IndexCheckContext,
  type TableCheck,
} from '../../schema/table/check-indexes.ts';
import { usesRevisedFunction } from '../../schema/table/function-revision.ts';
import { RecordChecksum } from '../../schema/table/record-checksum.ts';
import { tableRules } from '../../schema/table/table-rules.ts';
import { dependsOnTimeZone } from '../../schema/table/zone-dependence.ts';
import { SchemaChangedError } from '../../statement/statement-context.ts';
import { MAX_REPLANS } from '../state/limits.ts';
import type { Session } from '../state/session.ts';
import { StatementRun } from '../state/statement-run.ts';
import type { CommandResult } from './command.ts';
import { crc64 } from './crc64.ts';
import {
  type MaintenanceMessage,
  OPERATION_FAILED,
  qualifiedName,
  storedTable,
  TABLE_ERRORS,
} from './maintenance-rows.ts';
import { duplicateWarnings, repairWarnings } from './repair-warnings.ts';
import { resultColumn, textColumn } from './rows.ts';

/** TIMESTAMP values are read as they are stored. */
function createIndexCheckContext(session: Session, reader: Reader): IndexCheckContext {
  return { reader, zone: UTC, yieldPoint: new Task(session.env, session).yieldPoint() };
}

/**
 * Runs `work` on a snapshot of committed data, which is protected from garbage collection until it finishes. The tables
 * have their definitions of that time, since a schema change may rewrite index entries before this gateway has loaded it.
 * It waits for the migration of the tables. Throws 1049, 1146, 1347.
 */
async function withSnapshot<T>(
  session: Session,
  names: readonly TableName[],
  work: (host: IndexCheckContext, tables: readonly TableInfo[]) => Promise<T>,
): Promise<T> {
  const { planner, server, transaction } = session;
  if (transaction.mode.past === undefined && planner.catalog.outdated.tables.size > 0) {
    const ids = names.map((name) => storedTable(session, name).id);
    await planner.catalog.outdated.untilMigrated(ids, session.locks.patience);
  }
  const ts = transaction.mode.past?.ts ?? (await server.storage.currentTs());
  const snapshot = server.storage.snapshot(ts);
  const release = snapshot.hold();
  try {
    const atSnapshot = planner.withSchema(await planner.catalog.snapshotAt(ts));
    const tables = names.map((name) => storedTable(session, name, atSnapshot));
    return await work(createIndexCheckContext(session, snapshot), tables);
  } finally {
    release();
  }
}

/* ------------------------------------------------------------------ CHECK TABLE */

/**
 * Generated columns count as stored, because their values may depend on the writer's settings. Only those whose functions
 * have changed between versions are computed again.
 */
function checkIndexesOf(session: Session, host: IndexCheckContext, table: TableInfo): Promise<TableCheck> {
  if (table.oldFormat !== undefined) throw sqlErrors.tableDefChanged();
  const revised = table.columns.filter(
    (column) => usesRevisedFunction(column) && !dependsOnTimeZone(table, column.generated?.text ?? ''),
  );
  if (revised.length === 0) return checkIndexes(host, table);
  const { generated } = tableRules(table, rowBinder(session.planner.environmentOf(session.plans.request([]))));
  const rules = generated.filter(({ offset }) => revised.some((column) => column.offset === offset));
  const { evaluation } = new StatementRun(session, [], 'insert', true, 0);
  const quiet = deriveEvaluation(evaluation, { hear: () => undefined });
  const recompute = (values: Datum[]): void => {
    for (const { offset, value } of rules) values[offset] = value(values, quiet, 1);
  };
  return checkIndexes({ ...host, recompute }, table);
}

/** Checks one table and returns its result messages. Errors that abort the statement are thrown. */
export async function checkTable(session: Session, name: TableName): Promise<readonly MaintenanceMessage[]> {
  let check: TableCheck;
  try {
    check = await withSnapshot(session, [name], (host, [table]) => checkIndexesOf(session, host, table as TableInfo));
  } catch (error) {
    if (error instanceof SqlError && TABLE_ERRORS.has(error.errno)) return [['Error', error.message], OPERATION_FAILED];
    if (error instanceof SqlError || !(error instanceof RangeError || error instanceof TypeError)) throw error;
    return [
      ['Error', `A row cannot be read: ${error.message}`],
      ['error', 'Corrupt'],
    ];
  }
  const faulty = check.indexes.filter(({ faults }) => faults.length > 0);
  if (faulty.length === 0) return checkRepairs(session, name);
  return [
    ...faulty.map((index): MaintenanceMessage => ['Warning', indexInconsistencyMessage(check, index)]),
    ['error', 'Corrupt'],
  ];
}

async function checkRepairs(session: Session, name: TableName): Promise<readonly MaintenanceMessage[]> {
  const table = storedTable(session, name);
  const database = name.schema?.name ?? session.state.database ?? '';
  const { messages, hasDuplicates } = await duplicateWarnings(session, database, table);
  const outcome: MaintenanceMessage = hasDuplicates
    ? ['error', 'Change or delete the duplicates before the rebuild']
    : ['status', 'OK'];
  return [...repairWarnings(table), ...messages, outcome];
}

/** Describes an inconsistent index. A wrong entry count uses InnoDB's wording. */
function indexInconsistencyMessage({ rows }: TableCheck, { index, entries, faults }: IndexCheck): string {
  if (entries !== rows) return `Index '${index}' contains ${entries} entries, should be ${rows}.`;
  const shown = faults.map(({ kind, handle }) => `${kind === 'missing' ? 'none' : 'a wrong one'} for row ${handle}`);
  return `Index '${index}' has wrong entries: ${shown.join(', ')}.`;
}

/** ADMIN CHECK TABLE. It returns no rows on success, and throws error 8223 for the first inconsistency. */
export function adminCheck(session: Session, names: readonly TableName[]): Promise<void> {
  return withSnapshot(session, names, async (host, tables) => {
    for (const table of tables) {
      const { indexes } = await checkIndexesOf(session, host, table);
      for (const { index, faults } of indexes) {
        const [fault] = faults;
        if (fault !== undefined) throw sqlErrors.dataInconsistent(table.name, index, fault);
      }
    }
  });
}

/* ------------------------------------------------------------------ checksums */

const TABLE_DEF_CHANGED = 1412;
const CHECKSUM_COLUMNS = [textColumn('Table', 128), resultColumn('Checksum', fieldTypes.bigint())];

/**
 * CHECKSUM TABLE. It computes the same values as MySQL, on the current transaction's view. A table that is missing, or
 * was rebuilt after the view was opened, gives NULL and a warning.
 */
export async function checksumTables(
  session: Session,
  names: readonly TableName[],
  options: readonly string[],
): Promise<CommandResult> {
  const rows: Datum[][] = [];
  for (const name of names) rows.push([qualifiedName(session, name), await checksumOf(session, name, options)]);
  return { columns: CHECKSUM_COLUMNS, rows };
}

/** QUICK asks for a stored checksum. As in InnoDB, there is none, so the result is NULL. */
async function checksumOf(session: Session, name: TableName, options: readonly string[]): Promise<number | null> {
  const { planner, transaction } = session;
  for (let replans = 0; replans <= MAX_REPLANS; replans++) {
    try {
      const behind = transaction.olderSnapshot;
      const table = storedTable(session, name, behind && planner.withSchema(planner.schemaBehind(behind)));
      return options.includes('quick') ? null : await checksumRows(session, table);
    } catch (error) {
      if (error instanceof SchemaChangedError) continue;
      if (!(error instanceof SqlError && (TABLE_ERRORS.has(error.errno) || error.errno === TABLE_DEF_CHANGED)))
        throw error;
      session.state.warn({ level: 'Error', errno: error.errno, message: error.message });
      return null;
    }
  }
  throw sqlErrors.informationSchemaChanged();
}

/** Throws SchemaChangedError if the schema changes before the snapshot is taken. */
async function checksumRows(session: Session, table: TableInfo): Promise<number> {
  const { transaction } = session;
  transaction.startStatement({ readTables: [table.id] });
  const checksum = new RecordChecksum(table);
  try {
    await forEachRow(createIndexCheckContext(session, await transaction.consistentReader()), table, (_handle, row) =>
      checksum.add(row),
    );
  } finally {
    await transaction.finishStatement();
  }
  return checksum.value;
}

const ADMIN_CHECKSUM_COLUMNS = [
  textColumn('Db_name', 64),
  textColumn('Table_name', 64),
  resultColumn('Checksum_crc64_xor', fieldTypes.bigint({ unsigned: true })),
  resultColumn('Total_kvs', fieldTypes.bigint({ unsigned: true })),
  resultColumn('Total_bytes', fieldTypes.bigint({ unsigned: true })),
];

/** ADMIN CHECKSUM TABLE, which checksums the stored keys and values of rows and indexes. */
export function adminChecksum(session: Session, names: readonly TableName[]): Promise<CommandResult> {
  return withSnapshot(session, names, async (host, tables) => {
    const rows: Datum[][] = [];
    for (const [i, table] of tables.entries()) {
      let checksum = 0n;
      let pairs = 0;
      let bytes = 0;
      const add = (key: Key, value: Uint8Array): void => {
        checksum ^= crc64(keyToBytes(key), value);
        pairs++;
        bytes += key.length + value.length;
      };
      for (const range of tableRanges(table)) await forEachKvPair(host, range, add);
      rows.push([names[i]?.schema?.name ?? session.state.database, table.name, checksum, pairs, bytes]);
    }
    return { columns: ADMIN_CHECKSUM_COLUMNS, rows };
  });
}

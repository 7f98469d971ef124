/**
 * A new VECTOR column returns the form, text or packed floats, of the first value that is written to it. That format is
 * stored in the table's definition just before the write commits, so no session can read the value in the other form. This
 * schema change affects no row, and therefore waits for no transaction.
 */

import type { ValueOrPromise } from '../../../base/index.ts';
import {
  notePackedFloats,
  type TableInfo,
  type VectorFormat,
  type VectorInfo,
  withVectorFormat,
} from '../../../engine/index.ts';
import { quoteQualified } from '../../../parser/index.ts';
import { isTemporaryTable } from '../../metadata/temporary-ids.ts';
import type { Catalog } from '../../schema/catalog/catalog.ts';
import { JobRecorder } from '../../schema/catalog/job-recorder.ts';
import type { WrittenTable } from '../../schema/table/row-changer.ts';
import type { StatementContext } from '../../statement/statement-context.ts';
import { lockWaitOf } from '../executor/table-guard.ts';
import { extensionStatements, vectorFormatAction, vectorFormatText } from './compatibility/logged-extensions.ts';
import { ddlSessionSettings } from './statement-job.ts';

export function hasUndecidedFormat({ table }: WrittenTable): boolean {
  return table.columns.some(({ type }) => type.vector?.format === 'undecided');
}

/**
 * Runs a write that holds the metadata locks of `targets`, and then stores the formats that its values have decided. In a
 * transaction, it leaves that to the commit.
 */
export async function writeAndStoreVectorFormats<T>(
  statement: StatementContext,
  targets: readonly WrittenTable[],
  catalogOf: (table: TableInfo) => Catalog,
  write: () => ValueOrPromise<T>,
): Promise<T> {
  const { result, formats } = await collectVectorFormats(statement, write);
  for (const target of targets) {
    for (const { name, type } of target.table.columns) {
      const { vector } = type;
      const format = vector && formats.get(vector);
      if (vector === undefined || format === undefined) continue;
      const catalog = catalogOf(target.table);
      const change = (): Promise<void> => storeFormat(statement, catalog, { ...target, column: name, format });
      const store = (): Promise<void> =>
        isTemporaryTable(target.table)
          ? change()
          : catalog.locks.serverLocks.withCommitLock(lockWaitOf(statement), change);
      const choice = { database: target.database, table: target.table.name, column: name, vector, format, store };
      // During an online schema change nothing is stored, and the write itself gets the warning.
      if (target.table.job !== undefined || statement.transaction.deferVectorFormat?.(choice) !== true) await store();
    }
  }
  return result;
}

type DecidedFormats = ReadonlyMap<VectorInfo, VectorFormat>;

/** Applies the formats to the definition of a table that has not been published yet. */
export function withDecidedFormats(table: TableInfo, formats: DecidedFormats): TableInfo {
  const columns = table.columns.map((column) => {
    const format = column.type.vector && formats.get(column.type.vector);
    return format === undefined ? column : { ...column, type: withVectorFormat(column.type, format) };
  });
  return { ...table, columns };
}

/** Runs a write, and returns the formats that its values have decided without storing them. */
export async function collectVectorFormats<T>(
  statement: StatementContext,
  write: () => ValueOrPromise<T>,
): Promise<{ readonly result: T; readonly formats: DecidedFormats }> {
  const { session } = statement.evaluation;
  const outer = session.firstVectorFormats;
  const formats = new Map<VectorInfo, VectorFormat>();
  session.firstVectorFormats = formats;
  try {
    return { result: await write(), formats };
  } finally {
    session.firstVectorFormats = outer;
  }
}

interface VectorFormatDecision extends WrittenTable {
  readonly column: string;
  readonly format: VectorFormat;
}

async function storeFormat(
  statement: StatementContext,
  catalog: Catalog,
  decision: VectorFormatDecision,
): Promise<void> {
  const { database, column, format } = decision;
  const job = isTemporaryTable(decision.table) ? undefined : vectorFormatJob(statement, catalog, decision);
  const stored = await catalog.changeSchema((schema): VectorInfo['format'] => {
    const table = schema.table(database, decision.table.name);
    const old = table?.columns.find(({ name }) => name === column);
    if (table === undefined || old?.type.vector?.format !== 'undecided') return old?.type.vector?.format;
    // An online schema change owns the definition, and may be waiting for this transaction.
    if (table.job !== undefined) return 'undecided';
    const columns = table.columns.with(old.offset, { ...old, type: withVectorFormat(old.type, format) });
    schema.putTable(schema.databases().get(database)!.info, { ...table, columns });
    job?.setBinlogRewrite({
      statements: extensionStatements({ database, name: table.name }, table, vectorFormatText(column, format)),
      sqlMode: '',
    });
    return format;
  }, job);
  if (format === 'text') return;
  // Another session may have decided the format while this write ran.
  if (stored === 'text') notePackedFloats(statement.evaluation, stored);
  if (stored !== 'undecided') return;
  const message = `Column '${column}' returns text until it is written after the running ALTER TABLE has ended`;
  statement.warn({ level: 'Warning', errno: 1105, message });
}

function vectorFormatJob(
  statement: StatementContext,
  catalog: Catalog,
  { database, table, column, format }: VectorFormatDecision,
): JobRecorder {
  const { statementMicros, session } = statement.evaluation;
  const settings = ddlSessionSettings((name) => statement.variable(name).value, database, statementMicros);
  return new JobRecorder({
    type: 'modify column',
    query: `ALTER TABLE ${quoteQualified(database, table.name)} ${vectorFormatAction(column, format)}`,
    // A GTID that the client has chosen belongs to its own transaction.
    session: { ...settings, character_set_client: 'utf8mb4', gtid_next: 'AUTOMATIC' },
    createMs: catalog.clock.nowMs(),
    owner: catalog.gatewayId,
    connectionId: session.connectionId(),
  });
}

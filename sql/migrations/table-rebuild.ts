/**
 * Copies one table into the current format, as an online DDL job (`execution/ddl/online-copy.ts`).
 *
 * It is not an ALTER TABLE. The table's definition and values stay as they are, so the rules for new definitions and the
 * read-only modes do not apply, and the binlog has no event for it.
 */

import { defined } from '../../base/index.ts';
import { SqlError, sqlErrors, type TableInfo } from '../../engine/index.ts';
import { type AlterTable, parse, quoteQualified } from '../../parser/index.ts';
import type { DdlContext } from '../execution/ddl/ddl-context.ts';
import { withDdlLocks } from '../execution/ddl/ddl-locks.ts';
import { prepareOnlineCopy, shadowTable } from '../execution/ddl/online-copy.ts';
import { OnlineJob } from '../execution/ddl/online-job.ts';
import { ddlSessionSettings } from '../execution/ddl/statement-job.ts';
import { duplicateKeyIn, withKeysSuspended, withPartitionsRemoved } from '../execution/ddl/suspended-keys.ts';
import { type Catalog, TableIsChanging } from '../schema/catalog/catalog.ts';
import type { DdlJob } from '../schema/catalog/ddl-job.ts';
import { JobRecorder } from '../schema/catalog/job-recorder.ts';
import { tableBeforeJob } from '../schema/catalog/job-rollback.ts';
import { decodeTable, encodeTable } from '../schema/catalog/meta-json.ts';
import { inCurrentFormat } from '../schema/catalog/old-table-formats.ts';
import { partitionFunction } from '../schema/partition/partition-function.ts';
import type { Session } from '../session/state/session.ts';
import { StatementRun } from '../session/state/statement-run.ts';

export const MIGRATION_JOB_TYPE = 'migrate table';

const NO_PARTITION_FOR_VALUE = sqlErrors.noPartitionForGivenValue('').errno;

export interface TableRebuild {
  /** An internal session in UTC, which has no repeated hour. Killing it interrupts the copy. */
  readonly session: Session;
  readonly tableId: number;
  /** Receives the recorder of each attempt, which has the number of copied rows. */
  onAttempt(job: JobRecorder): void;
}

/**
 * Returns the new definition, or undefined if the table has been dropped or needs no copy any more. `duplicates` names the
 * keys that are known to have some. Each further one costs another attempt.
 */
export async function rebuildTable(
  rebuild: TableRebuild,
  duplicates: readonly string[],
): Promise<TableInfo | undefined> {
  const keys = [...duplicates];
  let keepsPartitions = true;
  for (;;) {
    try {
      return await withTableLocked(rebuild, (context, before) => {
        if (before.job !== undefined) throw new TableIsChanging(before.job);
        const current = withKeysSuspended(inCurrentFormat(before), keys);
        if (current === before) return undefined;
        const draft = keepsPartitions && hasAscendingBounds(current) ? current : withPartitionsRemoved(current);
        return copy(context, rebuild, before, draft);
      });
    } catch (error) {
      const key = duplicateKeyIn(error);
      if (key !== undefined && !keys.includes(key)) keys.push(key);
      else if (keepsPartitions && error instanceof SqlError && error.errno === NO_PARTITION_FOR_VALUE)
        keepsPartitions = false;
      else throw error;
    }
  }
}

/** Continues a job that this server has taken over. It leaves the job in `catalog.resumed` if it fails before that. */
export function resumeRebuild(rebuild: TableRebuild, job: DdlJob): Promise<TableInfo | undefined> {
  return withTableLocked(rebuild, (context, { databaseId, job: id }) => {
    if (id !== job.id) return undefined;
    const draft = decodeTable(databaseId, Buffer.from(defined(job.work?.draft, 'a migration stores its result')));
    context.catalog.resumed.delete(job.id);
    context.job.adoptOrphanedJob(job);
    return copy(context, rebuild, tableBeforeJob(job), draft);
  });
}

/** In another order, the bounds of RANGE partitions may not ascend any more. */
function hasAscendingBounds(table: TableInfo): boolean {
  const bounds = table.partitioning === undefined ? [] : partitionFunction(table).partitions.bounds;
  return bounds.every((bound, at) => at === 0 || bound > bounds[at - 1]!);
}

type RebuildContext = DdlContext & { readonly job: JobRecorder };

function findTable(catalog: Catalog, tableId: number): { database: string; table: TableInfo } | undefined {
  const schema = catalog.snapshot();
  const table = schema.tableById(tableId);
  const database = table && schema.databaseOf(table)?.info.name;
  return table === undefined || database === undefined ? undefined : { database, table };
}

/** Takes the locks of an ALTER TABLE. Returns undefined if the table no longer exists under its id. */
async function withTableLocked(
  { session, tableId }: TableRebuild,
  run: (context: RebuildContext, table: TableInfo) => Promise<TableInfo> | undefined,
): Promise<TableInfo | undefined> {
  const { catalog } = session.planner;
  for (let found = findTable(catalog, tableId); found !== undefined; found = findTable(catalog, tableId)) {
    const { database, table } = found;
    const name = quoteQualified(database, table.name);
    const source = Buffer.from(`ALTER TABLE ${name} FORCE`);
    const statement = new StatementRun(session, [], 'other', false, 0);
    const done = await withDdlLocks(parse(source) as AlterTable, catalog, statement, async (held) => {
      const locked = (await catalog.reload()).table(database, table.name);
      if (locked?.id !== tableId) return undefined;
      const environment = session.planner.environmentOf(session.plans.request([]));
      const job = newRecorder(catalog, statement, name);
      const { features } = catalog;
      return { result: await run({ ...held, catalog, features, statement, environment, source, job }, locked) };
    });
    if (done !== undefined) return done.result;
  }
  return undefined;
}

function newRecorder(catalog: Catalog, statement: StatementRun, name: string): JobRecorder {
  const nowMs = catalog.clock.nowMs();
  const job = new JobRecorder({
    type: MIGRATION_JOB_TYPE,
    // This is no SQL, so a gateway of 0.19.0 that takes the job over rolls it back instead of running it differently.
    query: `MIGRATE TABLE ${name}`,
    // With sql_log_bin off, the binlog backup would report a gap.
    session: { ...ddlSessionSettings((each) => statement.variable(each).value, null, nowMs * 1000), sql_log_bin: 1 },
    createMs: nowMs,
    owner: catalog.gatewayId,
    connectionId: statement.session.connectionId(),
  });
  job.setBinlogRewrite({ statements: [] });
  return job;
}

async function copy(
  context: RebuildContext,
  { onAttempt }: TableRebuild,
  before: TableInfo,
  draft: TableInfo,
): Promise<TableInfo> {
  const { catalog, job } = context;
  const { info: database } = defined(catalog.snapshot().databaseOf(before), 'a locked table has a database');
  onAttempt(job);
  const change = await prepareOnlineCopy(context, {
    before,
    draft: encodeTable(draft).toString(),
    shadow: (nextId) => shadowTable(before, draft, nextId),
    mapping: () => (row) => [...row],
    replace: (schema, current, after) => {
      schema.putTable(defined(schema.snapshot.databaseOf(current), 'a locked table has a database').info, after);
    },
  });
  await new OnlineJob(context, database.name, before, change).run();
  return draft;
}

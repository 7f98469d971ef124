/** The rows of mysql.tidb_ttl_table_status and mysql.tidb_ttl_job_history, with TiDB's columns. */

import { type Datum, parseDateTime, stableTableId } from '../../engine/index.ts';
import { readTtlHistory, readTtlStatuses, type TtlJob } from '../background/ttl-records.ts';
import { readTtlPauses } from '../background/ttl-scheduler.ts';
import { ttlOf, whyInactive } from '../schema/catalog/table-ttl.ts';
import { type RowProviders, timeOf, type VirtualContext, type VirtualRow } from './virtual-rows.ts';

function expiryCutoffOf({ cutoff }: TtlJob): Datum {
  return parseDateTime(cutoff, { zeroDate: true, zeroInDate: true, invalidDates: true })?.value ?? null;
}

function summaryOf({ scannedRows, expiredRows, deletedRows, errorRows, errno }: TtlJob): string {
  return JSON.stringify({
    scanned_rows: scannedRows,
    total_rows: expiredRows,
    success_rows: deletedRows,
    error_rows: errorRows,
    last_errno: errno,
  });
}

function lastJobColumns(job: TtlJob, context: VirtualContext): VirtualRow {
  return {
    last_job_id: job.id,
    last_job_start_time: timeOf(job.startMs, context),
    last_job_finish_time: timeOf(job.updateMs, context),
    last_job_ttl_expire: expiryCutoffOf(job),
    last_job_summary: summaryOf(job),
  };
}

function currentJobColumns(job: TtlJob, context: VirtualContext): VirtualRow {
  return {
    current_job_id: job.id,
    current_job_owner_id: job.owner,
    current_job_owner_addr: job.ownerAddress,
    current_job_owner_hb_time: timeOf(job.updateMs, context),
    current_job_start_time: timeOf(job.startMs, context),
    current_job_ttl_expire: expiryCutoffOf(job),
    current_job_state: summaryOf(job),
    current_job_status: job.status,
    current_job_status_update_time: timeOf(job.updateMs, context),
  };
}

/** Has a row for every table with a TTL, even before its first job. */
async function tableStatus(context: VirtualContext): Promise<VirtualRow[]> {
  const { server, catalog, statement } = context;
  const statuses = await readTtlStatuses(server.storage.snapshot(await server.storage.currentTs()));
  const byIdentity = new Map(statuses.map((status) => [status.identity, status]));
  const whyPaused = await readTtlPauses(server, catalog);
  return [...catalog.databases.values()].flatMap(({ info: database, tables }) =>
    [...tables.values()].flatMap((table) => {
      const ttl = ttlOf(table);
      if (ttl === undefined || !statement.access.seesTable(database.name, table.name)) return [];
      const { last, current } = byIdentity.get(stableTableId(table)) ?? {};
      return {
        table_id: table.id,
        parent_table_id: table.id,
        ...(last && lastJobColumns(last, context)),
        ...(current && currentJobColumns(current, context)),
        table_schema: database.name,
        table_name: table.name,
        paused_reason: whyInactive(ttl) ?? whyPaused(database.name, table.name) ?? null,
      };
    }),
  );
}

async function jobHistory(context: VirtualContext): Promise<VirtualRow[]> {
  const { storage } = context.server;
  const reader = storage.snapshot(await storage.currentTs());
  const running = (await readTtlStatuses(reader)).flatMap(({ current }) => current ?? []);
  return [...(await readTtlHistory(reader)), ...running]
    .filter(({ database, table }) => context.statement.access.seesTable(database, table))
    .map((job) => ({
      job_id: job.id,
      table_id: job.tableId,
      parent_table_id: job.tableId,
      table_schema: job.database,
      table_name: job.table,
      create_time: timeOf(job.startMs, context),
      finish_time: job.status === 'running' ? null : timeOf(job.updateMs, context),
      ttl_expire: expiryCutoffOf(job),
      summary_text: summaryOf(job),
      expired_rows: job.expiredRows,
      deleted_rows: job.deletedRows,
      error_delete_rows: job.errorRows,
      status: job.status,
    }));
}

export const ttlTables: RowProviders = { tidb_ttl_table_status: tableStatus, tidb_ttl_job_history: jobHistory };

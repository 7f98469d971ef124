/**
 * Tables that are filled before they enter the schema, by an import, CREATE TABLE … SELECT or a bulk load. Each has a
 * record with the lease of the server that fills it, until the schema change that publishes the table deletes the record.
 * If the statement fails or its server dies, whichever server acquires the lease deletes the rows. The new epoch keeps the
 * table from being published after that.
 */

import { type Key, keyOf, prefixRange, reportIfBug, type TableId } from '../../../base/index.ts';
import { type TableInfo, tableRange } from '../../../engine/index.ts';
import type { Storage, Transaction } from '../../../tikv-lite/index.ts';
import type { IdAllocator } from '../../coordination/ids/id-allocator.ts';
import { idAllocatorKeys } from '../../coordination/ids/stored-counter.ts';
import { isSameLease, type JobLease, type JobLeases } from '../../coordination/membership/job-lease.ts';
import { SchemaLeaseError } from '../../coordination/membership/registration.ts';
import { decodeRecord, encodeRecord, readRecord } from '../../metadata/json-records.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import { scanLatest } from '../../metadata/range-scans.ts';
import { destroyImmediately, recordDiscarded } from './discarded-ranges.ts';
import type { TableStatistics } from './table-statistics.ts';

const PREFIX = 'mshoal:hidden-table:';

type TableKey = Pick<TableInfo, 'id' | 'databaseId'>;

interface HiddenTableRecord extends TableKey, JobLease {}

interface CatalogServices {
  readonly storage: Storage;
  readonly leases: JobLeases;
  readonly statistics: TableStatistics;
  readonly ids: Pick<IdAllocator, 'forgetTable'>;
}

function recordKey(id: TableId): Key {
  return keyOf(`${PREFIX}${id}`);
}

export class HiddenTables {
  readonly #catalogServices: CatalogServices;
  /** The tables that statements of this server are filling. */
  readonly #tablesBeingFilled = new Set<TableId>();

  constructor(home: CatalogServices) {
    this.#catalogServices = home;
  }

  /**
   * Runs `fill`, which writes the rows of an unpartitioned table with a newly reserved id. It must call `publish` in the
   * schema change that adds the table. Unless that change commits, the rows are deleted.
   */
  async fill<T>(
    table: TableKey,
    fill: (publish: (transaction: Transaction) => Promise<void>) => Promise<T>,
  ): Promise<T> {
    const { id } = table;
    let mayBePublished = false;
    this.#tablesBeingFilled.add(id);
    try {
      const lease = await inTransaction(this.#catalogServices.storage, (transaction) =>
        this.#acquireLease(transaction, table, undefined),
      );
      return await fill(async (transaction) => {
        if (lease === undefined || !isSameLease(await readRecord<HiddenTableRecord>(transaction, recordKey(id)), lease))
          throw new SchemaLeaseError('schema-changed', 'another gateway has discarded the rows of the new table');
        transaction.delete(recordKey(id));
        mayBePublished = true;
      });
    } finally {
      this.#tablesBeingFilled.delete(id);
      // If this fails, a later `collect` does it.
      await (mayBePublished ? this.#reclaimAbandonedTable(id) : this.#delete(table)).catch(reportIfBug);
    }
  }

  /** Deletes the rows of the tables that no running statement is filling. */
  async collect(): Promise<void> {
    for (const { value } of await scanLatest(this.#catalogServices.storage, prefixRange(keyOf(PREFIX)))) {
      const { id } = decodeRecord<HiddenTableRecord>(value);
      if (!this.#tablesBeingFilled.has(id)) await this.#reclaimAbandonedTable(id);
    }
  }

  async #acquireLease(
    transaction: Transaction,
    { id, databaseId }: TableKey,
    found: JobLease | undefined,
  ): Promise<HiddenTableRecord | undefined> {
    const lease = await this.#catalogServices.leases.acquire(transaction, found);
    const record = lease && { id, databaseId, ...lease };
    if (record !== undefined) transaction.put(recordKey(id), encodeRecord(record));
    return record;
  }

  /** Does nothing if the table was published. Writing the record also settles a commit whose outcome is unknown. */
  async #reclaimAbandonedTable(id: TableId): Promise<void> {
    const record = await inTransaction(this.#catalogServices.storage, async (transaction) => {
      const found = await readRecord<HiddenTableRecord>(transaction, recordKey(id));
      return found && this.#acquireLease(transaction, found, found);
    });
    if (record !== undefined) await this.#delete(record);
  }

  async #delete({ id, databaseId }: TableKey): Promise<void> {
    const { storage, ids, statistics } = this.#catalogServices;
    statistics.forget(id);
    const counters = idAllocatorKeys({ id, databaseId });
    ids.forgetTable({ id, databaseId });
    const isDestroyed = await destroyImmediately(storage, [tableRange(id)]);
    await inTransaction(storage, (transaction) => {
      for (const key of [...counters, recordKey(id)]) transaction.delete(key);
      // Tables and discarded ranges take their ids from one sequence, so the table's id is free for the record.
      if (!isDestroyed) recordDiscarded(transaction, id, tableRange(id));
    });
  }
}

/**
 * Writes the result of a query to a new table that no other session can see, as LOAD DATA does with a file. The rows are
 * ingested in batches without locks, and the non-unique indexes are built afterwards, so the table may have any size.
 */

import type { ValueOrPromise } from '../../../base/index.ts';
import type { TableInfo } from '../../../engine/index.ts';
import type { Storage, Transaction } from '../../../tikv-lite/index.ts';
import { MaxKeyTracker } from '../../schema/table/ascending-keys.ts';
import { BatchPipeline } from '../../schema/table/batch-pipeline.ts';
import { StatementLocks } from '../../schema/table/statement-locks.ts';
import { tableCodec } from '../../schema/table/table-codec.ts';
import { WriteSession } from '../../schema/table/write-session.ts';
import { inTransaction } from '../../statement/in-transaction.ts';
import type { StatementContext } from '../../statement/statement-context.ts';
import type { InsertBatches } from '../dml/insert.ts';
import type { WrittenRows } from '../dml/written-rows.ts';
import { deferIndexes } from './deferred-indexes.ts';
import { loadIndexes } from './index-load.ts';

/** A batch ends when its write buffer has this size, which about 1,000 narrow rows reach. */
const BATCH_BYTES = 96 << 10;

export class IngestedInsert implements InsertBatches {
  /** The definition with which the rows are inserted. */
  readonly table: TableInfo;
  readonly ascendingKeys: MaxKeyTracker | undefined;
  readonly #context: StatementContext;
  readonly #batches: BatchPipeline;
  readonly #written: WrittenRows | undefined;
  readonly #buildIndexes: () => Promise<number>;
  #openBatch: Transaction | undefined;

  constructor(
    { storage }: { readonly storage: Storage },
    context: StatementContext,
    complete: TableInfo,
    written: WrittenRows | undefined,
  ) {
    const { table, deferred } = deferIndexes(complete);
    this.table = table;
    this.ascendingKeys = tableCodec(table).hasUniqueIndex ? undefined : new MaxKeyTracker();
    this.#context = context;
    this.#batches = new BatchPipeline(storage, { writesNewKeys: true });
    this.#written = written;
    this.#buildIndexes = () => loadIndexes({ storage, evaluation: context.evaluation }, complete, deferred);
  }

  /** Runs the INSERT that writes through this object, and completes the table. */
  async run<T>(insert: () => Promise<T>): Promise<T> {
    const result = await this.#batches.run(async () => {
      try {
        const outcome = await insert();
        this.#commitBatch();
        return outcome;
      } finally {
        await this.#openBatch?.rollback();
      }
    });
    await this.#buildIndexes();
    return result;
  }

  sessionAfter(current: WriteSession): ValueOrPromise<WriteSession> {
    if (this.#openBatch !== undefined && this.#openBatch.sizeBytes < BATCH_BYTES) return current;
    this.#commitBatch();
    return this.#batches.begin().then((transaction) => {
      this.#openBatch = transaction;
      const forUpdateTs = transaction.startTs;
      const statement = inTransaction(this.#context, transaction, forUpdateTs, { changeNotes: undefined });
      const locks = new StatementLocks({ transaction, forUpdateTs, control: statement.transaction, readsMore: false });
      return new WriteSession(statement, current.evaluation, locks);
    });
  }

  #commitBatch(): void {
    if (this.#openBatch === undefined) return;
    this.#written?.add(this.#openBatch);
    this.#batches.commit(this.#openBatch);
    this.#openBatch = undefined;
  }
}

/** What the session asks of planner and catalog; `sql/executor` stands behind it. */

import type { Steps, Ts, ValueOrPromise } from '../../base/index.ts';
import type { TableInfo, TimeZone } from '../../engine/index.ts';
import type { LoadData, Statement } from '../../parser/index.ts';
import type { PlanEnvironment } from '../binder/bind-context.ts';
import type { LoadOptions } from '../binder/bind-insert.ts';
import type { Catalog } from '../catalog/catalog.ts';
import type { CatalogSnapshot } from '../catalog/catalog-snapshot.ts';
import type { LoadBatch } from '../dml/load-rows.ts';
import type { ReplaySettings } from '../dml/replay-plan.ts';
import type { PlanRequest } from '../plan-cache/plan-settings.ts';
import type { ReplayedRows } from '../statement/event-decoder.ts';
import type { Need } from '../statement/required-privileges.ts';
import type { ResultColumn } from '../statement/result.ts';
import type { ExecutablePlan, StatementContext } from '../statement/statement-context.ts';
import type { StatisticsManager } from '../statistics/statistics-manager.ts';
import type { TemporaryTables } from '../temporary/temporary-tables.ts';

export type CreateText =
  | { readonly kind: 'table'; readonly text: string }
  | {
      readonly kind: 'view';
      readonly text: string;
      readonly characterSetClient: string;
      readonly collationConnection: string;
    };

/** A transaction whose snapshot may be older than the newest schema. */
export interface OlderTransaction {
  /** The newest schema when its snapshot was taken. */
  readonly pinned: CatalogSnapshot;
  hasRead(tableId: number): boolean;
  /** Identifies it to `transactionEnded` and to its metadata locks. */
  readonly owner: object;
}

export interface StatementPlanner {
  /** That of the tables that everybody sees. */
  readonly catalog: Catalog;
  /** What is known of the data of stored tables. */
  readonly statistics: StatisticsManager;
  /** Locks that sessions keep and heed. */
  readonly locks: Pick<Catalog, 'lockKeeper' | 'metadataLocks' | 'serverLocks'>;
  /** The newest schema known here. Its version changes whenever plans made before may no longer hold. */
  schema(): CatalogSnapshot;
  /** What other servers have changed is known from now on. Answers the schema at `ts`; undefined where there are no others. */
  followSchema(ts: Ts): Promise<CatalogSnapshot> | undefined;
  /** `source` is the UTF-8 text that the statement's spans refer to. Throws SqlError. */
  plan(statement: Statement, source: Uint8Array, request: PlanRequest): ValueOrPromise<ExecutablePlan>;
  /** The same, for the schema that there is at this call. */
  planInSteps(statement: Statement, source: Uint8Array, request: PlanRequest): Steps<ExecutablePlan>;
  /** Like `plan`, with the schema as it was at `ts`; its executions must read there. */
  planAt(statement: Statement, source: Uint8Array, request: PlanRequest, ts: Ts): Promise<ExecutablePlan>;
  /** Like `plan`, for a query at the snapshot of a transaction that is older than the newest schema. Throws 1412. */
  planBehind(
    statement: Statement,
    source: Uint8Array,
    request: PlanRequest,
    transaction: OlderTransaction,
  ): ExecutablePlan;
  /** A batch of LOAD DATA. `ignore`: what the statement says, or LOCAL implies. Throws SqlError. */
  planLoad(statement: LoadData, request: PlanRequest, ignore: boolean, batch: LoadBatch): ExecutablePlan;
  /** Rows out of a binlog, as one statement. Throws 1146 and 1347. */
  planReplay(request: PlanRequest, events: readonly ReplayedRows[], settings: ReplaySettings): ExecutablePlan;
  /** For expressions that belong to no statement: those of stored programs. */
  environmentOf(request: PlanRequest): PlanEnvironment;
  /** See `requiredPrivileges`. Throws 1046. */
  needsOf(statement: Statement, database: string | null): readonly Need[];
  /**
   * All batches of a large file, which `fill` hands over, where the table is empty; answers false without calling it where
   * it is not, or has to do with others. Throws SqlError.
   */
  loadAside(
    statement: LoadData,
    request: PlanRequest,
    context: StatementContext,
    options: LoadOptions,
    fill: (insert: (batch: LoadBatch) => Promise<void>) => Promise<void>,
  ): Promise<boolean>;
  hasDatabase(name: string): boolean;
  /** A stored table. Throws 1049, 1146, and 1347 for a view. */
  storedTable(database: string, name: string): TableInfo;
  /** The same for a session with temporary tables. */
  withTemporary(tables: TemporaryTables): StatementPlanner;
  /** `joined` stands for a transaction that was begun before. */
  transactionJoined(transaction: object, joined: object): void;
  /** A transaction that statements wrote in is over: it keeps no table from changing its schema any more. */
  transactionEnded(transaction: object): void;
  /** A view tells the database of its names where that is not the current one. Throws 1146. */
  showCreateTable(
    database: string,
    table: string,
    currentDatabase: string | null,
    zone: TimeZone,
  ): ValueOrPromise<CreateText>;
  /** Throws 1049. */
  showCreateDatabase(database: string, ifNotExists: boolean): string;
  /** Columns of a stored or virtual table, for COM_FIELD_LIST. Throws 1146. */
  fieldList(database: string | null, table: string): readonly ResultColumn[];
}

/** The session's interface to the planner and the catalog. `sql/compiler` implements it. */

import type { Steps, Ts, ValueOrPromise } from '../../../base/index.ts';
import type { TableInfo, TimeZone } from '../../../engine/index.ts';
import type { CreateTable, LoadData, Statement } from '../../../parser/index.ts';
import type { LoadBatch } from '../../execution/dml/load-rows.ts';
import type { ReplaySettings } from '../../execution/dml/replay-plan.ts';
import type { PlanEnvironment } from '../../planning/binder/bind-context.ts';
import type { LoadOptions } from '../../planning/binder/bind-insert.ts';
import type { Catalog } from '../../schema/catalog/catalog.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import type { StatisticsManager } from '../../schema/statistics/statistics-manager.ts';
import type { TemporaryTables } from '../../schema/temporary/temporary-tables.ts';
import type { ReplayedRows } from '../../statement/event-decoder.ts';
import type { PrivilegeRequirement } from '../../statement/required-privileges.ts';
import type { ResultColumn } from '../../statement/result.ts';
import type { ExecutablePlan, StatementContext } from '../../statement/statement-context.ts';
import type { PlanRequest } from '../plan-cache/plan-settings.ts';

export type ShowCreateResult =
  | { readonly kind: 'table'; readonly text: string }
  | {
      readonly kind: 'view';
      readonly text: string;
      readonly characterSetClient: string;
      readonly collationConnection: string;
    };

/** A transaction whose snapshot may be older than the newest schema. */
export interface OlderSnapshotTransaction {
  /** The newest schema when its snapshot was taken. */
  readonly pinned: CatalogSnapshot;
  hasRead(tableId: number): boolean;
  /** The unique indexes in which its view has duplicates, by table id. */
  readonly duplicates: ReadonlyMap<number, ReadonlySet<number>> | undefined;
  /** Identifies the transaction to its metadata locks. */
  readonly owner: object;
}

export interface StatementPlanner {
  /** The shared catalog, without temporary tables. */
  readonly catalog: Catalog;
  /** The statistics of stored tables. */
  readonly statistics: StatisticsManager;
  /** Returns the latest schema known to this server. Its version changes whenever earlier plans may be invalid. */
  schema(): CatalogSnapshot;
  /**
   * Loads other servers' schema changes, and returns the schema at `ts`. Returns undefined if there are no other
   * servers.
   */
  reloadSchemaAt(ts: Ts): Promise<CatalogSnapshot> | undefined;
  /** Uses the schema at the time of the first step. `source` is the UTF-8 text that the statement's spans refer to. Throws SqlError. */
  plan(statement: Statement, source: Uint8Array, request: PlanRequest): Steps<ExecutablePlan>;
  /** Like `plan`, with the schema of an earlier timestamp. The plan must be executed at that timestamp. */
  planAt(
    statement: Statement,
    source: Uint8Array,
    request: PlanRequest,
    schema: CatalogSnapshot,
  ): Steps<ExecutablePlan>;
  /** Like `plan`, for a query at the snapshot of a transaction that is older than the newest schema. Throws 1412. */
  planBehind(
    statement: Statement,
    source: Uint8Array,
    request: PlanRequest,
    transaction: OlderSnapshotTransaction,
  ): Steps<ExecutablePlan>;
  /** Returns the stored tables as the consistent reads of `transaction` see them. */
  schemaBehind(transaction: OlderSnapshotTransaction): CatalogSnapshot;
  /** Plans one batch of LOAD DATA. `ignore` is set by IGNORE or implied by LOCAL. Throws SqlError. */
  planLoad(statement: LoadData, request: PlanRequest, ignore: boolean, batch: LoadBatch): ExecutablePlan;
  /** Plans binlog row events as one statement. Throws errors 1146 and 1347. */
  planReplay(request: PlanRequest, events: readonly ReplayedRows[], settings: ReplaySettings): ExecutablePlan;
  /** Returns the environment for expressions outside any statement, such as those of stored programs. */
  environmentOf(request: PlanRequest): PlanEnvironment;
  /** See `requiredPrivileges`. Throws 1046. */
  requiredPrivilegesOf(statement: Statement, database: string | null): readonly PrivilegeRequirement[];
  /**
   * Loads a large file through a shadow table, with the batches that `fill` supplies. Returns false without calling
   * `fill` if the table is not empty or not eligible. Throws SqlError.
   */
  loadThroughShadowTable(
    statement: LoadData,
    request: PlanRequest,
    context: StatementContext,
    options: LoadOptions,
    fill: (insert: (batch: LoadBatch) => Promise<void>) => Promise<void>,
  ): Promise<boolean>;
  /** Runs `definition`, whose text is `source`, and publishes the table only after `load` has filled it. Throws SqlError. */
  loadIntoNewTable(
    definition: CreateTable,
    source: Uint8Array,
    request: PlanRequest,
    context: StatementContext,
    load: (table: HiddenTable) => Promise<void>,
  ): Promise<void>;
  hasDatabase(name: string): boolean;
  /** A stored table. Throws 1049, 1146, and 1347 for a view. */
  storedTable(database: string, name: string): TableInfo;
  /** Returns a planner that also sees a session's temporary tables. */
  withTemporaryTables(tables: TemporaryTables): StatementPlanner;
  /** Returns a planner for which `schema` is the latest one. It must plan only reads at a time of that schema. */
  withSchema(schema: CatalogSnapshot): StatementPlanner;
  /** A view's names are qualified with their database unless that is the current one. Throws error 1146. */
  showCreateTable(
    database: string,
    table: string,
    currentDatabase: string | null,
    zone: TimeZone,
    dialect: 'shoal' | 'cdc',
  ): ValueOrPromise<ShowCreateResult>;
  /** Throws 1049. */
  showCreateDatabase(database: string, ifNotExists: boolean): string;
  /** Columns of a stored or virtual table, for COM_FIELD_LIST. Throws 1146. */
  fieldList(database: string | null, table: string): readonly ResultColumn[];
}

/** A new table that is not published yet. */
export interface HiddenTable {
  readonly info: TableInfo;
  /** Inserts the batches that `fill` supplies. */
  load(
    statement: LoadData,
    options: LoadOptions,
    fill: (insert: (batch: LoadBatch) => Promise<void>) => Promise<void>,
  ): Promise<void>;
}

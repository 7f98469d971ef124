/** The context of a DDL statement: the catalog, the session and the SQL text. */

import { type ActiveFeatures, runInSlices, type Steps, type ValueOrPromise } from '../../../base/index.ts';
import {
  type Collation,
  compileExpression,
  type Datum,
  defaultCollation,
  type Expression,
  findCollation,
  type SqlError,
  sqlErrors,
  type TableInfo,
  yieldOrInterrupt,
} from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import type { PlanEnvironment } from '../../planning/binder/bind-context.ts';
import { collationForCharset } from '../../planning/binder/column-type.ts';
import type { Catalog, SchemaEdit } from '../../schema/catalog/catalog.ts';
import type { JobRecorder } from '../../schema/catalog/job-recorder.ts';
import type { Policies } from '../../schema/catalog/policy-store.ts';
import type { CatalogDatabase } from '../../schema/catalog/versions/databases.ts';
import { splitAccountName } from '../../schema/privilege/account-store.ts';
import type { StatisticsManager } from '../../schema/statistics/statistics-manager.ts';
import { givenOrCurrentDatabase } from '../../statement/default-database.ts';
import type { StatementContext } from '../../statement/statement-context.ts';

export interface DdlContext {
  readonly catalog: Catalog;
  readonly statement: StatementContext;
  readonly environment: PlanEnvironment;
  /** The statement's text in UTF-8. AST offsets are byte offsets into it. */
  readonly source: Uint8Array;
  /** The features that every member of the cluster supports. `executeDdl` reads them once for the whole statement. */
  readonly features: ActiveFeatures;
  /** Whether a new FULLTEXT index has entries for stopwords. */
  readonly indexesStopwords?: boolean;
  /** A replicated ALTER TABLE copies the rows as its source did (`compatibility/mysql-copies.ts`). */
  readonly copiesAsMysql?: boolean;
  /** Records the statement's DDL job. Absent for temporary tables. */
  readonly job?: JobRecorder | undefined;
  /** Writes the rows of the table that CREATE TABLE defines, before the table is published. IMPORT INTO sets it. */
  readonly loadRows?: ((database: string, table: TableInfo) => Promise<void>) | undefined;
  /** The statistics of the cluster's tables. */
  readonly statistics?: StatisticsManager | undefined;
  /** The placement policies. Loaded only if the statement may name one. */
  readonly policies?: Policies | undefined;
  /** Runs `change` while the statement's tables have no writers. Absent if there can be none. */
  readonly withoutWriters?: (<T>(change: () => Promise<T>) => Promise<T>) | undefined;
  /** See `HeldDdlLocks`. Absent if the statement takes no locks. */
  readonly requireLocked?: ((snapshot: SchemaEdit['snapshot']) => void) | undefined;
}

/** Returns the default collation of a database or a table. */
export function collationOf({ collation }: { readonly collation: string }): Collation {
  return findCollation(collation) ?? defaultCollation;
}

/** Returns the default collation of a character set. Throws 1115 if it is unknown. */
export function charsetCollation({ statement }: DdlContext, charset: string): Collation {
  const collation = collationForCharset(charset);
  if (collation.charset !== 'utf8mb4') return collation;
  const chosen = findCollation(String(statement.variable('default_collation_for_utf8mb4').value));
  return chosen?.charset === 'utf8mb4' ? chosen : collation;
}

/** Runs the steps that build a definition, and lets other sessions run between them. Throws 1317. */
export function runDdlSteps<T>({ statement }: DdlContext, steps: Steps<T>): ValueOrPromise<T> {
  return runInSlices(steps, () => yieldOrInterrupt(statement.evaluation));
}

/** Runs one schema change as part of the statement's job. See `Catalog.changeSchema`. */
export function changeSchema<T>(
  { catalog, job }: Pick<DdlContext, 'catalog' | 'job'>,
  edit: (schema: SchemaEdit) => ValueOrPromise<T>,
): Promise<T> {
  return catalog.changeSchema(edit, job);
}

/**
 * Like `changeSchema`, for the only change of a statement that looks its tables up by name. Another session may have
 * created or restored one of them since the statement took its locks.
 */
export function changeNamedTables<T>(context: DdlContext, edit: (schema: SchemaEdit) => ValueOrPromise<T>): Promise<T> {
  return changeSchema(context, (schema) => {
    context.requireLocked?.(schema.snapshot);
    return edit(schema);
  });
}

/** A table's definitions before and after an ALTER TABLE. */
export interface TableChange {
  readonly database: string;
  readonly before: TableInfo;
  readonly after: TableInfo;
}

export interface QualifiedName {
  readonly database: string;
  readonly name: string;
}

/** Qualifies a table name with the current database. Throws 1046 if there is none. */
export function qualify(context: DdlContext, table: ast.TableName): QualifiedName {
  const database = givenOrCurrentDatabase(table.schema, context.statement.currentDatabase());
  return { database, name: table.name.name };
}

/** Throws 3989 for a read-only database. As in MySQL, replication may change it. */
export function checkNotReadOnly(snapshot: SchemaEdit['snapshot'], { statement }: DdlContext, database: string): void {
  if (snapshot.isReadOnly(database) && statement.replicatedStep === undefined) throw sqlErrors.schemaReadOnly(database);
}

/** Like `storedDatabase`, and also throws 3989. */
export function writableDatabase(
  schema: Pick<SchemaEdit, 'snapshot'>,
  context: DdlContext,
  name: string,
): CatalogDatabase {
  checkNotReadOnly(schema.snapshot, context, name);
  return storedDatabase(schema, context, name);
}

/** Returns the database to change. Throws 1049 if it does not exist, and 1044 for a virtual schema. */
export function storedDatabase(
  schema: Pick<SchemaEdit, 'snapshot'>,
  context: DdlContext,
  name: string,
): CatalogDatabase {
  const found = schema.snapshot.database(name);
  if (found !== undefined) return found;
  if (schema.snapshot.hasDatabase(name))
    throw sqlErrors.dbAccessDenied(...splitAccountName(context.statement.evaluation.session.currentUser()), name);
  throw sqlErrors.badDb(name);
}

export function evaluateConstant(context: DdlContext, expression: Expression): Datum {
  return compileExpression(expression).evaluateRow([], context.statement.evaluation);
}

export function nowSeconds(context: DdlContext): number {
  return Math.floor(context.statement.evaluation.statementMicros / 1_000_000);
}

/** Reports an error as a warning or a note, and lets the statement continue. */
export function reportAsWarning(
  statement: StatementContext,
  { errno, message }: SqlError,
  level: 'Warning' | 'Note' = 'Warning',
): void {
  statement.warn({ level, errno, message });
}

/** Throws `error`. With IF EXISTS or IF NOT EXISTS, it is only a note. */
export function throwOrAddNote(isTolerated: boolean, { statement }: DdlContext, error: SqlError): void {
  if (!isTolerated) throw error;
  reportAsWarning(statement, error, 'Note');
}

/** Checks a privilege on a table, or on its database if no table is named. */
export function requirePrivilege({ statement }: DdlContext, privilege: string, database: string, table?: string): void {
  const need = { database, privileges: [privilege] };
  statement.access.check([table === undefined ? { kind: 'database', ...need } : { kind: 'table', ...need, table }]);
}

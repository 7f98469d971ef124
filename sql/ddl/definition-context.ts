/** What a definition statement works with: the catalog, the session, and the text it was parsed from. */

import type { ValueOrPromise } from '../../base/index.ts';
import {
  type Collation,
  compileExpression,
  type Datum,
  type Expression,
  findCollation,
  sqlErrors,
  storedCollation,
} from '../../engine/index.ts';
import type * as ast from '../../parser/index.ts';
import type { PlanEnvironment } from '../binder/bind-context.ts';
import { collationForCharset } from '../binder/column-type.ts';
import type { Catalog, SchemaEdit } from '../catalog/catalog.ts';
import type { CatalogDatabase } from '../catalog/catalog-snapshot.ts';
import type { JobNote } from '../catalog/job-recorder.ts';
import type { Policies } from '../catalog/policy-store.ts';
import type { StatementContext } from '../statement/statement-context.ts';

export interface DefinitionContext {
  readonly catalog: Catalog;
  readonly statement: StatementContext;
  readonly environment: PlanEnvironment;
  /** The statement's text, UTF-8; the AST's offsets count its bytes. */
  readonly source: Uint8Array;
  /** Whether new columns sort as their language: every server of the cluster then writes their keys alike. */
  readonly byLanguage?: boolean | undefined;
  /** False while a gateway of the cluster would not keep multi-valued indexes. */
  readonly knowsArrays?: boolean;
  /** The record of the statement; temporary tables leave none. */
  readonly job?: JobNote | undefined;
  /** Placement policies, where the statement may name some. */
  readonly policies?: Policies | undefined;
  /** Runs `change` while nobody writes the statement's tables. Absent: nobody does. */
  readonly withoutWriters?: (<T>(change: () => Promise<T>) => Promise<T>) | undefined;
}

/** The collation as a new column has it. */
export function columnCollation({ byLanguage }: DefinitionContext, collation: Collation): Collation {
  return byLanguage === true ? collation : storedCollation(collation);
}

/** The collation that a character set has where none is named. Throws 1115. */
export function charsetCollation({ statement }: DefinitionContext, charset: string): Collation {
  const collation = collationForCharset(charset);
  if (collation.charset !== 'utf8mb4') return collation;
  const chosen = findCollation(String(statement.variable('default_collation_for_utf8mb4').value));
  return chosen?.charset === 'utf8mb4' ? chosen : collation;
}

/** One change of the schema, as part of the statement's job; see `Catalog.change`. */
export function changeSchema<T>(
  { catalog, job }: Pick<DefinitionContext, 'catalog' | 'job'>,
  edit: (schema: SchemaEdit) => ValueOrPromise<T>,
): Promise<T> {
  return catalog.change(edit, job);
}

export interface QualifiedName {
  readonly database: string;
  readonly name: string;
}

/** Throws 1046 without a database. */
export function qualify(context: DefinitionContext, table: ast.TableName): QualifiedName {
  const database = table.schema?.name ?? context.statement.currentDatabase();
  if (database === null || database === undefined) throw sqlErrors.noDb();
  return { database, name: table.name.name };
}

/** The database that a change touches; 1049 when there is none, 1044 for the computed ones. */
export function databaseFor(
  schema: Pick<SchemaEdit, 'snapshot'>,
  context: DefinitionContext,
  name: string,
): CatalogDatabase {
  const found = schema.snapshot.database(name);
  if (found !== undefined) return found;
  if (schema.snapshot.hasDatabase(name)) throw sqlErrors.dbAccessDenied(...account(context), name);
  throw sqlErrors.badDb(name);
}

function account(context: DefinitionContext): [string, string] {
  const [user = '', host = ''] = context.statement.evaluation.session.currentUser().split('@');
  return [user, host];
}

export function evaluateConstant(context: DefinitionContext, expression: Expression): Datum {
  return compileExpression(expression).evaluateRow([], context.statement.evaluation);
}

export function nowSeconds(context: DefinitionContext): number {
  return Math.floor(context.statement.evaluation.statementMicros / 1_000_000);
}

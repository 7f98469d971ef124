/**
 * Builds the metadata of a foreign key from its definition, and the implicit index that it needs in the child table.
 */

import { type ForeignKeyInfo, type ReferentialAction, sqlErrors, type TableInfo } from '../../../engine/index.ts';
import type * as ddl from '../../../parser/index.ts';
import type { ConstraintNames } from './constraint-names.ts';
import type { IndexRequest } from './index-definition.ts';

/** A foreign key as declared by a column or a table constraint. */
export interface ForeignKeyRequest {
  readonly name: string | undefined;
  readonly indexName: string | undefined;
  readonly columns: readonly string[];
  readonly reference: ddl.ForeignKeyReference;
}

export function buildForeignKey(
  { name, columns, reference }: ForeignKeyRequest,
  database: string,
  names: ConstraintNames,
): ForeignKeyInfo {
  const { table, columns: referenced } = reference;
  if (referenced.length > 0 && referenced.length !== columns.length) {
    throw sqlErrors.wrongFkDef(name ?? 'foreign key without name', "Key reference and table reference don't match");
  }
  return {
    name: name ?? names.next(),
    columns,
    referencedDatabase: table.schema?.name ?? database,
    referencedTable: table.name.name,
    referencedColumns: referenced.map((column) => column.name),
    onDelete: (reference.onDelete ?? 'no action').toUpperCase() as ReferentialAction,
    onUpdate: (reference.onUpdate ?? 'no action').toUpperCase() as ReferentialAction,
  };
}

/** REFERENCES without columns means the primary key of the parent. */
export function withReferencedColumns(key: ForeignKeyInfo, parent: TableInfo | undefined): ForeignKeyInfo {
  if (key.referencedColumns.length > 0) return key;
  const primary = parent?.indexes.find((index) => index.primary);
  const referencedColumns = primary?.columns.map((part) => parent?.columns[part.columnOffset]?.name ?? '') ?? [];
  if (referencedColumns.length !== key.columns.length) {
    throw sqlErrors.wrongFkDef(key.name, "Key reference and table reference don't match");
  }
  return { ...key, referencedColumns };
}

/* ------------------------------------------------------------------ the index in the child */

/** Returns the implicit index of a foreign key. It is named after the constraint, or else after its first column. */
export function implicitIndexRequest({ name, indexName, columns }: ForeignKeyRequest): IndexRequest {
  return {
    type: 'index',
    name: name ?? indexName,
    parts: columns.map(wholeColumnPart),
    options: undefined,
    implied: true,
  };
}

export function wholeColumnPart(name: string): ddl.KeyPart {
  return { kind: 'column', name: { name, quoted: true }, length: undefined, descending: false };
}

/** Removes implicit indexes that are a prefix of another index, which can serve the foreign key instead. */
export function withoutRedundantIndexes(requests: readonly IndexRequest[]): readonly IndexRequest[] {
  return requests.filter(
    (request, i) =>
      request.implied !== true || !requests.some((other, j) => supersedesImplicitIndex(other, request, j > i)),
  );
}

/** As in MySQL, only ascending parts over whole columns make the implicit index of a foreign key unnecessary. */
export function matchesImplicitPart(isPrefix: boolean, { descending }: { readonly descending: boolean }): boolean {
  return !isPrefix && !descending;
}

function supersedesImplicitIndex(other: IndexRequest, implied: IndexRequest, isLater: boolean): boolean {
  if (other === implied || other.type === 'fulltext' || other.type === 'spatial' || other.type === 'vector')
    return false;
  const isArray = (part: ddl.KeyPart): boolean =>
    part.kind === 'expression' && part.expression.kind === 'cast' && part.expression.type.array === true;
  if (other.parts.some(isArray)) return false;
  const isLonger = other.parts.length > implied.parts.length;
  if (other.implied === true && !isLonger && !(isLater && other.parts.length === implied.parts.length)) return false;
  return implied.parts.every((part, i) => {
    const own = other.parts[i];
    return (
      own?.kind === 'column' &&
      matchesImplicitPart(own.length !== undefined, own) &&
      part.kind === 'column' &&
      own.name.name.toLowerCase() === part.name.name.toLowerCase()
    );
  });
}

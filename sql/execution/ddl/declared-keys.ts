/** Collects the indexes and constraints that CREATE or ALTER TABLE declares, in its columns or apart from them. */

import type { ColumnInfo } from '../../../engine/index.ts';
import type * as ddl from '../../../parser/index.ts';
import type { BuiltColumn } from './column-definition.ts';
import { type ForeignKeyRequest, implicitIndexRequest, wholeColumnPart } from './foreign-key.ts';
import type { IndexRequest } from './index-definition.ts';

export interface CheckConstraintSpec {
  readonly definition: Extract<ddl.TableConstraint, { kind: 'check' }>;
  /** For a column constraint, its column. The check may reference no other. */
  readonly column: ColumnInfo | undefined;
  /** True if it is added by ALTER TABLE. */
  readonly isAdded?: boolean;
}

export class DeclaredKeys {
  /** They include the implicit indexes of the foreign keys. */
  readonly indexes: IndexRequest[] = [];
  readonly foreignKeys: ForeignKeyRequest[] = [];
  readonly checks: CheckConstraintSpec[] = [];

  addColumn({ column, primaryKey, unique, references, checks }: BuiltColumn): void {
    const parts = [wholeColumnPart(column.name)];
    if (primaryKey) this.indexes.push({ type: 'primary', name: undefined, parts, options: primaryKey });
    if (unique) this.indexes.push({ type: 'unique', name: undefined, parts, options: unique });
    for (const request of references) this.#addForeignKey(request);
    for (const definition of checks) this.checks.push({ definition, column });
  }

  addConstraint(constraint: ddl.TableConstraint, { isAdded }: { readonly isAdded: boolean }): void {
    const name = constraint.name?.name;
    if (constraint.kind === 'check') this.checks.push({ definition: constraint, column: undefined, isAdded });
    else if (constraint.kind === 'index') this.indexes.push({ ...constraint, name });
    else {
      const columns = constraint.columns.map((column) => column.name);
      this.#addForeignKey({ name, indexName: constraint.indexName?.name, columns, reference: constraint.references });
    }
  }

  #addForeignKey(request: ForeignKeyRequest): void {
    this.foreignKeys.push(request);
    this.indexes.push(implicitIndexRequest(request));
  }
}

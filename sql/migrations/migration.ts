/** The kinds of migration. `migrations.ts` lists the migrations themselves. */

import type { Logger } from '../../base/index.ts';
import type { Storage } from '../../tikv-lite/index.ts';
import type { TableMigrationName } from '../schema/catalog/old-table-formats.ts';

export interface RecordMigrationContext {
  readonly storage: Storage;
  /** The newest feature version that every process supports. A migration writes nothing that needs a later one. */
  readonly featureVersion: number;
  readonly logger?: Logger | undefined;
}

/** Rewrites a few metadata records in one transaction. */
export interface RecordMigration {
  readonly kind: 'records';
  readonly name: string;
  /** Returns whether it has changed anything. On current data, it reads a constant number of keys and writes none. */
  run(context: RecordMigrationContext): Promise<boolean>;
}

/**
 * Copies each table whose stored definition has its old format (`schema/catalog/old-table-formats.ts`). One copy does all
 * the migrations that a table needs.
 */
export interface TableMigration {
  readonly kind: 'tables';
  readonly name: TableMigrationName;
}

export type Migration = RecordMigration | TableMigration;

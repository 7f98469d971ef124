/** The kinds of migration. `migrations.ts` lists the migrations themselves. */

import type { Logger } from '../../base/index.ts';
import type { Storage } from '../../tikv-lite/index.ts';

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

export type Migration = RecordMigration;

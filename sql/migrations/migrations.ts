/**
 * The ordered list of migrations, after the format major versions of Pebble. Each converts what an earlier release has
 * stored to the current format, so that the rest of the code knows only that one.
 *
 * Unlike Pebble, Shoal stores no number of the last migration, because RESTORE and FLASHBACK bring old data into a current
 * store. Each migration recognizes its input by the format that is stored with it, and commits its result together with
 * the new format. It may therefore be killed at any point, and run again or by several processes at once.
 *
 * To add a migration, append it, and test it with files that the earlier release has written.
 */

import { adoptNewestFormat } from './binlog-format.ts';
import type { Migration, RecordMigrationContext } from './migration.ts';

export const MIGRATIONS: readonly Migration[] = [{ kind: 'records', name: 'binlog-format', run: adoptNewestFormat }];

/** Runs the migrations of metadata records in order. Rejects with TransactionError. */
export async function migrateRecords(context: RecordMigrationContext): Promise<void> {
  for (const migration of MIGRATIONS)
    if (migration.kind === 'records' && (await migration.run(context)))
      context.logger?.info({ migration: migration.name }, 'migrated data of an earlier release');
}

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

import type { TableInfo } from '../../engine/index.ts';
import { adoptNewestFormat } from './binlog-format.ts';
import type { Migration, RecordMigrationContext } from './migration.ts';

export const MIGRATIONS: readonly Migration[] = [
  // The first FULLTEXT indexes had no entries, and were searched by a table scan.
  { kind: 'tables', name: 'fulltext-entries' },
  // Up to 0.3.0, SPATIAL indexes had no entries either.
  { kind: 'tables', name: 'spatial-entries' },
  // Language-specific collations sorted in their root order: gbk and gb18030 before 0.15.0, Japanese and Chinese before 0.19.0.
  { kind: 'tables', name: 'language-orders' },
  // Before 0.15.0, RANGE COLUMNS compared PAD SPACE strings with its bounds without padding them.
  { kind: 'tables', name: 'padded-partition-bounds' },
  // Before 0.19.0, equal strings could have different keys and KEY partitions (key format 1).
  { kind: 'tables', name: 'string-keys' },
  // Before 0.19.0, an index on JSON_VALUE ignored case.
  { kind: 'tables', name: 'json-value-keys' },
  { kind: 'records', name: 'binlog-format', run: adoptNewestFormat },
];

/** Returns the names of the migrations that the table needs, in order. */
export function migrationsOf({ oldFormat }: TableInfo): readonly string[] {
  return MIGRATIONS.map(({ name }) => name).filter((name) => oldFormat?.migrations.includes(name));
}

/** Runs the migrations of metadata records in order. Rejects with TransactionError. */
export async function migrateRecords(context: RecordMigrationContext): Promise<void> {
  for (const migration of MIGRATIONS)
    if (migration.kind === 'records' && (await migration.run(context)))
      context.logger?.info({ migration: migration.name }, 'migrated data of an earlier release');
}

/**
 * Makes the target equal to one snapshot of the source.
 *
 * A snapshot is lost when the command ends, and it cannot read a table that DDL has changed since. In both cases a new
 * pass starts with a new snapshot and verifies every table against it, so the result never mixes snapshots.
 */

import { defined, formatCount, reportIfBug } from '../base/index.ts';
import { checkForeignKeys, throwIfProblems } from './checks.ts';
import { MigrationError } from './errors.ts';
import { adoptLiteralGrants } from './literal-grants.ts';
import type { Migration } from './migration.ts';
import type { Table } from './schema.ts';
import {
  type BinlogPosition,
  describePosition,
  isSmallTable,
  openSnapshot,
  readTables,
  type Snapshot,
} from './snapshot.ts';
import { plainName } from './sql-text.ts';
import { copyTable } from './table-copy.ts';
import { createStoredPrograms, createTables, dropStoredPrograms, raiseAutoIncrementCounters } from './target-schema.ts';

export const MAX_PASSES = 10;
const RESUME_HINT = 'solve them and run the command again to resume';

export function repeatedSchemaChangeError(tables: Iterable<string>): MigrationError {
  const remedy = 'pause the schema changes on the source, and run the command again to resume';
  return new MigrationError(`DDL changed ${[...tables].join(', ')} during each of ${MAX_PASSES} snapshots; ${remedy}`);
}

/** Returns the tables that the snapshot could not read. */
async function copyTables(migration: Migration, snapshot: Snapshot): Promise<readonly Table[]> {
  const { tables, readers } = snapshot;
  const { env, servers, progress } = migration;
  const writers = await Promise.all(readers.map((_, i) => servers.openWriter(i)));
  const { time_zone: defaultZone = 'SYSTEM' } = await migration.source.variables('time_zone');
  const startMs = env.clock.monotonicMs();
  const seconds = (): number => (env.clock.monotonicMs() - startMs) / 1000;
  const estimate = tables.reduce((sum, { estimatedRows }) => sum + estimatedRows, 0);
  const done = { rows: 0, tables: 0, kept: 0 };
  const status = (): string => {
    const percent = Math.min(99, Math.floor((100 * done.rows) / Math.max(estimate, 1)));
    const rate = `${formatCount(Math.round(done.rows / seconds()), 'row')}/s`;
    return `Copying: about ${percent}%, ${done.tables} of ${formatCount(tables.length, 'table')}, ${formatCount(done.rows, 'row')}, ${rate}`;
  };
  const copy = async (worker: number, table: Table): Promise<void> => {
    const [source, target] = [defined(readers[worker], 'a reader'), defined(writers[worker], 'a writer')];
    const advance = (rows: number): void => void (done.rows += rows);
    const warn = (text: string): void => progress.warn(`table ${plainName(table)}: ${text}`);
    if (await copyTable({ source, target, table, defaultZone, advance, warn })) done.kept++;
    done.tables++;
  };
  const changed = await progress.during(status, () => readTables(migration, snapshot, copy));
  servers.close(writers);
  const kept = done.kept === 0 ? '' : `; ${done.kept} of the tables were already there and are now up to date`;
  progress.line(
    `Copied ${formatCount(done.rows, 'row')} of ${formatCount(done.tables, 'table')} in ${seconds().toFixed(1)} s${kept}`,
  );
  return changed;
}

async function copyInPasses(migration: Migration): Promise<BinlogPosition> {
  const { target, progress } = migration;
  const changed = new Set<string>();
  let known: ReadonlySet<string> | undefined;
  await dropStoredPrograms(migration);
  for (let pass = 1; pass <= MAX_PASSES; pass++) {
    // A pinned table makes DDL on the source wait, so more tables are pinned only as passes fail.
    const pins = (table: Table): boolean =>
      changed.has(plainName(table)) || known?.has(plainName(table)) === false || (pass > 2 && isSmallTable(table));
    const snapshot = await openSnapshot(migration, { wants: () => true, pins });
    const { schema, accounts, position } = snapshot;
    progress.line(`Copying the snapshot at ${describePosition(position)}`);
    throwIfProblems(
      [...schema.unreadable, ...(await checkForeignKeys(migration)), ...(await createTables(migration, schema))],
      RESUME_HINT,
    );
    const unread = (await copyTables(migration, snapshot)).map(plainName);
    if (unread.length === 0) {
      await raiseAutoIncrementCounters(target, schema.tables);
      await adoptLiteralGrants(migration);
      throwIfProblems(await createStoredPrograms(migration, schema, accounts), RESUME_HINT);
      return position;
    }
    progress.line(`DDL has changed ${unread.join(', ')} since the snapshot; continuing with a new one`);
    for (const name of unread) changed.add(name);
    known = new Set(schema.tables.map(plainName));
  }
  throw repeatedSchemaChangeError(changed);
}

/** Returns the position of the snapshot. */
export async function copySnapshot(migration: Migration): Promise<BinlogPosition> {
  const { target, state } = migration;
  if (state.allowedLocalFiles) return copyInPasses(migration);
  await target.run('SET GLOBAL local_infile = ON');
  const restore = (): Promise<unknown> => target.run('SET GLOBAL local_infile = OFF');
  const position = await copyInPasses(migration).catch(async (error: unknown) => {
    // The first error is the one to report. If the target is gone, its restart resets the variable.
    await restore().catch(reportIfBug);
    throw error;
  });
  await restore();
  return position;
}

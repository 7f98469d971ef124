/**
 * Chooses the tables that a cutover need not compare again, so that its downtime does not grow with the data. A table that
 * was equal stays equal if replication has had no gap (`continuity.ts`), and the target's binlog shows no other write to it.
 */

import { createHash } from 'node:crypto';
import { quoteIdentifier } from '../parser/index.ts';
import { findGap, markContinuity } from './continuity.ts';
import type { Migration } from './migration.ts';
import type { Table } from './schema.ts';
import { cascadeTargets, FOREIGN_KEY_SWITCH, foreignKeySwitchers } from './source-binlog.ts';
import { readSourceSchema } from './source-schema.ts';
import { plainName, sqlName } from './sql-text.ts';
import type { Verification } from './state.ts';
import { binlogEnd, type LoggedChange, visitChanges } from './target-binlog.ts';

/** The smallest tables are always compared, up to this many rows in all. That also finds writes that no binlog has. */
const ALWAYS_COMPARED_ROWS = 100_000;

export function definitionHash({ definition, createTime = '' }: Table): string {
  return createHash('sha256').update(definition).update(createTime).digest('base64').slice(0, 16);
}

/** Returns what a comparison must record before it begins, or undefined if the target has no binlog. */
export async function beginVerification(migration: Migration): Promise<Omit<Verification, 'tables'> | undefined> {
  const continuity = await markContinuity(migration);
  const switchesForeignKeys = (await foreignKeySwitchers(migration.source)).length > 0;
  const end = await binlogEnd(migration.target);
  return end && { ...end, continuity, switchesForeignKeys };
}

function mayChange({ kind, info }: LoggedChange, table: Table): boolean {
  if (kind === 'rows') return info.endsWith(`(${plainName(table)})`);
  return info.includes(table.name) || info.includes(quoteIdentifier(table.name));
}

/** Returns those of the tables that only the channel has changed, and only in ways that the source's binlog describes. */
async function unaffectedTables(
  migration: Migration,
  since: Verification,
  tables: readonly Table[],
): Promise<readonly Table[]> {
  const { source } = migration;
  let switchesForeignKeys = since.switchesForeignKeys === true || (await foreignKeySwitchers(source)).length > 0;
  let unaffected = tables;
  const isComplete = await visitChanges(migration, since, (change) => {
    if (!change.isFromChannel) unaffected = unaffected.filter((table) => !mayChange(change, table));
    // The program may have been dropped again.
    switchesForeignKeys ||= change.kind === 'statement' && FOREIGN_KEY_SWITCH.test(change.info);
    return unaffected.length > 0;
  });
  if (!isComplete) return [];
  const doubtful = switchesForeignKeys ? await cascadeTargets(source) : new Set<string>();
  return unaffected.filter((table) => !doubtful.has(sqlName(table)));
}

/** Returns a test for the tables that need no comparison. */
export async function findVerifiedTables(migration: Migration): Promise<(table: Table) => boolean> {
  const { state, progress } = migration;
  const { verified } = state;
  if (verified === undefined) return () => false;
  const rowsOf = (table: Table): number => Math.max(table.estimatedRows, verified.tables[sqlName(table)]?.rows ?? 0);
  const { tables } = await readSourceSchema(migration);
  let rows = 0;
  const large = tables
    .toSorted((a, b) => rowsOf(a) - rowsOf(b))
    .filter((table) => {
      rows += rowsOf(table);
      return rows > ALWAYS_COMPARED_ROWS;
    });
  if (large.length === 0) return () => false;
  const gap = await findGap(migration, verified.continuity);
  if (gap !== undefined) {
    progress.line(`Comparing all tables again, because ${gap}`);
    return () => false;
  }
  const names = new Set((await unaffectedTables(migration, verified, large)).map(sqlName));
  return (table) => names.has(sqlName(table)) && verified.tables[sqlName(table)]?.definition === definitionHash(table);
}

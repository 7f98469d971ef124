/**
 * Chooses the tables that a cutover need not compare again, so that its downtime does not grow with the data. A table that
 * was equal stays equal while only the channel writes to it, because the channel applies each transaction exactly once.
 * The target's binlog shows all other writes, under the target's own server id.
 */

import { createHash } from 'node:crypto';
import { quoteIdentifier, quoteString } from '../parser/index.ts';
import type { Connection } from './connection.ts';
import { ServerError } from './errors.ts';
import type { Migration } from './migration.ts';
import { readSchema, type Table } from './schema.ts';
import { plainName, sqlName } from './sql-text.ts';
import type { Verification } from './state.ts';

const EVENTS_PER_QUERY = 10_000;
/** The smallest tables are always compared, up to this many rows in all. That also finds writes that no binlog has. */
const ALWAYS_COMPARED_ROWS = 100_000;

export function definitionHash({ definition, createTime = '' }: Table): string {
  return createHash('sha256').update(definition).update(createTime).digest('base64').slice(0, 16);
}

/** Waits until the target's binlog has all earlier commits. Returns undefined if the target has no binlog. */
export async function binlogEnd(target: Connection): Promise<Pick<Verification, 'file' | 'offset'> | undefined> {
  const [[file, offset] = []] = await target.rows('SHOW MASTER STATUS').catch((error: unknown) => {
    if (error instanceof ServerError) return [];
    throw error;
  });
  return file === undefined ? undefined : { file, offset: Number(offset) };
}

/** Returns the tables that no own event of the target has named since the position. It is empty if events are missing. */
async function writtenOnlyByChannel(
  target: Connection,
  since: Verification,
  tables: readonly Table[],
): Promise<readonly Table[]> {
  const { server_id: ownId } = await target.variables('server_id');
  if ((await binlogEnd(target)) === undefined) return [];
  const files = (await target.rows('SHOW BINARY LOGS')).map(([file = '']) => file);
  if (!files.includes(since.file)) return [];
  let unnamed = tables;
  for (const file of files.slice(files.indexOf(since.file))) {
    for (let from = file === since.file ? since.offset : 4; unnamed.length > 0; ) {
      const events = await target.rows(
        `SHOW BINLOG EVENTS IN ${quoteString(file)} FROM ${from} LIMIT ${EVENTS_PER_QUERY}`,
      );
      for (const [, , type, serverId, next, info = ''] of events) {
        from = Number(next);
        if (serverId !== ownId) continue;
        if (type === 'Table_map') unnamed = unnamed.filter((table) => !info.endsWith(`(${plainName(table)})`));
        else if (type === 'Query' && info !== 'BEGIN')
          unnamed = unnamed.filter(({ name }) => !info.includes(name) && !info.includes(quoteIdentifier(name)));
      }
      if (events.length < EVENTS_PER_QUERY) break;
    }
  }
  return unnamed;
}

/** Returns a test for the tables that need no comparison. */
export async function findVerifiedTables({ source, target, state }: Migration): Promise<(table: Table) => boolean> {
  const { verified } = state;
  if (verified === undefined) return () => false;
  const rowsOf = (table: Table): number => Math.max(table.estimatedRows, verified.tables[sqlName(table)]?.rows ?? 0);
  const { tables } = await readSchema(source, state.selection);
  let rows = 0;
  const large = tables
    .toSorted((a, b) => rowsOf(a) - rowsOf(b))
    .filter((table) => {
      rows += rowsOf(table);
      return rows > ALWAYS_COMPARED_ROWS;
    });
  const names = new Set((await writtenOnlyByChannel(target, verified, large)).map(sqlName));
  return (table) => names.has(sqlName(table)) && verified.tables[sqlName(table)]?.definition === definitionHash(table);
}

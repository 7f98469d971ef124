/** Reads from the target's binlog what has changed there, and whether the channel has changed it. */

import { parseGtid } from '../engine/index.ts';
import { quoteString } from '../parser/index.ts';
import type { Connection } from './connection.ts';
import { readContinuity } from './continuity.ts';
import { ServerError } from './errors.ts';
import type { Migration } from './migration.ts';
import type { LogOffset } from './state.ts';

const EVENTS_PER_QUERY = 10_000;
const FIRST_EVENT_OFFSET = 4;
const CHANGES_NO_DATA = /^(BEGIN|COMMIT|FLUSH|ANALYZE)\b/i;
const DEFAULT_DATABASE = /^use `(?:[^`]|``)*`; /;

export interface LoggedChange {
  readonly kind: 'rows' | 'statement';
  /** The text of a statement, or a text that ends with `(DATABASE.TABLE)`. */
  readonly info: string;
  readonly isFromChannel: boolean;
}

/** Waits until the target's binlog has all earlier commits. Returns undefined if the target has no binlog. */
export async function binlogEnd(target: Connection): Promise<LogOffset | undefined> {
  const [[file, offset] = []] = await target.rows('SHOW MASTER STATUS').catch((error: unknown) => {
    if (error instanceof ServerError) return [];
    throw error;
  });
  return file === undefined ? undefined : { file, offset: Number(offset) };
}

/** Passes the changes after a position to `visit`, until that returns false. Returns false if the binlog lacks some of them. */
export async function visitChanges(
  { source, target }: Migration,
  since: LogOffset,
  visit: (change: LoggedChange) => boolean,
): Promise<boolean> {
  const end = await binlogEnd(target);
  if (end === undefined || (end.file === since.file && end.offset < since.offset)) return false;
  const files = (await target.rows('SHOW BINARY LOGS')).map(([file = '']) => file);
  if (!files.includes(since.file)) return false;
  const { server_id: sourceId } = await source.variables('server_id');
  const { applied } = await readContinuity(target);
  // A source that is a replica also passes on the transactions of other servers.
  let isApplied = false;
  for (const file of files.slice(files.indexOf(since.file))) {
    for (let from = file === since.file ? since.offset : FIRST_EVENT_OFFSET; ;) {
      const events = await target.rows(
        `SHOW BINLOG EVENTS IN ${quoteString(file)} FROM ${from} LIMIT ${EVENTS_PER_QUERY}`,
      );
      for (const [, , type = '', serverId, next, info = ''] of events) {
        from = Number(next);
        if (type.includes('Gtid')) {
          const gtid = parseGtid(/'(.*)'/.exec(info)?.[1] ?? '');
          isApplied = gtid !== undefined && applied.has(gtid.source, gtid.number);
        }
        const isStatement = type === 'Query' && !CHANGES_NO_DATA.test(info.replace(DEFAULT_DATABASE, ''));
        if (!isStatement && type !== 'Table_map') continue;
        const isFromChannel = isApplied || serverId === sourceId;
        if (!visit({ kind: isStatement ? 'statement' : 'rows', info, isFromChannel })) return true;
      }
      if (events.length < EVENTS_PER_QUERY) break;
    }
  }
  return true;
}

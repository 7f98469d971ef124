/** Internal sessions, in which the server runs its own statements with root's privileges and without a client. */

import type { Datum } from '../../../engine/index.ts';
import type { ConnectionControl, SqlSession } from '../../protocol/mysql/session-port.ts';
import { INTERNAL_CONNECTION_ID } from '../monitoring/process-list.ts';
import { CapturingWriter } from '../state/capture.ts';
import type { ClientSession } from './client-session.ts';
import type { SqlSessionFactory } from './session-factory.ts';

export const NO_CLIENT: ConnectionControl = {
  disconnect: () => undefined,
  requestLocalFile: () => {
    throw new Error('an internal session has no client to request a file from');
  },
  tlsDetails: () => undefined,
};

export function openInternalSession(sessions: SqlSessionFactory): ClientSession {
  return sessions.openInternal(INTERNAL_CONNECTION_ID, NO_CLIENT);
}

export type ResultRow = Readonly<Record<string, Datum>>;

/**
 * Runs a statement and returns its rows as objects keyed by column name, or no rows if it has no result set. Rejects
 * with SqlError.
 */
export async function resultOf(session: Pick<SqlSession, 'query'>, sql: string): Promise<ResultRow[]> {
  const writer = new CapturingWriter();
  await session.query(Buffer.from(sql, 'utf8'), writer);
  const names = writer.resultColumns.map(({ name }) => name);
  return writer.resultRows.map((row) => Object.fromEntries(names.map((name, at) => [name, row[at] ?? null])));
}

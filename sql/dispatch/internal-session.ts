/** Statements that the server runs for itself, with the rights of root and without a client. */

import type { Datum } from '../../engine/index.ts';
import type { ConnectionControl, SqlSession } from '../server/session-port.ts';
import { CapturingWriter } from '../session/capture.ts';
import { OWN_CONNECTION } from '../session/limits.ts';
import type { ClientSession } from './client-session.ts';
import type { SqlSessionFactory } from './session-factory.ts';

export const NO_CLIENT: ConnectionControl = {
  disconnect: () => undefined,
  requestLocalFile: () => {
    throw new Error('no client to ask for a file');
  },
  tlsDetails: () => undefined,
};

export function openOwnSession(sessions: SqlSessionFactory): ClientSession {
  return sessions.openInternal(OWN_CONNECTION, NO_CLIENT);
}

export type ResultRow = Readonly<Record<string, Datum>>;

/** The rows by their columns' names; empty for a statement without a result. Rejects with SqlError. */
export async function resultOf(session: Pick<SqlSession, 'query'>, sql: string): Promise<ResultRow[]> {
  const writer = new CapturingWriter();
  await session.query(Buffer.from(sql, 'utf8'), writer, { multiStatements: false });
  const names = writer.resultColumns.map(({ name }) => name);
  return writer.resultRows.map((row) => Object.fromEntries(names.map((name, at) => [name, row[at] ?? null])));
}

/** Quotes strings for SQL that the session generates internally. */

import type { Session } from '../state/session.ts';

/** Returns a string literal, escaped for the session's sql_mode. */
export function quoteText(session: Session, text: string): string {
  const doubled = text.replaceAll("'", "''");
  return `'${session.state.sqlMode.noBackslashEscapes ? doubled : doubled.replaceAll('\\', '\\\\')}'`;
}

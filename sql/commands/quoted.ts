/** Names and texts of statements that the session writes itself. */

import type { Session } from '../session/session.ts';

/** A string literal that reads the same under every sql_mode. */
export function quoteText(session: Session, text: string): string {
  const doubled = text.replaceAll("'", "''");
  return `'${session.state.sqlMode.noBackslashEscapes ? doubled : doubled.replaceAll('\\', '\\\\')}'`;
}

export function quoteName(name: string): string {
  return `\`${name.replaceAll('`', '``')}\``;
}

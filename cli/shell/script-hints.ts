/** Explains what the server does not: that a script was saved in another encoding, or copied from a web page. */

import { isUtf8 } from 'node:buffer';
import { partOf } from '../../base/index.ts';

export const NOT_UTF8_HINT =
  'the statement is not valid UTF-8. Unless that is binary data, save the script as UTF-8, or begin it with SET NAMES, such as SET NAMES latin1';

/** The server refuses such text in a column, but it replaces the invalid bytes in names, comments and ENUM values. */
export function hasInvalidText(sql: Uint8Array, clientCharset: string): boolean {
  return clientCharset.startsWith('utf8') && !isUtf8(sql) && !partOf(sql, 0, sql.length).includes('_binary');
}

/** Adds the likely cause to the message of a syntax error whose quoted text looks correct. */
export function withSyntaxHint(message: string): string {
  const near = /SQL syntax.* near '(.*)/s.exec(message)?.[1] ?? '';
  if (/[\u00a0\u2007\u200b\u202f\u3000]/.test(near))
    return `${message} (the text contains an unusual space, such as a no-break space)`;
  return /[\u2018-\u201e]/.test(near) ? `${message} (the text contains typographic quotes)` : message;
}

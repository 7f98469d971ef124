/**
 * Quotes names and strings for SQL text. No other module does. A statement that Shoal runs itself binds its values as
 * parameters instead, wherever the grammar allows a placeholder.
 *
 * MySQL escapes different characters in different places, and clients compare its output, so there are several forms.
 */

const ESCAPES: Readonly<Record<string, string>> = { '\0': '\\0', '\n': '\\n', '\r': '\\r', '\x1a': '\\Z' };

function withBackslash(character: string): string {
  return ESCAPES[character] ?? `\\${character}`;
}

function encloseInQuotes(text: string, quote: string): string {
  return quote + (text.includes(quote) ? text.replaceAll(quote, quote + quote) : text) + quote;
}

/** Quotes a name with backticks, which are valid in every sql_mode. */
export function quoteIdentifier(name: string): string {
  return encloseInQuotes(name, '`');
}

/** Quotes a name with double quotes, as MySQL prints it under ANSI_QUOTES. */
export function quoteAnsiIdentifier(name: string): string {
  return encloseInQuotes(name, '"');
}

/** Returns the name inside backticks or double quotes. A name without quotes is returned unchanged. */
export function unquoteName(text: string): string {
  const quote = text[0];
  if (quote !== '`' && quote !== '"') return text;
  const name = text.slice(1, -1);
  return name.includes(quote) ? name.replaceAll(quote + quote, quote) : name;
}

/** Returns `` `database`.`name` ``, or only the quoted name if there is no database. */
export function quoteQualified(database: string | undefined, name: string): string {
  return database === undefined ? quoteIdentifier(name) : `${quoteIdentifier(database)}.${quoteIdentifier(name)}`;
}

/** Returns `` `user`@`host` ``. An account that is given as `user@host` is split at its last `@`. */
export function quoteAccount(
  account: string | { readonly user: string; readonly host: string },
  quote: (text: string) => string = quoteIdentifier,
): string {
  if (typeof account !== 'string') return `${quote(account.user)}@${quote(account.host)}`;
  const at = account.lastIndexOf('@');
  return quoteAccount({ user: account.slice(0, at), host: account.slice(at + 1) }, quote);
}

/** Quotes a string for a session without NO_BACKSLASH_ESCAPES. */
export function quoteString(text: string): string {
  return `'${text.replace(/[\0\n\r\x1a'\\]/g, withBackslash)}'`;
}

/** Quotes a string for a session with the given sql_mode. */
export function quoteStringFor(mode: { readonly noBackslashEscapes: boolean }, text: string): string {
  return mode.noBackslashEscapes ? encloseInQuotes(text, "'") : quoteString(text);
}

/** Returns a string literal that means the same in every sql_mode. */
export function quoteHexString(text: string): string {
  const digits = Array.from(new TextEncoder().encode(text), (byte) => byte.toString(16).padStart(2, '0'));
  return `_utf8mb4 x'${digits.join('')}'`;
}

/** Quotes a string as SHOW CREATE prints comments, defaults and the elements of ENUM and SET. */
export function quoteShowCreateString(text: string): string {
  return escapeControlCharacters(quotePartitionValue(text));
}

/** Escapes the control characters that SHOW CREATE escapes, in text that is already quoted. */
export function escapeControlCharacters(literal: string): string {
  return literal.replace(/[\0\n\r]/g, withBackslash);
}

/** Quotes a string as a partition's bound is stored. Control characters are not escaped. */
export function quotePartitionValue(text: string): string {
  return encloseInQuotes(text.replaceAll('\\', withBackslash), "'");
}

/** Quotes a string as MySQL does in the statements that it rewrites for the binary log. */
export function quoteLoggedString(text: string): string {
  return `'${text.replace(/[\0\n\r\x1a'"\\]/g, withBackslash)}'`;
}

/** Escapes only quotes and backslashes, as information_schema and SHOW CREATE USER do. It adds no enclosing quotes. */
export function escapeQuotes(text: string): string {
  return text.replace(/['\\]/g, withBackslash);
}

/**
 * Redacts secrets from SQL text for logs. If a statement mentions passwords or keys, its keywords and account names are
 * kept, every other value becomes `<secret>` as in MySQL, and its comments are dropped. So is all text from a syntax
 * error on. A query that only selects a column with such a name is left as it is (`secret-names.ts`).
 */

import { hasSecretWord, secretOffset, statementTokens } from './secret-detection.ts';
import { useOfSecretNames } from './secret-names.ts';
import { sourceOf } from './source.ts';
import { DEFAULT_PARSER_MODE, type ParserMode } from './sql-mode.ts';
import { LITERAL_TOKENS, TOKEN, type TokenList, tokenText } from './tokens.ts';
import { withoutSecrets } from './url-secrets.ts';

/** These words are common in applications, so only the logs react to them. */
const COMMON_SECRET_WORDS = /PASSWD|SECRET|CREDENTIAL|ACCESS.?KEY|TOKEN/i;
const SECRET = '<secret>';

const VALUE_TOKEN_TYPES: ReadonlySet<number> = new Set([...LITERAL_TOKENS, TOKEN.invalid]);

/** A value after one of these tokens is never an account name. */
const TOKENS_BEFORE_SECRETS: ReadonlySet<string> = new Set(['BY', 'AS', '=', ':=', '(', 'REPLACE', 'PASSWORD']);

const TOKENS_BEFORE_ACCOUNTS: ReadonlySet<string> = new Set(['USER', 'EXISTS', 'FOR']);

/** Returns the redacted text. It never throws, because invalid SQL may contain a password too. */
export function textForLogs(text: string, mode: ParserMode = DEFAULT_PARSER_MODE): string {
  return withoutSecrets(redacted(text, mode, COMMON_SECRET_WORDS.test(text)) ?? text);
}

/** Returns a statement's text as the process list shows it. */
export function textForProcessList(text: string, mode: ParserMode): string {
  return withoutSecrets(redacted(text, mode, false) ?? text);
}

/**
 * Returns the text with the credentials of URLs masked, or null if it may hold another password or a key. If only a name
 * hints at one, the statement is returned without its values.
 */
export function textForSamples(text: string, mode: ParserMode = DEFAULT_PARSER_MODE): string | null {
  const shown = redacted(text, mode, false);
  if (shown === undefined) return withoutSecrets(text);
  return useOfSecretNames(sourceOf(text), mode) === undefined ? null : withoutSecrets(shown);
}

/** Returns whether the text may hold a password or a key. Its error messages then may too, because they quote values. */
export function holdsSecret(text: string, mode: ParserMode = DEFAULT_PARSER_MODE): boolean {
  return redacted(text, mode, false) !== undefined || withoutSecrets(text) !== text;
}

/** Replaces the values that were hidden with `?`, so that the statement can be prepared. */
export function withPlaceholdersForSecrets(text: string): string {
  return text.replaceAll(/(?:\b_\w+ ?|\b(?:DATE|TIME|TIMESTAMP) ?)?<secret>(?: <secret>)*/gi, ' ?');
}

/** Returns undefined if no statement of the text holds a secret. */
function redacted(text: string, mode: ParserMode, hasCommonWord: boolean): string | undefined {
  const all = [...statementTokens(sourceOf(text), mode)];
  const isKnown = hasCommonWord || hasSecretWord(text);
  if (!isKnown && all.every((tokens) => secretOffset(tokens, mode) === undefined)) return undefined;
  const names = useOfSecretNames(sourceOf(text), mode);
  if (names === 'selected' && !hasCommonWord) return undefined;
  const statements: string[] = [];
  for (const tokens of all) {
    const offset = secretOffset(tokens, mode, true) ?? Number.POSITIVE_INFINITY;
    statements.push(redactLiterals(tokens, offset, names !== undefined));
    // A semicolon after the error may be part of the secret.
    if (Number.isFinite(offset)) break;
  }
  return statements.join('; ');
}

/** Under ANSI_QUOTES, a name in double quotes may be meant as a string. It is hidden too, unless `keepsNames` is set. */
function redactLiterals(tokens: TokenList, hiddenFrom: number, keepsNames: boolean): string {
  const pieces: string[] = [];
  const rowsAt = tokens.symbols.indexOf('VALUES');
  for (let at = 0; at < tokens.types.length && tokens.types[at] !== TOKEN.end; at++) {
    if (at > 0 && tokens.starts[at]! > tokens.ends[at - 1]!) pieces.push(' ');
    if (tokens.starts[at]! >= hiddenFrom) return pieces.join('') + SECRET;
    const isKept =
      keepsNames && tokens.types[at] === TOKEN.quotedIdentifier && !isAssignedOrCompared(tokens, at, rowsAt);
    pieces.push(!isKept && shouldRedactToken(tokens, at) ? SECRET : tokenText(tokens, at));
  }
  return pieces.join('');
}

/** Returns whether an unqualified name stands where a value is likely: after `=`, or in the rows of an INSERT. */
function isAssignedOrCompared({ symbols }: TokenList, at: number, rowsAt: number): boolean {
  const isInRows = rowsAt >= 0 && at > rowsAt && symbols[at + 1] !== '=';
  return symbols[at + 1] !== '.' && symbols[at - 1] !== '.' && (symbols[at - 1] === '=' || isInRows);
}

function shouldRedactToken(tokens: TokenList, at: number): boolean {
  const type = tokens.types[at]!;
  const before = tokens.symbols[at - 1] ?? '';
  if (type === TOKEN.quotedIdentifier) return tokenText(tokens, at).startsWith('"');
  if (type === TOKEN.userVariable) return at > 0 && shouldRedactToken(tokens, at - 1);
  if (!VALUE_TOKEN_TYPES.has(type)) return false;
  return type === TOKEN.invalid || TOKENS_BEFORE_SECRETS.has(before) || !isAccount(tokens, at);
}

/** Returns whether the token is part of 'name'@'host', or is a name in a position that only allows an account. */
function isAccount(tokens: TokenList, at: number): boolean {
  if (TOKENS_BEFORE_ACCOUNTS.has(tokens.symbols[at - 1] ?? '')) return true;
  if (tokenText(tokens, at - 1) === '@') return !shouldRedactToken(tokens, at - 2);
  return tokenText(tokens, at + 1).startsWith('@');
}

/**
 * Removes the quotation from a syntax error unless it comes from `checked`, a text that holds no secret. The error of
 * PREPARE can quote the value of a variable.
 */
export function withoutForeignQuote(message: string, checked: string): string {
  return message.replace(/ near '(.*)'(?= at line \d+$)/s, (whole, quote: string) =>
    checked.includes(quote) ? whole : ` near ${SECRET}`,
  );
}

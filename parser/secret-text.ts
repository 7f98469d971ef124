/**
 * Redacts secrets from SQL text for logs. If a statement mentions passwords or keys, its keywords and account names are
 * kept, every other value becomes `<secret>` as in MySQL, and its comments are dropped.
 */

import { binaryToText } from '../engine/index.ts';
import { tokenize } from './lexer.ts';
import { sourceOf } from './source.ts';
import { DEFAULT_PARSER_MODE, type ParserMode } from './sql-mode.ts';
import { LITERAL_TOKENS, TOKEN, type TokenList } from './tokens.ts';
import { unquotedPasswordAt } from './unquoted-password.ts';
import { withoutSecrets } from './url-secrets.ts';

const SECRET_KEYWORDS = /PASSWORD|PASSWD|IDENTIFIED|CRYPT|SECRET|CREDENTIAL|ACCESS.?KEY|TOKEN/i;
const SECRET = '<secret>';

const VALUE_TOKEN_TYPES: ReadonlySet<number> = new Set([...LITERAL_TOKENS, TOKEN.invalid]);

/** A value after one of these tokens is never an account name. */
const TOKENS_BEFORE_SECRETS: ReadonlySet<string> = new Set(['BY', 'AS', '=', ':=', '(', 'REPLACE', 'PASSWORD']);

const TOKENS_BEFORE_ACCOUNTS: ReadonlySet<string> = new Set(['USER', 'EXISTS', 'FOR']);

/** Returns the redacted text. It never throws, because invalid SQL may contain a password too. */
export function textForLogs(text: string, mode: ParserMode = DEFAULT_PARSER_MODE): string {
  if (!SECRET_KEYWORDS.test(text)) return withoutSecrets(text);
  const source = sourceOf(text);
  const statements: string[] = [];
  for (let from = 0; from < source.length; ) {
    const tokens = tokenize(source, from, mode);
    statements.push(redactLiterals(tokens));
    from = Math.max(tokens.nextStatement, from + 1);
  }
  return statements.join('; ');
}

/**
 * Returns whether a text may contain a password or an encryption key. The other words that `textForLogs` reacts to are
 * common in applications.
 */
export function mentionsPassword(text: string): boolean {
  return /PASSWORD|IDENTIFIED|CRYPT/i.test(text);
}

/** Returns a statement's text as the process list shows it. */
export function textForProcessList(text: string, mode: ParserMode): string {
  return mentionsPassword(text) ? textForLogs(text, mode) : withoutSecrets(text);
}

function redactLiterals(tokens: TokenList): string {
  const pieces: string[] = [];
  const unquoted = unquotedPasswordAt(tokens);
  for (let at = 0; at < tokens.types.length && tokens.types[at] !== TOKEN.end; at++) {
    if (at > 0 && tokens.starts[at]! > tokens.ends[at - 1]!) pieces.push(' ');
    if (at === unquoted) return pieces.join('') + SECRET;
    pieces.push(shouldRedactToken(tokens, at) ? SECRET : textOf(tokens, at));
  }
  return pieces.join('');
}

function textOf({ source, starts, ends }: TokenList, at: number): string {
  return binaryToText(source.slice(starts[at], ends[at]));
}

function shouldRedactToken(tokens: TokenList, at: number): boolean {
  const type = tokens.types[at]!;
  const before = tokens.symbols[at - 1] ?? '';
  if (type === TOKEN.quotedIdentifier) return textOf(tokens, at).startsWith('"');
  if (type === TOKEN.userVariable) return at > 0 && shouldRedactToken(tokens, at - 1);
  if (!VALUE_TOKEN_TYPES.has(type)) return false;
  return type === TOKEN.invalid || TOKENS_BEFORE_SECRETS.has(before) || !isAccount(tokens, at);
}

/** Returns whether the token is part of 'name'@'host', or is a name in a position that only allows an account. */
function isAccount(tokens: TokenList, at: number): boolean {
  if (TOKENS_BEFORE_ACCOUNTS.has(tokens.symbols[at - 1] ?? '')) return true;
  if (textOf(tokens, at - 1) === '@') return !shouldRedactToken(tokens, at - 2);
  return textOf(tokens, at + 1).startsWith('@');
}

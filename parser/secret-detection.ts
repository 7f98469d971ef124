/**
 * Decides whether SQL text may hold a password or a key. A secret is recognized by the words around it, also if they are
 * misspelled. In such a statement the tokens after a syntax error mean nothing: a password may lack its quotes, or
 * contain one.
 */

import { closestName } from '../base/index.ts';
import { SqlError } from '../engine/index.ts';
import { tokenize } from './lexer.ts';
import type { ParserMode } from './sql-mode.ts';
import { StatementParser } from './statement-parser.ts';
import { SqlSyntaxError } from './syntax-error.ts';
import { TOKEN, type TokenList } from './tokens.ts';

const SECRET_WORDS = /PASSWORD|IDENTIFIED|CRYPT|\bAES_|(PWD|(\b|_)PASS)\s*=/i;
/** Only this much of a string is searched for a statement that is going to be prepared. */
const MAX_SEARCHED_STRING_BYTES = 4_096;

/** The first words of the statements that take credentials. */
const CREDENTIAL_STATEMENTS: ReadonlySet<string> = new Set(['GRANT', 'CHANGE', 'BACKUP', 'RESTORE']);

/** Returns the tokens of each statement. */
export function* statementTokens(source: string, mode: ParserMode): Generator<TokenList> {
  for (let from = 0; from < source.length;) {
    const tokens = tokenize(source, from, mode);
    yield tokens;
    from = Math.max(tokens.nextStatement, from + 1);
  }
}

/**
 * Returns undefined if the statement holds no secret. Otherwise, its values must be hidden, and all of its text from the
 * returned offset on, which is infinite if the statement is valid.
 */
export function secretOffset(tokens: TokenList, mode: ParserMode, isKnown = false): number | undefined {
  const { source, starts, symbols, statementEnd } = tokens;
  // The parser accepts anything after the first words of these statements, which Shoal does not support.
  if (symbols[0] === 'CLONE' || (symbols[1] === 'SERVER' && /^(CREATE|ALTER)$/.test(symbols[0] ?? '')))
    return starts[2];
  const isSure = isKnown || SECRET_WORDS.test(source.slice(starts[0], statementEnd)) || hasSecretToken(tokens);
  if (!isSure && !mayTakeCredentials(tokens)) return undefined;
  const offset = syntaxErrorOffset(tokens, mode) ?? unquotedAssignmentOffset(tokens);
  return offset ?? (isSure ? Number.POSITIVE_INFINITY : undefined);
}

/** This also finds the words in comments. */
export function hasSecretWord(text: string): boolean {
  return SECRET_WORDS.test(text);
}

/** Returns whether a name would make its statement count as one that holds a secret. */
export function isSecretName(name: string): boolean {
  return SECRET_WORDS.test(`${name}=`) || name.split('_').some(resemblesPassword);
}

function textOf({ source, starts, ends }: TokenList, at: number): string {
  return source.slice(starts[at], ends[at]);
}

function resemblesPassword(word: string): boolean {
  const mayResemble = word.length >= 6 && word.length <= 10 && /ss|[sw]o|^p/i.test(word);
  return mayResemble && !/^passports?$/i.test(word) && closestName(word, ['password']) !== undefined;
}

function hasSecretToken(tokens: TokenList): boolean {
  const { types, symbols } = tokens;
  const mayQuoteSql = symbols[0] === 'PREPARE' || symbols[0] === 'SET';
  return types.some((type, at) => {
    if (type === TOKEN.string) {
      const isConnection = symbols[at - 1] === 'CONNECTION' || symbols[at - 2] === 'CONNECTION';
      if (isConnection) return /[:@]/.test(textOf(tokens, at));
      return mayQuoteSql && quotesSecret(textOf(tokens, at).slice(0, MAX_SEARCHED_STRING_BYTES));
    }
    // A URL without quotes.
    if (tokens.source.startsWith('://', tokens.starts[at])) return true;
    if (type !== TOKEN.word || symbols[at] !== '') return false;
    const parts = textOf(tokens, at).split('_');
    const isCall = symbols[at + 1] === '(' && parts.length > 1;
    return parts.some(
      (part) => resemblesPassword(part) || (isCall && closestName(part, ['encrypt', 'decrypt']) !== undefined),
    );
  });
}

function quotesSecret(text: string): boolean {
  return /\bUSER\b.*\bBY\b/is.test(text) || (text.match(/[a-z]+/gi) ?? []).some(resemblesPassword);
}

/** Returns whether the statement could be one that takes credentials, if it is misspelled. */
function mayTakeCredentials({ types, symbols }: TokenList): boolean {
  const [first = '', second = ''] = symbols;
  if (CREDENTIAL_STATEMENTS.has(first) || (first === 'START' && second !== 'TRANSACTION')) return true;
  if (first === 'SET' && types[1] === TOKEN.word && types[2] !== TOKEN.operator) return true;
  const isDefinition = first === 'CREATE' || first === 'ALTER';
  if ((isDefinition || first === '') && symbols.slice(1, 4).some((word) => word === 'USER' || word === 'SERVER'))
    return true;
  const isUnknown = first === '' || (isDefinition && second === '');
  return types.some((type, at) => {
    if (symbols[at] === 'BY' && symbols[at - 1] === '') return isUnknown || types[at + 1] === TOKEN.string;
    return isUnknown && (type === TOKEN.string || type === TOKEN.invalid);
  });
}

/** The first word is kept, so that the statement can still be recognized. */
function syntaxErrorOffset(tokens: TokenList, mode: ParserMode): number | undefined {
  const { starts, ends, types } = tokens;
  if (types[0] === TOKEN.end) return undefined;
  try {
    new StatementParser(tokens, mode, undefined).wholeStatement();
    return undefined;
  } catch (error) {
    if (!(error instanceof SqlError)) throw error;
    const afterFirstWord = types[0] === TOKEN.word || types[0] === TOKEN.reserved ? ends[0]! : starts[0]!;
    // If the quotes do not pair, the text between the strings or before the last quote may be meant as part of one.
    const unpaired = types.indexOf(TOKEN.invalid);
    const firstString =
      unpaired < 0 ? undefined : starts[types.findIndex((type, at) => type === TOKEN.string || at === unpaired - 1)];
    const offset = error instanceof SqlSyntaxError ? Math.min(error.offset, firstString ?? error.offset) : 0;
    return Math.max(afterFirstWord, offset);
  }
}

/** `SET PASWORD = word` is a valid assignment to an unknown variable. */
function unquotedAssignmentOffset(tokens: TokenList): number | undefined {
  const { symbols, types, starts } = tokens;
  const isAssignment = symbols[0] === 'SET' && symbols[2] === '=' && types[3] !== TOKEN.string;
  return isAssignment && types[3] !== TOKEN.parameter && resemblesPassword(textOf(tokens, 1)) ? starts[3] : undefined;
}

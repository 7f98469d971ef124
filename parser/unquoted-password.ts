/**
 * Detects a password that was written without quotes. Such a statement is a syntax error, but the password must still
 * be redacted.
 */

import { TOKEN, type TokenList } from './tokens.ts';

/** Returns the index of the token at which such a password begins, or -1. Where it ends is unknown. */
export function unquotedPasswordAt(tokens: TokenList): number {
  const { symbols, types } = tokens;
  const isSetPassword = symbols[0] === 'SET' && symbols[1] === 'PASSWORD';
  let isInCredentials = isSetPassword;
  // The options of START REPLICA follow its first word, and those of CHANGE MASTER follow TO.
  let isInOptions = symbols[0] === 'START' || symbols[0] === 'CHANGE';
  for (let at = 1; at < types.length && types[at] !== TOKEN.end; at++) {
    const before = symbols[at - 1] ?? '';
    isInCredentials ||= before === 'IDENTIFIED';
    isInOptions ||= before === 'TO' && (symbols[at - 2] === 'MASTER' || symbols[at - 2] === 'SOURCE');
    const nameAt = before === '=' ? at - 2 : at - 1;
    const isPasswordOption = isInOptions
      ? symbols[at] !== '=' && endsWithPassword(tokens, nameAt)
      : before === '=' && symbols[nameAt] === 'SOURCE_PASSWORD';
    const introduces = before === 'BY' || before === 'AS' || before === 'REPLACE' || (isSetPassword && before === '=');
    if (!isPasswordOption && !(isInCredentials && introduces)) continue;
    const isValue = types[at] === TOKEN.string || types[at] === TOKEN.hex || types[at] === TOKEN.parameter;
    if (!isValue && !(symbols[at] === 'RANDOM' && symbols[at + 1] === 'PASSWORD')) return at;
  }
  return -1;
}

/** The text is examined, because MASTER_PASSWORD is no keyword. */
function endsWithPassword({ source, starts, ends }: TokenList, at: number): boolean {
  return /PASSWORD$/i.test(source.slice(starts[at], ends[at]));
}

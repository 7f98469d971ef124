/**
 * Detects a password that was written without quotes. Such a statement is a syntax error, but the password must still
 * be redacted.
 */

import { TOKEN, type TokenList } from './tokens.ts';

/** Returns the index of the token at which such a password begins, or -1. Where it ends is unknown. */
export function unquotedPasswordAt({ symbols, types }: TokenList): number {
  const isSetPassword = symbols[0] === 'SET' && symbols[1] === 'PASSWORD';
  let isInCredentials = isSetPassword;
  for (let at = 1; at < types.length && types[at] !== TOKEN.end; at++) {
    const before = symbols[at - 1] ?? '';
    isInCredentials ||= before === 'IDENTIFIED';
    const isPasswordOption = before === '=' && /^(SOURCE|MASTER)_PASSWORD$/.test(symbols[at - 2] ?? '');
    const introduces = before === 'BY' || before === 'AS' || before === 'REPLACE' || (isSetPassword && before === '=');
    if (!isPasswordOption && !(isInCredentials && introduces)) continue;
    const isValue = types[at] === TOKEN.string || types[at] === TOKEN.hex || types[at] === TOKEN.parameter;
    if (!isValue && !(symbols[at] === 'RANDOM' && symbols[at + 1] === 'PASSWORD')) return at;
  }
  return -1;
}

/**
 * Rates passwords according to the `validate_password.*` variables, for account statements and
 * VALIDATE_PASSWORD_STRENGTH().
 */

import type { Datum } from '../../types/datum.ts';
import type { FunctionDefinition } from '../definition.ts';
import { DEPENDS_ON_SETTINGS } from '../function-traits.ts';
import { bigintType } from '../result-types.ts';
import { scalar } from '../scalar.ts';

const MIN_LENGTH = 4;
const POLICIES = { LOW: 50, MEDIUM: 75, STRONG: 100 } as const;

/** Returns the value of `validate_password.NAME`. */
export type PasswordSetting = (name: string) => Datum;

/**
 * Returns 0 below four characters or for the user name, 25 if it is too short, 50 if it lacks a character class, 75 if
 * it contains a dictionary word, and otherwise 100.
 */
function passwordStrength(password: string, user: string, setting: PasswordSetting): number {
  const characters = [...password];
  const isName = user !== '' && (password === user || characters.toReversed().join('') === user);
  if (characters.length < MIN_LENGTH || (isName && setting('check_user_name') === 1)) return 0;
  if (characters.length < Number(setting('length'))) return 25;
  const has = (kind: RegExp, count: string): boolean =>
    characters.filter((character) => kind.test(character)).length >= Number(setting(count));
  const isMixed =
    has(/\p{Ll}/u, 'mixed_case_count') &&
    has(/\p{Lu}/u, 'mixed_case_count') &&
    has(/\d/, 'number_count') &&
    has(/[^\p{L}\d]/u, 'special_char_count');
  if (!isMixed) return POLICIES.LOW;
  const lower = password.toLowerCase();
  const words = String(setting('dictionary') ?? '').split(';');
  const hasWord = words.some((word) => word.length >= MIN_LENGTH && lower.includes(word.toLowerCase()));
  return hasWord ? POLICIES.MEDIUM : POLICIES.STRONG;
}

/** `user` is the account that sets the password. Every password is accepted unless `validate_password.enable` is on. */
export function isStrongEnough(password: string, user: string, setting: PasswordSetting): boolean {
  if (setting('enable') !== 1) return true;
  return passwordStrength(password, user, setting) >= POLICIES[setting('policy') as keyof typeof POLICIES];
}

export const validatePasswordStrength: FunctionDefinition = scalar({
  name: 'validate_password_strength',
  args: ['text'],
  traits: DEPENDS_ON_SETTINGS,
  result: bigintType(),
  evaluate: ({ session }, password) => {
    const setting: PasswordSetting = (name) => session.systemVariable('global', `validate_password.${name}`).value;
    const user = session.user();
    return setting('enable') === 1 ? passwordStrength(password, user.slice(0, user.lastIndexOf('@')), setting) : 0;
  },
});

/** Stores the options of CREATE USER and ALTER USER other than the password, and formats them for SHOW CREATE USER. */

import {
  isJsonObject,
  Json,
  type JsonNode,
  type JsonObject,
  mergePatch,
  sqlErrors,
  tryParseJson,
} from '../../../engine/index.ts';
import { escapeQuotes, quoteAccount, type UserOptions } from '../../../parser/index.ts';
import { type Account, LIMIT_NAMES, type PasswordPolicy } from './account-store.ts';
import { roleListText } from './roles.ts';

/** PASSWORD_LOCK_TIME UNBOUNDED. */
export const UNBOUNDED_LOCK_TIME = -1;
const MAX_PASSWORD_POLICY_DAYS = 65_535;
const MAX_LOGIN_LOCK_OPTION = 32_767;
const MAX_RESOURCE_LIMIT = 2 ** 32 - 1;

/** Throws 1225, 1396, 1525 and 3982. */
export function withOptions(account: Account, options: UserOptions, nowMs: number): Account {
  const { require, resources, locked, password, resourceGroup } = options;
  const expires = password.includes('password expire');
  if (expires && account.user === '') throw sqlErrors.cannotUser('CREATE USER', 'anonymous user');
  const policy: PasswordPolicy = Object.assign({}, ...password.map(parsePasswordOption));
  const forgetsFailures = locked === false || 'failedAttempts' in policy || 'lockDays' in policy;
  const limits = Object.fromEntries(resources.map(({ name, value }) => [name, Math.min(value, MAX_RESOURCE_LIMIT)]));
  return {
    ...account,
    ...(require !== undefined && { requireTls: require !== 'none', certificate: certificateOf(require) }),
    ...(resources.length > 0 && { limits: { ...account.limits, ...limits } }),
    ...(password.length > 0 && { policy: { ...account.policy, ...policy } }),
    ...(forgetsFailures && { unlocking: Math.max(nowMs, (account.unlocking ?? 0) + 1) }),
    ...(expires && { expired: true }),
    ...(locked !== undefined && { locked }),
    ...(resourceGroup !== undefined && { resourceGroup }),
    ...changedMetadata(account, options),
  };
}

function certificateOf(require: NonNullable<UserOptions['require']>): Account['certificate'] {
  if (typeof require === 'string') return require === 'x509' ? {} : undefined;
  const twice = require.find(({ name }, at) => require.findIndex((other) => other.name === name) < at);
  if (twice !== undefined) throw sqlErrors.optionUsedTwice(twice.name.toUpperCase());
  return Object.fromEntries(require.map(({ name, value }) => [name, value]));
}

/** Converts one password option from the parser. An undefined field means DEFAULT. */
function parsePasswordOption(words: string): PasswordPolicy {
  const digits = /\d+/.exec(words)?.[0];
  const within = (name: string, least: number, most: number): number => {
    if (Number(digits) < least || Number(digits) > most) throw sqlErrors.wrongValue(name, String(digits));
    return Number(digits);
  };
  const count = digits === undefined ? undefined : Math.min(Number(digits), MAX_PASSWORD_POLICY_DAYS);
  switch (words.replace(/ \d+( day)?$| default$/, '')) {
    case 'password expire':
      return words.endsWith('default') ? { lifetimeDays: undefined } : {};
    case 'password expire never':
      return { lifetimeDays: 0 };
    case 'password expire interval':
      return { lifetimeDays: within('DAY', 1, MAX_PASSWORD_POLICY_DAYS) };
    case 'password history':
      return { history: count };
    case 'password reuse interval':
      return { reuseDays: count };
    case 'password require current':
      return { requiresCurrent: words.endsWith('default') ? undefined : true };
    case 'password require current optional':
      return { requiresCurrent: false };
    case 'failed_login_attempts':
      return { failedAttempts: within('FAILED_LOGIN_ATTEMPTS', 0, MAX_LOGIN_LOCK_OPTION) };
    default:
      return {
        lockDays: digits === undefined ? UNBOUNDED_LOCK_TIME : within('PASSWORD_LOCK_TIME', 0, MAX_LOGIN_LOCK_OPTION),
      };
  }
}

function changedMetadata(account: Account, { comment, attribute }: UserOptions): Partial<Account> {
  if (attribute === undefined) return comment === undefined ? {} : { comment };
  const patch = tryParseJson(attribute);
  if (patch === undefined || !isJsonObject(patch)) throw sqlErrors.invalidUserAttribute();
  return { comment, attribute: new Json(mergePatch(metadataOf(account) ?? null, [patch])).toString() };
}

/** Returns ATTRIBUTE and COMMENT merged into one JSON object. */
export function metadataOf({ attribute, comment }: Account): JsonNode | undefined {
  const known = attribute === undefined ? undefined : tryParseJson(attribute);
  return comment === undefined ? known : mergePatch(known ?? null, [new Map([['comment', comment]])]);
}

/** The column `User_attributes` of `mysql.user`. */
export function userAttributes(account: Account): JsonObject | undefined {
  const { failedAttempts = 0, lockDays = 0 } = account.policy ?? {};
  const metadata = metadataOf(account);
  const members = new Map<string, JsonNode>();
  if (metadata !== undefined) members.set('metadata', metadata);
  if (failedAttempts !== 0 || lockDays !== 0) {
    const locking = { failed_login_attempts: BigInt(failedAttempts), password_lock_time_days: BigInt(lockDays) };
    members.set('Password_locking', new Map(Object.entries(locking)));
  }
  if (account.secondAuthentication !== undefined) members.set('additional_password', account.secondAuthentication);
  return members.size === 0 ? undefined : members;
}

/** The text of SHOW CREATE USER. */
export function createUserText(account: Account): string {
  const { user, host, plugin, authentication, defaultRoles, limits, locked } = account;
  const secret = /^[\x20-\x26\x28-\x5b\x5d-\x7e]*$/.test(authentication)
    ? `'${authentication}'`
    : `0x${Buffer.from(authentication, 'latin1').toString('hex').toUpperCase()}`;
  const limited = LIMIT_NAMES.flatMap((name) => (limits?.[name] ? [`${name.toUpperCase()} ${limits[name]}`] : []));
  const metadata = metadataOf(account);
  return [
    `CREATE USER ${quoteAccount({ user, host })} IDENTIFIED WITH '${plugin}'`,
    authentication !== '' && `AS ${secret}`,
    defaultRoles.length > 0 && `DEFAULT ROLE ${roleListText(defaultRoles)}`,
    `REQUIRE ${requireClauseText(account)}`,
    limited.length > 0 && `WITH ${limited.join(' ')}`,
    `PASSWORD EXPIRE${expiryText(account)} ACCOUNT ${locked ? 'LOCK' : 'UNLOCK'}`,
    ...passwordPolicyClauses(account.policy ?? {}),
    metadata !== undefined && `ATTRIBUTE '${escapeQuotes(new Json(metadata).toString())}'`,
  ]
    .filter((part) => part !== false)
    .join(' ');
}

function requireClauseText({ requireTls, certificate }: Account): string {
  if (!requireTls || certificate === undefined) return requireTls ? 'SSL' : 'NONE';
  const parts = (['subject', 'issuer', 'cipher'] as const).flatMap((name) => {
    const value = certificate[name];
    return value === undefined ? [] : [`${name.toUpperCase()} '${escapeQuotes(value)}'`];
  });
  return parts.length === 0 ? 'X509' : parts.join(' ');
}

function expiryText({ expired, policy }: Account): string {
  if (expired) return '';
  if (policy?.lifetimeDays === undefined) return ' DEFAULT';
  return policy.lifetimeDays === 0 ? ' NEVER' : ` INTERVAL ${policy.lifetimeDays} DAY`;
}

function passwordPolicyClauses(policy: PasswordPolicy): readonly (string | false)[] {
  const { history, reuseDays, requiresCurrent, failedAttempts = 0, lockDays = 0 } = policy;
  return [
    `PASSWORD HISTORY ${history ?? 'DEFAULT'}`,
    `PASSWORD REUSE INTERVAL ${reuseDays === undefined ? 'DEFAULT' : `${reuseDays} DAY`}`,
    `PASSWORD REQUIRE CURRENT${requiresCurrent === undefined ? ' DEFAULT' : requiresCurrent ? '' : ' OPTIONAL'}`,
    failedAttempts !== 0 && `FAILED_LOGIN_ATTEMPTS ${failedAttempts}`,
    lockDays !== 0 && `PASSWORD_LOCK_TIME ${lockDays === UNBOUNDED_LOCK_TIME ? 'UNBOUNDED' : lockDays}`,
  ];
}

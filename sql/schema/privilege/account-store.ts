/**
 * Stores accounts with their credentials and grants (`account-records.ts`). All accounts are cached in memory. A version
 * record signals other gateways to reload. One that has missed only the last change reads only the records of that change.
 */

import {
  type ActiveFeatures,
  chain,
  compareStrings,
  groupBy,
  type Key,
  LruCache,
  NO_TS,
  reportIfBug,
  type Ts,
  type ValueOrPromise,
} from '../../../base/index.ts';
import type { Storage } from '../../../tikv-lite/index.ts';
import type { SettingsSync } from '../../coordination/settings/settings-sync.ts';
import { accountsVersionKey, lastAccountsChangeKey } from '../../metadata/meta-keys.ts';
import { commitMetadata, type TransactionWriter } from '../../metadata/metadata-transaction.ts';
import { pagesOf } from '../../metadata/range-scans.ts';
import {
  type AccountRecord,
  accountRecordRanges,
  applyRecords,
  recordsOfChange,
  type StoredAccount,
} from './account-records.ts';
import { hostMatches, hostRank } from './host-pattern.ts';

/** What an account stores for authentication, as mysql.user shows it. */
export interface AccountCredentials {
  readonly user: string;
  readonly hostPattern: string;
  readonly plugin: 'caching_sha2_password' | 'mysql_native_password' | 'sha256_password';
  readonly authenticationString: Uint8Array;
  readonly locked: boolean;
  readonly requireTls: boolean;
  /** The authentication string of the retained secondary password, if any. */
  readonly secondAuthenticationString?: Uint8Array | undefined;
  readonly certificate?: RequiredCertificate | undefined;
  /** Changes whenever the account's privileges on *.* do. Open sessions do not pick those up. */
  readonly globalGrants?: string;
  /** The password has expired. Clients that cannot handle expired passwords are refused. */
  readonly isExpired?: boolean;
  /** Without a password, only the operating system user who runs the server may log in. */
  readonly isReservedForOwner?: boolean;
  /** A digest for the fast path of caching_sha2_password, so that even a first login needs neither TLS nor the RSA key. */
  readonly knownDigest?: Buffer;
  /** Called with the result of every password attempt. Throws SqlError 3955 if the account is blocked. */
  tried?(isRight: boolean): void;
  /** Whether failed logins have blocked the account. */
  isBlocked?(): boolean;
}

/**
 * The required attributes of a client certificate. If none is set, any certificate signed by the server's CA is
 * accepted.
 */
export interface RequiredCertificate {
  readonly subject?: string;
  readonly issuer?: string;
  readonly cipher?: string;
}

export const LIMIT_NAMES = [
  'max_queries_per_hour',
  'max_updates_per_hour',
  'max_connections_per_hour',
  'max_user_connections',
] as const;

/** An account's password policy. Absent fields default to the server's variables. */
export interface PasswordPolicy {
  /** 0 means that the password never expires. */
  readonly lifetimeDays?: number | undefined;
  readonly history?: number | undefined;
  readonly reuseDays?: number | undefined;
  readonly requiresCurrent?: boolean | undefined;
  readonly failedAttempts?: number;
  readonly lockDays?: number;
}

export interface FormerPassword {
  readonly authentication: string;
  readonly sinceMs: number;
}

export interface Account {
  /** Tells the account from earlier ones of its name, and survives RENAME USER. See `identityOf`. */
  readonly id?: string;
  readonly user: string;
  readonly host: string;
  readonly plugin: AccountCredentials['plugin'];
  /** The authentication string, one character per byte. */
  readonly authentication: string;
  readonly locked: boolean;
  readonly requireTls: boolean;
  readonly expired: boolean;
  /** A role: created by CREATE ROLE, cannot log in. */
  readonly isRole: boolean;
  readonly comment: string | undefined;
  readonly grants: readonly Grant[];
  readonly roles: readonly RoleGrant[];
  readonly defaultRoles: readonly string[];
  /** The resource group of the account's statements. If absent, the default group applies. */
  readonly resourceGroup?: string | undefined;
  /** The ATTRIBUTE value, as the text of a JSON object. `comment` overrides its member of that name. */
  readonly attribute?: string | undefined;
  /** Applies only if `requireTls` is set. */
  readonly certificate?: RequiredCertificate | undefined;
  /** 0 means no limit. */
  readonly limits?: { readonly [Name in (typeof LIMIT_NAMES)[number]]?: number };
  readonly policy?: PasswordPolicy;
  /** If absent, the time is unknown and the password does not age. */
  readonly passwordChangedMs?: number;
  readonly secondAuthentication?: string | undefined;
  /** The password history that the policy requires, newest first. The first entry is the current password. */
  readonly formerPasswords?: readonly FormerPassword[] | undefined;
  /** Changes whenever all gateways must reset their counts of failed logins for the account. */
  readonly unlocking?: number;
}

export interface Grant {
  /** '*' for all. */
  readonly schema: string;
  readonly object: string;
  /** In upper case. 'ALL PRIVILEGES' is stored unexpanded. */
  readonly privileges: readonly string[];
  /** Privileges on single columns. */
  readonly columns: Readonly<Record<string, readonly string[]>>;
  readonly grantOption: boolean;
  /** The dynamic privileges that have the grant option. If absent, `grantOption` applies to all of them. */
  readonly grantable?: readonly string[] | undefined;
}

export interface RoleGrant {
  /** user@host of the role. */
  readonly role: string;
  readonly adminOption: boolean;
}

/** After a change of more records than this, other gateways reload all accounts. */
const MAX_LISTED_KEYS = 256;
/** The number of earlier states of the accounts that are cached for reads of the past. */
const MAX_CACHED_VERSIONS = 4;

export function accountName(user: string, host: string): string {
  return `${user}@${host}`;
}

export function splitAccountName(name: string): readonly [user: string, host: string] {
  const at = name.lastIndexOf('@');
  return [name.slice(0, at), name.slice(at + 1)];
}

/** The accounts that earlier versions created have no id. */
export function identityOf({ id, user, host }: Account): string {
  return id ?? accountName(user, host);
}

const ALL_PRIVILEGES_GRANT: Grant = {
  schema: '*',
  object: '*',
  privileges: ['ALL PRIVILEGES'],
  columns: {},
  grantOption: true,
};

/** Returns an account without a password or privileges. */
export function newAccount(user: string, host: string): Account {
  return {
    user,
    host,
    plugin: 'caching_sha2_password',
    authentication: '',
    locked: false,
    requireTls: false,
    expired: false,
    isRole: false,
    comment: undefined,
    grants: [],
    roles: [],
    defaultRoles: [],
  };
}

/** The account of a new server: root, from this machine only, without a password. */
const ROOT: Account = { ...newAccount('root', 'localhost'), grants: [ALL_PRIVILEGES_GRANT] };

/** The lease under which a gateway of a cluster knows that its accounts are current. */
type AccountsLease = Pick<SettingsSync, 'leasedAccountsVersion' | 'untilAccountsLoaded'>;

export interface AccountEdit {
  /** By `user@host`. Undefined deletes an account. */
  readonly changes: readonly (readonly [name: string, account: Account | undefined])[];
  /** Writes the binlog metadata in the same transaction. */
  readonly writeLog?: TransactionWriter | undefined;
}

/** The records that were written between two versions of the accounts. */
interface LastChange {
  readonly from: string;
  readonly to: string;
  readonly keys: readonly Key[];
}

function versionText(value: Uint8Array | undefined): string {
  return Buffer.from(value ?? []).toString('latin1');
}

/** What privilege checks read of the accounts, at the present or an earlier time. */
export interface Accounts
  extends Pick<
    AccountStore,
    'generation' | 'hasLiteralDatabaseGrants' | 'get' | 'getByName' | 'getByIdentity' | 'matchingAccounts'
  > {
  at(ts: Ts): Promise<Accounts>;
}

export const NO_ACCOUNTS: Accounts = {
  generation: 0,
  hasLiteralDatabaseGrants: false,
  get: () => undefined,
  getByName: () => undefined,
  getByIdentity: () => undefined,
  matchingAccounts: () => [],
  at: async () => NO_ACCOUNTS,
};

export class AccountStore {
  /** partial_revokes: `_`, `%` and `\` are ordinary characters in database grants. Call `invalidatePrivileges` after a change. */
  hasLiteralDatabaseGrants = false;
  #lease: AccountsLease | undefined;
  readonly #storage: Storage;
  readonly #features: ActiveFeatures | undefined;
  #accounts = new Map<string, StoredAccount>();
  /** Most specific host first, as MySQL sorts its user table. */
  #byUser = new Map<string, readonly Account[]>();
  #byIdentity: Map<string, Account> | undefined;
  readonly #earlierVersions = new LruCache<string, Accounts>(MAX_CACHED_VERSIONS);
  #version = '';
  #readTs = NO_TS;
  #lastChange: Promise<unknown> = Promise.resolve();
  #generation = 0;

  private constructor(storage: Storage, features?: ActiveFeatures) {
    this.#storage = storage;
    this.#features = features;
  }

  /** Loads the accounts, and creates root in a new store. */
  static async open(storage: Storage, features: ActiveFeatures, lease?: AccountsLease): Promise<AccountStore> {
    const store = new AccountStore(storage, features);
    await store.reload();
    if (store.#accounts.size === 0)
      await store.change(() => ({
        changes: store.#accounts.size === 0 ? [[accountName('root', 'localhost'), ROOT]] : [],
      }));
    store.#lease = lease;
    return store;
  }

  /** Reads the current accounts, as for FLUSH PRIVILEGES. */
  async reload(): Promise<void> {
    await this.#load(await this.#storage.currentTs());
  }

  /** Returns the accounts as they were at `ts`. Throws TransactionError 'snapshot-too-old'. */
  async at(ts: Ts): Promise<Accounts> {
    const version = versionText(await this.#storage.snapshot(ts).get(accountsVersionKey));
    const known = this.#earlierVersions.get(version);
    if (known?.hasLiteralDatabaseGrants === this.hasLiteralDatabaseGrants) return known;
    const earlier = new AccountStore(this.#storage);
    // Variables have no history.
    earlier.hasLiteralDatabaseGrants = this.hasLiteralDatabaseGrants;
    if (version === this.#version) earlier.#adopt(this.#accounts, version, ts, true);
    else await earlier.#load(ts);
    this.#earlierVersions.set(version, earlier);
    return earlier;
  }

  async #load(ts: Ts): Promise<void> {
    const reader = this.#storage.snapshot(ts);
    const header = await reader.batchGet([lastAccountsChangeKey, accountsVersionKey]);
    const version = versionText(header.get(accountsVersionKey));
    const listed = header.get(lastAccountsChangeKey);
    const change = listed && (JSON.parse(Buffer.from(listed).toString()) as LastChange);
    if (this.#readTs !== NO_TS && change?.to === version && change.from === this.#version) {
      const values = await reader.batchGet(change.keys);
      const records = change.keys.map((key) => ({ key, value: values.get(key) }));
      // Another load may have finished meanwhile.
      if (change.from === this.#version) return this.#applyChange(records, version, ts);
      if (version === this.#version) return;
    }
    const records: AccountRecord[] = [];
    for (const range of accountRecordRanges)
      for await (const page of pagesOf(reader.scan(range, {}), 1000)) records.push(...page);
    this.#adopt(
      applyRecords(records, () => undefined),
      version,
      ts,
      true,
    );
  }

  /** The loaded accounts must be those from just before the change. */
  #applyChange(records: readonly AccountRecord[], version: string, ts: Ts): void {
    const changed = applyRecords(records, (name) => this.#accounts.get(name));
    this.#adopt(changed, version, ts, false);
  }

  /** Takes the accounts as of `ts`, unless newer ones have been loaded meanwhile. `areAll` drops the others. */
  #adopt(accounts: ReadonlyMap<string, StoredAccount | undefined>, version: string, ts: Ts, areAll: boolean): void {
    if (ts < this.#readTs) return;
    this.#readTs = ts;
    this.#version = version;
    if (areAll) [this.#accounts, this.#byUser] = [new Map(), new Map()];
    const users = groupBy(accounts, ([name, stored]) => (stored?.account ?? this.getByName(name))?.user ?? '');
    for (const [user, changes] of users) {
      const names = new Set(this.#byUser.get(user)?.map(({ host }) => accountName(user, host)));
      for (const [name, stored] of changes) {
        names.add(name);
        if (stored === undefined) this.#accounts.delete(name);
        else this.#accounts.set(name, stored);
      }
      const list = [...names].flatMap((name) => this.getByName(name) ?? []);
      list.sort((left, right) => hostRank(left.host) - hostRank(right.host));
      if (list.length === 0) this.#byUser.delete(user);
      else this.#byUser.set(user, list);
    }
    this.#byIdentity = undefined;
    this.#generation++;
  }

  /** Increases with every change that this process has seen that may affect privileges. */
  get generation(): number {
    return this.#generation;
  }

  /** Invalidates cached privileges after a change outside the accounts, such as to mandatory_roles. */
  invalidatePrivileges(): void {
    this.#generation++;
  }

  #unsorted(): Account[] {
    return Array.from(this.#accounts.values(), ({ account }) => account);
  }

  all(): readonly Account[] {
    return this.#unsorted().sort((a, b) => compareStrings(a.host, b.host) || compareStrings(a.user, b.user));
  }

  get(user: string, host: string): Account | undefined {
    return this.getByName(accountName(user, host));
  }

  /** The account `user@host`. */
  getByName(name: string): Account | undefined {
    return this.#accounts.get(name)?.account;
  }

  getByIdentity(identity: string): Account | undefined {
    this.#byIdentity ??= new Map(this.#unsorted().map((account) => [identityOf(account), account]));
    return this.#byIdentity.get(identity);
  }

  /**
   * Returns the accounts whose database and table grants apply to a client, as in MySQL: the one it logged in as, then
   * those with the same or an empty user name that match its host.
   */
  matchingAccounts(user: string, host: string, account: Account | undefined): readonly Account[] {
    const names = user === '' ? [''] : [user, ''];
    const others = names.flatMap((name) => this.#byUser.get(name) ?? []).filter((each) => hostMatches(each.host, host));
    return account === undefined ? others : [account, ...others.filter((each) => each !== account)];
  }

  /** The account that a client logs in as: most specific host first, the anonymous account last. */
  async match(user: string, host: string): Promise<Account | undefined> {
    await this.refresh();
    return this.matchLoaded(user, host);
  }

  /** Like `match`, but among the accounts as they were last loaded. */
  matchLoaded(user: string, host: string): Account | undefined {
    const matching = (name: string): Account | undefined =>
      this.#byUser.get(name)?.find((account) => !account.isRole && hostMatches(account.host, host));
    return matching(user) ?? (user === '' ? undefined : matching(''));
  }

  /** Whether the loaded accounts are known, without a request, to include every completed change. */
  get isUpToDate(): boolean {
    return this.#lease?.leasedAccountsVersion() === this.#version;
  }

  /** Reads the accounts again if another server changed them. */
  refresh(): ValueOrPromise<void> {
    return chain(this.#storage.getLatest(accountsVersionKey), (version) =>
      versionText(version) === this.#version ? undefined : this.reload(),
    );
  }

  /**
   * Commits the changes that `edit` derives from the loaded accounts, and returns its result. It runs again if another
   * server has changed the accounts meanwhile, so that no change is lost. Throws TransactionError.
   */
  async change(edit: () => ValueOrPromise<AccountEdit>): Promise<AccountEdit> {
    const queued = this.#lastChange.then(() => this.#commitEdit(edit));
    this.#lastChange = queued.catch(reportIfBug);
    const done = await queued;
    if (done.changes.length === 0) return done;
    this.#storage.notices?.publish('settings');
    await this.#lease?.untilAccountsLoaded();
    return done;
  }

  async #commitEdit(edit: () => ValueOrPromise<AccountEdit>): Promise<AccountEdit> {
    const { result, commitTs } = await commitMetadata(this.#storage, async (transaction) => {
      // `refresh` would miss a commit in flight below the start_ts, which causes no conflict. If this loads a newer
      // version than the transaction's, the commit conflicts on the version key.
      if (versionText(await transaction.get(accountsVersionKey)) !== this.#version) await this.reload();
      const edited = await edit();
      const [from, to] = [this.#version, String(transaction.startTs)];
      const records = this.#recordsOf(edited, to);
      for (const { key, value } of records) {
        if (value === undefined) transaction.delete(key);
        else transaction.put(key, value);
      }
      if (records.length > 0) transaction.put(accountsVersionKey, Buffer.from(to, 'latin1'));
      const change: LastChange = { from, to, keys: records.map(({ key }) => key) };
      if (records.length > 0 && records.length <= MAX_LISTED_KEYS)
        transaction.put(lastAccountsChangeKey, Buffer.from(JSON.stringify(change)));
      await edited.writeLog?.(transaction);
      return { edited, records, change };
    });
    // A reload during the commit may have seen the change already.
    if (commitTs !== undefined && result.records.length > 0 && this.#version === result.change.from)
      this.#applyChange(result.records, result.change.to, commitTs);
    return result.edited;
  }

  #recordsOf({ changes }: AccountEdit, version: string): readonly AccountRecord[] {
    const final = new Map<string, Account | undefined>();
    for (const [index, [name, account]] of changes.entries()) {
      const exists = (final.has(name) ? final.get(name) : this.getByName(name)) !== undefined;
      final.set(name, account === undefined || exists ? account : { id: `${version}.${index}`, ...account });
    }
    const hasGrantRecords = this.#features?.has('grant-records') === true;
    return [...final].flatMap(([name, after]) =>
      recordsOfChange(name, this.#accounts.get(name), after, hasGrantRecords),
    );
  }
}

export function credentialsOf(account: Account): AccountCredentials {
  return {
    user: account.user,
    hostPattern: account.host,
    plugin: account.plugin,
    authenticationString: Buffer.from(account.authentication, 'latin1'),
    locked: account.locked || account.isRole,
    requireTls: account.requireTls,
    secondAuthenticationString:
      account.secondAuthentication === undefined ? undefined : Buffer.from(account.secondAuthentication, 'latin1'),
    certificate: account.certificate,
    globalGrants: JSON.stringify(account.grants.filter(({ schema }) => schema === '*')),
  };
}

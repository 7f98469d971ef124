/** Authenticates accounts and opens sessions. The MySQL, HTTP and Flight servers enter the SQL layer here. */

import { withTimeout } from '../../../base/index.ts';
import { SqlError, sqlErrors } from '../../../engine/index.ts';
import { TransactionError } from '../../../tikv-lite/index.ts';
import { capabilitiesOf } from '../../metadata/storage-capabilities.ts';
import type {
  ConnectionControl,
  ConnectionIdentity,
  RefusedLogin,
  SessionFactory,
} from '../../protocol/mysql/session-port.ts';
import { type TlsVersion, tlsVersionsOf } from '../../protocol/mysql/tls-versions.ts';
import { AccountAccess, fullAccess, INTERNAL_ACCOUNT } from '../../schema/privilege/account-access.ts';
import { type AccountCredentials, accountName } from '../../schema/privilege/account-store.ts';
import type { RoleSettings } from '../../schema/privilege/roles.ts';
import type { StatusCounters } from '../../statement/status-counters.ts';
import { INTERNAL_CONNECTION_ID } from '../monitoring/process-list.ts';
import { AccountLimits, checkConnections, isCountedAcrossThreads } from '../state/account-limits.ts';
import { DISCARDING_WRITER } from '../state/capture.ts';
import type { ServerContext } from '../state/server-context.ts';
import { sessionsElsewhere } from '../state/thread-accounts.ts';
import { roleSettings } from '../variables/role-settings.ts';
import { ClientSession } from './client-session.ts';
import { LoadedAccounts } from './loaded-accounts.ts';

export class SqlSessionFactory implements SessionFactory<ClientSession> {
  readonly loaded: LoadedAccounts;
  readonly #server: ServerContext;
  readonly #roleSettings: RoleSettings;

  constructor(server: ServerContext) {
    this.#server = server;
    this.#roleSettings = roleSettings(server);
    this.loaded = new LoadedAccounts(server, this.#roleSettings);
  }

  get newConnectionId(): (() => number) | undefined {
    return this.#server.gateways.newConnectionId;
  }

  /** One connection more than max_connections is reserved for an administrator. */
  get maxConnections(): number {
    return this.#server.globals.number('max_connections') + 1;
  }

  get connectTimeoutMs(): number {
    return this.#server.globals.number('connect_timeout') * 1000;
  }

  get counters(): StatusCounters {
    return this.#server.status.counters;
  }

  get requiresSecureTransport(): boolean {
    return this.loaded.requiresSecureTransport;
  }

  get tlsVersions(): readonly TlsVersion[] {
    return tlsVersionsOf(this.#server.globals.text('tls_version'));
  }

  get #isUpToDate(): boolean {
    return this.#server.accounts.isUpToDate && this.#server.settings.areCurrent();
  }

  async findAccount(user: string, host: string): Promise<AccountCredentials | undefined> {
    if (!this.#isUpToDate) await this.refreshAccounts();
    const account = this.#server.threads && this.loaded.match(user, host);
    if (account && isCountedAcrossThreads(this.#server, account)) await sessionsElsewhere(this.#server, account);
    return this.loaded.findAccount(user, host);
  }

  /** Loads the changes of other gateways. Throws SqlError 1030, which names the cause, if the cluster is unavailable. */
  async refreshAccounts(): Promise<void> {
    const { accounts, env, settings, storage } = this.#server;
    const waitMs = capabilitiesOf(storage).accountsWaitMs;
    let cause = `no response within ${waitMs / 1000} seconds`;
    try {
      const confirmed = settings.areCurrent() ? undefined : settings.confirm();
      const refreshed = accounts.refresh();
      if (confirmed === undefined && refreshed === undefined) return;
      if (await withTimeout(env.timers, waitMs, Promise.all([refreshed, confirmed]))) return;
      cause = storage.outageCause?.() ?? cause;
    } catch (error) {
      if (!(error instanceof TransactionError)) throw error;
      cause = storage.outageCause?.() ?? error.message;
    }
    throw sqlErrors.getErrno(168, `cannot read the accounts: ${cause}`);
  }

  refused({ user, host, connectionId, database, tls, attributes }: RefusedLogin, { errno, message }: SqlError): void {
    const session = { connectionId, user, host, account: `${user}@${host}`, database: database ?? null };
    this.#server.logs.logRefusedLogin(session, { tls, errno, attributes }, message);
  }

  async open(identity: ConnectionIdentity, control: ConnectionControl): Promise<ClientSession> {
    const { accounts, activities, globals, sharedPlanner, processes, status } = this.#server;
    if (!this.#isUpToDate) await this.refreshAccounts();
    const account = this.loaded.match(identity.user, identity.host);
    if (account === undefined) throw sqlErrors.accessDenied(identity.user, identity.host, true);
    const ownElsewhere = isCountedAcrossThreads(this.#server, account)
      ? await sessionsElsewhere(this.#server, account)
      : 0;
    const access = new AccountAccess(accounts, account, identity.host, this.#roleSettings);
    const isNew = processes.find(identity.connectionId) === undefined;
    const isAdmin = access.hasGlobalPrivilege('CONNECTION_ADMIN', 'SUPER');
    if (!isAdmin && globals.number('offline_mode') === 1) throw sqlErrors.serverOfflineMode();
    const elsewhere = this.#server.threads?.sessionsElsewhere ?? 0;
    const excess = isNew ? processes.size + elsewhere + 1 - globals.number('max_connections') : 0;
    const isFull = !processes.evictIdle(excess, accountName(account.user, account.host), 'server');
    if (isFull && !isAdmin) {
      status.counters.add('Connection_errors_max_connections');
      throw sqlErrors.conCountError();
    }
    if (identity.database !== undefined) {
      access.checkDatabase(identity.database);
      if (!sharedPlanner.hasDatabase(identity.database)) throw sqlErrors.badDb(identity.database);
      access.setCurrentDatabase(identity.database);
    }
    checkConnections(this.#server, account, ownElsewhere);
    const login = { account: access.account, access, limits: new AccountLimits(this.#server, account) };
    const session = new ClientSession(this.#server, { identity, control, login });
    const { process } = session.session;
    processes.add(process);
    this.#server.logs.logConnect(process.logFields, { tls: identity.tls, errno: 0, attributes: identity.attributes });
    activities.of(identity.user, identity.host).connections++;
    status.counters.add('Connections');
    status.noteOpenConnections(processes.size + elsewhere);
    // An account with an expired password must be able to connect in order to change it.
    if (!isAdmin && !login.limits.isExpired) await this.#runInitConnect(session, identity);
    return session;
  }

  /** If a statement of init_connect fails, this closes the session and throws 1184. */
  async #runInitConnect(session: ClientSession, identity: ConnectionIdentity): Promise<void> {
    const statements = this.#server.globals.text('init_connect');
    if (statements.trim() === '') return;
    try {
      session.setMultiStatements(true);
      await session.query(Buffer.from(statements), DISCARDING_WRITER);
      session.setMultiStatements(false);
    } catch (error) {
      await session.close();
      if (!(error instanceof SqlError)) throw error;
      const { connectionId, database = 'unconnected', user, host } = identity;
      this.#server.logger?.warn(
        { connectionId, user, host, errno: error.errno },
        'init_connect failed; the connection is closed',
      );
      throw sqlErrors.initConnectFailed(connectionId, database, user, host);
    }
  }

  /** Opens a session with root's privileges and no connection, for embedding and for tests. */
  openInternal(connectionId: number, control: ConnectionControl, account = INTERNAL_ACCOUNT): ClientSession {
    const identity: ConnectionIdentity = {
      user: 'root',
      host: 'localhost',
      connectionId,
      database: undefined,
      collationId: 255,
      attributes: new Map(),
      tls: false,
      capabilities: 0,
    };
    const login = { account, access: fullAccess, limits: undefined };
    const session = new ClientSession(this.#server, { identity, control, login });
    const { process } = session.session;
    this.#server.processes.add(process);
    if (connectionId !== INTERNAL_CONNECTION_ID) {
      this.#server.logs.logConnect(process.logFields, { tls: false, errno: 0, attributes: identity.attributes });
      this.#server.activities.of(identity.user, identity.host).connections++;
    }
    return session;
  }
}

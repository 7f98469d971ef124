/**
 * Implements one session's information functions (USER(), LAST_INSERT_ID(), …), user-level locks, and access to user
 * and system variables.
 */

import type { FileContents, GtidSet, SessionFunctions, SourcePositionWait, TypedValue } from '../../../engine/index.ts';
import { loadFile } from '../../execution/files/server-files.ts';
import type { ConnectionIdentity } from '../../protocol/mysql/session-port.ts';
import { INTERNAL_ACCOUNT } from '../../schema/privilege/account-access.ts';
import { statementDigestText } from '../monitoring/statement-digest.ts';
import { BinlogLagError, GTID_SET_VARIABLES } from '../replication/binlog-variables.ts';
import { waitForPosition } from '../replication/channels/wait-for-position.ts';
import { waitForGtids } from '../replication/wait-for-gtids.ts';
import { typedVariable } from '../variables/typed-variable.ts';
import { requireVariable } from '../variables/variable-definition.ts';
import { readThenCatchUp } from './replicated-changes.ts';
import type { SessionWith } from './session.ts';
import type { StatementWaits } from './statement-waits.ts';

type FunctionSession = SessionWith<'accounts' | 'binlog' | 'channels' | 'files' | 'userLocks'>;

/**
 * Detects MariaDB's mysqlbinlog. It accepts only servers up to MySQL 5.7, but checks nothing except the version and can
 * read the 8.0 format.
 */
function isMariaDbBinlog({ attributes }: ConnectionIdentity): boolean {
  return attributes.get('program_name') === 'mysqlbinlog' && attributes.get('_client_name') === 'libmariadb';
}

export class SessionFunctionsView implements SessionFunctions {
  lastInsertIdChanges = 0;
  /** The privileges are read through the session, because they change while a stored program runs. */
  readonly #session: FunctionSession;

  constructor(session: FunctionSession) {
    this.#session = session;
  }

  /** Returns the waits of the current statement. */
  #waits(): StatementWaits {
    return this.#session.planRunner.waits;
  }

  database(): string | null {
    return this.#session.state.database;
  }

  currentUser(): string {
    return this.#session.access.account ?? INTERNAL_ACCOUNT;
  }

  user(): string {
    return `${this.#session.identity.user}@${this.#session.identity.host}`;
  }

  currentRole(): string {
    return this.#session.access.roleText();
  }

  connectionId(): number {
    return this.#session.identity.connectionId;
  }

  lastInsertId(): number | bigint {
    return this.#session.state.lastInsertId;
  }

  setLastInsertId(value: number | bigint): void {
    this.lastInsertIdChanges++;
    this.#session.state.lastInsertId = value;
  }

  isNewWarning({ message }: { readonly message: string }): boolean {
    const { warnings } = this.#session.state.diagnostics;
    return (
      warnings.length < this.#session.state.numericVariable('max_error_count') &&
      warnings.every((old) => old.message !== message)
    );
  }

  rowCount(): number {
    return this.#session.state.rowCount;
  }

  foundRows(): number {
    return this.#session.state.foundRows;
  }

  version(): string {
    const { version } = this.#session.server;
    return isMariaDbBinlog(this.#session.identity) ? version.replace(/^8\.\d/, '5.7') : version;
  }

  userVariable(name: string): TypedValue {
    return this.#session.state.userVariables.get(name);
  }

  setUserVariable(name: string, value: TypedValue): void {
    this.#session.state.userVariables.set(name, value);
  }

  systemVariable(scope: 'session' | 'global' | undefined, name: string): TypedValue {
    const definition = requireVariable(name, scope);
    this.#requireBinlogCaughtUp(definition.name);
    const value =
      scope === 'global' ? this.#session.server.globals.get(definition) : this.#session.state.variables.get(definition);
    return typedVariable(definition, value);
  }

  /** Throws BinlogLagError the first time that a statement reads a GTID set, so that it waits for the binlog to catch up. */
  #requireBinlogCaughtUp(name: string): void {
    const { binlog } = this.#session.server;
    if (binlog !== undefined && GTID_SET_VARIABLES.has(name) && !this.#session.state.hasReadLog)
      throw new BinlogLagError(binlog.status());
  }

  readonly statementDigestText = statementDigestText;

  sleep(seconds: number): number {
    return this.#waits().sleep(seconds);
  }

  repeat(times: number, action: () => void): void {
    this.#waits().repeat(times, action);
  }

  getLock(name: string, timeoutSeconds: number): number {
    const { userLocks } = this.#session.server;
    const { connectionId } = this.#session.identity;
    return this.#waits().getLock(userLocks, name, connectionId, timeoutSeconds);
  }

  waitForGtids(gtids: GtidSet, timeoutSeconds: number): number {
    const { server } = this.#session;
    return this.#waits().suspendUntil((signal) =>
      readThenCatchUp(server, waitForGtids(server, gtids, timeoutSeconds, signal)),
    );
  }

  waitForSourcePosition(wait: SourcePositionWait): number | null {
    const { server } = this.#session;
    return this.#waits().suspendUntil((signal) => readThenCatchUp(server, waitForPosition(server, wait, signal)));
  }

  loadFile(name: string): FileContents {
    const { access } = this.#session;
    return this.#waits().suspendUntil(() =>
      loadFile(this.#session.server, access, name, this.#session.state.numericVariable('max_allowed_packet')),
    );
  }

  releaseLock(name: string): number | null {
    const { userLocks } = this.#session.server;
    const { connectionId } = this.#session.identity;
    return this.#waits().suspendUntil(() => userLocks.release(name, connectionId));
  }

  releaseAllLocks(): number {
    const { userLocks } = this.#session.server;
    const { connectionId } = this.#session.identity;
    return this.#waits().suspendUntil(() => userLocks.releaseAll(connectionId));
  }

  lockHolder(name: string): number | null {
    const { userLocks } = this.#session.server;
    const known = userLocks.knownHolder(name);
    return known === undefined ? this.#waits().suspendUntil(() => userLocks.holder(name)) : known;
  }
}

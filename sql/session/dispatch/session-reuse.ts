/** Decides whether a session can serve another client of the same account, and moves its light state in and out. */

import { canonicalInt, type Datum } from '../../../engine/index.ts';
import type { PortableState } from '../../protocol/mysql/session-port.ts';
import { Diagnostics } from '../../statement/diagnostics.ts';
import type { Session, SessionWith } from '../state/session.ts';

/** Lists the settings besides system variables that init_connect may also have changed. */
function settingsOf({ state, process, login }: Session): readonly unknown[] {
  const { planning, userVariables } = state;
  const settings = [
    planning.bindings,
    process.resourceGroup,
    login.access.roleText(),
    state.overridesDatabaseCollation,
  ];
  return [...settings, ...userVariables.values.values()];
}

function haveSameItems(a: readonly unknown[], b: readonly unknown[]): boolean {
  return a.length === b.length && a.every((item, at) => item === b[at]);
}

export function holdsTransactionOrLock(session: SessionWith<'userLocks'>): boolean {
  const { transaction, locks, server, identity } = session;
  return (
    transaction.inTransaction ||
    session.xa.branch !== undefined ||
    session.gtidNext.isExplicit ||
    !locks.isEmpty ||
    server.userLocks.locksOf(identity.connectionId).length > 0
  );
}

function holdsResources(session: SessionWith<'userLocks'>): boolean {
  return (
    holdsTransactionOrLock(session) ||
    session.transaction.mode.next?.past !== undefined ||
    session.plans.temporary !== undefined ||
    session.prepared.hasNamed ||
    !session.handlers.isEmpty
  );
}

/** Both numbers only grow, so their sum changes whenever one does. */
function loginGenerationOf({ server }: SessionWith<'accounts'>): number {
  return server.accounts.generation + server.globals.generation;
}

export function exportState({ state, transaction }: Session, maxWarnings: number): PortableState {
  const { database, rowCount, foundRows, warningCount } = state;
  const warnings = state.warnings
    .slice(0, maxWarnings)
    .map(({ level, errno, message, sqlState }) => ({ level, errno, message, sqlState }));
  const { isolation, readOnly } = transaction.mode.next ?? {};
  const lastInsertId = String(state.lastInsertId);
  return { database, lastInsertId, rowCount, foundRows, warnings, warningCount, isolation, readOnly };
}

/** The state of a session right after its login. */
export class LoginState {
  readonly #session: SessionWith<'accounts' | 'userLocks'>;
  readonly #settings: readonly unknown[];
  readonly #variables: readonly Datum[];
  /** A generation of the session's variables in which they had these values. It saves comparing hundreds of them. */
  #variablesGeneration: number;
  readonly #portable: PortableState;
  readonly #generation: number;

  constructor(session: SessionWith<'accounts' | 'userLocks'>) {
    this.#session = session;
    this.#settings = settingsOf(session);
    this.#variables = [...session.state.variables.values];
    this.#variablesGeneration = session.state.variables.generation;
    this.#portable = exportState(session, 0);
    this.#generation = loginGenerationOf(session);
  }

  get hasOwnState(): boolean {
    if (holdsResources(this.#session) || !haveSameItems(settingsOf(this.#session), this.#settings)) return true;
    const { values, generation } = this.#session.state.variables;
    if (generation !== this.#variablesGeneration && !haveSameItems(values, this.#variables)) return true;
    this.#variablesGeneration = generation;
    return false;
  }

  get isOutdated(): boolean {
    return loginGenerationOf(this.#session) !== this.#generation;
  }

  /** As in a connection, the database need not exist any more. Throws 1044. */
  importState(imported = this.#portable): void {
    const { state, access, transaction } = this.#session;
    const { database, isolation, readOnly } = imported;
    if (database !== state.database) {
      if (database !== null) {
        access.checkDatabase(database);
        access.setCurrentDatabase(database);
      }
      state.enterDatabase(database);
    }
    state.lastInsertId = canonicalInt(BigInt.asUintN(64, BigInt(imported.lastInsertId)));
    state.rowCount = imported.rowCount;
    state.foundRows = imported.foundRows;
    state.diagnostics = new Diagnostics();
    for (const warning of imported.warnings) state.diagnostics.add(warning, imported.warnings.length);
    state.diagnostics.warningCount = Math.max(imported.warningCount, imported.warnings.length);
    transaction.mode.forgetNext();
    transaction.setNext({ ...(isolation && { isolation }), ...(readOnly !== undefined && { readOnly }) });
  }
}

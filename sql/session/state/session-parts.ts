/**
 * Constructs the components of a session, such as its state and its transaction control, and
 * connects them to the session's variables.
 */

import { InterruptibleWaits, memoryShares } from '../../../base/index.ts';
import { type Collation, type Datum, defaultCollation, findCollation, systemCollation } from '../../../engine/index.ts';
import { Capability } from '../../protocol/mysql/wire/constants.ts';
import type { IsolationLevel } from '../../statement/isolation-level.ts';
import { readOnlyServerError } from '../variables/read-only.ts';
import { normalizeSqlMode } from '../variables/sql-mode.ts';
import { requireVariable } from '../variables/variable-definition.ts';
import { type ComputedVariable, SessionVariables } from '../variables/variable-store.ts';
import { detectCdcSession } from './cdc-mode.ts';
import type { Session, SessionWith } from './session.ts';
import { SessionState } from './session-state.ts';
import { TransactionControl } from './transaction-control.ts';

type StartingSession = SessionWith<'bindings' | 'logSettings' | 'sharedPlans'>;

/** Returns the collation of the default database, or that of the server if there is none. */
function databaseCollation({ state, server }: Session): Collation {
  const { database, variables } = state;
  const named = (name: Datum | undefined): Collation => findCollation(String(name)) ?? defaultCollation;
  if (state.overridesDatabaseCollation) return named(variables.values[requireVariable('collation_database').index]);
  const schema = server.sharedPlanner.catalog.snapshot();
  if (database === null || !schema.hasDatabase(database)) return named(variables.getByName('collation_server'));
  const stored = schema.database(database);
  return stored === undefined ? systemCollation : named(stored.info.collation);
}

export function createSessionState(session: StartingSession): SessionState {
  const { server, identity, login } = session;
  const computed = new Map<string, ComputedVariable>([
    ['pseudo_thread_id', () => identity.connectionId],
    ['warning_count', () => state.previousWarningCount],
    ['error_count', () => state.previousErrorCount],
    ['last_insert_id', () => state.lastInsertId],
    ['last_plan_from_binding', () => Number(state.planning.isLastPlanFromBinding)],
    ['last_plan_from_cache', () => Number(state.planning.isLastPlanFromCache)],
    ['identity', () => state.lastInsertId],
    ['max_user_connections', () => login.limits?.maxConnections ?? server.globals.number('max_user_connections')],
    ['collation_database', () => databaseCollation(session).name],
    ['character_set_database', () => databaseCollation(session).charset],
  ]);
  const variables = new SessionVariables(server.globals, computed);
  const state: SessionState = new SessionState(variables, identity.database ?? null, server.systemTimeZone, {
    settings: server.sharedPlans.settings,
    bindings: server.bindings,
    countFoundRows: (identity.capabilities & Capability.FOUND_ROWS) !== 0,
    memory: server.memory,
    kinds: server.logSettings?.kinds,
  });
  if (identity.database !== undefined) state.useDatabase(identity.database);
  state.applyHandshakeCollation(findCollation(identity.collationId));
  applyLoginSettings(state, session);
  return state;
}

/** Sets the variables that the account and the capability flags of the handshake imply. */
export function applyLoginSettings(state: SessionState, { identity, login }: Session): void {
  const { variables } = state;
  const { capabilities } = identity;
  detectCdcSession(variables, login.access, identity);
  if ((capabilities & Capability.IGNORE_SPACE) !== 0) {
    variables.setByName('sql_mode', normalizeSqlMode(`${variables.getByName('sql_mode')},IGNORE_SPACE`));
  }
  if ((capabilities & Capability.INTERACTIVE) !== 0) {
    variables.setByName('wait_timeout', variables.getByName('interactive_timeout'));
  }
  state.refresh();
}

export function openTransactionControl(session: Session): TransactionControl {
  const { server, state, env } = session;
  return new TransactionControl(server.storage, {
    tracer: env.tracer,
    timers: env.timers,
    serverLocks: server.sharedPlanner.catalog.locks.serverLocks,
    heldLocks: session.locks,
    autocommit: () => state.autocommit,
    defaults: () => ({
      isolation: state.variables.getByName('transaction_isolation') as IsolationLevel,
      readOnly: state.variables.getByName('transaction_read_only') === 1,
    }),
    snapshot: () => state.snapshot,
    serverError: () => readOnlyServerError(server.globals, session.access),
    lockWaitTimeoutMs: () => state.numericVariable('innodb_lock_wait_timeout') * 1000,
    onLockWait: (waitedMs) => session.usage.countRowLockWait(waitedMs),
    counters: session.usage.counters,
    features: () => server.sharedPlanner.catalog.features,
    maxBytes: server.transactionBytes,
    spill: server.memory.files && {
      files: server.memory.files,
      memoryBytes: memoryShares(env.host).transactionKeysBytes,
      valueBytes: memoryShares(env.host).bufferBytes,
      mayKeep: (bytes) => session.transfers?.mayKeepWrites(bytes) ?? true,
    },
    checkInterrupted: () => session.planRunner.checkInterrupted(),
    waits: new InterruptibleWaits(env.timers),
    schema: () => session.planner.schema(),
    followSchema: (ts) => session.planner.reloadSchemaAt(ts),
    reads: () => state.reads,
    joined: (transaction, joined) =>
      server.sharedPlanner.catalog.locks.metadataLocks.transferLocks(transaction, joined),
    claimGtid: (transaction) => session.gtidNext.claimIn(transaction),
    reserveMemory: (transaction) => session.transfers?.reserveCommit(transaction.sizeBytes),
    ended: (transaction) => {
      session.transfers?.endTransaction();
      server.sharedPlanner.catalog.locks.metadataLocks.release(transaction);
    },
  });
}

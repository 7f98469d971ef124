/**
 * A snapshot of the session state that queries can read. The server takes it, and the child process (helper) that runs
 * the query restores it.
 */

import { type SessionFunctions, type TypedValue, UTC } from '../../engine/index.ts';
import { statementDigestText } from '../session/monitoring/statement-digest.ts';
import { PlanSettingsPool } from '../session/plan-cache/plan-settings.ts';
import { SessionState } from '../session/state/session-state.ts';
import type { RunningSession } from '../session/state/statement-run.ts';
import { timeZoneOf } from '../session/variables/time-zone.ts';
import { typedVariable } from '../session/variables/typed-variable.ts';
import {
  requireVariable,
  type VariableDefinition,
  variableDefinitions,
} from '../session/variables/variable-definition.ts';
import { GlobalVariables, SessionVariables } from '../session/variables/variable-store.ts';
import type { SessionStateSnapshot, TaskResult } from './task.ts';

export function captureSessionSnapshot({ state, functions }: RunningSession): SessionStateSnapshot {
  return {
    connectionId: functions.connectionId(),
    database: functions.database(),
    user: functions.user(),
    currentUser: functions.currentUser(),
    currentRole: functions.currentRole(),
    version: functions.version(),
    lastInsertId: functions.lastInsertId(),
    rowCount: functions.rowCount(),
    foundRows: functions.foundRows(),
    resultCollationId: state.resultCollationId,
    ...state.variables.changes(),
    userVariables: state.userVariables.values,
  };
}

function variableDefinitionAt(index: number): VariableDefinition {
  return variableDefinitions[index] as VariableDefinition;
}

export function restoreSessionState(image: SessionStateSnapshot, globals: GlobalVariables): SessionState {
  const variables = new SessionVariables(globals, new Map());
  for (const [index, value] of image.variables) variables.set(variableDefinitionAt(index), value);
  const systemZone = timeZoneOf(String(globals.get(requireVariable('system_time_zone'))), UTC);
  const sharing = { settings: new PlanSettingsPool(), countFoundRows: false };
  const state = new SessionState(variables, image.database, systemZone, sharing);
  for (const [name, value] of image.userVariables) state.userVariables.values.set(name, value);
  state.lastInsertId = image.lastInsertId;
  state.rowCount = image.rowCount;
  state.foundRows = image.foundRows;
  state.resultCollationId = image.resultCollationId;
  state.refresh();
  return state;
}

export function restoreGlobalVariables(image: SessionStateSnapshot): GlobalVariables {
  const globals = new GlobalVariables(new Map());
  for (const [index, value] of image.globals) globals.set(variableDefinitionAt(index), value);
  return globals;
}

/** Adds the warnings of a query that ran in another process. The counts may exceed the number of listed warnings. */
export function copyWarningsToSession(state: SessionState, { warnings, warningCount, errorCount }: TaskResult): void {
  for (const warning of warnings) state.warn(warning);
  const { diagnostics } = state;
  diagnostics.warningCount += warningCount - warnings.length;
  diagnostics.errorCount += errorCount - warnings.filter(({ level }) => level === 'Error').length;
}

/** Implements session functions from the snapshot. Plans with user-level locks or SLEEP are never offloaded. */
export class SnapshotSessionFunctions implements SessionFunctions {
  lastInsertIdChanges = 0;
  /** User variables that were set here. */
  readonly changedVariables = new Map<string, TypedValue>();
  readonly #sessionSnapshot: SessionStateSnapshot;
  readonly #state: SessionState;
  readonly #globals: GlobalVariables;

  constructor(image: SessionStateSnapshot, state: SessionState, globals: GlobalVariables) {
    this.#sessionSnapshot = image;
    this.#state = state;
    this.#globals = globals;
  }

  database(): string | null {
    return this.#sessionSnapshot.database;
  }

  currentUser(): string {
    return this.#sessionSnapshot.currentUser;
  }

  user(): string {
    return this.#sessionSnapshot.user;
  }

  currentRole(): string {
    return this.#sessionSnapshot.currentRole;
  }

  connectionId(): number {
    return this.#sessionSnapshot.connectionId;
  }

  lastInsertId(): number | bigint {
    return this.#state.lastInsertId;
  }

  setLastInsertId(value: number | bigint): void {
    this.lastInsertIdChanges++;
    this.#state.lastInsertId = value;
  }

  rowCount(): number {
    return this.#state.rowCount;
  }

  foundRows(): number {
    return this.#state.foundRows;
  }

  version(): string {
    return this.#sessionSnapshot.version;
  }

  userVariable(name: string): TypedValue {
    return this.#state.userVariables.get(name);
  }

  setUserVariable(name: string, value: TypedValue): void {
    this.#state.userVariables.set(name, value);
    this.changedVariables.set(name, value);
  }

  systemVariable(scope: 'session' | 'global' | undefined, name: string): TypedValue {
    const definition = requireVariable(name, scope);
    const value = scope === 'global' ? this.#globals.get(definition) : this.#state.variables.get(definition);
    return typedVariable(definition, value);
  }

  readonly statementDigestText = statementDigestText;

  readonly sleep = rejectBlockingFunction;
  readonly getLock = rejectBlockingFunction;
  readonly releaseLock = rejectBlockingFunction;
  readonly releaseAllLocks = rejectBlockingFunction;
  readonly lockHolder = rejectBlockingFunction;
  readonly waitForGtids = rejectBlockingFunction;
  readonly waitForSourcePosition = rejectBlockingFunction;
}

function rejectBlockingFunction(): never {
  throw new Error('SLEEP, user-level locks and waiting for GTIDs are not available in a helper process');
}

/**
 * Assigns a system variable: scope rules, type conversion, validation of individual variables, and the side effects of
 * the change.
 */

import {
  type Datum,
  findCharset,
  findCollation,
  type SqlError,
  sqlErrors,
  type TypedValue,
  valueFormatterOf,
} from '../../../engine/index.ts';
import type { VariableScope } from '../../../parser/index.ts';
import type { TransactionWriter } from '../../metadata/metadata-transaction.ts';
import { areReadEngines } from '../../planning/plan/read-engines.ts';
import { isClientCharset } from '../../protocol/mysql/messages/client-charset.ts';
import { conflictsWithFixedSetting } from '../replication/binlog-variables.ts';
import { readChosenHere } from '../state/past-privileges.ts';
import type { Session, SessionWith } from '../state/session.ts';
import { snapshotTimestamp } from '../state/stale-reads.ts';
import { SUCCESSORS, successorValue } from '../variables/deprecated-variables.ts';
import { GC_LIFE_TIME, gcLifeTimeValue, storeGcSetting } from '../variables/gc-settings.ts';
import { bigSelectsFor } from '../variables/global-value.ts';
import { checkHonored } from '../variables/ignored-variables.ts';
import { findLocale } from '../variables/locales.ts';
import { persistingWriter } from '../variables/persisted-variables.ts';
import { normalizeSqlMode, sqlModeFromNumber, sqlModeWarnings } from '../variables/sql-mode.ts';
import { changedSwitches, SWITCH_LIST_VARIABLES } from '../variables/switches.ts';
import { assignableZoneName } from '../variables/time-zone.ts';
import { isTtlVariable, TTL_WINDOW_END, TTL_WINDOW_START, windowBoundValue } from '../variables/ttl-settings.ts';
import { typedVariable } from '../variables/typed-variable.ts';
import { requireVariable, type VariableDefinition } from '../variables/variable-definition.ts';
import { convertForVariable } from '../variables/variable-values.ts';
import { addWarning } from './rows.ts';
import { checkSecuritySetting } from './security-settings.ts';

/** An assignment of a global variable reaches the services that store it or depend on it. */
export type AssigningSession = SessionWith<
  'accounts' | 'binlog' | 'clientTls' | 'clockHistory' | 'logSettings' | 'logs' | 'persisted' | 'sharedGlobals'
>;

/** Variables that have a session value which clients cannot set (error 1621). */
const SESSION_READ_ONLY: ReadonlySet<string> = new Set([
  'max_allowed_packet',
  'max_user_connections',
  'net_buffer_length',
]);

const ENGINES: ReadonlySet<string> = new Set(['innodb', 'shoal', 'myisam', 'memory', 'csv', 'archive', 'blackhole']);

/** Throws errors 1193, 1228, 1229, 1238 and 1621, and the errors of `checked`. */
export async function assignSystemVariable(
  session: AssigningSession,
  scope: VariableScope | undefined,
  name: string,
  value: Datum,
): Promise<void> {
  await expressionAssignment(session, scope, name, typedVariable(requireVariable(name), value))();
}

/** A variable that can be set in this scope. */
interface SetTarget {
  readonly scope: VariableScope;
  readonly definition: VariableDefinition;
}

/** Performs an assignment whose value has been computed and validated. */
export type Assignment = () => Promise<void>;

const NO_ASSIGNMENT: Assignment = async () => undefined;

/** SET x = expression. */
export function expressionAssignment(
  session: AssigningSession,
  scope: VariableScope | undefined,
  name: string,
  value: TypedValue,
): Assignment {
  const target = requireSettable(scope ?? 'session', name);
  return prepareAssignment(session, target, convertAssignedValue(session, target, value));
}

/** SET x = DEFAULT. A session variable gets the global value, and a global variable the built-in default. */
export function defaultAssignment(
  session: AssigningSession,
  scope: VariableScope | undefined,
  name: string,
): Assignment {
  const target = requireSettable(scope ?? 'session', name);
  const { definition } = target;
  const { globals } = session.server;
  const isSession = target.scope === 'session';
  const value = isSession && definition.hasGlobal ? globals.get(definition) : globals.defaultOf(definition);
  const successor = SUCCESSORS.get(definition.name);
  if (successor !== undefined) return defaultAssignment(session, scope, successor);
  if (value === definition.default) return () => storeVariableValue(session, target, value);
  return prepareAssignment(session, target, value);
}

/** Returns the assignment. A value that would have no effect is refused now, before anything is assigned. */
function prepareAssignment(session: AssigningSession, target: SetTarget, value: Datum): Assignment {
  const { state, server } = session;
  const { scope, definition } = target;
  const { name } = definition;
  const successor = SUCCESSORS.get(name);
  if (successor !== undefined) {
    // As in MySQL, 0 days leave an expiry in seconds as it is.
    if (name === 'expire_logs_days' && value === 0 && server.globals.get(definition) === 0) return NO_ASSIGNMENT;
    return prepareAssignment(session, { scope, definition: requireVariable(successor) }, successorValue(name, value));
  }
  if (conflictsWithFixedSetting(state, server.binlog, name, value)) return NO_ASSIGNMENT;
  checkHonored(state, definition, value);
  return () => storeVariableValue(session, target, value);
}

function requireSettable(scope: VariableScope, name: string): SetTarget {
  const definition = requireVariable(name);
  const isSession = scope === 'session';
  if (definition.readOnly) throw sqlErrors.incorrectGlobalLocalVariable(definition.name, 'read only');
  if (isSession && !definition.hasSession) throw sqlErrors.globalVariable(definition.name);
  if (!isSession && !definition.hasGlobal) throw sqlErrors.localVariable(definition.name);
  if (isSession && SESSION_READ_ONLY.has(definition.name)) {
    throw sqlErrors.variableIsReadonly('SESSION', definition.name, 'GLOBAL');
  }
  return { scope, definition };
}

export function convertAssignedValue(session: Session, target: SetTarget, given: TypedValue): Datum {
  const { definition } = target;
  const { name } = definition;
  if (SWITCH_LIST_VARIABLES.has(name) && typeof given.value === 'string')
    return mergeSwitches(session, target, given.value);
  if (name === 'sql_mode') {
    const mode = sqlModeValue(given.value);
    for (const warning of sqlModeWarnings(mode)) addWarning(session, warning);
    return mode;
  }
  if (name === 'tidb_snapshot' && given.value !== null && given.type.class !== 'string')
    return valueFormatterOf(given.type)(given.value);
  if (name === GC_LIFE_TIME) return gcLifeTimeValue(given.value, (warning) => session.state.warn(warning));
  if (name === TTL_WINDOW_START || name === TTL_WINDOW_END)
    return windowBoundValue(name, given.value, session.state.timeZone.offsetSecondsAt(session.env.clock.nowMicros()));
  if (name === 'gtid_next') return session.gtidNext.set(String(given.value ?? 'NULL'));
  if (name === 'lc_time_names' || name === 'lc_messages') return localeName(given.value);
  if (name.startsWith('collation_') || name === 'default_collation_for_utf8mb4')
    return collationName(definition, given.value);
  if (name.startsWith('character_set_') && name !== 'character_sets_dir') return charsetName(definition, given.value);
  const value = convertForVariable(definition, given, (warning) => session.state.warn(warning));
  const text = String(value ?? 'NULL');
  if (name === 'time_zone') return assignableZoneName(text, String(session.server.globals.get(definition)));
  const namesEngine = name === 'default_storage_engine' || name === 'default_tmp_storage_engine';
  if (namesEngine && !ENGINES.has(text.toLowerCase())) throw sqlErrors.unknownStorageEngine(String(value));
  if (name === 'tidb_isolation_read_engines' && !areReadEngines(value))
    throw sqlErrors.wrongValueForVariable(name, text);
  return value;
}

function mergeSwitches(session: Session, { scope, definition }: SetTarget, given: string) {
  const values = scope === 'session' ? session.state.variables : session.server.globals;
  const list = { name: definition.name, current: String(values.get(definition)), defaults: String(definition.default) };
  return changedSwitches(list, given);
}

function sqlModeValue(value: Datum): string {
  if (typeof value === 'string') return normalizeSqlMode(value);
  if (typeof value === 'number' || typeof value === 'bigint') return sqlModeFromNumber(BigInt(value));
  throw sqlErrors.wrongValueForVariable('sql_mode', value === null ? 'NULL' : String(value));
}

function localeName(value: Datum): Datum {
  const name = findLocale(typeof value === 'number' ? value : String(value ?? 'NULL'));
  if (name === undefined) throw sqlErrors.unknownLocale(String(value ?? 'NULL'));
  return name;
}

function collationName(definition: VariableDefinition, value: Datum): Datum {
  if (value === null) throw sqlErrors.wrongValueForVariable(definition.name, 'NULL');
  const collation = findCollation(typeof value === 'number' ? value : String(value).toLowerCase());
  if (collation === undefined) throw sqlErrors.unknownCollation(String(value));
  return collation.name;
}

function charsetName(definition: VariableDefinition, value: Datum): Datum {
  const { name } = definition;
  if (value === null) {
    if (name === 'character_set_results') return null;
    throw sqlErrors.wrongValueForVariable(name, 'NULL');
  }
  const charset =
    typeof value === 'number' ? findCharset(findCollation(value)?.charset ?? '') : findCharset(charsetAlias(value));
  if (charset === undefined) throw sqlErrors.unknownCharacterSet(String(value));
  if (name === 'character_set_client' && !isClientCharset(charset.name)) {
    throw sqlErrors.wrongValueForVariable(name, charset.name);
  }
  return charset.name;
}

/** utf8 still means utf8mb3 to MySQL 8.0. */
function charsetAlias(value: Datum): string {
  const name = String(value).toLowerCase();
  return name === 'utf8' ? 'utf8mb3' : name;
}

async function storeVariableValue(
  session: AssigningSession,
  { scope, definition }: SetTarget,
  value: Datum,
): Promise<void> {
  if (scope === 'session') return storeInSession(session, definition, value);
  checkLogSetting(session, definition.name, value);
  await checkSecuritySetting(session, definition.name, value);
  const { storage, logSettings, persisted } = session.server;
  const { name } = definition;
  const isPersisted = scope === 'persist' || scope === 'persist_only' || isTtlVariable(name);
  await storeGcSetting(storage, name, value);
  const isDone = scope === 'persist_only' || (await logSettings?.set(name, value)) === true;
  await assignGlobals(session, isDone ? [] : [[name, value]], isPersisted ? persistingWriter(name, value) : undefined);
  if (isPersisted) await persisted.reload();
}

function assignGlobals(
  { server, process }: SessionWith<'sharedGlobals'>,
  values: readonly (readonly [string, Datum])[],
  persist: TransactionWriter | undefined,
): Promise<void> {
  return server.sharedGlobals.set(values, persist, process.logFields);
}

/**
 * Validates log settings. Audit settings require AUDIT_ADMIN, so that audited users cannot change them. Throws errors
 * 1227 and 1231.
 */
function checkLogSetting({ access, server }: SessionWith<'logs'>, name: string, value: Datum): void {
  if (name.startsWith('audit_log_') && !access.hasGlobalPrivilege('AUDIT_ADMIN')) {
    throw sqlErrors.specificAccessDenied('AUDIT_ADMIN');
  }
  const isWrong =
    (name === 'log_output' && !/^(FILE|TABLE|NONE)(,(FILE|TABLE|NONE))*$/i.test(String(value))) ||
    ((name === 'slow_query_log_file' || name === 'general_log_file') && !server.logs.mayWriteTo(String(value ?? '')));
  if (isWrong) throw sqlErrors.wrongValueForVariable(name, String(value ?? 'NULL'));
}

/** Variables that cannot change inside a transaction, because a transaction is logged as a whole and in one format. */
const UNSETTABLE_IN_TRANSACTION: ReadonlyMap<string, () => SqlError> = new Map([
  ['sql_log_bin', sqlErrors.sqlLogBinInTransaction],
  ['binlog_format', sqlErrors.binlogFormatInTransaction],
  ['binlog_row_value_options', () => sqlErrors.notSettableInTransaction('binlog_row_value_options')],
]);

async function storeInSession(
  session: SessionWith<'clockHistory'>,
  definition: VariableDefinition,
  value: Datum,
): Promise<void> {
  const { state } = session;
  const { name } = definition;
  const refusal = UNSETTABLE_IN_TRANSACTION.get(name);
  if (refusal !== undefined && session.transaction.inTransaction) throw refusal();
  if (name === 'autocommit' && value === 1 && !state.autocommit) await session.transaction.commit();
  if (name === 'last_insert_id' || name === 'identity') state.lastInsertId = value as number | bigint;
  if (name === 'character_set_results') state.resultCollationId = undefined;
  if (name === 'tidb_snapshot') {
    if (session.transaction.inTransaction) throw sqlErrors.invalidAsOf("as of timestamp can't be set in transaction.");
    const ts = await snapshotTimestamp(session, value);
    state.snapshot = ts === undefined ? undefined : readChosenHere(session, 'tidb_snapshot', ts);
  }
  state.variables.set(definition, value);
  setLinkedVariables(session, name, value);
  state.refresh();
  state.tracker.noteVariable(name);
  if (name === 'gtid_next') await session.gtidNext.acquire();
}

/** Keeps each character set variable consistent with its collation variable, and sql_big_selects with its limit. */
function setLinkedVariables(session: Session, name: string, value: Datum): void {
  const { variables } = session.state;
  if (name === 'max_join_size') variables.setByName('sql_big_selects', bigSelectsFor(value));
  if (name === 'character_set_database' || name === 'collation_database')
    session.state.overridesDatabaseCollation = true;
  for (const kind of ['connection', 'database', 'server']) {
    if (name === `character_set_${kind}` && typeof value === 'string') {
      variables.setByName(`collation_${kind}`, findCharset(value)?.defaultCollation ?? null);
    }
    if (name === `collation_${kind}` && typeof value === 'string') {
      variables.setByName(`character_set_${kind}`, findCollation(value)?.charset ?? null);
    }
  }
}

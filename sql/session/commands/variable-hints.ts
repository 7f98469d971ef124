/** The SET_VAR optimizer hint, which gives a session variable another value while one statement is planned and run. */

import { type ValueOrPromise, withFinally } from '../../../base/index.ts';
import { canonicalInt, type Datum, fieldTypes, SqlError, sqlErrors, type TypedValue } from '../../../engine/index.ts';
import type { Hint, Statement } from '../../../parser/index.ts';
import { warnOfIgnored } from '../../statement/compatibility.ts';
import { hintableNodes } from '../plan-bindings/bound-statement.ts';
import type { Session } from '../state/session.ts';
import { bigSelectsFor } from '../variables/global-value.ts';
import { checkHonored, isSafelyIgnoredVariable } from '../variables/ignored-variables.ts';
import { findVariable, requireVariable, type VariableDefinition } from '../variables/variable-definition.ts';
import { addWarning } from './rows.ts';
import { convertAssignedValue } from './set-variable.ts';

/** None of these needs a privilege, and setting one has no effect beyond its value. */
const SETTABLE_VARIABLES: ReadonlySet<string> = new Set(
  `auto_increment_increment auto_increment_offset cte_max_recursion_depth div_precision_increment foreign_key_checks
  group_concat_max_len insert_id join_buffer_size lock_wait_timeout max_error_count max_execution_time
  max_heap_table_size max_join_size max_points_in_geometry max_sort_length optimizer_switch select_into_disk_sync
  sort_buffer_size sql_auto_is_null sql_big_selects sql_mode sql_safe_updates sql_select_limit
  tidb_isolation_read_engines tidb_replica_read time_zone timestamp tmp_table_size unique_checks
  updatable_views_with_limit`.split(/\s+/),
);

const HINTED_KINDS: ReadonlySet<Statement['kind']> = new Set([
  'query',
  'insert',
  'update',
  'delete',
  'explain',
  'create-table',
]);
const BIG_SELECTS = requireVariable('sql_big_selects');
const ASSIGNMENT = /^`?(\w+)`?\s*=\s*(.+)$/s;
const HINT_START = Buffer.from('/*+');
const NO_HINTS: readonly Hint[] = [];

/** Returns the SET_VAR hints of all query blocks, outermost first. Each applies to the whole statement. */
export function variableHintsOf(statement: Statement, source: Buffer): readonly Hint[] {
  if (!HINTED_KINDS.has(statement.kind) || !source.subarray(statement.start, statement.end).includes(HINT_START))
    return NO_HINTS;
  const hints = hintableNodes(statement)
    .toReversed()
    .flatMap((node) => ('hints' in node ? node.hints : []));
  return hints.filter(({ name }) => name === 'SET_VAR');
}

export function withHintedVariables<T>(
  session: Session,
  hints: readonly Hint[],
  run: () => ValueOrPromise<T>,
): ValueOrPromise<T> {
  const { state } = session;
  const hinted = new Map<VariableDefinition, Datum>();
  for (const hint of hints) {
    try {
      addHintedValue(session, hint, hinted);
    } catch (error) {
      if (!(error instanceof SqlError)) throw error;
      addWarning(session, error);
    }
  }
  for (const [definition, value] of hinted) checkHonored(state, definition, value);
  const previous = new Map([...hinted.keys()].map((definition) => [definition, state.variables.get(definition)]));
  const assign = (values: ReadonlyMap<VariableDefinition, Datum>): void => {
    for (const [definition, value] of values) state.variables.set(definition, value);
    state.refresh();
  };
  assign(hinted);
  return withFinally(run, () => assign(previous));
}

/** Returns whether the hint is a SET_VAR that may change more than the speed of a statement. */
export function setsEffectiveVariable({ name, argument }: Hint): boolean {
  const variable = ASSIGNMENT.exec(argument)?.[1]?.toLowerCase() ?? '';
  return name === 'SET_VAR' && SETTABLE_VARIABLES.has(variable) && !isSafelyIgnoredVariable(variable);
}

/** Throws the reason for which MySQL would not apply the hint either. */
function addHintedValue(session: Session, { argument }: Hint, values: Map<VariableDefinition, Datum>): void {
  const [, name, text] = ASSIGNMENT.exec(argument) ?? [];
  if (name === undefined || text === undefined) {
    warnOfIgnored(session.state, { what: 'SET_VAR hint', instead: 'it must have the form SET_VAR(name = value)' });
    return;
  }
  const definition = findVariable(name.toLowerCase());
  if (definition === undefined) throw sqlErrors.unresolvedHintName(name, 'SET_VAR');
  if (!SETTABLE_VARIABLES.has(definition.name)) {
    if (isSafelyIgnoredVariable(definition.name)) return;
    throw sqlErrors.notHintUpdatableVariable(definition.name);
  }
  if (values.has(definition)) throw sqlErrors.conflictingHint(`SET_VAR(${name}=${text}) `);
  const value = convertAssignedValue(session, { scope: 'session', definition }, parseHintValue(text));
  values.set(definition, value);
  if (definition.name === 'max_join_size' && !values.has(BIG_SELECTS)) values.set(BIG_SELECTS, bigSelectsFor(value));
}

/** A value is a number, which may have the suffix K, M or G, a word, or a quoted string. */
function parseHintValue(text: string): TypedValue {
  const [, digits, suffix = ''] = /^(\d{1,20})([KMG]?)$/i.exec(text) ?? [];
  if (digits !== undefined) {
    const unit = 1024n ** BigInt(['', 'K', 'M', 'G'].indexOf(suffix.toUpperCase()));
    return { value: canonicalInt(BigInt(digits) * unit), type: fieldTypes.bigint({ unsigned: true }) };
  }
  if (/^\d*\.\d+$/.test(text)) return { value: Number(text), type: fieldTypes.double() };
  return { value: /^(['"`])(.*)\1$/s.exec(text)?.[2] ?? text, type: fieldTypes.longtext() };
}

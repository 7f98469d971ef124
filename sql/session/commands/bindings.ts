/** CREATE BINDING, DROP BINDING, SET BINDING and SHOW BINDINGS. */

import { sqlErrors } from '../../../engine/index.ts';
import {
  type BindingStatement,
  type Hint,
  type IndexHint,
  parse,
  planBindingText,
  type Statement,
} from '../../../parser/index.ts';
import { warnOfIgnored } from '../../statement/compatibility.ts';
import type { BindingEdit } from '../plan-bindings/binding-store.ts';
import { hintableNodes, isBindable } from '../plan-bindings/bound-statement.ts';
import { MAX_BINDING_BYTES } from '../plan-bindings/limits.ts';
import { bindingDigest, type PlanBinding } from '../plan-bindings/plan-binding.ts';
import { countParameters } from '../plan-cache/prepared-texts.ts';
import type { Session, SessionWith } from '../state/session.ts';
import type { CommandResult } from './command.ts';
import { addWarning } from './rows.ts';
import { showRowsQuery } from './show/shown-rows.ts';
import { setsEffectiveVariable } from './variable-hints.ts';

type Scope = BindingStatement['scope'];

export async function runBinding(
  session: SessionWith<'bindings' | 'settings'>,
  statement: BindingStatement,
): Promise<void> {
  const { action, scope } = statement;
  if (statement.action === 'create') {
    const binding = await newBinding(session, statement.original, statement.hinted);
    await applyBindingEdit(session, scope, binding.digest, () => binding);
    return;
  }
  const { target } = statement;
  const { state, env } = session;
  const digest =
    'digest' in target
      ? target.digest.toLowerCase()
      : bindingDigest(state.database, parseBindingSql(session, target.text).text);
  let isFound = false;
  await applyBindingEdit(session, scope, digest, (binding) => {
    isFound = binding !== undefined;
    if (binding === undefined || action === 'drop') return undefined;
    const isEnabled = action === 'enable';
    return binding.isEnabled === isEnabled ? binding : { ...binding, isEnabled, updatedMs: env.clock.nowMs() };
  });
  if (!isFound) addWarning(session, sqlErrors.noSuchBinding(scope));
}

async function applyBindingEdit(
  { server, state }: SessionWith<'bindings' | 'settings'>,
  scope: Scope,
  digest: string,
  edit: BindingEdit,
): Promise<void> {
  if (scope === 'global') {
    await server.bindings.changeGlobal(digest, edit);
    await server.settings.publish();
  } else state.planning.useBindings(server.bindings.changeSession(state.planning.bindings, digest, edit));
}

/** Parses and normalizes one of the statements inside a binding statement. */
function parseBindingSql(session: Session, sql: string): { readonly statement: Statement; readonly text: string } {
  const statement = parse(sql, session.plans.parseOptions);
  if (!isBindable(statement)) throw sqlErrors.statementNotBindable();
  return { statement, text: planBindingText(sql, session.state.sqlMode) };
}

async function newBinding(session: Session, original: string, hintedSql: string): Promise<PlanBinding> {
  const { state, env } = session;
  if (Buffer.byteLength(hintedSql) > MAX_BINDING_BYTES) throw sqlErrors.bindingTooLong(MAX_BINDING_BYTES);
  const { text } = parseBindingSql(session, original);
  const hinted = parseBindingSql(session, hintedSql);
  if (hinted.text !== text) throw sqlErrors.bindingMismatch(text, hinted.text);
  await checkHints(session, hinted.statement, Buffer.from(hintedSql));
  const nowMs = env.clock.nowMs();
  return {
    digest: bindingDigest(state.database, text),
    database: state.database,
    normalizedSql: text,
    hintedSql,
    sqlMode: String(state.variables.getByName('sql_mode')),
    isEnabled: true,
    createdMs: nowMs,
    updatedMs: nowMs,
    charset: String(state.variables.getByName('character_set_connection')),
    collation: state.collationConnection.name,
  };
}

/** Plans the hinted statement, which checks its names and privileges, and reports the hints that had no effect. */
async function checkHints(session: Session, statement: Statement, source: Buffer): Promise<void> {
  const { access, planner, plans, state } = session;
  const obeyedHints = new Set<Hint | IndexHint>();
  const types = new Array<undefined>(countParameters(statement)).fill(undefined);
  const request = { ...plans.request(types), findBinding: undefined, obeyedHints };
  const plan = await plans.runPlanner(statement, request, () => planner.plan(statement, source, request));
  access.check(plan.needs);
  for (const site of hintableNodes(statement)) {
    const hints = site.kind === 'table' ? site.indexHints : site.kind === 'join' ? [] : site.hints;
    for (const hint of hints) {
      if (obeyedHints.has(hint)) continue;
      const what = `${hintText(hint)} hint`;
      if ('name' in hint && setsEffectiveVariable(hint))
        throw sqlErrors.notHonored(what, 'a binding cannot set variables');
      warnOfIgnored(state, { what, instead: 'the binding works without it' });
    }
  }
}

function hintText(hint: Hint | IndexHint): string {
  if ('name' in hint) return `${hint.name}(${hint.argument})`;
  const words = `${hint.action} index${hint.scope === undefined ? '' : ` for ${hint.scope}`}`.toUpperCase();
  return `${words} (${hint.indexes.map(({ name }) => name).join(', ')})`;
}

const SHOW_BINDINGS_COLUMNS = [
  'Original_sql',
  'Bind_sql',
  'Default_db',
  'Status',
  'Create_time',
  'Update_time',
  'Charset',
  'Collation',
  'Source',
  'Sql_digest',
  'Plan_digest',
];

/** Lists the bindings with TiDB's columns, the most recently changed first. */
export function showBindings(session: SessionWith<'bindings'>, scope: Scope, where: string): CommandResult {
  const { server, state } = session;
  const timeText = (ms: number): string => {
    const local = new Date(ms + 1000 * state.timeZone.offsetSecondsAt(ms * 1000));
    return local.toISOString().slice(0, -1).replace('T', ' ');
  };
  const { byDigest } = scope === 'global' ? server.bindings.global : state.planning.bindings;
  const rows = [...byDigest.values()]
    .sort((left, right) => right.updatedMs - left.updatedMs)
    .map((binding) => [
      binding.normalizedSql,
      binding.hintedSql,
      binding.database ?? '',
      binding.isEnabled ? 'enabled' : 'disabled',
      timeText(binding.createdMs),
      timeText(binding.updatedMs),
      binding.charset,
      binding.collation,
      'manual',
      binding.digest,
      '',
    ]);
  return showRowsQuery(session, SHOW_BINDINGS_COLUMNS, rows, where);
}

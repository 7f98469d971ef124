/** CREATE, ALTER and DROP RESOURCE GROUP, SET RESOURCE GROUP, QUERY WATCH. */

import { createHash } from 'node:crypto';
import { fieldTypes, sqlErrors } from '../../../engine/index.ts';
import {
  digestText,
  type QueryWatchStatement,
  type ResourceGroupStatement,
  type SetResourceGroup,
} from '../../../parser/index.ts';
import { visitConnection } from '../monitoring/thread-connections.ts';
import type { RunawayWatch } from '../resource-groups/group-store.ts';
import {
  actionOf,
  createGroupText,
  DEFAULT_GROUP,
  groupKey,
  newGroup,
  type ResourceGroup,
  SYSTEM_GROUP,
  withOptions,
} from '../resource-groups/resource-group.ts';
import type { Session, SessionWith } from '../state/session.ts';
import { type CommandResult, type Commands, handlerOf } from './command.ts';
import { addNote, resultColumn, textColumn } from './rows.ts';

export const RESOURCE_GROUP_COMMANDS = {
  'resource-group': handlerOf(runResourceGroup),
  'set-resource-group': handlerOf(setResourceGroup),
  'query-watch': handlerOf(runQueryWatch),
} satisfies Commands<SessionWith<'processes' | 'resources' | 'settings' | 'threads'>>;

async function runResourceGroup(
  session: SessionWith<'resources' | 'settings'>,
  { action, name, conditional, options }: ResourceGroupStatement,
): Promise<void> {
  const { resources, env } = session.server;
  const isPermanent = groupKey(name) === DEFAULT_GROUP || groupKey(name) === SYSTEM_GROUP;
  if (action === 'drop' && isPermanent) throw sqlErrors.disallowedOperation('Drop operation');
  await resources.groups.change(name, (group) => {
    const isWrong = action === 'create' ? group !== undefined : group === undefined;
    if (!isWrong)
      return action === 'drop'
        ? undefined
        : withOptions(group ?? newGroup(name), options, env.host.machineProcessors ?? env.host.processors);
    const error = group === undefined ? sqlErrors.resourceGroupNotExists(name) : sqlErrors.resourceGroupExists(name);
    if (!conditional) throw error;
    addNote(session, error);
    return group;
  });
  resources.groupsChanged();
  await session.server.settings.publish();
}

/** Throws 3651 and 3657. */
export function requireGroup(session: SessionWith<'resources'>, name: string): ResourceGroup {
  const group = session.server.resources.groups.find(name);
  if (group === undefined) throw sqlErrors.resourceGroupNotExists(name);
  if (!group.isEnabled) throw sqlErrors.resourceGroupDisabled(name);
  return group;
}

/** SHOW CREATE RESOURCE GROUP. */
export function showCreateGroup(session: SessionWith<'resources'>, name: string): CommandResult {
  const group = session.server.resources.groups.find(name);
  if (group === undefined) throw sqlErrors.resourceGroupNotExists(name);
  const columns = [textColumn('Resource_Group', 64), textColumn('Create Resource Group', 1024)];
  return { columns, rows: [[group.name, createGroupText(group)]] };
}

async function setResourceGroup(
  session: SessionWith<'processes' | 'resources' | 'threads'>,
  { name, threads }: SetResourceGroup,
): Promise<void> {
  requireGroup(session, name.name);
  if (threads.length === 0) session.process.resourceGroup = name.name;
  for (const id of threads)
    if ((await visitConnection(session.server, id)) === undefined) throw sqlErrors.noSuchThread(id);
  for (const id of threads) await visitConnection(session.server, id, name.name);
}

const WATCH_COLUMNS = [resultColumn('id', fieldTypes.bigint())];

const WATCH_KINDS_BY_NAME: ReadonlyMap<string, RunawayWatch['watch']> = new Map([
  ['EXACT', 'EXACT'],
  ['SIMILAR', 'SIMILAR'],
  ['PLAN', 'PLAN'],
  ['SQL DIGEST', 'SIMILAR'],
  ['PLAN DIGEST', 'PLAN'],
]);

async function runQueryWatch(
  session: SessionWith<'resources' | 'settings'>,
  statement: QueryWatchStatement,
): Promise<CommandResult | undefined> {
  const { resources, env } = session.server;
  if (statement.action === 'remove') {
    if (!(await resources.groups.unwatch(statement.id))) throw sqlErrors.wrongResourceGroupOption('QUERY WATCH REMOVE');
    resources.groupsChanged();
    await session.server.settings.publish();
    return undefined;
  }
  const options = new Map(statement.options.map(({ name, value }) => [name, value]));
  const watched = [...options].find(([name]) => WATCH_KINDS_BY_NAME.has(name));
  if (watched === undefined) throw sqlErrors.wrongResourceGroupOption('QUERY WATCH ADD');
  const [name, given] = watched;
  const group = requireGroup(session, String(options.get('GROUP') ?? session.process.groupName));
  const action = actionOf(options.get('ACTION') ?? group.queryLimit?.action ?? 'KILL');
  const isDigest = name === 'EXACT' || name.endsWith('DIGEST');
  const id = await resources.groups.watch({
    group: groupKey(group.name),
    startedMs: env.clock.nowMs(),
    endsMs: undefined,
    watch: WATCH_KINDS_BY_NAME.get(name) ?? 'EXACT',
    text: isDigest ? String(given) : digestOf(session, String(given)),
    action: action.action,
    switchTo: action.group,
    source: 'manual',
  });
  resources.groupsChanged();
  await session.server.settings.publish();
  return { columns: WATCH_COLUMNS, rows: [[id]] };
}

function digestOf({ state }: Session, text: string): string {
  return createHash('sha256').update(digestText(text, state.sqlMode)).digest('hex');
}

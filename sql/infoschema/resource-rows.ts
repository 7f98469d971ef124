/**
 * The system tables for resource groups (with both MySQL's and TiDB's columns), the runaway watch list and runaway
 * queries.
 */

import { actionText, queryLimitText } from '../session/resource-groups/resource-group.ts';
import { type RowProviders, timeOf, type VirtualContext, type VirtualRow } from './virtual-rows.ts';

function* resourceGroups({ server }: VirtualContext): Generator<VirtualRow> {
  const { processors, machineProcessors = processors } = server.env.host;
  const last = machineProcessors - 1;
  for (const group of server.resources.groups.all()) {
    const { name, type, isEnabled, vcpus, threadPriority, ruPerSecond, priority, isBurstable, queryLimit } = group;
    yield {
      RESOURCE_GROUP_NAME: name,
      RESOURCE_GROUP_TYPE: type,
      RESOURCE_GROUP_ENABLED: isEnabled ? 1 : 0,
      VCPU_IDS: vcpus ?? (last === 0 ? '0' : `0-${last}`),
      THREAD_PRIORITY: threadPriority,
      NAME: name === 'USR_default' ? 'default' : name,
      RU_PER_SEC: ruPerSecond === undefined ? 'UNLIMITED' : String(ruPerSecond),
      PRIORITY: priority,
      BURSTABLE: isBurstable || ruPerSecond === undefined ? 'YES' : 'NO',
      QUERY_LIMIT: queryLimit === undefined ? null : queryLimitText(queryLimit),
      BACKGROUND: null,
    };
  }
}

/** The watch list requires privileges, because it contains other accounts' statements. */
function* runawayWatchRows(context: VirtualContext): Generator<VirtualRow> {
  if (!context.statement.access.hasGlobalPrivilege('PROCESS', 'RESOURCE_GROUP_ADMIN')) return;
  const { groups } = context.server.resources;
  const nowMs = context.server.env.clock.nowMs();
  for (const { id, group, startedMs, endsMs, watch, text, source, ...then } of groups.watches) {
    if (endsMs !== undefined && endsMs <= nowMs) continue;
    yield {
      ID: id,
      RESOURCE_GROUP_NAME: group,
      START_TIME: timeOf(startedMs, context),
      END_TIME: endsMs === undefined ? null : timeOf(endsMs, context),
      WATCH: watch,
      WATCH_TEXT: text,
      SOURCE: source,
      ACTION: actionText({ action: then.action, group: then.switchTo }),
    };
  }
}

function runawayQueryRows(context: VirtualContext): VirtualRow[] {
  const { server } = context;
  return server.resources.runaways.map(({ group, atMs, match, action, text, digest }) => ({
    resource_group_name: group,
    start_time: timeOf(atMs, context),
    repeats: 1,
    match_type: match,
    action: action.toLowerCase(),
    sample_sql: text,
    sql_digest: digest,
    plan_digest: '',
    tidb_server: server.address,
  }));
}

/** Returns each group's resource usage on this server since it started. */
function* resourceUsageRows({ server }: VirtualContext): Generator<VirtualRow> {
  for (const { name, units, cpuMs, waiting } of server.resources.runtimes()) {
    yield { RESOURCE_GROUP_NAME: name, REQUEST_UNITS: units, CPU_SECONDS: cpuMs / 1000, WAITING: waiting.length };
  }
}

export const resourceRows: RowProviders = {
  resource_groups: resourceGroups,
  runaway_watches: runawayWatchRows,
  resource_use: resourceUsageRows,
};
export const runawayQueryProviders: RowProviders = { tidb_runaway_queries: runawayQueryRows };

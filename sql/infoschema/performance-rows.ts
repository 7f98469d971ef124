/** The performance_schema tables about the server as a whole: variables, status and instrumentation setup. */

import { Json, type JsonNode, loadErrorNames, sqlErrors } from '../../engine/index.ts';
import { processEntries } from '../session/cluster/gateway-group.ts';
import { variableDefinitions, variableText } from '../session/variables/variable-definition.ts';
import { applyFilters } from './name-index.ts';
import { processRow } from './server-rows.ts';
import { statusVariables } from './status-variables.ts';
import {
  type RowProviders,
  timeOf,
  type VirtualContext,
  type VirtualRow,
  visibleProcessFilter,
} from './virtual-rows.ts';

function* variables(
  { server, statement, filters }: VirtualContext,
  scope: 'global' | 'session',
): Generator<VirtualRow> {
  for (const definition of applyFilters(variableDefinitions, filters('VARIABLE_NAME'))) {
    if (scope === 'global' && !definition.hasGlobal) continue;
    const value =
      scope === 'global' || !definition.hasSession
        ? server.globals.get(definition)
        : statement.evaluation.session.systemVariable('session', definition.name).value;
    yield { VARIABLE_NAME: definition.name, VARIABLE_VALUE: variableText(definition, value) };
  }
}

/** Backup tools read this table to find the binlog position of their backup. */
async function logStatus({ server, statement }: VirtualContext): Promise<VirtualRow[]> {
  if (!statement.access.hasGlobalPrivilege('BACKUP_ADMIN')) throw sqlErrors.specificAccessDenied('BACKUP_ADMIN');
  const status = await server.binlog?.status();
  const place: readonly (readonly [string, JsonNode])[] =
    status === undefined
      ? []
      : [
          ['gtid_executed', status.executed.toString()],
          ['binary_log_file', status.file],
          ['binary_log_position', BigInt(status.position)],
        ];
  return [
    {
      SERVER_UUID: String(statement.evaluation.session.systemVariable('global', 'server_uuid').value),
      LOCAL: new Json(new Map(place)),
      REPLICATION: new Json(new Map([['channels', []]])),
      STORAGE_ENGINES: new Json(new Map()),
    },
  ];
}

/** The enabled consumers. Waits and stages are not instrumented. */
const SETUP_CONSUMERS: Readonly<Record<string, boolean>> = {
  events_stages_current: false,
  events_stages_history: false,
  events_stages_history_long: false,
  events_statements_cpu: false,
  events_statements_current: true,
  events_statements_history: true,
  events_statements_history_long: false,
  events_transactions_current: true,
  events_transactions_history: false,
  events_transactions_history_long: false,
  events_waits_current: false,
  events_waits_history: false,
  events_waits_history_long: false,
  global_instrumentation: true,
  thread_instrumentation: true,
  statements_digest: true,
};

/** The instruments other than those of statements, and whether each measures time. */
const INSTRUMENTS: Readonly<Record<string, boolean>> = {
  'wait/io/table/sql/handler': false,
  'wait/lock/metadata/sql/mdl': true,
  transaction: true,
  error: false,
};

async function errorSummary(context: VirtualContext): Promise<VirtualRow[]> {
  const names = await loadErrorNames();
  return Array.from(context.server.status.errors, ([errno, { sqlState, count, firstMs, lastMs }]) => ({
    ERROR_NUMBER: errno,
    ERROR_NAME: names[errno] ?? null,
    SQL_STATE: sqlState,
    SUM_ERROR_RAISED: count,
    FIRST_SEEN: timeOf(firstMs, context),
    LAST_SEEN: timeOf(lastMs, context),
  }));
}

export const performanceRows: RowProviders = {
  global_variables: (context) => variables(context, 'global'),
  session_variables: (context) => variables(context, 'session'),
  global_status: (context) => statusVariables(context, false),
  session_status: (context) => statusVariables(context, true),
  *persisted_variables({ server }) {
    for (const [name, value] of server.persisted.all()) {
      yield { VARIABLE_NAME: name, VARIABLE_VALUE: value === null ? null : String(value) };
    }
  },
  *variables_info() {
    for (const { name, minimum, maximum } of variableDefinitions) {
      yield {
        VARIABLE_NAME: name,
        VARIABLE_SOURCE: 'COMPILED',
        VARIABLE_PATH: '',
        MIN_VALUE: String(minimum ?? 0),
        MAX_VALUE: String(maximum ?? 0),
      };
    }
  },
  log_status: logStatus,
  processlist: (context) =>
    processEntries(context.server.processes)
      .filter(visibleProcessFilter(context))
      .map((entry) => processRow(entry)),
  setup_actors: () => [{ HOST: '%', USER: '%', ROLE: '%', ENABLED: 'YES', HISTORY: 'YES' }],
  events_errors_summary_global_by_error: errorSummary,
  setup_instruments: () =>
    Object.entries(INSTRUMENTS).map(([name, isTimed]) => ({
      NAME: name,
      ENABLED: 'YES',
      TIMED: isTimed ? 'YES' : 'NO',
    })),
  setup_consumers: () =>
    Object.entries(SETUP_CONSUMERS).map(([name, isEnabled]) => ({ NAME: name, ENABLED: isEnabled ? 'YES' : 'NO' })),
  *memory_summary_global_by_event_name({ server }) {
    const uses = server.memoryBudget?.usage() ?? [{ part: 'heap', usedBytes: server.env.host.heapUsedBytes() }];
    for (const { part, usedBytes } of uses)
      yield { EVENT_NAME: `memory/shoal/${part}`, CURRENT_NUMBER_OF_BYTES_USED: usedBytes };
  },
};

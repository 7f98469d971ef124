/** Prepares a plan for execution in another process, together with the session state that it needs. */

import type { FieldType } from '../../engine/index.ts';
import type { Reader } from '../../tikv-lite/index.ts';
import type { SelectPlan } from '../execution/executor/select-plan.ts';
import type { ResultWriter } from '../protocol/mysql/session-port.ts';
import type { RunningSession, StatementRun } from '../session/state/statement-run.ts';
import type { QueryHost } from './helper-host.ts';
import { encodeUint32 } from './link.ts';
import { pack } from './packing.ts';
import type { FragmentStarter } from './parts.ts';
import { cachedSerializedQuery } from './portable-query.ts';
import { QueryReadHandler } from './read-proxy.ts';
import { OffloadedQuery, type OffloadedStatement } from './relayed-query.ts';
import { captureSessionSnapshot } from './session-image.ts';
import type { WorkerQueryTask } from './task.ts';

export interface SelectExecution {
  readonly plan: SelectPlan;
  readonly run: StatementRun;
  readonly session: RunningSession;
  /** Absent if the rows are for a write. */
  readonly writer?: ResultWriter;
}

/** Creates the offloaded query, once its reader is available. */
export type OffloadedQueryFactory = (
  host: QueryHost,
  reader: Reader | undefined,
  nodes?: FragmentStarter,
) => OffloadedQuery;

/** Returns undefined if the plan can run only in the server. For `columns`, see `WorkerQueryTask`. */
export function offloadedQueryFactory(
  { plan, run, session, writer }: SelectExecution,
  columns: Pick<WorkerQueryTask, 'columnsAt' | 'spread'> = {},
): OffloadedQueryFactory | undefined {
  const query = cachedSerializedQuery(plan);
  if (query === undefined) return undefined;
  // Encoded packets cannot be sliced, so values are requested if sql_select_limit applies or rows already sent must be
  // skipped.
  const rowFormat = run.selectLimit === undefined && run.sentRows === 0 ? writer?.rowFormat : undefined;
  const statement = { run, session, deadlineMs: singleRowQueryDeadlineMs(plan, session) };
  const output = plan.columns.map((column) => column.type);
  const isStrict = run.statementKind === 'update' || (writer === undefined && run.statementKind === 'insert');
  return packedQueryFactory(query, output, statement, { parameters: run.parameters, rowFormat, isStrict, ...columns });
}

/** Returns the relay for a packed SerializableQuery whose columns have the types `output`. */
export function packedQueryFactory(
  query: Buffer,
  output: readonly FieldType[],
  statement: OffloadedStatement,
  settings: Omit<WorkerQueryTask, 'statementMicros' | 'session'>,
): OffloadedQueryFactory {
  const { run, session } = statement;
  const task: WorkerQueryTask = {
    statementMicros: run.statementMicros,
    session: captureSessionSnapshot(session),
    ...settings,
  };
  const body = [encodeUint32(query.length), query, pack(task)];
  return (host, reader, nodes) =>
    new OffloadedQuery(host, new QueryReadHandler(reader, run, nodes), statement, output, body);
}

/**
 * Returns the deadline of a one-row query. The server checks those only where they wait, so that SLEEP can survive the
 * timeout. Offloaded queries never sleep.
 */
function singleRowQueryDeadlineMs(plan: SelectPlan, { state, env }: RunningSession): number {
  const limitMs = plan.isOneRow ? (plan.maxExecutionTimeMs ?? state.numericVariable('max_execution_time')) : 0;
  return limitMs === 0 ? Number.POSITIVE_INFINITY : env.clock.monotonicMs() + limitMs;
}

/** Prepares a plan for execution in another process, together with the session state that it needs. */

import type { FieldType } from '../../engine/index.ts';
import type { Reader } from '../../tikv-lite/index.ts';
import type { SelectPlan } from '../execution/executor/select-plan.ts';
import type { ResultWriter } from '../protocol/mysql/session-port.ts';
import type { RunningSession, StatementRun } from '../session/state/statement-run.ts';
import type { QueryHost } from './hosted-query.ts';
import { u32 } from './link.ts';
import { pack } from './packing.ts';
import type { PartSource } from './parts.ts';
import { packedQuery } from './portable-query.ts';
import { QueryReads } from './read-proxy.ts';
import { RelayedQuery, type RelayedStatement } from './relayed-query.ts';
import { imageOf } from './session-image.ts';
import type { Task } from './task.ts';

export interface Execution {
  readonly plan: SelectPlan;
  readonly run: StatementRun;
  readonly session: RunningSession;
  readonly writer: ResultWriter;
}

/** Creates the offloaded query, once its reader is available. */
export type Relay = (host: QueryHost, reader: Reader | undefined, nodes?: PartSource) => RelayedQuery;

/** Returns undefined if the plan can run only in the server. For `columns`, see `Task`. */
export function relayOf(
  { plan, run, session, writer }: Execution,
  columns: Pick<Task, 'columnsAt' | 'spread'> = {},
): Relay | undefined {
  const query = packedQuery(plan);
  if (query === undefined) return undefined;
  // Encoded packets cannot be sliced, so values are requested if sql_select_limit applies or rows already sent must be
  // skipped.
  const rowFormat = run.selectLimit === undefined && run.sentRows === 0 ? writer.rowFormat : undefined;
  const statement = { run, session, deadlineMs: oneRowDeadlineMs(plan, session) };
  const output = plan.columns.map((column) => column.type);
  const isStrict = run.statementKind === 'update';
  return relayPacked(query, output, statement, { parameters: run.parameters, rowFormat, isStrict, ...columns });
}

/** Returns the relay for a packed PortableQuery whose columns have the types `output`. */
export function relayPacked(
  query: Buffer,
  output: readonly FieldType[],
  statement: RelayedStatement,
  settings: Omit<Task, 'statementMicros' | 'session'>,
): Relay {
  const { run, session } = statement;
  const task: Task = { statementMicros: run.statementMicros, session: imageOf(session), ...settings };
  const body = [u32(query.length), query, pack(task)];
  return (host, reader, nodes) => new RelayedQuery(host, new QueryReads(reader, run, nodes), statement, output, body);
}

/**
 * Returns the deadline of a one-row query. The server checks those only where they wait, so that SLEEP can survive the
 * timeout. Offloaded queries never sleep.
 */
function oneRowDeadlineMs(plan: SelectPlan, { state, env }: RunningSession): number {
  const limitMs = plan.isOneRow ? (plan.maxExecutionTimeMs ?? state.number('max_execution_time')) : 0;
  return limitMs === 0 ? Number.POSITIVE_INFINITY : env.clock.monotonicMs() + limitMs;
}

/** A plan on its way into another process, with all that it needs of its session. */

import type { Reader } from '../../tikv-lite/index.ts';
import type { SelectPlan } from '../executor/select-plan.ts';
import type { ResultWriter } from '../server/session-port.ts';
import type { RunningSession, StatementRun } from '../session/statement-run.ts';
import type { QueryHost } from './hosted-query.ts';
import { pack } from './packing.ts';
import type { PartSource } from './parts.ts';
import { packedQuery } from './portable-query.ts';
import { QueryReads } from './read-proxy.ts';
import { RelayedQuery } from './relayed-query.ts';
import { imageOf } from './session-image.ts';
import type { Task } from './task.ts';

export interface Execution {
  readonly plan: SelectPlan;
  readonly run: StatementRun;
  readonly session: RunningSession;
  readonly writer: ResultWriter;
}

/** Makes the query once its reader is there; undefined for a plan that only works in the server. */
export type Relay = (host: QueryHost, reader: Reader | undefined, nodes?: PartSource) => RelayedQuery;

/** `columns`: see `Task`. */
export function relayOf(
  { plan, run, session, writer }: Execution,
  columns: Pick<Task, 'columnsAt' | 'spread'> = {},
): Relay | undefined {
  const query = packedQuery(plan);
  if (query === undefined) return undefined;
  // A limit of the session's cuts batches, which packets are not; so do rows that were sent before.
  const rowFormat = run.selectLimit === undefined && run.sentRows === 0 ? writer.rowFormat : undefined;
  const task: Task = {
    parameters: run.parameters,
    rowFormat,
    statementMicros: run.statementMicros,
    isStrict: run.statementKind === 'update',
    session: imageOf(session),
    ...columns,
  };
  const size = Buffer.allocUnsafe(4);
  size.writeUInt32LE(query.length);
  const body = [size, query, pack(task)];
  const deadlineMs = oneRowDeadlineMs(plan, session);
  const output = plan.columns.map((column) => column.type);
  return (host, reader, nodes) =>
    new RelayedQuery(host, new QueryReads(reader, run, nodes), { run, session, deadlineMs }, output, body);
}

/** In the server the time of these is looked at where they wait: SLEEP outlives it. What comes here does not sleep. */
function oneRowDeadlineMs(plan: SelectPlan, { state, env }: RunningSession): number {
  const limitMs = plan.isOneRow ? (plan.maxExecutionTimeMs ?? state.number('max_execution_time')) : 0;
  return limitMs === 0 ? Number.POSITIVE_INFINITY : env.clock.monotonicMs() + limitMs;
}

/**
 * The interface for running expensive queries outside the server's process. `sql/offload` implements it with helper
 * processes.
 */

import type { ValueOrPromise } from '../../../base/index.ts';
import type { Batch, Operator } from '../../../engine/index.ts';
import type { ResultWriter } from '../../protocol/mysql/session-port.ts';
import type {
  ExecutablePlan,
  ReplicaReadRequest,
  StatementOutcome,
  VectorSearchRequest,
} from '../../statement/statement-context.ts';
import type { RunningSession, StatementRun } from './statement-run.ts';

export interface PlanOffload {
  /**
   * Runs `plan` in another process, or returns undefined if it should run here. It reads through the transaction of
   * `run`. Rows may arrive already encoded in the format of `writer`.
   */
  execute(
    plan: ExecutablePlan,
    run: StatementRun,
    session: RunningSession,
    writer: ResultWriter,
  ): ValueOrPromise<StatementOutcome> | undefined;
  /** See `StatementContext`. */
  readReplicas?(request: ReplicaReadRequest, run: StatementRun, session: RunningSession): Operator | undefined;
  /** See `StatementContext`. */
  searchVectors?(
    request: VectorSearchRequest,
    run: StatementRun,
    session: RunningSession,
  ): Promise<readonly Batch[] | undefined>;
}

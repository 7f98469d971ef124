/** Makes the plans of a session's statements, in its settings and as of the time that its transaction reads. */

import { isPromise, relieveHeap, runSteps, type Steps, type ValueOrPromise } from '../../base/index.ts';
import type { FieldType } from '../../engine/index.ts';
import type { Statement } from '../../parser/index.ts';
import { requestPlan } from '../plan-cache/plan-settings.ts';
import { LogBehind } from '../replication/binlog-variables.ts';
import { requireHeap } from '../statement/heap-headroom.ts';
import { mayEnlargeSchema } from '../statement/schema-changes.ts';
import type { ExecutablePlan } from '../statement/statement-context.ts';
import type { Session } from './session.ts';
import { locksRows } from './statement-kinds.ts';
import type { OlderTransaction, PlanRequest } from './statement-planner.ts';

/** Of one statement in a stored program, roughly. */
const PROGRAM_PLAN_BYTES = 8192;

/** What the schema leaves of the heap, for statements that use it and for those that make it smaller. */
const SCHEMA_RESERVE_BYTES = 16 * 1024 * 1024;

type PlanningSession = Pick<Session, 'access' | 'functions' | 'programs' | 'server' | 'state'>;

export class SessionPlans {
  readonly #session: PlanningSession;
  readonly #temporaryTables: PlanRequest['temporaryTables'];

  /** `temporaryTables` opens them where there are none yet. */
  constructor(session: PlanningSession, temporaryTables: PlanRequest['temporaryTables']) {
    this.#session = session;
    this.#temporaryTables = temporaryTables;
  }

  /** Consistent reads need a plan for their snapshot; what reads the newest data does not. */
  planBehind(
    statement: Statement,
    source: Buffer,
    parameterTypes: readonly (FieldType | undefined)[],
    behind: OlderTransaction,
  ): ValueOrPromise<ExecutablePlan> {
    const isQuery = statement.kind === 'query' || statement.kind === 'explain';
    if (!isQuery || locksRows(statement)) return this.plan(statement, source, parameterTypes);
    const request = this.request(parameterTypes);
    return this.made(request, () => this.#session.server.planner.planBehind(statement, source, request, behind));
  }

  plan(statement: Statement, source: Buffer, types: PlanRequest['parameterTypes']): ValueOrPromise<ExecutablePlan> {
    if (mayEnlargeSchema(statement)) requireHeap(this.#session.server.env.host, SCHEMA_RESERVE_BYTES);
    const request = this.request(types);
    return this.made(request, () => this.#session.server.planner.plan(statement, source, request));
  }

  /** Other sessions are served between the steps. */
  runSteps(steps: Steps<ExecutablePlan>): ValueOrPromise<ExecutablePlan> {
    const { env, status } = this.#session.server;
    return runSteps(steps, env, () => status.queries);
  }

  /** Why a plan cannot be made is told only to those who may do what the statement does. */
  made(request: PlanRequest, plan: () => ValueOrPromise<ExecutablePlan>): ValueOrPromise<ExecutablePlan> {
    const refused = (error: unknown): never => {
      this.#session.access.check([...request.needs]);
      throw error;
    };
    try {
      const { host, tracer } = this.#session.server.env;
      // The plans of a program add up while it runs.
      if (this.#session.programs.running.length > 0) requireHeap(host, PROGRAM_PLAN_BYTES);
      else relieveHeap(host);
      const made = tracer === undefined ? this.withLog(plan) : tracer.span('plan', {}, () => this.withLog(plan));
      return isPromise(made) ? made.catch(refused) : made;
    } catch (error) {
      return refused(error);
    }
  }

  /** Whoever asks in `read` what the binary log holds asks again once it is known. */
  withLog<T>(read: () => ValueOrPromise<T>): ValueOrPromise<T> {
    const wait = async (error: unknown): Promise<T> => {
      if (!(error instanceof LogBehind)) throw error;
      await error.ready;
      this.#session.state.hasReadLog = true;
      return read();
    };
    try {
      const value = read();
      return isPromise(value) ? value.catch(wait) : value;
    } catch (error) {
      if (!(error instanceof LogBehind)) throw error;
      return wait(error);
    }
  }

  request(parameterTypes: readonly (FieldType | undefined)[]): PlanRequest {
    return requestPlan(
      this.#session.state.planSettings,
      this.#session.functions,
      parameterTypes,
      this.#temporaryTables,
    );
  }
}

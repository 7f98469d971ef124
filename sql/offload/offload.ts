/**
 * Decides which queries are expensive enough to run in a child process (helper) instead of on the server's event loop,
 * and starts them there.
 */

import { chain, type Env, type ValueOrPromise } from '../../base/index.ts';
import type { Datum } from '../../engine/index.ts';
import { SelectPlan } from '../execution/executor/select-plan.ts';
import type { ResultWriter } from '../protocol/mysql/session-port.ts';
import type { PlanOffload } from '../session/state/plan-offload.ts';
import type { RunningSession, StatementRun } from '../session/state/statement-run.ts';
import type { ExecutablePlan, StatementOutcome } from '../statement/statement-context.ts';
import { HelperPool, type HelperSettings } from './helper-pool.ts';
import { HEAVY_QUERY_MICROS, MAX_REGEXP_TICKS_WITHOUT_OFFLOAD, MIN_QUERY_MICROS_TO_AWAIT_WORKER } from './limits.ts';
import { offloadableCpuMicros, type TableRowCountLookup } from './plan-weight.ts';
import { offloadedQueryFactory } from './relay.ts';
import { findNonYieldingCalls } from './unsliced-calls.ts';

export class QueryOffloader implements PlanOffload {
  readonly #settings: HelperSettings;
  readonly #tableRowCount: TableRowCountLookup;
  readonly helpers: HelperPool;
  /** The number of offloaded queries. */
  queries = 0;

  constructor(env: Env, settings: HelperSettings, tableRows: TableRowCountLookup) {
    this.#settings = settings;
    this.#tableRowCount = tableRows;
    this.helpers = new HelperPool(env, settings);
  }

  execute(
    plan: ExecutablePlan,
    run: StatementRun,
    session: RunningSession,
    writer: ResultWriter,
  ): ValueOrPromise<StatementOutcome> | undefined {
    const hasMetLongCall = run.longCalls === 'met';
    run.longCalls = 'stay';
    if (!(plan instanceof SelectPlan) || plan.isWrite || !this.helpers.isUsable) return undefined;
    const { isEndless, hasPatterns } = findNonYieldingCalls(plan.physical);
    const isAlone = isEndless || hasMetLongCall || (hasPatterns && mayRunSlowRegex(run));
    const mustGo = isAlone || this.#settings.isForced;
    if (!mustGo && !this.#isHeavy(plan, run.parameters)) {
      run.longCalls = 'move';
      run.hasLargeHelper = this.helpers.takesHeavyQueries;
      return undefined;
    }
    const relay = offloadedQueryFactory({ plan, run, session, writer });
    if (relay === undefined) return undefined;
    for (const warning of plan.physical.context.warnings) run.warn(warning);
    const reader = plan.readTables === undefined ? undefined : run.transaction.consistentReader();
    return chain(reader, (ready) => {
      const source = relay(this.helpers.acquireWorker(isAlone), ready);
      this.queries++;
      return { kind: 'rows', columns: plan.columns, source };
    });
  }

  #isHeavy({ physical }: SelectPlan, parameters: readonly Datum[]): boolean {
    if (!this.helpers.takesHeavyQueries) return false;
    const micros = offloadableCpuMicros(physical, parameters, this.#tableRowCount);
    return micros >= HEAVY_QUERY_MICROS && (this.helpers.warmUp() || micros >= MIN_QUERY_MICROS_TO_AWAIT_WORKER);
  }

  close(): void {
    this.helpers.close();
  }
}

function mayRunSlowRegex(run: StatementRun): boolean {
  const ticks = Number(run.variable('regexp_time_limit').value);
  return ticks === 0 || ticks > MAX_REGEXP_TICKS_WITHOUT_OFFLOAD;
}

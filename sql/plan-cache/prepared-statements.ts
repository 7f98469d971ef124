/** A session's prepared statements: by id for the binary protocol, and by name for PREPARE. */

import { type Datum, type FieldType, sqlErrors } from '../../engine/index.ts';
import type { ParserMode, Statement } from '../../parser/index.ts';
import type { StatementSummaries, StatementSummary } from '../monitoring/statement-summaries.ts';
import type { BoundParameter } from '../server/session-port.ts';
import type { ExecutablePlan } from '../statement/statement-context.ts';
import { MAX_PREPARED_STATEMENTS } from './limits.ts';
import type { PlanSettings } from './plan-settings.ts';
import type { CachedPreparedStatement } from './prepared-statement-memory.ts';
import type { SharedPlans } from './shared-plans.ts';

export interface PreparedStatement {
  readonly statement: Statement;
  /** A private copy of the text, in UTF-8. */
  readonly source: Buffer;
  readonly parameterCount: number;
  /** The last plan and the conditions for which it is valid. */
  plan: PlanFor | undefined;
  /** The plans shared by all sessions that have prepared this text. */
  shared?: SharedPlans | undefined;
  /** EXECUTE is running the statement, so a procedure that it calls must not execute it again. */
  isRunning?: boolean;
  /** The query's result is assigned to a stored program's variable, so invalid data is handled as for a column. */
  readonly isStrict?: boolean | undefined;
  /** See `Answer.isExpression`. */
  readonly isExpression?: boolean | undefined;
  summary?: StatementSummary;
  /** The database for which `summary` was looked up. */
  summarizedIn?: string | null;
}

export function summaryOf(
  prepared: PreparedStatement,
  summaries: StatementSummaries,
  { database, sqlMode }: { readonly database: string | null; readonly sqlMode: ParserMode },
): StatementSummary {
  if (prepared.summary === undefined || prepared.summarizedIn !== database) {
    prepared.summary = summaries.ofText(database, prepared.source, sqlMode);
    prepared.summarizedIn = database;
  }
  return prepared.summary;
}

export interface PlanFor {
  readonly plan: ExecutablePlan;
  readonly schemaVersion: number;
  readonly settings: PlanSettings;
  readonly types: readonly FieldType[];
  /** Earlier plans for other values of the same types. */
  readonly others: readonly ExecutablePlan[];
}

/** The maximum number of additional plans per statement. Beyond it, the newest plan serves all values. */
const MAX_OTHERS = 7;

/** The execution for which a plan must be valid. */
interface Execution extends Pick<PlanFor, 'schemaVersion' | 'settings'> {
  readonly parameters: readonly BoundParameter[];
  readonly values: readonly Datum[];
}

/** Returns the session's own plan if it is valid, or else one that another session has made since. */
export function knownPlan(
  prepared: PreparedStatement,
  shared: SharedPlans | undefined,
  execution: Execution,
): ExecutablePlan | undefined {
  const own = goodPlan(prepared.plan, execution);
  if (own !== undefined || shared === undefined || shared.plans === prepared.plan) return own;
  const other = goodPlan(shared.plans, execution);
  if (other !== undefined) prepared.plan = shared.plans;
  return other;
}

function goodPlan(
  known: PlanFor | undefined,
  { schemaVersion, settings, parameters, values }: Execution,
): ExecutablePlan | undefined {
  if (known?.schemaVersion !== schemaVersion || known.settings !== settings) return undefined;
  for (let i = 0; i < parameters.length; i++) if (known.types[i] !== parameters[i]?.type) return undefined;
  return fittingPlan(known, values);
}

function fittingPlan({ plan, others }: PlanFor, values: readonly Datum[]): ExecutablePlan | undefined {
  if (plan.fits === undefined || plan.fits(values)) return plan;
  if (plan.isOutdated?.() === true) return undefined;
  return others.find((other) => other.fits?.(values) !== false) ?? (others.length >= MAX_OTHERS ? plan : undefined);
}

export function keepPlan(
  prepared: PreparedStatement,
  shared: SharedPlans | undefined,
  made: Omit<PlanFor, 'others'>,
): void {
  prepared.plan = { ...made, others: otherPlans(prepared.plan, made) };
  if (shared !== undefined) shared.plans = prepared.plan;
}

/** Returns the earlier plans that are kept alongside a new one. */
function otherPlans(
  before: PlanFor | undefined,
  { schemaVersion, settings, types }: Omit<PlanFor, 'others'>,
): readonly ExecutablePlan[] {
  if (before?.schemaVersion !== schemaVersion || before.settings !== settings) return [];
  if (before.types.some((type, i) => type !== types[i])) return [];
  return [before.plan, ...before.others].filter((plan) => plan.isOutdated?.() !== true).slice(0, MAX_OTHERS);
}

export class PreparedStatements {
  readonly #byId = new Map<number, CachedPreparedStatement>();
  readonly #byName = new Map<string, CachedPreparedStatement>();
  #nextId = 1;

  #checkCount(): void {
    if (this.#byId.size + this.#byName.size >= MAX_PREPARED_STATEMENTS) {
      throw sqlErrors.maxPreparedStmtCountReached(MAX_PREPARED_STATEMENTS);
    }
  }

  /** `shared` holds the plans that other sessions have for the same text. */
  add(prepared: CachedPreparedStatement, shared?: SharedPlans): number {
    this.#checkCount();
    const id = this.#nextId++;
    this.#byId.set(id, prepared);
    prepared.keep(shared);
    return id;
  }

  /** Throws 1243. */
  get(id: number): CachedPreparedStatement {
    const prepared = this.#byId.get(id);
    if (prepared === undefined) throw sqlErrors.unknownStatementHandler(String(id), 'mysqld_stmt_execute');
    return prepared;
  }

  delete(id: number): void {
    this.#byId.get(id)?.release();
    this.#byId.delete(id);
  }

  /** Adds a statement for PREPARE. The caller has already deallocated any previous statement of that name. */
  addNamed(name: string, prepared: CachedPreparedStatement): void {
    this.#checkCount();
    this.#byName.set(name.toLowerCase(), prepared);
    prepared.keep(undefined);
  }

  /** Throws 1243. */
  named(name: string, command: 'EXECUTE' | 'DEALLOCATE PREPARE'): CachedPreparedStatement {
    const prepared = this.#byName.get(name.toLowerCase());
    if (prepared === undefined) throw sqlErrors.unknownStatementHandler(name, command);
    return prepared;
  }

  /** Throws 1243 and 1444. */
  deleteNamed(name: string): void {
    this.named(name, 'DEALLOCATE PREPARE');
    this.forgetNamed(name);
  }

  /**
   * Deallocates the statement if it exists. Throws error 1444 if it is running, that is, if it called the current
   * procedure.
   */
  forgetNamed(name: string): void {
    const prepared = this.#byName.get(name.toLowerCase());
    if (prepared?.isRunning === true) throw sqlErrors.psNoRecursion();
    prepared?.release();
    this.#byName.delete(name.toLowerCase());
  }

  clear(): void {
    for (const prepared of [...this.#byId.values(), ...this.#byName.values()]) prepared.release();
    this.#byId.clear();
    this.#byName.clear();
  }
}

/** The number of `?` in a statement: one more than the largest index. */
export function countParameters(statement: Statement): number {
  let count = 0;
  const pending: unknown[] = [statement];
  while (pending.length > 0) {
    const node = pending.pop();
    if (typeof node !== 'object' || node === null || node instanceof Uint8Array) continue;
    if ('kind' in node && node.kind === 'parameter' && 'index' in node) count = Math.max(count, Number(node.index) + 1);
    else for (const child of Object.values(node)) if (typeof child === 'object') pending.push(child);
  }
  return count;
}

/** A session's prepared statements: by id for the binary protocol, and by name for PREPARE. */

import { sqlErrors } from '../../../engine/index.ts';
import type { Hint, ParserMode, Statement } from '../../../parser/index.ts';
import type { StatementSummaries, StatementSummary } from '../monitoring/statement-summaries.ts';
import { MAX_PREPARED_STATEMENTS } from './limits.ts';
import type { PlanSettings } from './plan-settings.ts';
import type { CachedPlan } from './prepared-plans.ts';
import type { PreparedText } from './prepared-texts.ts';

export interface PreparedStatement {
  readonly statement: Statement;
  /** A private copy of the text, in UTF-8. */
  readonly source: Buffer;
  readonly parameterCount: number;
  /** The default database and settings of PREPARE. Without them, the statement follows those of the session. */
  readonly settings?: PlanSettings | undefined;
  /** The newest plan, which links to the older ones. */
  plan: CachedPlan | undefined;
  /** Gives the statement plans of its own from now on. */
  stopSharing?(): void;
  /** EXECUTE is running the statement, so a procedure that it calls must not execute it again. */
  isRunning?: boolean;
  /** The query's result is assigned to a stored program's variable, so invalid data is handled as for a column. */
  readonly isStrict?: boolean | undefined;
  /** See `Answer.isExpression`. */
  readonly isExpression?: boolean | undefined;
  summary?: StatementSummary;
  /** The database for which `summary` was looked up. */
  summarizedIn?: string | null;
  /** The SET_VAR hints, which the first execution looks for. */
  variableHints?: readonly Hint[];
}

export function summaryOf(
  prepared: PreparedStatement,
  summaries: StatementSummaries,
  state: { readonly database: string | null; readonly sqlMode: ParserMode },
): StatementSummary {
  const { database, sqlMode } = prepared.settings ?? state;
  if (prepared.summary === undefined || prepared.summary.isEvicted || prepared.summarizedIn !== database) {
    prepared.summary = summaries.ofPrepared(database, prepared.source, sqlMode);
    prepared.summarizedIn = database;
  }
  return prepared.summary;
}

/** A statement that a client has prepared. Its AST and plans are in the server's cache. */
export class CachedPreparedStatement implements PreparedStatement {
  readonly source: Buffer;
  readonly parameterCount: number;
  readonly memoryBytes: number;
  settings: PlanSettings | undefined;
  text: PreparedText;
  isRunning = false;
  #isOpen = false;

  constructor(text: PreparedText, settings: PlanSettings) {
    this.settings = settings;
    this.text = text;
    this.source = text.source;
    this.parameterCount = text.parameterCount;
    this.memoryBytes = text.memoryBytes;
  }

  get statement(): Statement {
    return this.text.statement;
  }

  get plan(): CachedPlan | undefined {
    return this.text.plan;
  }

  set plan(plan: CachedPlan | undefined) {
    this.text.plan = plan;
  }

  stopSharing(): void {
    const shared = this.text;
    if (shared.key === undefined) return;
    this.text = shared.privateCopy();
    if (!this.#isOpen) return;
    shared.cache.close(shared);
    shared.cache.open(this.text);
  }

  open(): void {
    this.#isOpen = true;
    this.text.cache.open(this.text);
  }

  close(): void {
    this.#isOpen = false;
    this.text.cache.close(this.text);
  }
}

/** What max_prepared_stmt_count needs of the server. */
interface PreparingServer {
  readonly globals: { number(name: string): number };
  readonly processes: { all(): readonly { readonly preparedStatementCount: number }[] };
}

export class PreparedStatements {
  readonly #byId = new Map<number, CachedPreparedStatement>();
  readonly #byName = new Map<string, CachedPreparedStatement>();
  readonly #server: PreparingServer;
  #nextId = 1;

  constructor(server: PreparingServer) {
    this.#server = server;
  }

  get size(): number {
    return this.#byId.size + this.#byName.size;
  }

  /** Whether the client has a statement of PREPARE. */
  get hasNamed(): boolean {
    return this.#byName.size > 0;
  }

  #checkStatementLimit(): void {
    if (this.size >= MAX_PREPARED_STATEMENTS) {
      throw sqlErrors.maxPreparedStmtCountReached(MAX_PREPARED_STATEMENTS);
    }
    const { globals, processes } = this.#server;
    const limit = globals.number('max_prepared_stmt_count');
    // Counting visits every session, so it is done only for a limit that somebody has chosen.
    if (limit === MAX_PREPARED_STATEMENTS) return;
    const count = processes.all().reduce((sum, process) => sum + process.preparedStatementCount, 0);
    if (count >= limit) throw sqlErrors.maxPreparedStmtCountReached(limit);
  }

  add(prepared: CachedPreparedStatement): number {
    this.#checkStatementLimit();
    const id = this.#nextId++;
    this.#byId.set(id, prepared);
    prepared.open();
    return id;
  }

  /** Throws 1243. */
  get(id: number): CachedPreparedStatement {
    const prepared = this.#byId.get(id);
    if (prepared === undefined) throw sqlErrors.unknownStatementHandler(String(id), 'mysqld_stmt_execute');
    return prepared;
  }

  delete(id: number): void {
    this.#byId.get(id)?.close();
    this.#byId.delete(id);
  }

  /** Adds a statement for PREPARE. The caller has already deallocated any previous statement of that name. */
  addNamed(name: string, prepared: CachedPreparedStatement): void {
    this.#checkStatementLimit();
    this.#byName.set(name.toLowerCase(), prepared);
    prepared.open();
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
    this.deleteNamedIfExists(name);
  }

  /**
   * Deallocates the statement if it exists. Throws error 1444 if it is running, that is, if it called the current
   * procedure.
   */
  deleteNamedIfExists(name: string): void {
    const prepared = this.#byName.get(name.toLowerCase());
    if (prepared?.isRunning === true) throw sqlErrors.psNoRecursion();
    prepared?.close();
    this.#byName.delete(name.toLowerCase());
  }

  clear(): void {
    for (const prepared of [...this.#byId.values(), ...this.#byName.values()]) prepared.close();
    this.#byId.clear();
    this.#byName.clear();
  }
}

/**
 * BATCH [ON column] LIMIT n, TiDB's non-transactional DML. One query divides the matching rows into ranges of the batch
 * column. The statement then runs for each range in ascending order, as an ordinary autocommit statement with all of its
 * checks, triggers and logging.
 */

import { yieldNow } from '../../../../base/index.ts';
import { fieldTypes, SqlError, sqlErrors, type TypedValue, takeCodePoints } from '../../../../engine/index.ts';
import { type BatchStatement, parseWithMemorySize, printQuery } from '../../../../parser/index.ts';
import { idAsBigInt } from '../../../coordination/ids/id-series.ts';
import { Diagnostics } from '../../../statement/diagnostics.ts';
import type { PreparedStatement } from '../../plan-cache/prepared-statements.ts';
import { placeholdersOf } from '../../state/binlog-metadata.ts';
import { CapturingWriter } from '../../state/capture.ts';
import type { Session } from '../../state/session.ts';
import type { CommandResult } from '../command.ts';
import { addWarning, resultColumn, textColumn } from '../rows.ts';
import { type BatchRange, BatchRanges } from './batch-ranges.ts';
import {
  batchColumnValuesQuery,
  rangeCondition,
  rangeRestrictedStatement,
  type Template,
  withLiterals,
  withPlaceholders,
} from './batch-statements.ts';
import { type BatchTarget, batchTarget } from './batch-target.ts';

const RESULT_COLUMNS = [resultColumn('number of jobs', fieldTypes.bigint()), textColumn('job status', 64)];
const INTERRUPTED = sqlErrors.queryInterrupted().errno;
const UNKNOWN_OUTCOME = sqlErrors.errorDuringCommit(0, '').errno;
/** Clients show 512 characters of an error, which must also hold its cause. */
const MAX_CONDITION_CHARACTERS = 140;

export async function runBatch(session: Session, batch: BatchStatement, source: Buffer): Promise<CommandResult> {
  const { statements, state, process, planner, plans } = session;
  const parameters = placeholdersOf(batch).length === 0 ? [] : statements.unbound;
  statements.unbound = [];
  const size = sizeOf(batch, parameters);
  if (batch.dryRun === undefined) checkSessionAllowsBatch(session);
  // Planning reports wrong names and missing privileges, even if no batch will run.
  const request = plans.request(parameters.map(({ type }) => type));
  session.access.check((await plans.plan(batch.statement, source, request)).needs);
  const target = batchTarget(batch, planner.schema(), state.database);
  const query = batchColumnValuesQuery(target);
  if (batch.dryRun === 'query') return textRows('query statement', [printQuery(query)]);

  const ranges = new BatchRanges(session, target.column?.type ?? fieldTypes.bigint(), size);
  const run = new BatchRun(session, target, ranges, rangeRestrictedStatement(batch, target, source, parameters));
  const { currentText } = process;
  try {
    await run.splitIntoBatches(
      { statement: query, source, parameterCount: parameters.length, plan: undefined },
      parameters,
    );
    if (batch.dryRun === undefined) await run.runAll();
  } finally {
    process.progress = undefined;
    process.currentText = currentText;
    await ranges.close();
  }
  if (target.changesJoinedTable && ranges.count > 1)
    addWarning(session, sqlErrors.invalidBatch('changes a joined table, whose rows may belong to several batches'));
  if (batch.dryRun === undefined) return { columns: RESULT_COLUMNS, rows: [[ranges.count, 'all succeeded']] };
  return textRows('split statement examples', run.firstAndLastStatements());
}

function textRows(name: string, texts: readonly string[]): CommandResult {
  return { columns: [resultColumn(name, fieldTypes.longtext())], rows: texts.map((text) => [text]) };
}

function sizeOf({ size }: BatchStatement, parameters: readonly TypedValue[]): number {
  if (size.kind === 'column') throw sqlErrors.spUndeclaredVar(size.name.name);
  const value = size.kind === 'parameter' ? parameters[size.index]?.value : size.kind === 'integer' ? size.value : 0;
  const rows = Number(String(value));
  if (!Number.isInteger(rows) || rows < 1) throw sqlErrors.invalidBatch('needs a positive integer as its LIMIT');
  return rows;
}

function checkSessionAllowsBatch({ transaction, gtidNext, state }: Session): void {
  if (!transaction.isAutocommit)
    throw sqlErrors.invalidBatch('commits each batch, so it needs autocommit and cannot run in a transaction');
  if (gtidNext.isExplicit) throw sqlErrors.invalidBatch('commits each batch, so it needs gtid_next = AUTOMATIC');
  if (state.readStalenessSeconds !== 0) throw sqlErrors.invalidBatch('cannot run while tidb_read_staleness is set');
}

class BatchRun {
  readonly #session: Session;
  readonly #target: BatchTarget;
  readonly #ranges: BatchRanges;
  readonly #statementWithCondition: (condition: Template) => Template;
  /** What LAST_INSERT_ID(), ROW_COUNT() and FOUND_ROWS() return in every batch. */
  readonly #previousResults: Pick<Session['state'], 'lastInsertId' | 'rowCount' | 'foundRows'>;
  #firstGeneratedId: number | bigint | undefined;
  #prepared: PreparedStatement | undefined;
  #committedBatches = 0;
  #affectedRows = 0;
  /** The range that all committed batches cover together. */
  #committedRange: BatchRange | undefined;
  #runningRange: BatchRange | undefined;

  constructor(session: Session, target: BatchTarget, ranges: BatchRanges, restrict: (condition: Template) => Template) {
    this.#session = session;
    this.#target = target;
    this.#ranges = ranges;
    this.#statementWithCondition = restrict;
    const { lastInsertId, rowCount, foundRows } = session.state;
    this.#previousResults = { lastInsertId, rowCount, foundRows };
  }

  async splitIntoBatches(query: PreparedStatement, parameters: readonly TypedValue[]): Promise<void> {
    const { process, planRunner, statements } = this.#session;
    process.progress = 'dividing into batches';
    planRunner.ignoreTimeLimit();
    try {
      await statements.runPrepared(query, parameters, { writer: this.#ranges, more: false, isInternal: true });
    } catch (error) {
      throw error instanceof SqlError && error.errno === INTERRUPTED ? this.#errorWithBatchProgress(error) : error;
    }
  }

  /** Returns the statements of the first and the last batch. */
  firstAndLastStatements(): readonly string[] {
    return [...new Set([this.#ranges.first, this.#ranges.last])]
      .filter((range) => range !== undefined)
      .map((range) =>
        withLiterals(this.#statementWithCondition(rangeCondition(this.#target, range)), this.#session.state.sqlMode),
      );
  }

  async runAll(): Promise<void> {
    const { state, env } = this.#session;
    const warnings = new Diagnostics();
    await this.#skipAutoIdsInsideRanges();
    try {
      for await (const range of this.#ranges.read()) {
        await this.#runOne(range);
        warnings.addAll(state.diagnostics, state.numericVariable('max_error_count'));
        await yieldNow(env.timers);
      }
    } catch (error) {
      throw error instanceof SqlError ? this.#errorWithBatchProgress(error) : error;
    } finally {
      state.diagnostics = warnings;
      state.lastInsertId = this.#firstGeneratedId ?? state.lastInsertId;
    }
  }

  /** A gateway may have reserved ids below those of existing rows. A later batch would read the rows that got them. */
  async #skipAutoIdsInsideRanges(): Promise<void> {
    const { table, column, generatesValues } = this.#target;
    const last = this.#ranges.last?.high.value ?? null;
    if (!generatesValues || last === null) return;
    const { ids } = this.#session.planner.catalog;
    await ids.advancePast(table, idAsBigInt(last), column === undefined ? 'rowId' : 'autoIncrement');
  }

  async #runOne(range: BatchRange): Promise<void> {
    const { process, statements, planRunner, state, functions } = this.#session;
    this.#runningRange = range;
    process.progress = `batch ${this.#committedBatches + 1} of ${this.#ranges.count}`;
    const { text, values } = withPlaceholders(this.#statementWithCondition(rangeCondition(this.#target, range)));
    if (this.#prepared?.source.equals(text) !== true) this.#prepared = this.#prepare(text);
    // Each batch has its own limit on replanning, while the logs report the rows of all batches.
    const { rowsExamined, bytesExamined } = planRunner;
    statements.begin();
    planRunner.rowsExamined = rowsExamined;
    planRunner.bytesExamined = bytesExamined;
    const writer = new CapturingWriter();
    const { lastInsertIdChanges } = functions;
    Object.assign(state, this.#previousResults);
    await statements.runPrepared(this.#prepared, values, { writer, more: false });
    if (this.#target.setsLastInsertId) this.#previousResults.lastInsertId = state.lastInsertId;
    else if (functions.lastInsertIdChanges !== lastInsertIdChanges) this.#firstGeneratedId ??= state.lastInsertId;
    this.#runningRange = undefined;
    this.#committedBatches++;
    this.#affectedRows += Number(writer.okResult?.affectedRows ?? 0);
    this.#committedRange = { low: (this.#committedRange ?? range).low, high: range.high };
  }

  #prepare(source: Buffer): PreparedStatement {
    const { statements, plans } = this.#session;
    if (!this.#target.readsProgramVariables) return statements.parsePrepared(source);
    // A variable keeps its collation, unlike a placeholder. It is marked in a syntax tree that no other session shares.
    const { statement } = parseWithMemorySize(source, plans.parseOptions);
    const markers = placeholdersOf(statement);
    for (const marker of markers) Object.assign(marker, { isVariable: true });
    return { statement, source, parameterCount: markers.length, plan: undefined };
  }

  /** Once a batch is committed, the cause's number is not passed on, because clients repeat a statement after a deadlock. */
  #errorWithBatchProgress(cause: SqlError): SqlError {
    const { state, server, identity } = this.#session;
    const conditionOf = (range: BatchRange): string => {
      const text = withLiterals(rangeCondition(this.#target, range), state.sqlMode);
      return text.length > MAX_CONDITION_CHARACTERS ? `${takeCodePoints(text, MAX_CONDITION_CHARACTERS)}…` : text;
    };
    const committed =
      this.#committedRange === undefined
        ? 'no batch was committed'
        : `${this.#committedBatches} of ${this.#ranges.count} batches were committed (${conditionOf(this.#committedRange)}, ${this.#affectedRows} rows affected)`;
    const outcome = cause.errno === UNKNOWN_OUTCOME ? 'has an unknown outcome' : 'was rolled back';
    const progress =
      this.#runningRange === undefined
        ? committed
        : `${committed}; batch ${this.#committedBatches + 1} (${conditionOf(this.#runningRange)}) ${outcome}`;
    if (this.#committedRange === undefined) return sqlErrors.batchStopped(progress, cause);
    // A client whose connection was killed or lost does not get the error.
    server.logger?.warn(
      { connection: identity.connectionId, table: this.#target.table.name, errno: cause.errno, progress },
      'a BATCH statement stopped before its last batch',
    );
    return cause.errno === INTERRUPTED
      ? sqlErrors.batchStopped(progress, cause)
      : sqlErrors.batchFailed(progress, cause);
  }
}

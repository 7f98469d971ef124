/**
 * Applies the transactions of a binlog in order, for a replication channel or a point-in-time restore. Consecutive
 * transactions that only change rows commit together as a batch. Any other transaction commits alone, and a large one is
 * applied while it still arrives.
 */

import { defined } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import { quoteIdentifier, unquoteName } from '../../../parser/index.ts';
import { duplicateKeyIn } from '../../execution/ddl/suspended-keys.ts';
import { engineOf } from '../../execution/ddl/table-options.ts';
import { readProgress } from '../../schema/catalog/replica-progress.ts';
import { resultOf } from '../../session/dispatch/internal-session.ts';
import { MAX_BATCH_BYTES, MAX_BATCH_TRANSACTIONS } from '../../session/replication/limits.ts';
import type { ServerContext } from '../../session/state/server-context.ts';
import type { BatchedTransaction } from '../../statement/binlog-metadata.ts';
import type { ReplayedRows } from '../../statement/event-decoder.ts';
import type { ReplicaProgress, ReplicatedStep } from '../../statement/replica-progress.ts';
import type {
  SourceChunk,
  SourceStatement,
  SourceStep,
  SourceTransaction,
  StreamDecoder,
  TransactionEnd,
} from '../../statement/source-stream.ts';
import type { ApplierFilter } from './applier-filter.ts';
import { ApplierSession, type ApplierSessionOptions } from './applier-session.ts';
import { ApplyFailure, isTransient, sqlErrorOf } from './apply-failure.ts';
import { ChannelPosition, gtidText, type PositionRules } from './channel-position.ts';
import type { ChunkQueue } from './chunk-queue.ts';
import { isSavepoint, ReplicatedStatement } from './replicated-statement.ts';

export interface ApplierOptions extends PositionRules, ApplierSessionOptions {
  readonly server: ServerContext;
  readonly input: { readonly queue: ChunkInput; readonly decoder: StreamDecoder };
  readonly filter: ApplierFilter;
  readonly progress: ReplicaProgress;
  /** Large transactions commit in parts, which keeps them within the limits. Nothing may read the data meanwhile. */
  readonly dividesTransactions?: boolean | undefined;
  readonly delay?: ApplierDelay | undefined;
  warn(message: string): void;
  /** Called between transactions. Its error ends the run. */
  checkInterrupted?(): void;
  onCommit?(transactions: number): void;
}

interface ChunkInput extends Pick<ChunkQueue, 'first' | 'peek' | 'shift'> {
  /** Called when the whole transactions that were taken have committed. */
  release?(): void;
}

interface ApplierDelay {
  remainingMs(transaction: SourceTransaction): number;
  /** Waits for the given time, or until the channel stops. */
  sleep(delayMs: number): Promise<void>;
}

type WholeTransactionChunk = SourceChunk & { readonly end: TransactionEnd };

/** Orders have 48 bits, so this one follows every change of a transaction. */
const MAX_CHANGE_ORDER = 2 ** 48;

export class Applier {
  /** The oldest transaction that is being applied. */
  applying: SourceTransaction | undefined;
  readonly #options: ApplierOptions;
  #progress: ReplicaProgress;
  #position: ChannelPosition;
  /** The session for rows. A transaction with DDL has a session of its own, with the source's settings. */
  #rowSession: ApplierSession | undefined;
  #ddlSession: ApplierSession | undefined;
  #isStopped = false;

  constructor(options: ApplierOptions) {
    this.#options = options;
    this.#progress = options.progress;
    this.#position = ChannelPosition.of(options, options.progress);
  }

  /** Applies chunks until there are no more, or the UNTIL condition holds. Throws ApplyFailure. */
  async run(): Promise<'drained' | 'until'> {
    const { input, delay } = this.#options;
    const session = await ApplierSession.open(this.#options);
    this.#rowSession = session;
    try {
      while (!this.#position.isUntilConditionMet()) {
        this.#options.checkInterrupted?.();
        const first = await input.queue.peek();
        if (first === undefined || this.#isStopped) return 'drained';
        if (this.#position.isUntilConditionMet(first.transaction)) break;
        this.applying = first.transaction;
        const delayMs = this.#remainingDelayMs(first);
        if (delayMs > 0) await delay?.sleep(delayMs);
        else if (isBatchable(first)) await this.#applyBatch(session, this.#takeBatch());
        else await this.#applyUnbatched(session, first);
        this.applying = undefined;
        input.queue.release?.();
      }
      return 'until';
    } finally {
      await session.close();
    }
  }

  /** Ends the open transaction, but not a running DDL statement. */
  stop(): void {
    this.#isStopped = true;
    this.#rowSession?.client.kill('connection');
  }

  interruptStatement(): void {
    this.#ddlSession?.client.kill('connection');
  }

  #remainingDelayMs({ transaction }: SourceChunk): number {
    return (transaction && this.#options.delay?.remainingMs(transaction)) ?? 0;
  }

  #filterEvents(events: readonly ReplayedRows[]): ReplayedRows[] {
    const { filter } = this.#options;
    const admitted: ReplayedRows[] = [];
    for (const rows of events) {
      const database = filter.rewriteDatabase(rows.database);
      if (filter.admitsRows(database, rows.table) && !this.#isDiscardedBySource(database, rows.table))
        admitted.push(database === rows.database ? rows : rows.inDatabase(database));
    }
    return admitted;
  }

  /** MySQL logs the rows that a BLACKHOLE table discards. Shoal stores them. */
  #isDiscardedBySource(database: string, name: string): boolean {
    const { input, server } = this.#options;
    const table = server.sharedPlanner.catalog.snapshot().table(database, name);
    return table !== undefined && engineOf(table) === 'BLACKHOLE' && input.decoder.server.product !== 'shoal';
  }

  async #commit(
    session: ApplierSession,
    position: ChannelPosition,
    logged: readonly BatchedTransaction[],
  ): Promise<void> {
    const reached = session.hasIgnoredConflicts ? position.withGap() : position;
    this.#progress = await session.commit(this.#progress, reached.appliedPosition, logged);
    this.#position = reached;
    this.#options.onCommit?.(logged.length);
  }

  // ---- batches --------------------------------------------------------------------------------------------------------

  #takeBatch(): readonly WholeTransactionChunk[] {
    const { until, input } = this.#options;
    // The UNTIL condition is checked between batches.
    const limit = until === undefined ? MAX_BATCH_TRANSACTIONS : 1;
    const batch: WholeTransactionChunk[] = [];
    for (let bytes = 0; batch.length < limit && bytes < MAX_BATCH_BYTES;) {
      const chunk = input.queue.first;
      if (chunk === undefined || !isBatchable(chunk) || this.#remainingDelayMs(chunk) > 0) break;
      input.queue.shift();
      batch.push(chunk);
      bytes += chunk.bytes;
      this.applying ??= chunk.transaction;
    }
    return batch;
  }

  /** If a batch fails, its transactions are applied one by one, so that the channel stops right before the culprit. */
  async #applyBatch(session: ApplierSession, batch: readonly WholeTransactionChunk[]): Promise<void> {
    try {
      await this.#tryBatch(session, batch);
    } catch (error) {
      const { event } = session;
      session.event = undefined;
      await session.rollback();
      if (batch.length === 1 || this.#isStopped || isTransient(sqlErrorOf(error))) {
        throw new ApplyFailure(error, batch.length === 1 ? batch[0]?.transaction : undefined, event);
      }
      for (const chunk of batch) await this.#applyBatch(session, [chunk]);
    }
  }

  async #tryBatch(session: ApplierSession, batch: readonly WholeTransactionChunk[]): Promise<void> {
    let position = this.#position;
    const events: ReplayedRows[] = [];
    const logged: { readonly transaction: SourceTransaction; readonly firstEvent: number }[] = [];
    for (const { transaction, steps, end } of batch) {
      const treatment = transaction === undefined ? 'ignore' : position.actionFor(transaction);
      if (transaction !== undefined && treatment !== 'ignore') logged.push({ transaction, firstEvent: events.length });
      if (treatment === 'apply') for (const rows of this.#filterEvents(rowEventsOf(steps))) events.push(rows);
      position = position.afterTransaction(transaction, end);
    }
    const { file, position: offset } = (batch.at(-1) as WholeTransactionChunk).end;
    // A heartbeat of an idle source changes nothing.
    if (logged.length === 0 && file === this.#progress.file && offset === this.#progress.position) return;
    const orders: number[] = [];
    await session.begin();
    await session.replay(events, (index, transaction) => {
      orders[index] = transaction.nextWriteSequence();
    });
    await this.#commit(
      session,
      position,
      logged.map(({ transaction, firstEvent }) =>
        toBatchedTransaction(transaction, orders[firstEvent] ?? MAX_CHANGE_ORDER),
      ),
    );
  }

  // ---- single transactions --------------------------------------------------------------------------------------------

  async #applyUnbatched(rows: ApplierSession, first: SourceChunk): Promise<void> {
    const transaction = defined(first.transaction, 'only transactions are applied alone');
    const statement = first.steps.find(
      (step): step is SourceStatement => step.kind === 'statement' && !isSavepoint(step),
    );
    this.#ddlSession = statement && (await ApplierSession.open(this.#options, statement.invoker));
    const session = this.#ddlSession ?? rows;
    try {
      await this.#applyChunks(session, transaction);
    } catch (error) {
      throw new ApplyFailure(error, transaction, session.event ?? statement);
    } finally {
      await session.rollback();
      await this.#ddlSession?.close();
      this.#ddlSession = undefined;
    }
  }

  /** Returns without a commit if the connection ends in the middle of the transaction. */
  async #applyChunks(session: ApplierSession, transaction: SourceTransaction): Promise<void> {
    const { queue } = this.#options.input;
    const treatment = this.#position.actionFor(transaction);
    const run = { session, transaction, statements: 0, hasSavepoint: false };
    const { xid } = transaction;
    if (xid !== undefined && treatment !== 'ignore') await session.beginPreparedXa(xid);
    for (let chunk = await queue.peek(); chunk !== undefined && !this.#isStopped; chunk = await queue.peek()) {
      if (chunk.transaction === undefined) return;
      queue.shift();
      const { steps, end } = chunk;
      const before = this.#position;
      if (treatment === 'apply') await this.#applySteps(run, steps, end);
      if (end === undefined) {
        if (this.#options.dividesTransactions === true && !run.hasSavepoint) await session.session.transaction.commit();
        continue;
      }
      // A statement that took effect has committed the position itself.
      if (transaction.isStatement && this.#position !== before) return;
      if (end.outcome === 'rollback') await session.rollback();
      else if (xid !== undefined && end.outcome === 'commit' && treatment !== 'ignore')
        await this.#endXa(session, xid, true);
      const logged = treatment === 'ignore' ? [] : [toBatchedTransaction(transaction, 0)];
      return this.#commit(session, this.#position.afterTransaction(transaction, end), logged);
    }
  }

  async #applySteps(run: ApplyState, steps: readonly SourceStep[], end: TransactionEnd | undefined): Promise<void> {
    const { session, transaction } = run;
    for (let at = 0; at < steps.length;) {
      const step = steps[at] as SourceStep;
      const other = steps.findIndex(({ kind }, i) => i > at && kind !== 'rows');
      const next = step.kind !== 'rows' ? at + 1 : other < 0 ? steps.length : other;
      if (step.kind === 'unsupported') throw step.error;
      if (step.kind === 'rows') await this.#applyRows(session, rowEventsOf(steps.slice(at, next)), transaction.xid);
      else if (step.kind === 'xa-end') await this.#endXa(session, step.xid, step.commits);
      else if (isSavepoint(step)) {
        run.hasSavepoint = true;
        await session.begin();
        await resultOf(session.client, withBackticks(step.text.toString()));
      } else await this.#applyStatement(run, step, end);
      at = next;
    }
  }

  /** The rows of an XA transaction are stored, and applied when it commits. */
  async #applyRows(session: ApplierSession, events: readonly ReplayedRows[], xid: string | undefined): Promise<void> {
    await session.begin();
    if (xid === undefined) return session.replay(this.#filterEvents(events));
    for (const rows of events)
      await session.storePreparedXaEvent(xid, this.#options.input.decoder.pack(rows), rows.timeZone);
  }

  async #endXa(session: ApplierSession, xid: string, commits: boolean): Promise<void> {
    const { decoder } = this.#options.input;
    const isKnown = await session.takePreparedXaEvents(xid, async (events) => {
      if (commits)
        await session.replay(this.#filterEvents(events.map(({ bytes, timeZone }) => decoder.unpack(bytes, timeZone))));
    });
    if (!isKnown) throw sqlErrors.xaerNota();
  }

  /** DDL commits by itself. Within a transaction, it records how far the transaction has got, for a restart. */
  async #applyStatement(run: ApplyState, source: SourceStatement, end: TransactionEnd | undefined): Promise<void> {
    const { session, transaction } = run;
    const { server, channel, isRestore, filter, input, warn } = this.#options;
    const statement = await ReplicatedStatement.prepare(session, source, { ...input.decoder.defaults, filter, warn });
    if (statement === undefined) return;
    if (session.session.transaction.isDirty)
      throw sqlErrors.unsupportedSourceEvent('DDL after row changes in one transaction');
    const whole = transaction.isStatement ? end : undefined;
    if (++run.statements > this.#position.committedStatementCount(transaction)) {
      const position = whole
        ? this.#position.afterTransaction(transaction, whole)
        : this.#position.afterStatement(transaction);
      const { epoch, version } = this.#progress;
      const step = {
        channel,
        epoch,
        version,
        serverId: transaction.serverId,
        after: position.appliedPosition,
        isRestore,
        mayBeMysqlCopy: source.mayBeMysqlCopy,
        isFromShoal: source.server.product === 'shoal',
      };
      await withDuplicatesOfSource(step, (attempt) => statement.run(attempt, whole && gtidText(transaction)));
      const stored = await readProgress(server.storage.snapshot(await server.storage.currentTs()), channel);
      if (stored !== undefined && stored.version !== version) {
        // The own epoch is kept, so that the next commit fails if the channel was stopped meanwhile.
        [this.#progress, this.#position] = [{ ...stored, epoch }, position];
        this.#options.onCommit?.(whole === undefined ? 0 : 1);
      }
    }
    if (whole === undefined) await statement.beginRows();
  }
}

interface ApplyState {
  readonly session: ApplierSession;
  readonly transaction: SourceTransaction;
  /** The number of DDL statements seen so far. */
  statements: number;
  hasSavepoint: boolean;
}

/** An earlier release may have added a unique key over strings that are now equal. That key is suspended here. */
async function withDuplicatesOfSource(
  step: ReplicatedStep,
  run: (step: ReplicatedStep) => Promise<void>,
): Promise<void> {
  try {
    await run(step);
  } catch (error) {
    const { isFromShoal, duplicateKeys = [] } = step;
    const key = duplicateKeyIn(error);
    if (isFromShoal !== true || key === undefined || duplicateKeys.includes(key)) throw error;
    await withDuplicatesOfSource({ ...step, duplicateKeys: [...duplicateKeys, key] }, run);
  }
}

function isBatchable(chunk: SourceChunk): chunk is WholeTransactionChunk {
  const { transaction, steps, end } = chunk;
  return end?.outcome === 'commit' && transaction?.xid === undefined && steps.every(({ kind }) => kind === 'rows');
}

function rowEventsOf(steps: readonly SourceStep[]): ReplayedRows[] {
  const events: ReplayedRows[] = [];
  for (const step of steps) if (step.kind === 'rows') events.push(step.rows);
  return events;
}

function toBatchedTransaction(transaction: SourceTransaction, order: number): BatchedTransaction {
  return { order, gtid: gtidText(transaction), serverId: transaction.serverId };
}

/** A session with ANSI_QUOTES logs the name of a savepoint in double quotes. */
function withBackticks(savepoint: string): string {
  return savepoint.replace(
    /^([A-Z ]+)(".*")$/s,
    (_, words: string, name: string) => words + quoteIdentifier(unquoteName(name)),
  );
}

/**
 * The main loop that writes the binlog. It takes complete transactions from `TransactionMerge` in commit order,
 * translates each into binlog events, and appends the events to the binlog files. It yields to the event loop between
 * transactions.
 */

import { type Clock, chain, isPromise, Task, type Timers, type Ts, type ValueOrPromise } from '../base/index.ts';
import type { BinlogStart } from '../sql/index.ts';
import type { CommittedChange } from '../tikv-lite/index.ts';
import type { LogFiles } from './files/log-files.ts';
import type { FormatChange } from './format-change.ts';
import type { CommittedTransaction } from './merge/committed-transaction.ts';
import type { TransactionMerge } from './merge/transaction-merge.ts';
import type { LogEntry, TranslatedTransaction } from './translate/log-entry.ts';
import type { Translator } from './translate/translator.ts';

export interface EmitterDependencies {
  /** The start record of the binlog being written. */
  readonly start: BinlogStart;
  readonly merge: TransactionMerge;
  readonly translator: Translator;
  readonly files: LogFiles;
  readonly formatChange: FormatChange | undefined;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Durably records that the commits from `first` to `last` include changes that are not logged. */
  readonly recordUnlogged?: ((first: Ts, last: Ts) => Promise<void>) | undefined;
  /** Called when writing stops, either with an error or because a new binlog has started. */
  readonly ended: (error: unknown) => void;
}

export class TransactionEmitter {
  readonly #dependencies: EmitterDependencies;
  #resolvedTs: Ts;
  #writing: Promise<void> | undefined;
  #isClosed = false;
  /** Unlogged commits that must be recorded before the files advance past them. */
  #unrecorded: { readonly first: Ts; readonly last: Ts } | undefined;

  constructor(parts: EmitterDependencies) {
    this.#dependencies = parts;
    this.#resolvedTs = parts.files.resumeAfter;
  }

  changes(changes: readonly CommittedChange[]): ValueOrPromise<void> {
    return this.#isClosed ? undefined : this.#dependencies.merge.add(changes);
  }

  resolved(ts: Ts): void {
    this.#resolvedTs = ts;
    if (this.#isClosed || this.#writing !== undefined) return;
    this.#writing = this.#writeResolvedTransactions().then(
      () => {
        this.#writing = undefined;
        if (this.#resolvedTs > ts) this.resolved(this.#resolvedTs);
      },
      (error: unknown) => this.#end(error),
    );
  }

  /** Resolves when writing has stopped. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#writing;
    await this.#dependencies.merge.close();
  }

  #end(error: unknown): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#dependencies.ended(error);
  }

  /** Writes all transactions up to the latest resolved ts. */
  async #writeResolvedTransactions(): Promise<void> {
    const { merge, files } = this.#dependencies;
    const task = new Task(this.#dependencies);
    while (!this.#isClosed) {
      const ts = this.#resolvedTs;
      const next = merge.next(ts);
      const transaction = isPromise(next) ? await next : next;
      if (transaction === undefined) {
        if (this.#unrecorded !== undefined) await this.#recordUnlogged();
        files.markResolved(ts);
        return;
      }
      const written = this.#append(transaction);
      if (isPromise(written)) await written.finally(this.#dependencies.timers.scheduler.beginPriorityWork());
      const pause = task.yieldIfDue();
      if (pause !== undefined) await pause;
    }
  }

  #append(transaction: CommittedTransaction): ValueOrPromise<void> {
    const { translator, formatChange } = this.#dependencies;
    const translated = translator.translate(transaction);
    const translation =
      formatChange?.isDue === true ? formatChange.apply(translated, transaction.commitTs) : translated;
    if (isPromise(translation)) return translation.then((arrived) => this.#writeTranslation(transaction, arrived));
    return this.#writeTranslation(transaction, translation);
  }

  async #recordUnlogged(): Promise<void> {
    const commits = this.#unrecorded;
    this.#unrecorded = undefined;
    if (commits !== undefined) await this.#dependencies.recordUnlogged?.(commits.first, commits.last);
  }

  /** A shutdown does not wait for the rest, because the next start repeats the whole commit. */
  async #appendAll(entries: AsyncIterable<LogEntry>): Promise<void> {
    for await (const entry of entries) {
      await this.#dependencies.files.append(entry);
      if (this.#isClosed) return;
    }
  }

  #writeTranslation(transaction: CommittedTransaction, translation: TranslatedTransaction): ValueOrPromise<void> {
    const { entries, later, isLogged, settings, rotates, start } = translation;
    const { files } = this.#dependencies;
    const { commitTs } = transaction;
    if (translation.hidesChanges === true)
      this.#unrecorded = { first: this.#unrecorded?.first ?? commitTs, last: commitTs };
    if (this.#unrecorded !== undefined && (isLogged || rotates))
      return this.#recordUnlogged().then(() =>
        this.#writeTranslation(transaction, { ...translation, hidesChanges: false }),
      );
    transaction.close();
    let appended = isLogged ? files.writeSyncPoint(transaction.commitTs) : undefined;
    for (const entry of entries) appended = chain(appended, () => files.append(entry));
    if (later !== undefined) appended = chain(appended, () => this.#appendAll(later));
    if (settings !== undefined) files.applySettings(settings);
    if (start !== undefined && BigInt(start.after) > BigInt(this.#dependencies.start.after)) this.#end(undefined);
    return rotates ? chain(appended, () => files.rotate(transaction.commitTs)) : appended;
  }
}

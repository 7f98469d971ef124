/**
 * The isolation level, access mode and read time of a session's transaction. They come from the session's variables,
 * from SET TRANSACTION and from START TRANSACTION, and are fixed from their first use until the transaction ends.
 */

import { type Ts, type ValueOrPromise, withFinally } from '../../../base/index.ts';
import type { IsolationLevel } from '../../statement/isolation-level.ts';

export interface TransactionCharacteristics {
  readonly isolation: IsolationLevel;
  readonly readOnly: boolean;
  /** Set by AS OF in START TRANSACTION or SET TRANSACTION. */
  readonly past?: HistoricalRead | undefined;
}

/** The time at which a historical transaction reads both rows and schema. Such a transaction cannot write. */
export interface HistoricalRead {
  /** What chose the time. The last two last for one statement, including the functions that it calls. */
  readonly origin: 'transaction' | 'tidb_snapshot' | 'clause' | 'tidb_read_staleness';
  readonly ts: Ts;
  /** The `ProgramCall` of the stored program that chose the time, if one did. */
  readonly chosenIn?: object | undefined;
}

export interface ModeSettings {
  /** transaction_isolation and transaction_read_only. */
  defaults(): TransactionCharacteristics;
  /** tidb_snapshot, which cannot change during a transaction. */
  snapshot(): HistoricalRead | undefined;
}

export class TransactionMode {
  readonly #settings: ModeSettings;
  #characteristics: TransactionCharacteristics | undefined;
  #nextCharacteristics: Partial<TransactionCharacteristics> | undefined;
  /** The time that the running statement has chosen for itself. */
  #statementStaleRead: HistoricalRead | undefined;

  constructor(settings: ModeSettings) {
    this.#settings = settings;
  }

  /** The time at which the open or next transaction reads, or undefined for the present. Every read follows it. */
  get past(): HistoricalRead | undefined {
    return (
      this.#statementStaleRead ??
      (this.#characteristics ?? this.#nextCharacteristics)?.past ??
      this.#settings.snapshot()
    );
  }

  /** What SET TRANSACTION has chosen for the next transaction. */
  get next(): Partial<TransactionCharacteristics> | undefined {
    return this.#nextCharacteristics;
  }

  get isolation(): IsolationLevel {
    return this.characteristics.isolation;
  }

  get isReadOnly(): boolean {
    return this.characteristics.readOnly || this.past !== undefined;
  }

  get characteristics(): TransactionCharacteristics {
    if (this.#characteristics !== undefined) return this.#characteristics;
    const defaults = this.#settings.defaults();
    this.#characteristics =
      this.#nextCharacteristics === undefined ? defaults : { ...defaults, ...this.#nextCharacteristics };
    return this.#characteristics;
  }

  get readsCommitted(): boolean {
    const { isolation } = this.characteristics;
    return isolation === 'READ-COMMITTED' || isolation === 'READ-UNCOMMITTED';
  }

  /** Runs one statement as a historical transaction. */
  withHistoricalRead(past: HistoricalRead, run: () => ValueOrPromise<void>): ValueOrPromise<void> {
    const outer = this.#statementStaleRead;
    this.#statementStaleRead = past;
    return withFinally(run, () => {
      this.#statementStaleRead = outer;
    });
  }

  /** Discards the settings of SET TRANSACTION. COMMIT and ROLLBACK do this even if no transaction was started. */
  forgetNext(): void {
    this.#nextCharacteristics = undefined;
  }

  /** Changes the next transaction only. None may be open. */
  setNext(next: Partial<TransactionCharacteristics>): void {
    this.#nextCharacteristics = { ...this.#nextCharacteristics, ...next };
    this.#characteristics = undefined;
  }

  /** Fixes the characteristics for START TRANSACTION, whose clauses override those of SET TRANSACTION. */
  start(readOnly: boolean | undefined, past: HistoricalRead | undefined): void {
    this.#characteristics = {
      ...this.#settings.defaults(),
      ...this.#nextCharacteristics,
      ...(readOnly === undefined ? {} : { readOnly }),
      ...(past === undefined ? {} : { past }),
    };
    this.#nextCharacteristics = undefined;
  }

  /** Replaces the fixed characteristics and returns them. With undefined, the next use fixes them again. */
  swapCharacteristics(characteristics: TransactionCharacteristics | undefined): TransactionCharacteristics | undefined {
    const previous = this.#characteristics;
    this.#characteristics = characteristics;
    return previous;
  }
}

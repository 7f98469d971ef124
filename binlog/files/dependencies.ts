/**
 * Write-set dependency tracking, as in MySQL: computes each transaction's `last_committed`, which lets a replica apply
 * independent transactions in parallel. Transactions whose write sets overlap keep their order.
 *
 * The record of earlier write sets is cleared whenever the commit time enters a new second, so that most binlog
 * checkpoints need not store it. MySQL limits this record by size instead (binlog_transaction_dependency_history_size).
 */

export interface DependencyState {
  readonly second: number;
  /** Every later transaction depends on all transactions up to this sequence number. */
  readonly barrier: number;
  /** The sequence number of the last transaction that wrote each write-set entry. */
  readonly writers: readonly (readonly [string, number])[];
}

const MAX_WRITE_SET_HISTORY = 25_000;

export class Dependencies {
  #currentCommitSecond: number;
  #minLastCommitted: number;
  #lastWriterByKey: Map<string, number>;

  /** Resumes after transaction `sequence`, or from `state` if it is given. */
  constructor(sequence: number, state: DependencyState | undefined) {
    this.#currentCommitSecond = state?.second ?? 0;
    this.#minLastCommitted = state?.barrier ?? sequence;
    this.#lastWriterByKey = new Map(state?.writers);
  }

  /** Returns the state to store in a checkpoint, or undefined if none is needed. */
  state(sequence: number, second: number): DependencyState | undefined {
    if (this.needsNoHistory(sequence, second)) return undefined;
    return { second: this.#currentCommitSecond, barrier: this.#minLastCommitted, writers: [...this.#lastWriterByKey] };
  }

  /** Returns whether the history is irrelevant to transactions after `sequence` that commit in `second` or later. */
  needsNoHistory(sequence: number, second: number): boolean {
    return (
      second > this.#currentCommitSecond || (this.#lastWriterByKey.size === 0 && this.#minLastCommitted === sequence)
    );
  }

  /** Resets the history, because sequence numbers restart in each file. */
  beginFile(): void {
    this.#resetWriteSetHistory(0, this.#currentCommitSecond);
  }

  /**
   * Returns the last transaction on which `sequence` depends. Without a write set (`names`), it depends on all earlier
   * transactions, and all later ones depend on it.
   */
  lastCommittedFor(sequence: number, second: number, names: ReadonlySet<string> | undefined): number {
    if (second !== this.#currentCommitSecond) this.#resetWriteSetHistory(sequence - 1, second);
    if (names === undefined) {
      this.#resetWriteSetHistory(sequence, second);
      return sequence - 1;
    }
    let last = this.#minLastCommitted;
    for (const name of names) {
      last = Math.max(last, this.#lastWriterByKey.get(name) ?? 0);
      this.#lastWriterByKey.set(name, sequence);
    }
    if (this.#lastWriterByKey.size > MAX_WRITE_SET_HISTORY) this.#resetWriteSetHistory(sequence, second);
    return last;
  }

  #resetWriteSetHistory(barrier: number, second: number): void {
    this.#minLastCommitted = barrier;
    this.#currentCommitSecond = second;
    if (this.#lastWriterByKey.size > 0) this.#lastWriterByKey = new Map();
  }
}

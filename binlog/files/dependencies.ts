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
  #second = 0;
  #barrier = 0;
  #writers = new Map<string, number>();

  /** Resumes after transaction `sequence`, or from `state` if it is given. */
  constructor(sequence: number, state: DependencyState | undefined) {
    this.#barrier = sequence;
    if (state === undefined) return;
    this.#second = state.second;
    this.#barrier = state.barrier;
    this.#writers = new Map(state.writers);
  }

  /** Returns the state to store in a checkpoint, or undefined if none is needed. */
  state(sequence: number, second: number): DependencyState | undefined {
    if (this.isFresh(sequence, second)) return undefined;
    return { second: this.#second, barrier: this.#barrier, writers: [...this.#writers] };
  }

  /** Returns whether the history is irrelevant to transactions after `sequence` that commit in `second` or later. */
  isFresh(sequence: number, second: number): boolean {
    return second > this.#second || (this.#writers.size === 0 && this.#barrier === sequence);
  }

  /** Resets the history, because sequence numbers restart in each file. */
  beginFile(): void {
    this.#begin(0, this.#second);
  }

  /**
   * Returns the last transaction on which `sequence` depends. Without a write set (`names`), it depends on all earlier
   * transactions, and all later ones depend on it.
   */
  lastBefore(sequence: number, second: number, names: ReadonlySet<string> | undefined): number {
    if (second !== this.#second) this.#begin(sequence - 1, second);
    if (names === undefined) {
      this.#begin(sequence, second);
      return sequence - 1;
    }
    let last = this.#barrier;
    for (const name of names) {
      last = Math.max(last, this.#writers.get(name) ?? 0);
      this.#writers.set(name, sequence);
    }
    if (this.#writers.size > MAX_WRITE_SET_HISTORY) this.#begin(sequence, second);
    return last;
  }

  #begin(barrier: number, second: number): void {
    this.#barrier = barrier;
    this.#second = second;
    if (this.#writers.size > 0) this.#writers = new Map();
  }
}

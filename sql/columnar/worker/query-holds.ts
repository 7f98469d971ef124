/** Defers the deletion of files until the queries that may still read them have ended. */

export class DeferredFileDeletions {
  /** The numbers of the running queries, in ascending order. */
  readonly #runningQueries = new Set<number>();
  /** Each action waits for the queries up to its number. */
  readonly #deferredActions: { readonly last: number; readonly action: () => void }[] = [];
  #lastQueryNumber = 0;

  /** Starts a query, and returns the function that ends it. */
  beginQuery(): () => void {
    const number = ++this.#lastQueryNumber;
    this.#runningQueries.add(number);
    return () => {
      this.#runningQueries.delete(number);
      const [oldest = Number.POSITIVE_INFINITY] = this.#runningQueries;
      const blocked = this.#deferredActions.findIndex(({ last }) => last >= oldest);
      for (const { action } of this.#deferredActions.splice(0, blocked < 0 ? this.#deferredActions.length : blocked))
        action();
    };
  }

  /** Runs `action` once all queries that are running now have ended. */
  afterRunningQueries(action: () => void): void {
    if (this.#runningQueries.size === 0) action();
    else this.#deferredActions.push({ last: this.#lastQueryNumber, action });
  }
}

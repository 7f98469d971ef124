/** Defers the deletion of files until the queries that may still read them have ended. */

export class QueryHolds {
  /** The numbers of the running queries, in ascending order. */
  readonly #running = new Set<number>();
  /** Each action waits for the queries up to its number. */
  readonly #waiting: { readonly last: number; readonly action: () => void }[] = [];
  #last = 0;

  /** Starts a query, and returns the function that ends it. */
  hold(): () => void {
    const number = ++this.#last;
    this.#running.add(number);
    return () => {
      this.#running.delete(number);
      const [oldest = Number.POSITIVE_INFINITY] = this.#running;
      const blocked = this.#waiting.findIndex(({ last }) => last >= oldest);
      for (const { action } of this.#waiting.splice(0, blocked < 0 ? this.#waiting.length : blocked)) action();
    };
  }

  /** Runs `action` once all queries that are running now have ended. */
  afterRunning(action: () => void): void {
    if (this.#running.size === 0) action();
    else this.#waiting.push({ last: this.#last, action });
  }
}

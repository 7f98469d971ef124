/** A worker pool that processes a list with bounded concurrency and stops at the first failure. */
/** How a backup or a restore is limited, interrupted and observed. */
export interface JobControl {
  readonly concurrency: number;
  checkInterrupted(): void;
  /** `share` is the completed fraction, from 0 to 1. */
  progress(bytes: number, share: number): void;
}

export class WorkerPool {
  #failure: { readonly error: unknown } | undefined;

  /** Throws the error of a worker that has failed, so that the others stop early. */
  throwIfFailed(): void {
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  async run<Item>(
    items: readonly Item[],
    concurrency: number,
    work: (item: Item, at: number) => Promise<void>,
  ): Promise<void> {
    let next = 0;
    const one = async (): Promise<void> => {
      while (next < items.length && this.#failure === undefined) {
        const at = next++;
        await work(items[at] as Item, at);
      }
    };
    const all = Array.from({ length: Math.min(concurrency, items.length) }, () =>
      one().catch((error: unknown) => {
        this.#failure ??= { error };
      }),
    );
    await Promise.all(all);
    this.throwIfFailed();
  }
}

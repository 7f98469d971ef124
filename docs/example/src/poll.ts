import type { LiveResult } from 'shoal';

const INTERVAL_MS = 2000;

type Result<Row> = Pick<LiveResult<Row>, 'rows' | 'error'>;

/** What `useSyncExternalStore` needs. Both `db.live` and `poll` return it. */
export interface WatchedQuery<Row> {
  readonly subscribe: (listener: () => void) => () => void;
  readonly getSnapshot: () => Result<Row>;
  /** Runs the query now. A live query does not need this. */
  readonly refetch?: () => Promise<void>;
}

/** A server has no live queries, so this repeats a query while it has subscribers. */
export function poll<Row>(query: () => Promise<Row[]>): WatchedQuery<Row> {
  const listeners = new Set<() => void>();
  let result: Result<Row> = { rows: [], error: undefined };
  let newestRequest = 0;
  let timer: ReturnType<typeof setTimeout> | undefined;

  async function refetch(): Promise<void> {
    clearTimeout(timer);
    if (listeners.size === 0) return;
    const request = ++newestRequest;
    const next = await query().then(
      (rows) => ({ rows, error: undefined }),
      (error: Error) => ({ rows: result.rows, error }),
    );
    // Responses can arrive out of order.
    if (request !== newestRequest) return;
    result = next;
    timer = setTimeout(() => void refetch(), INTERVAL_MS);
    for (const listener of listeners) listener();
  }

  function subscribe(listener: () => void): () => void {
    listeners.add(listener);
    void refetch();
    return () => listeners.delete(listener);
  }

  return { subscribe, getSnapshot: () => result, refetch };
}

/** A session that runs a query with and without pushdown, and tells where it was evaluated. */

import assert from 'node:assert/strict';

export type Rows = readonly (readonly (string | null)[])[];

/** The gateway's counters of coprocessor requests. */
export interface Counts {
  readonly evaluated: number;
  readonly fallback: number;
}

/** A connection to a gateway. `query` rejects with an error that has MySQL's `errno` and `sqlState` if the statement fails. */
export interface Client {
  query(text: string): Promise<Rows>;
  counts(): Promise<Counts>;
  close(): Promise<void>;
}

export interface Outcome {
  readonly rows?: Rows;
  readonly error?: string;
  /** Sorted, because their order depends on the size of batches. */
  readonly warnings?: readonly string[];
}

export interface Comparison {
  readonly plain: Outcome;
  readonly pushed: Outcome;
  /** The executors that EXPLAIN shows on the stores, apart from scans and projections. */
  readonly executors: readonly string[];
}

/** Throws any error other than one that the server has sent. */
function asSqlError(error: unknown): { readonly errno: number; readonly message: string } {
  if ((error as { sqlState?: string }).sqlState === undefined) throw error;
  return error as Error & { errno: number };
}

function noRowsIfRefused(error: unknown): Rows {
  asSqlError(error);
  return [];
}

export class Session {
  readonly #client: Client;

  constructor(client: Client) {
    this.#client = client;
  }

  query(text: string): Promise<Rows> {
    return this.#client.query(text);
  }

  /** Runs `work`, and adds the increase of the gateway's counters to its result. They count all sessions. */
  async counting<T extends object>(work: () => Promise<T>): Promise<T & Counts> {
    const before = await this.#client.counts();
    const result = await work();
    const after = await this.#client.counts();
    return { ...result, evaluated: after.evaluated - before.evaluated, fallback: after.fallback - before.fallback };
  }

  async compare(text: string): Promise<Comparison> {
    await this.query('set shoal_coprocessor = off');
    const plain = await this.#outcome(text);
    await this.query('set shoal_coprocessor = auto');
    const pushed = await this.#outcome(text);
    const isExplained = text.startsWith('select') && pushed.error === undefined;
    // EXPLAIN evaluates constants early, so it may fail where the query does not.
    const plan = isExplained ? await this.query(`explain format=brief ${text}`).catch(noRowsIfRefused) : [];
    const executors = plan.flatMap(([name, , task]) =>
      task === 'cop[tikv]' ? (/Selection|HashAgg|TopN|Limit/.exec(name ?? '') ?? []) : [],
    );
    return { plain, pushed, executors };
  }

  /** Like `compare`, and asserts that both outcomes are the same. */
  async same(text: string): Promise<Comparison & Counts> {
    const comparison = await this.counting(() => this.compare(text));
    assert.deepEqual(comparison.pushed, comparison.plain, `the outcomes differ: ${text}`);
    return comparison;
  }

  async #outcome(text: string): Promise<Outcome> {
    try {
      const rows = await this.query(text);
      return { rows, warnings: (await this.query('show warnings')).map((row) => row.join(' ')).sort() };
    } catch (error) {
      const { errno, message } = asSqlError(error);
      // The expression that an error quotes has its constants as values or as parameters.
      return { error: `${errno} ${message.replace(/ in '.*'$/s, '')}` };
    }
  }

  close(): Promise<void> {
    return this.#client.close();
  }
}

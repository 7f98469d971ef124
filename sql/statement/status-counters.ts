/** The counters of SHOW STATUS. Each session has its own, which also add to those of its server. */

/** The counters that performance_schema also shows for each statement, in columns of the same name. */
export const STATEMENT_COUNTERS = [
  'Created_tmp_disk_tables',
  'Created_tmp_tables',
  'Select_full_join',
  'Select_range',
  'Select_scan',
  'Sort_merge_passes',
  'Sort_rows',
  'Sort_scan',
] as const;

/** The counters that have a value for each session, apart from those of commands. */
export const SESSION_COUNTERS = [
  ...STATEMENT_COUNTERS,
  'Bytes_received',
  'Bytes_sent',
  'Handler_commit',
  'Handler_delete',
  'Handler_read_key',
  'Handler_read_next',
  'Handler_read_rnd_next',
  'Handler_rollback',
  'Handler_update',
  'Handler_write',
  'Max_execution_time_exceeded',
  'Max_execution_time_set',
  'Questions',
  'Slow_queries',
] as const;

/** The counters for which SHOW SESSION STATUS also shows the server's total. */
export const SERVER_COUNTERS = [
  'Aborted_clients',
  'Aborted_connects',
  'Connection_errors_max_connections',
  'Connections',
  'Created_tmp_files',
  'Innodb_row_lock_time',
  'Innodb_row_lock_waits',
  'Innodb_rows_read',
  'Queries',
  'Ssl_accepts',
  'Ssl_finished_accepts',
] as const;

export type StatementCounter = (typeof STATEMENT_COUNTERS)[number];
export type CommandCounter = `Com_${string}`;
export type CounterName = (typeof SESSION_COUNTERS)[number] | (typeof SERVER_COUNTERS)[number] | CommandCounter;

export class Counter {
  value = 0;
  readonly #total: Counter | undefined;

  constructor(total: Counter | undefined) {
    this.#total = total;
  }

  add(amount: number): void {
    this.value += amount;
    if (this.#total !== undefined) this.#total.value += amount;
  }
}

export class StatusCounters {
  readonly #counters = new Map<CounterName, Counter>();
  readonly #totals: StatusCounters | undefined;
  // Nearly every statement adds to these, so they need no lookup.
  readonly questions: Counter;
  readonly queries: Counter;
  readonly bytesReceived: Counter;
  readonly bytesSent: Counter;
  readonly keyReads: Counter;
  readonly rowsRead: Counter;

  /** For a session, `totals` are the counters of its server. */
  constructor(totals?: StatusCounters) {
    this.#totals = totals;
    this.questions = this.#counter('Questions');
    this.queries = this.#counter('Queries');
    this.bytesReceived = this.#counter('Bytes_received');
    this.bytesSent = this.#counter('Bytes_sent');
    this.keyReads = this.#counter('Handler_read_key');
    this.rowsRead = this.#counter('Innodb_rows_read');
  }

  #counter(name: CounterName): Counter {
    let counter = this.#counters.get(name);
    if (counter === undefined) {
      counter = new Counter(this.#totals === undefined ? undefined : this.#totals.#counter(name));
      this.#counters.set(name, counter);
    }
    return counter;
  }

  add(name: CounterName, amount = 1): void {
    this.#counter(name).add(amount);
  }

  get(name: CounterName): number {
    return this.#counters.get(name)?.value ?? 0;
  }

  /** Returns the counters that have been used. */
  names(): readonly CounterName[] {
    return [...this.#counters.keys()];
  }

  /** Resets a session's counters. The server's totals stay. */
  reset(): void {
    for (const counter of this.#counters.values()) counter.value = 0;
  }
}

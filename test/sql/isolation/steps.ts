/** The building blocks of isolation scenarios: each step is a session's statement and its expected result. */

export interface Step {
  readonly session: string;
  /** `$ID(b)` stands for the connection id of session b. */
  readonly sql: string;
  /** The expected rows as text, for statements that return rows. */
  readonly rows?: readonly (readonly (string | null)[])[];
  readonly affected?: number;
  /** `$DATABASE` stands for the name of the database. */
  readonly error?: { readonly errno: number; readonly message: string };
  /** The statement waits for a lock. A later step whose `finishes` has this name gives its result. */
  readonly waitsAs?: string;
  /** Nothing is sent: the statement that waited under this name ends now, as this step says. */
  readonly finishes?: string;
}

export interface Scenario {
  readonly name: string;
  readonly steps: readonly Step[];
}

/** Statements of one session. */
export const in_ = (session: string) => ({
  ok: (sql: string, affected?: number): Step => ({ session, sql, ...(affected === undefined ? {} : { affected }) }),
  rows: (sql: string, ...rows: readonly (readonly (string | null)[])[]): Step => ({ session, sql, rows }),
  fails: (sql: string, error: Step['error']): Step => ({ session, sql, ...(error === undefined ? {} : { error }) }),
  waits: (waitsAs: string, sql: string): Step => ({ session, sql, waitsAs }),
});
/** What comes of a statement that waited. */
export const finished = (name: string, outcome: Pick<Step, 'rows' | 'affected' | 'error'> = {}): Step => ({
  session: '',
  sql: '',
  finishes: name,
  ...outcome,
});

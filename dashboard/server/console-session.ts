/** The SQL session of one console login. It runs a script one statement at a time, as the shell does. */

import { HTTPException } from 'hono/http-exception';
import { type Clock, reportIfBug, yieldNow } from '../../base/index.ts';
import { SqlError, sqlErrors } from '../../engine/index.ts';
import { splitScript } from '../../parser/index.ts';
import type { ClientSession, VerifiedCredentials } from '../../sql/index.ts';
import type { QueryOutcome, SessionState } from '../reports/api.ts';
import { BoundedResults } from './bounded-results.ts';
import type { Client } from './visitors.ts';

/** Without `roles`, the account's default roles are active. */
export type ClientWithRoles = Client & { readonly roles?: readonly string[] };

export function errorText({ errno, sqlState, message }: SqlError): string {
  return `ERROR ${errno} (${sqlState}): ${message}`;
}

export class ConsoleSession {
  readonly admission: VerifiedCredentials;
  readonly #clock: Clock;
  readonly #client: ClientSession;
  #runningScript: Promise<unknown> | undefined;
  #isCancelled = false;
  /** The latest run that was started or cancelled. */
  #lastRun: string | undefined;
  #lastUsedMs: number;

  constructor(clock: Clock, admission: VerifiedCredentials, client: ClientSession) {
    this.admission = admission;
    this.#clock = clock;
    this.#client = client;
    this.#lastUsedMs = clock.monotonicMs();
    // With another delimiter, a statement of the script may be several.
    client.setMultiStatements(true);
  }

  get account(): string {
    return this.#client.session.login.account;
  }

  get idleMs(): number {
    return this.#runningScript === undefined ? this.#clock.monotonicMs() - this.#lastUsedMs : 0;
  }

  get state(): SessionState {
    const { state, transaction, locks, server, xa } = this.#client.session;
    return {
      database: state.database,
      inTransaction: transaction.inTransaction || xa.branch !== undefined,
      hasLocks: !locks.isEmpty || server.userLocks.locksOf(this.#client.connectionId).length > 0,
      isRunning: this.#runningScript !== undefined,
    };
  }

  /** Puts off the idle limit, and returns the account and the roles with which the dashboard acts for this login. */
  use(): ClientWithRoles {
    this.#lastUsedMs = this.#clock.monotonicMs();
    return { ...this.admission, roles: this.#client.session.access.activeRoles() };
  }

  /** Runs a script up to its first error. Throws HTTPException 409 if another is running, or the run is not new. */
  async query(script: string, run?: string): Promise<QueryOutcome> {
    if (run !== undefined && run === this.#lastRun)
      throw new HTTPException(409, { message: 'The statements were cancelled, or have been sent before.' });
    if (this.#runningScript !== undefined)
      throw new HTTPException(409, { message: 'The previous statement is still running.' });
    this.#lastRun = run;
    this.#isCancelled = false;
    const running = this.#run(script);
    this.#runningScript = running.catch(reportIfBug);
    const outcome = await running.finally(() => {
      this.#runningScript = undefined;
      this.#lastUsedMs = this.#clock.monotonicMs();
    });
    return { ...outcome, ...this.state };
  }

  async #run(script: string): Promise<Omit<QueryOutcome, keyof SessionState>> {
    const client = this.#client;
    const { session } = client;
    const startedMs = this.#clock.monotonicMs();
    const writer = new BoundedResults(() => client.resultCharset());
    let error: string | null = null;
    let stoppedAtLine: number | null = null;
    let hasLostTransaction = false;
    for (const { sql, line } of splitScript(script, {
      noBackslashEscapes: () => session.state.sqlMode.noBackslashEscapes,
    })) {
      // A long script of short statements would otherwise keep other requests, and its own cancellation, waiting.
      await yieldNow(session.env.timers);
      if (error !== null || this.#isCancelled) {
        stoppedAtLine = line;
        break;
      }
      const wasInTransaction = session.transaction.inTransaction;
      const earlierAbortCause = client.lastAbortCause;
      try {
        await client.query(this.#inClientCharset(Buffer.from(sql)), writer);
      } catch (thrown) {
        if (!(thrown instanceof SqlError)) throw thrown;
        error = errorText(thrown);
      }
      hasLostTransaction ||= wasInTransaction && client.lastAbortCause !== earlierAbortCause;
    }
    const { results, omittedResults } = writer;
    const tookMs = this.#clock.monotonicMs() - startedMs;
    return {
      results,
      omittedResults,
      error,
      stoppedAtLine,
      isCancelled: this.#isCancelled,
      hasLostTransaction,
      tookMs,
    };
  }

  /** The editor holds characters, not bytes, so they are sent in the character set of SET NAMES. Throws SqlError. */
  #inClientCharset(utf8: Buffer): Buffer {
    const charset = this.#client.session.state.charsets.client;
    if (charset === undefined) return utf8;
    const text = utf8.toString();
    const missing = charset.canEncode(text) ? undefined : [...text].find((character) => !charset.canEncode(character));
    if (missing !== undefined)
      throw sqlErrors.unknownError(
        `The character set ${charset.name} of this session has no '${missing}'. Run SET NAMES utf8mb4.`,
      );
    return Buffer.from(charset.encode(text));
  }

  /** Interrupts the running statement, and skips the rest of its script. A run that has not arrived yet is refused. */
  cancel(run?: string): void {
    if (this.#runningScript === undefined) {
      this.#lastRun = run ?? this.#lastRun;
      return;
    }
    // The cancellation of an earlier run may arrive late.
    if (run !== undefined && run !== this.#lastRun) return;
    this.#isCancelled = true;
    this.#client.kill('query');
  }

  async close(): Promise<void> {
    this.#isCancelled = true;
    this.#client.interrupt();
    await this.#runningScript;
    await this.#client.close();
  }
}

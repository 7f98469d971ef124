/** Describes a finished statement for the logs. The details are computed lazily. */

import type { SqlMode } from '../../../../engine/index.ts';
import { digestText, textForLogs } from '../../../../parser/index.ts';
import { MAX_LOGGED_CHARACTERS } from '../limits.ts';
import { statementEvent } from '../statement-events.ts';
import type { EndedStatement } from './logged-session.ts';

const EVENT_PREFIX = 'statement/sql/';
const EXECUTE = `${EVENT_PREFIX}execute_sql`;

const GLOBAL_SET = /^SET .*(GLOBAL|PERSIST)/;

/** The statement that was run. */
export interface RunStatement {
  readonly isPrepared: boolean;
  /** The digest text and event name, if they have been computed. */
  readonly summary: { readonly text: string | null; readonly event: string } | undefined;
  /** Returns the SQL text as the client sent it. */
  sentText(): string;
  /** For a prepared statement, returns the SQL text with its parameter values. */
  executedText(): string | undefined;
}

/** The part of a session's state that describes its last statement. */
interface EndedState {
  readonly sqlMode: SqlMode;
  readonly foundRows: number;
  readonly rowCount: number;
  readonly lastInsertId: number | bigint;
}

export interface StatementMetrics {
  readonly tookMs: number;
  readonly rowsExamined: number;
  readonly readsWholeTable: boolean;
  readonly errno: number;
}

/** Truncates SQL text to the log's limit and removes secrets from it. */
export function loggedText(text: string, state: Pick<EndedState, 'sqlMode'>): string {
  return textForLogs(text.slice(0, MAX_LOGGED_CHARACTERS), state.sqlMode);
}

export class StatementEnd {
  readonly course: StatementMetrics;
  readonly #run: RunStatement;
  readonly #state: EndedState;
  #text: string | undefined;
  #kind: { readonly text: string | null; readonly event: string } | undefined;

  constructor(run: RunStatement, course: StatementMetrics, state: EndedState) {
    this.#run = run;
    this.course = course;
    this.#state = state;
  }

  /** The command name for the audit log, such as `create_table`. */
  get command(): string {
    return this.#described().event.slice(EVENT_PREFIX.length);
  }

  /** Whether the statement is a SET GLOBAL or SET PERSIST. */
  get isGlobal(): boolean {
    return GLOBAL_SET.test(this.#described().text ?? '');
  }

  /** EXECUTE is described as the statement that it executes. */
  #described(): { readonly text: string | null; readonly event: string } {
    if (this.#kind !== undefined) return this.#kind;
    const { summary, isPrepared } = this.#run;
    let kind = summary ?? this.#kindOf(this.#run.sentText());
    const executed = isPrepared || kind.event === EXECUTE ? this.#run.executedText() : undefined;
    if (executed !== undefined && !isPrepared) kind = this.#kindOf(executed);
    this.#text = executed ?? this.#run.sentText();
    this.#kind = kind;
    return kind;
  }

  #kindOf(text: string): { readonly text: string; readonly event: string } {
    const digest = digestText(text, this.#state.sqlMode);
    return { text: digest, event: statementEvent(digest) };
  }

  describe(): EndedStatement {
    const { text: digest } = this.#described();
    const { foundRows, rowCount, lastInsertId } = this.#state;
    const { errno } = this.course;
    return {
      ...this.course,
      isPrepared: this.#run.isPrepared,
      text: loggedText(this.#text ?? '', this.#state),
      command: this.command,
      digest,
      rowsSent: rowCount < 0 && errno === 0 ? foundRows : 0,
      rowsAffected: Math.max(0, rowCount),
      lastInsertId,
    };
  }
}

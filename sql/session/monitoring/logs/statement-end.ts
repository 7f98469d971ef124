/** Describes a finished statement for the logs. The details are computed lazily. */

import type { SqlMode } from '../../../../engine/index.ts';
import { digestText, parserModeText, textForLogs } from '../../../../parser/index.ts';
import { MAX_LOGGED_CHARACTERS } from '../limits.ts';
import { statementEvent } from '../statement-events.ts';
import type { EndedStatement } from './logged-session.ts';

const EVENT_PREFIX = 'statement/sql/';
const EXECUTE = `${EVENT_PREFIX}execute_sql`;

const GLOBAL_SET = /^SET .*(GLOBAL|PERSIST)/;

/** The statement that was run. */
export interface ExecutedStatement {
  readonly isPrepared: boolean;
  /** The digest text and event name, if they have been computed. */
  readonly summary: { readonly text: string | null; readonly event: string } | undefined;
  /** Returns the SQL text as the client sent it. */
  sentText(): string;
  /** For a prepared statement, returns the SQL text with its parameter values. */
  executedText(): string | undefined;
}

/** The part of a session's state that describes its last statement. */
interface LastStatementState {
  readonly sqlMode: SqlMode;
  readonly foundRows: number;
  readonly rowCount: number;
  readonly lastInsertId: number | bigint;
}

type StatementMetrics = Pick<
  EndedStatement,
  'tookMs' | 'lockMs' | 'rowsSent' | 'rowsExamined' | 'readsWholeTable' | 'errno'
>;

/** Truncates SQL text to the log's limit and removes secrets from it. */
export function loggedText(text: string, state: Pick<LastStatementState, 'sqlMode'>): string {
  return textForLogs(text.slice(0, MAX_LOGGED_CHARACTERS), state.sqlMode);
}

export class StatementEnd {
  readonly course: StatementMetrics;
  readonly #executedStatement: ExecutedStatement;
  readonly #state: LastStatementState;
  #text: string | undefined;
  #cachedDigestAndEventName: { readonly text: string | null; readonly event: string } | undefined;

  constructor(run: ExecutedStatement, course: StatementMetrics, state: LastStatementState) {
    this.#executedStatement = run;
    this.course = course;
    this.#state = state;
  }

  /** The command name for the audit log, such as `create_table`. */
  get command(): string {
    return this.#digestAndEventName().event.slice(EVENT_PREFIX.length);
  }

  /** Whether the statement is a SET GLOBAL or SET PERSIST. */
  get isGlobal(): boolean {
    return GLOBAL_SET.test(this.#digestAndEventName().text ?? '');
  }

  /** EXECUTE is described as the statement that it executes. */
  #digestAndEventName(): { readonly text: string | null; readonly event: string } {
    if (this.#cachedDigestAndEventName !== undefined) return this.#cachedDigestAndEventName;
    const { summary, isPrepared } = this.#executedStatement;
    let kind = summary ?? this.#digestAndEventNameOf(this.#executedStatement.sentText());
    const executed = isPrepared || kind.event === EXECUTE ? this.#executedStatement.executedText() : undefined;
    if (executed !== undefined && !isPrepared) kind = this.#digestAndEventNameOf(executed);
    this.#text = executed ?? this.#executedStatement.sentText();
    this.#cachedDigestAndEventName = kind;
    return kind;
  }

  #digestAndEventNameOf(text: string): { readonly text: string; readonly event: string } {
    const digest = digestText(text, this.#state.sqlMode);
    return { text: digest, event: statementEvent(digest) };
  }

  describe(): EndedStatement {
    const { text: digest } = this.#digestAndEventName();
    const { foundRows, rowCount, lastInsertId } = this.#state;
    const { errno } = this.course;
    return {
      ...this.course,
      isPrepared: this.#executedStatement.isPrepared,
      text: loggedText(this.#text ?? '', this.#state),
      command: this.command,
      digest,
      sqlMode: parserModeText(this.#state.sqlMode),
      rowsSent: rowCount < 0 && errno === 0 ? foundRows : this.course.rowsSent,
      rowsAffected: Math.max(0, rowCount),
      lastInsertId,
    };
  }
}

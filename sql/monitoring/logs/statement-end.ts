/** A statement that has just ended: what logs want to know of it is found out when they ask. */

import type { SqlMode } from '../../../engine/index.ts';
import { digestText, textForLogs } from '../../../parser/index.ts';
import { MAX_LOGGED_CHARACTERS } from '../limits.ts';
import { statementEvent } from '../statement-events.ts';
import type { EndedStatement } from './logged-session.ts';

const EVENT_PREFIX = 'statement/sql/';
const EXECUTE = `${EVENT_PREFIX}execute_sql`;

const GLOBAL_SET = /^SET .*(GLOBAL|PERSIST)/;

/** What was run. */
export interface RunStatement {
  readonly isPrepared: boolean;
  /** Without values; undefined where it has not been looked at. */
  readonly summary: { readonly text: string | null; readonly event: string } | undefined;
  /** As it was sent. */
  sentText(): string;
  /** Of a prepared statement, with its values. */
  executedText(): string | undefined;
}

/** The part of a session's state that describes its last statement. */
interface EndedState {
  readonly sqlMode: SqlMode;
  readonly foundRows: number;
  readonly rowCount: number;
  readonly lastInsertId: number | bigint;
}

export interface StatementCourse {
  readonly tookMs: number;
  readonly rowsExamined: number;
  readonly readsWholeTable: boolean;
  readonly errno: number;
}

/** For texts that have only been cut where the log would cut them, too. */
export function loggedText(text: string, state: Pick<EndedState, 'sqlMode'>): string {
  return textForLogs(text.slice(0, MAX_LOGGED_CHARACTERS), state.sqlMode);
}

export class StatementEnd {
  readonly course: StatementCourse;
  readonly #run: RunStatement;
  readonly #state: EndedState;
  #text: string | undefined;
  #kind: { readonly text: string | null; readonly event: string } | undefined;

  constructor(run: RunStatement, course: StatementCourse, state: EndedState) {
    this.#run = run;
    this.course = course;
    this.#state = state;
  }

  /** As audit logs name it: `create_table`. */
  get command(): string {
    return this.#described().event.slice(EVENT_PREFIX.length);
  }

  /** Of SET, whether it is for everybody. */
  get isGlobal(): boolean {
    return GLOBAL_SET.test(this.#described().text ?? '');
  }

  /** EXECUTE is what it executes. */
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

/** The latest statements of a session, for performance_schema.events_statements_history. It is a ring of reused entries. */

import { detachString } from '../../../base/index.ts';
import type { SqlError } from '../../../engine/index.ts';
import { type ParserMode, textForProcessList } from '../../../parser/index.ts';
import { MAX_HISTORY_STATEMENTS, MAX_SUMMARY_SAMPLE_CHARACTERS } from './limits.ts';
import type { StatementWork } from './session-usage.ts';

const MAX_MESSAGE_CHARACTERS = 128;
const NO_BYTES = Buffer.alloc(0);

/** What all statements with the same digest share. */
interface Digest {
  readonly schema: string | null;
  readonly text: string | null;
  readonly event: string;
}

export class FinishedStatement {
  eventId = 0;
  digest: Digest;
  /** On the monotonic clock. */
  endedMs = 0;
  tookMs = 0;
  rowsAffected = 0;
  rowsSent = 0;
  rowsExamined = 0;
  warnings = 0;
  isFullScan = false;
  work: StatementWork | undefined;
  failure: Pick<SqlError, 'errno' | 'sqlState' | 'message'> | undefined;
  #mode: ParserMode;
  #textBuffer = NO_BYTES;
  #textBytes = 0;

  constructor(digest: Digest, mode: ParserMode) {
    this.digest = digest;
    this.#mode = mode;
  }

  /** Copies the start of the text, because it is a view of a packet buffer. */
  setText(text: Buffer, mode: ParserMode): void {
    const bytes = Math.min(text.length, MAX_SUMMARY_SAMPLE_CHARACTERS);
    if (bytes > this.#textBuffer.length) this.#textBuffer = Buffer.alloc(2 ** Math.ceil(Math.log2(bytes)));
    this.#textBuffer.set(bytes === text.length ? text : text.subarray(0, bytes));
    this.#textBytes = bytes;
    this.#mode = mode;
  }

  /** Returns the text without passwords and keys. */
  text(): string {
    return textForProcessList(this.#textBuffer.toString('utf8', 0, this.#textBytes).trim(), this.#mode);
  }

  /** The message must be free of secrets. */
  setFailure({ errno, sqlState, message }: Pick<SqlError, 'errno' | 'sqlState' | 'message'>): void {
    this.failure = { errno, sqlState, message: detachString(message.slice(0, MAX_MESSAGE_CHARACTERS)) };
  }
}

export class StatementHistory {
  /** The number of statements that the session has finished. */
  lastEventId = 0;
  readonly #ring: FinishedStatement[] = [];
  #nextPosition = 0;

  /** Returns the entry for a statement that has ended. The caller fills in its measurements. */
  add(digest: Digest, text: Buffer, mode: ParserMode): FinishedStatement {
    if (this.#nextPosition === this.#ring.length) this.#ring.push(new FinishedStatement(digest, mode));
    const entry = this.#ring[this.#nextPosition]!;
    this.#nextPosition = (this.#nextPosition + 1) % MAX_HISTORY_STATEMENTS;
    entry.eventId = ++this.lastEventId;
    entry.digest = digest;
    entry.failure = undefined;
    entry.setText(text, mode);
    return entry;
  }

  /** Returns the entries, oldest first. They are valid until the session finishes another statement. */
  all(): readonly FinishedStatement[] {
    return [...this.#ring.slice(this.#nextPosition), ...this.#ring.slice(0, this.#nextPosition)];
  }

  clear(): void {
    this.#ring.length = 0;
    this.#nextPosition = 0;
  }
}

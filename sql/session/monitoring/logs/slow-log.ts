/**
 * The slow query log. It is written as text in MySQL's format, which mysqldumpslow and pt-query-digest read, and as
 * records for the slow log tables.
 */

import { createHash } from 'node:crypto';
import { type Clock, MINUTE_MS } from '../../../../base/index.ts';
import { MAX_LOG_TABLE_BYTES } from '../limits.ts';
import type { LogSink } from './log-file.ts';
import { type EndedStatement, isoMicros, type LoggedSession, userHost } from './logged-session.ts';

export interface SlowStatement extends LoggedSession, EndedStatement {
  /** The end time, in microseconds since 1970. */
  readonly at: number;
  /** Whether log_output included TABLE. */
  readonly isForTable: boolean;
  /** SHA-256 of its digest. */
  readonly digestHash: string;
}

/** The destinations selected by log_output. */
export interface SlowLogTargets {
  readonly file: boolean;
  readonly table: boolean;
}

export class SlowLog {
  readonly #clock: Clock;
  readonly #textLogFile: LogSink;
  readonly #tableLogFile: LogSink;
  /** The start of the current throttling minute, and the numbers of unindexed queries suppressed and logged in it. */
  #throttleWindowStartMs = Number.NEGATIVE_INFINITY;
  #suppressedInWindow = 0;
  #loggedInWindow = 0;

  constructor(clock: Clock, text: LogSink, records: LogSink) {
    this.#clock = clock;
    this.#textLogFile = text;
    this.#tableLogFile = records;
  }

  add(session: LoggedSession, statement: EndedStatement, targets: SlowLogTargets): void {
    const { digest } = statement;
    const entry: SlowStatement = {
      ...session,
      ...statement,
      at: this.#clock.nowMicros(),
      isForTable: targets.table,
      digestHash: digest === null ? '' : createHash('sha256').update(digest).digest('hex'),
    };
    this.#tableLogFile.append(`${JSON.stringify(entry, withoutBigInts)}\n`);
    if (targets.file) this.#textLogFile.append(formatSlowLogEntry(entry));
  }

  /**
   * Implements log_throttle_queries_not_using_indexes. Allows `perMinute` entries per minute (0 means all), and logs
   * how many were suppressed.
   */
  passesThrottle(perMinute: number): boolean {
    if (perMinute === 0) return true;
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#throttleWindowStartMs >= MINUTE_MS) {
      if (this.#suppressedInWindow > 0)
        this.#textLogFile.append(formatThrottleSummary(this.#clock.nowMicros(), this.#suppressedInWindow));
      this.#throttleWindowStartMs = nowMs;
      this.#loggedInWindow = 0;
      this.#suppressedInWindow = 0;
    }
    if (this.#loggedInWindow < perMinute) {
      this.#loggedInWindow++;
      return true;
    }
    this.#suppressedInWindow++;
    return false;
  }

  /** Returns the entries, oldest first. */
  statements(): Promise<SlowStatement[]> {
    return this.#tableLogFile.records(MAX_LOG_TABLE_BYTES);
  }

  clearTable(): Promise<void> {
    return this.#tableLogFile.clear();
  }
}

function withoutBigInts(_name: string, value: unknown): unknown {
  return typeof value === 'bigint' ? Number(value) : value;
}

function formatSlowLogEntry(entry: SlowStatement): string {
  const { at, connectionId, database, tookMs, lockMs = 0, rowsSent, rowsExamined, lastInsertId, text } = entry;
  const startedSeconds = Math.floor((at / 1000 - tookMs) / 1000);
  const insertId = Number(lastInsertId) === 0 ? '' : `last_insert_id=${lastInsertId},`;
  return [
    `# Time: ${isoMicros(at)}`,
    `# User@Host: ${userHost(entry)}  Id: ${String(connectionId).padStart(5)}`,
    `# Query_time: ${(tookMs / 1000).toFixed(6)}  Lock_time: ${(lockMs / 1000).toFixed(6)} Rows_sent: ${rowsSent}  Rows_examined: ${rowsExamined}`,
    ...(database === null ? [] : [`use ${database};`]),
    `SET ${insertId}timestamp=${startedSeconds};`,
    `${text};`,
    '',
  ].join('\n');
}

function formatThrottleSummary(at: number, count: number): string {
  return [
    `# Time: ${isoMicros(at)}`,
    '# User@Host: [] @  []  Id:     0',
    '# Query_time: 0.000000  Lock_time: 0.000000 Rows_sent: 0  Rows_examined: 0',
    `SET timestamp=${Math.floor(at / 1_000_000)};`,
    `throttle: ${String(count).padStart(10)} 'index not used' warning(s) suppressed.;`,
    '',
  ].join('\n');
}

/** Reads the events of a backed-up binlog, from the position of a snapshot backup up to the recovery point. */

import { EVENT_LENGTH_OFFSET, isGtidEvent, MAGIC, type ParsedEvent, readEvents, readGtid } from '../binlog/index.ts';
import type { LogPosition, RestoreOptions } from '../sql/index.ts';
import { requireFile } from './copied-file.ts';
import { describeDamage, eventsOf, HEADER_READ_BYTES } from './log-events.ts';
import { logFolder, type SettingsSnapshot, type UploadProgress } from './shipped-log.ts';
import type { BackupTarget } from './target.ts';

export type RestorePoint = NonNullable<RestoreOptions['until']>;

/** Whole transactions in one binlog file. */
export interface LogSpan {
  readonly file: string;
  readonly start: number;
  readonly end: number;
}

export interface LogToReplay {
  readonly target: BackupTarget;
  /** Identifies the binlog. */
  readonly start: string;
  /** The spans end at the recovery point. `followChain` has verified them. */
  readonly spans: readonly LogSpan[];
  readonly to: UploadProgress;
  readonly settings: readonly SettingsSnapshot[];
  readonly until: RestorePoint;
  /** The zone that SYSTEM stands for in the events, if the backup records it. */
  readonly systemTimeZone?: string | undefined;
}

/** Returns the part of the log between two transactions. A position that is given must be in one of its spans. */
export function logBetween(log: LogToReplay, from: LogPosition | undefined, to: LogPosition | undefined): LogToReplay {
  const indexOf = ({ file }: LogPosition): number => log.spans.findIndex((span) => span.file === file);
  const spans = log.spans.slice(from && indexOf(from), to && indexOf(to) + 1).map(({ file, start, end }) => ({
    file,
    start: file === from?.file ? from.position : start,
    end: file === to?.file ? to.position : end,
  }));
  return { ...log, spans };
}

/** Where a transaction begins. */
export interface LoggedTransaction extends LogPosition {
  readonly committedMs: number;
}

export interface LoggedEvent extends ParsedEvent {
  /** The whole event, with its header and checksum. */
  readonly bytes: Buffer;
}

function* splitIntoEvents(events: Buffer): Generator<LoggedEvent> {
  for (const event of readEvents(events, 0))
    yield {
      ...event,
      bytes: events.subarray(event.at, event.at + events.readUInt32LE(event.at + EVENT_LENGTH_OFFSET)),
    };
}

export class LogCursor {
  readonly #log: LogToReplay;
  /** The transaction of the last event. */
  transaction: LoggedTransaction = { file: '', position: 0, committedMs: 0 };

  constructor(log: LogToReplay) {
    this.#log = log;
  }

  /** The point in time that the events have reached. */
  get reachedMs(): number {
    const { until, to } = this.#log;
    if (until === 'end') return to.reachedMs;
    return 'timeMs' in until ? until.timeMs : this.transaction.committedMs;
  }

  /** Throws BackupError if a file is missing or damaged. */
  async *events(): AsyncGenerator<LoggedEvent> {
    const { target, start: logStart, spans } = this.#log;
    for (const { file, start: begin, end } of spans) {
      const name = `${logFolder(logStart)}/${file}`;
      const shown = `${target.url}/${name}`;
      const reader = await requireFile(target, name);
      try {
        // Each file begins with a format description event, which is needed to decode the others.
        for await (const start of eventsOf(reader, MAGIC.length, reader.bytes, shown, HEADER_READ_BYTES)) {
          yield* splitIntoEvents(start.subarray(0, start.readUInt32LE(EVENT_LENGTH_OFFSET)));
          break;
        }
        let position = begin;
        for await (const events of eventsOf(reader, begin, end, shown)) {
          for (const event of splitIntoEvents(events)) {
            if (isGtidEvent(event.type))
              this.transaction = {
                file,
                position,
                committedMs: readGtid(event.type, event.body).committedMicros / 1000,
              };
            position += event.bytes.length;
            yield event;
          }
        }
      } catch (error) {
        throw describeDamage(error, shown);
      } finally {
        await reader.close();
      }
    }
  }
}

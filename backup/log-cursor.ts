/** Reads the events of a backed-up binlog, from the position of a snapshot backup up to the recovery point. */

import {
  EVENT_LENGTH_OFFSET,
  gtidText,
  isGtidEvent,
  MAGIC,
  type ParsedEvent,
  type ParsedGtidEvent,
  readEvents,
  readGtid,
} from '../binlog/index.ts';
import type { RestoreOptions } from '../sql/index.ts';
import { requireFile } from './copied-file.ts';
import type { BackupLogPosition } from './layout.ts';
import { describeDamage, eventsOf, filesBetween } from './log-events.ts';
import { logFolder, type UploadProgress } from './shipped-log.ts';
import type { BackupTarget } from './target.ts';

export type RestorePoint = NonNullable<RestoreOptions['until']>;

export interface LogToReplay {
  readonly target: BackupTarget;
  readonly from: BackupLogPosition;
  readonly to: UploadProgress;
  readonly until: RestorePoint;
  /** The zone that SYSTEM stands for in the events, if the backup records it. */
  readonly systemTimeZone?: string | undefined;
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
  #currentGtid: ParsedGtidEvent | undefined;

  constructor(log: LogToReplay) {
    this.#log = log;
  }

  /** The point in time that the events have reached. */
  get reachedMs(): number {
    const { until, to } = this.#log;
    if (until === 'end') return to.reachedMs;
    return 'timeMs' in until ? until.timeMs : (this.#currentGtid?.committedMicros ?? 0) / 1000;
  }

  /** The GTID that is the recovery point, as long as the events have not reached it. */
  get missingGtid(): string | undefined {
    const { until } = this.#log;
    return typeof until === 'object' && 'gtid' in until && !this.#isAtTargetGtid() ? until.gtid : undefined;
  }

  /** Throws BackupError if a file is missing or damaged. */
  async *events(): AsyncGenerator<LoggedEvent> {
    const { target, from, to } = this.#log;
    for (const file of filesBetween(from.file, to.file)) {
      const name = `${logFolder(from.start)}/${file}`;
      const shown = `${target.url}/${name}`;
      const reader = await requireFile(target, name);
      try {
        // Each file begins with a format description event, which is needed to decode the others.
        for await (const start of eventsOf(reader, MAGIC.length, reader.bytes, shown)) {
          yield* splitIntoEvents(start.subarray(0, start.readUInt32LE(EVENT_LENGTH_OFFSET)));
          break;
        }
        const begin = file === from.file ? from.position : MAGIC.length;
        const end = file === to.file ? to.position : reader.bytes;
        for await (const events of eventsOf(reader, begin, end, shown)) {
          for (const event of splitIntoEvents(events)) {
            if (isGtidEvent(event.type) && !this.#enterTransaction(readGtid(event.type, event.body))) return;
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

  #isAtTargetGtid(): boolean {
    const { until } = this.#log;
    if (this.#currentGtid === undefined || typeof until !== 'object' || !('gtid' in until)) return false;
    return gtidText(this.#currentGtid) === until.gtid.toLowerCase();
  }

  /** Returns false for the first transaction after the recovery point. */
  #enterTransaction(gtid: ParsedGtidEvent): boolean {
    const { until } = this.#log;
    const isLate = typeof until === 'object' && 'timeMs' in until && gtid.committedMicros > until.timeMs * 1000;
    if (isLate || this.#isAtTargetGtid()) return false;
    this.#currentGtid = gtid;
    return true;
  }
}

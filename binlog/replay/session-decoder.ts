/** Decodes the events in BINLOG statements into rows for the local tables. */

import { AssertionError, LruCache } from '../../base/index.ts';
import { sqlErrors } from '../../engine/index.ts';
import type { EventDecoder, ReplayedRows } from '../../sql/index.ts';
import { eventName } from '../format/event-names.ts';
import { DamagedLog, type ParsedEvent, readEvents } from '../format/event-reader.ts';
import { EVENT } from '../format/event-types.ts';
import { tableNumberOf } from '../format/rows-reader.ts';
import { EventRows, MAX_TABLE_MAPS, ROWS_KINDS, SourceTable } from './event-rows.ts';

export class SessionDecoder implements EventDecoder {
  /** The last format description event, which says whether the following events have checksums. */
  #formatDescriptionEvent: Buffer | undefined;
  readonly #tables = new LruCache<number, SourceTable>(MAX_TABLE_MAPS);

  decode(events: Buffer): readonly ReplayedRows[] {
    try {
      return Array.from(this.#read(events), (event) => this.#decodeEvent(event)).filter((rows) => rows !== undefined);
    } catch (error) {
      // Readers assert that their input is not truncated, but here the input comes from the client.
      const isDamaged = [DamagedLog, RangeError, AssertionError].some((kind) => error instanceof kind);
      if (isDamaged) throw sqlErrors.syntaxError();
      throw error;
    }
  }

  *#read(events: Buffer): Generator<ParsedEvent, void> {
    if (events.length === 0) throw sqlErrors.syntaxError();
    const known = this.#formatDescriptionEvent;
    if (events[4] === EVENT.formatDescription || known === undefined) {
      for (const event of readEvents(events, 0)) {
        if (event.type === EVENT.formatDescription) {
          const end = event.at + events.readUInt32LE(event.at + 9);
          this.#formatDescriptionEvent = Buffer.from(events.subarray(event.at, end));
          this.#tables.clear();
        } else if (this.#formatDescriptionEvent === undefined) {
          throw sqlErrors.noFormatDescriptionBeforeBinlogStatement(eventName(event.type));
        } else yield event;
      }
      return;
    }
    const all = readEvents(Buffer.concat([known, events]), 0);
    all.next();
    yield* all;
  }

  #decodeEvent(event: ParsedEvent): ReplayedRows | undefined {
    const { type, body } = event;
    if (type === EVENT.tableMap) {
      const table = new SourceTable(body);
      this.#tables.set(table.mapped.number, table);
      return undefined;
    }
    if (type === EVENT.rowsQuery) return undefined;
    if (!ROWS_KINDS.has(type)) throw sqlErrors.onlyRowEventsInBinlogStatement(eventName(type));
    const table = this.#tables.get(tableNumberOf(body));
    if (table === undefined) throw sqlErrors.syntaxError();
    return new EventRows(event, table);
  }
}

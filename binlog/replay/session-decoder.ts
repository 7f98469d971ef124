/** Decodes the events in BINLOG statements into rows for the local tables. */

import { AssertionError } from '../../base/index.ts';
import { type ColumnInfo, type FieldType, sqlErrors } from '../../engine/index.ts';
import type { ColumnMatch, EventDecoder, ReplayedRow, ReplayedRows } from '../../sql/index.ts';
import { columnFormat } from '../format/column-format.ts';
import { eventName } from '../format/event-names.ts';
import { DamagedLog, type ReadEvent, readEvents } from '../format/event-reader.ts';
import { EVENT, ROWS_FLAG } from '../format/event-types.ts';
import { readRows, tableNumberOf } from '../format/rows-reader.ts';
import { type MappedTable, readTableMap } from '../format/table-reader.ts';
import { matchTypes } from './type-match.ts';

const ROWS_KINDS: ReadonlyMap<number, ReplayedRows['kind']> = new Map([
  [EVENT.writeRows, 'insert'],
  [EVENT.updateRows, 'update'],
  [EVENT.deleteRows, 'delete'],
]);

/**
 * The maximum number of table maps per session. Dropping them is safe, because every statement maps its tables again.
 */
const MAX_TABLES = 4096;

export class SessionDecoder implements EventDecoder {
  /** The last format description event, which says whether the following events have checksums. */
  #format: Buffer | undefined;
  readonly #tables = new Map<number, MappedTable>();

  decode(events: Buffer): readonly ReplayedRows[] {
    const found: ReplayedRows[] = [];
    try {
      for (const event of this.#read(events)) {
        const rows = this.#take(event);
        if (rows !== undefined) found.push(rows);
      }
    } catch (error) {
      // Readers assert that their input is not truncated, but here the input comes from the client.
      const isDamaged = [DamagedLog, RangeError, AssertionError].some((kind) => error instanceof kind);
      if (isDamaged) throw sqlErrors.syntaxError();
      throw error;
    }
    return found;
  }

  *#read(events: Buffer): Generator<ReadEvent, void> {
    if (events.length === 0) throw sqlErrors.syntaxError();
    const known = this.#format;
    if (events[4] === EVENT.formatDescription || known === undefined) {
      for (const event of readEvents(events, 0)) {
        if (event.type === EVENT.formatDescription) {
          const end = event.at + events.readUInt32LE(event.at + 9);
          this.#format = Buffer.from(events.subarray(event.at, end));
          this.#tables.clear();
        } else if (this.#format === undefined) {
          throw sqlErrors.noFormatDescriptionBeforeBinlogStatement(eventName(event.type));
        } else yield event;
      }
      return;
    }
    const all = readEvents(Buffer.concat([known, events]), 0);
    all.next();
    yield* all;
  }

  #take(event: ReadEvent): ReplayedRows | undefined {
    const { type, body } = event;
    if (type === EVENT.tableMap) {
      const table = readTableMap(body);
      if (this.#tables.size >= MAX_TABLES) this.#tables.clear();
      this.#tables.set(table.number, table);
      return undefined;
    }
    if (type === EVENT.rowsQuery) return undefined;
    const kind = ROWS_KINDS.get(type);
    if (kind === undefined) throw sqlErrors.onlyRowEventsInBinlogStatement(eventName(type));
    const table = this.#tables.get(tableNumberOf(body));
    if (table === undefined) throw sqlErrors.syntaxError();
    return new EventRows(event, kind, table);
  }
}

class EventRows implements ReplayedRows {
  readonly kind: ReplayedRows['kind'];
  readonly #event: ReadEvent;
  readonly #table: MappedTable;

  constructor(event: ReadEvent, kind: ReplayedRows['kind'], table: MappedTable) {
    this.#event = event;
    this.kind = kind;
    this.#table = table;
  }

  get database(): string {
    return this.#table.database;
  }

  get table(): string {
    return this.#table.name;
  }

  get checksForeignKeys(): boolean {
    return (this.#event.body.readUInt16LE(6) & ROWS_FLAG.noForeignKeyChecks) === 0;
  }

  match(columns: readonly ColumnInfo[]): readonly ColumnMatch[] {
    const { columns: sent, metadata } = this.#table;
    return columns.slice(0, sent.length).map((column, i) => {
      const source = sent[i] as (typeof sent)[number];
      return matchTypes({ type: source.format.type, metadata: metadata[i] ?? [], fieldType: source.type }, column);
    });
  }

  rows(columns: readonly ColumnInfo[]): readonly ReplayedRow[] {
    const matches = this.match(columns);
    const types = this.#table.columns.map((column, i): FieldType => {
      const target = columns[i];
      // As in MySQL, signedness, character set and members are taken from the local table.
      return target !== undefined && matches[i]?.kind === 'same' ? target.type : column.type;
    });
    const table: MappedTable = {
      ...this.#table,
      columns: this.#table.columns.map((column, i) => {
        const type = types[i] as FieldType;
        return { ...column, type, format: columnFormat(type, column.declaredType) };
      }),
    };
    return readRows(this.#event.type, this.#event.body, table).rows;
  }
}

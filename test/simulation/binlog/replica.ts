/**
 * A model replica built only from the binlog. It applies the DDL of `tables.ts` by its text and rows by their events,
 * and detects inconsistencies.
 */

import {
  EVENT,
  type MappedTable,
  type ParsedEvent,
  ROWS_FLAG,
  readEvents,
  readGtid,
  readQuery,
  readRows,
  readTableMap,
  tableNumberOf,
} from '../../../binlog/index.ts';
import type { Datum } from '../../../engine/index.ts';
import type { CapturingWriter } from '../../../sql/index.ts';
import { check } from '../support/outcome.ts';

interface CopiedTable {
  columns: string[];
  /** By primary key, which is the first column. */
  rows: Map<string, readonly Datum[]>;
}

export class Replica {
  readonly tables = new Map<string, CopiedTable>();
  readonly #maps = new Map<number, MappedTable>();
  #gtid = 0n;
  #isInTransaction = false;
  transactions = 0;

  /** Whole events, from where the last ones ended. */
  apply(events: Buffer): void {
    for (const event of readEvents(events, 0)) this.#apply(event);
  }

  /** `table` holds the rows of `found`, in its columns. Throws CheckFailed. */
  requireEqual(name: string, { resultColumns, resultRows }: CapturingWriter): void {
    const copy = this.tables.get(name);
    check(copy?.columns.join() === resultColumns.map((column) => column.name).join(), () => `columns of ${name}`);
    const ours = new Set([...copy.rows.values()].map(String));
    const theirs = new Set(resultRows.map(String));
    const wrong = [...ours].filter((row) => !theirs.has(row));
    const missing = [...theirs].filter((row) => !ours.has(row));
    check(
      wrong.length + missing.length === 0,
      () =>
        `${name}: only in the log ${wrong.slice(0, 3).join(' | ')}; only in the table ${missing.slice(0, 3).join(' | ')}`,
    );
  }

  #apply(event: ParsedEvent): void {
    const { type, body } = event;
    if (type === EVENT.gtid) {
      const { number } = readGtid(type, body);
      check(number === this.#gtid + 1n, () => `GTID ${number} follows ${this.#gtid}`);
      check(!this.#isInTransaction, () => `GTID ${number} begins inside a transaction`);
      this.#gtid = number;
    } else if (type === EVENT.tableMap) this.#maps.set(tableNumberOf(body), readTableMap(body));
    else if (type === EVENT.xid) {
      this.#isInTransaction = false;
      this.transactions++;
    } else if (type === EVENT.query) this.#define(readQuery(body, event.flags).text);
    else if (type === EVENT.writeRows || type === EVENT.updateRows || type === EVENT.deleteRows)
      this.#changeRows(type, body);
  }

  #changeRows(type: number, body: Buffer): void {
    const map = this.#maps.get(tableNumberOf(body));
    check(map !== undefined, () => 'rows of a table that no event describes');
    const table = this.#table(map.name);
    const names = map.columns.map(({ name }) => name).join();
    check(names === table.columns.join(), () => `${map.name} has ${table.columns}, its rows have ${names}`);
    const { rows, flags } = readRows(type, body, map);
    for (const { before, after } of rows) {
      if (before !== null) {
        const known = table.rows.get(keyOf(before));
        check(known !== undefined, () => `${map.name} has no row ${before}`);
        check(String(known) === String(before), () => `${map.name} has ${known}, the log changes ${before}`);
        table.rows.delete(keyOf(before));
      }
      if (after === null) continue;
      check(!table.rows.has(keyOf(after)), () => `${map.name} has a row ${after} already`);
      table.rows.set(keyOf(after), after);
    }
    if (flags & ROWS_FLAG.statementEnd) this.#maps.clear();
  }

  #define(text: string): void {
    if (text === 'BEGIN') {
      this.#isInTransaction = true;
      return;
    }
    const words = text.replace('IF NOT EXISTS ', '').split(/[ (,)]+/);
    const [verb, , name = ''] = words;
    if (verb === 'CREATE' && words[1] === 'TABLE' && !this.tables.has(name)) {
      const parts = text.slice(text.indexOf('(') + 1).split(', ');
      const columns = parts.map((part) => part.split(' ')[0] ?? '').filter((column) => column !== 'KEY');
      this.tables.set(name, { columns, rows: new Map() });
    } else if (verb === 'TRUNCATE') this.#table(name).rows.clear();
    else if (verb === 'ALTER') this.#alter(this.#table(name), words);
  }

  /** ALTER TABLE name ADD COLUMN column INT NOT NULL DEFAULT number, or DROP COLUMN column. */
  #alter(table: CopiedTable, [, , , action, what, column = '', ...rest]: readonly string[]): void {
    if (what !== 'COLUMN') return;
    const at = table.columns.indexOf(column);
    check(at < 0 === (action === 'ADD'), () => `${action} COLUMN ${column} where there is ${table.columns}`);
    const change = (row: readonly Datum[]): readonly Datum[] =>
      action === 'ADD' ? [...row, Number(rest.at(-1))] : row.toSpliced(at, 1);
    table.columns = action === 'ADD' ? [...table.columns, column] : table.columns.toSpliced(at, 1);
    for (const [key, row] of table.rows) table.rows.set(key, change(row));
  }

  #table(name: string): CopiedTable {
    const table = this.tables.get(name);
    check(table !== undefined, () => `the log knows no table ${name}`);
    return table;
  }
}

function keyOf(row: readonly Datum[]): string {
  return String(row[0]);
}

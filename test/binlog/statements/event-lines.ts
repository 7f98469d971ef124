/**
 * Formats binlog events as text lines for comparing two servers. Times, positions, thread ids, transaction numbers and
 * table ids are omitted. A checksum at the end of a line covers the bytes that are not shown.
 */

import { crc32 } from 'node:zlib';
import {
  EVENT,
  type MappedTable,
  type ParsedEvent,
  ROWS_FLAG,
  readQuery,
  readRows,
  readTableMap,
  tableNumberOf,
} from '../../../binlog/index.ts';
import type { Datum } from '../../../engine/index.ts';

const NUMBER_BYTES = 6;
const MAX_SHOWN = 60;
const KINDS: Readonly<Record<number, string>> = {
  [EVENT.writeRows]: 'write',
  [EVENT.updateRows]: 'update',
  [EVENT.deleteRows]: 'delete',
};

/** Formats the events of one transaction and skips events between transactions. */
export function eventLines(events: Iterable<ParsedEvent>): string[] {
  const tables = new Map<number, MappedTable>();
  const lines: string[] = [];
  for (const event of events) {
    const { type, body } = event;
    if (type === EVENT.query) lines.push(queryLine(event));
    else if (type === EVENT.xid) lines.push('xid');
    else if (type === EVENT.xaPrepare) lines.push(`xa prepare ${body.toString('hex')}`);
    else if (type === EVENT.rowsQuery) lines.push(`text ${body.toString('utf8', 1)}`);
    else if (type === EVENT.tableMap) {
      const table = readTableMap(body);
      tables.set(table.number, table);
      lines.push(`map ${table.database}.${table.name} ${checksum(body)}`);
    } else if (type in KINDS) {
      const table = tables.get(tableNumberOf(body));
      if (table === undefined) throw new Error('rows of a table that no event described');
      lines.push(rowsLine(type, body, table));
    }
  }
  return lines;
}

function checksum(body: Buffer): string {
  return crc32(body.subarray(NUMBER_BYTES)).toString(16).padStart(8, '0');
}

function queryLine({ body, flags }: ParsedEvent): string {
  const { text, database, options, sqlMode, collations, timeZone, ...rest } = readQuery(body, flags);
  const isBegin = text === 'BEGIN';
  const marks = [
    flags === 0 || isBegin ? '' : `flags=${flags}`,
    (flags & 8) === 0 ? `use=${database}` : '',
    options === 0 ? '' : `options=${options}`,
    sqlMode === 1_168_113_696n ? '' : `mode=${sqlMode}`,
    collations.join() === '255,255,255' ? '' : `collations=${collations.join()}`,
    rest.defaultCollation === 255 ? '' : `utf8mb4=${rest.defaultCollation}`,
    timeZone === undefined ? '' : `zone=${timeZone}`,
    rest.increments === undefined ? '' : `increments=${rest.increments.join()}`,
    rest.locale === undefined ? '' : `locale=${rest.locale}`,
    // Shoal omits this for row changes, whose time is that of their commit.
    rest.microseconds === undefined || isBegin ? '' : 'microseconds',
    rest.ddlXid === undefined ? '' : 'xid',
    rest.timestampsAreNullable === undefined ? '' : 'timestamps',
    rest.requiresPrimaryKey === undefined ? '' : 'keys',
    rest.encryptsByDefault === undefined ? '' : 'encryption',
  ];
  const said = marks.filter((mark) => mark !== '').join(' ');
  if (isBegin) return said === '' ? 'begin' : `begin [${said}]`;
  return `query [${said}] ${text.replaceAll('\n', '\\n')}`;
}

function rowsLine(type: number, body: Buffer, table: MappedTable): string {
  const { flags, rows } = readRows(type, body, table);
  const marks = [
    flags & ROWS_FLAG.noForeignKeyChecks ? ' without foreign keys' : '',
    flags & ROWS_FLAG.relaxedUniqueChecks ? ' without unique checks' : '',
    flags & ROWS_FLAG.statementEnd ? ' end' : '',
  ];
  const shown = rows.map(({ before, after }) =>
    [before, after].flatMap((row) => (row === null ? [] : [`(${row.map(valueText).join()})`])).join('>'),
  );
  return `${KINDS[type]} ${table.name} ${shown.join(' ')}${marks.join('')} ${checksum(body)}`;
}

function valueText(value: Datum | undefined): string {
  if (value === undefined) return '-';
  if (value === null) return 'NULL';
  const text = value instanceof Uint8Array ? Buffer.from(value).toString('hex') : String(value);
  const whole = text.replaceAll('\n', '\\n');
  return whole.length > MAX_SHOWN ? `${whole.slice(0, MAX_SHOWN)}…${whole.length}` : whole;
}

/** Encodes the rows of a result as text for `shoal export`. A value that would be read back as another one fails the export. */

import { isUtf8 } from 'node:buffer';
import type { FieldPacket } from 'mysql2';
import { resultDecoderOf } from '../../engine/index.ts';
import { quoteForMessage } from '../../importer/index.ts';
import type { RawRow } from '../shell/query-events.ts';
import { FORMATTERS } from '../shell/result-formats.ts';
import { columnOf } from '../shell/result-values.ts';
import { type CsvOptions, csvFormatter, type Refuse } from './export-csv.ts';

export interface Encoder {
  rows(rows: readonly RawRow[]): Iterable<string | Uint8Array>;
  end(): Iterable<string | Uint8Array>;
}

type TextFormat = 'csv' | 'json' | 'jsonl';

const YEAR_TYPE = 13;

function valueReader(format: TextFormat, field: FieldPacket, at: number, refuse: Refuse): (value: Buffer) => string {
  const decode = resultDecoderOf(field);
  const { kind } = columnOf(field);
  // The YEAR 0000 differs from the number 0, which is the year 2000.
  const keepsZeros = format === 'csv' || field.columnType === YEAR_TYPE;
  return (value) => {
    const text = decode(value);
    if (kind === 'number') {
      // 1e21 could be a product code, and JSON has no numbers with the leading zeros of ZEROFILL.
      const number = text.includes('e') ? text.replace(/e(?=\d)/, 'e+') : text;
      return keepsZeros || text[0] !== '0' ? number : number.replace(/^0+(?=\d)/, '');
    }
    if (kind === 'json' && text === 'null' && format !== 'csv')
      refuse(at, text, "which is JSON's null and would be read back as NULL; use CSV or Parquet");
    if (text.includes('\ufffd') && !isUtf8(value))
      refuse(at, text, 'which is not valid Unicode; export a query that casts the column to BINARY');
    return text;
  };
}

/** `warn` is called for each value that a spreadsheet may misread. */
export function textEncoder(
  format: TextFormat,
  fields: readonly FieldPacket[],
  options: CsvOptions,
  warn: (message: string) => void,
): Encoder {
  let rowNumber = 0;
  const refuse: Refuse = (column, value, problem) => {
    const place =
      rowNumber === 0 ? 'the header' : `row ${rowNumber} of column ${quoteForMessage(fields[column]!.name)}`;
    throw new Error(`${place} has ${quoteForMessage(value)}, ${problem}`);
  };
  const readers = fields.map((field, at) => valueReader(format, field, at, refuse));
  const formatter =
    format === 'csv'
      ? csvFormatter(fields, options, { refuse, warn })
      : FORMATTERS[format](fields.map(columnOf), { hasHeader: true, isRaw: false, breaksLines: false });
  const encodeRow = (row: RawRow): string => {
    rowNumber++;
    return formatter.rows([row.map((value, at) => (value === null ? null : readers[at]!(value)))]);
  };
  return { rows: (rows) => [rows.map(encodeRow).join('')], end: () => [formatter.end()] };
}

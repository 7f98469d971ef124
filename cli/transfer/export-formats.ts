/** Encodes the rows of a result for `shoal export`. The text formats are those of the shell. */

import type { FieldPacket } from 'mysql2';
import type { RawRow } from '../shell/query-events.ts';
import { FORMATTERS } from '../shell/result-formats.ts';
import { columnOf, decoderOf } from '../shell/result-values.ts';

export interface Encoder {
  rows(rows: readonly RawRow[]): Iterable<string | Uint8Array>;
  end(): Iterable<string | Uint8Array>;
}

export interface CsvOptions {
  readonly spreadsheet?: boolean;
  readonly header: boolean;
  /** The text for NULL. */
  readonly null?: string;
}

/** Spreadsheets evaluate a field that starts with one of these signs, also in full width and after white space. */
const FORMULA = /^\s*[=+\-@＝＋－＠]|^[\t\r]/;
/** Without this mark, Excel reads the file in the system's legacy encoding. */
const BYTE_ORDER_MARK = '\ufeff';

/** `onFormula` is called for text that a spreadsheet would evaluate and that is written unchanged. */
export function textEncoder(
  format: 'csv' | 'json' | 'jsonl',
  fields: readonly FieldPacket[],
  options: CsvOptions,
  onFormula: (text: string) => void,
): Encoder {
  const asText = (text: string): string => {
    if (format !== 'csv' || !FORMULA.test(text)) return text;
    if (options.spreadsheet === true) return `'${text}`;
    onFormula(text);
    return text;
  };
  const columns = fields.map(columnOf).map(({ name, kind }) => ({ name: asText(name), kind }));
  const decoders = fields.map((field, at) => {
    const decode = decoderOf(field);
    return columns[at]?.kind === 'number' ? decode : (value: Buffer): string => asText(decode(value));
  });
  const formatter = FORMATTERS[format](columns, { hasHeader: options.header, isRaw: false, breaksLines: false });
  const start = options.spreadsheet === true ? [BYTE_ORDER_MARK] : [];
  const textRow = (row: RawRow): (string | null)[] =>
    row.map((value, at) => (value === null ? (options.null ?? null) : decoders[at]!(value)));
  return {
    rows: (rows) => [...start.splice(0), formatter.rows(rows.map(textRow))],
    end: () => [...start.splice(0), formatter.end()],
  };
}

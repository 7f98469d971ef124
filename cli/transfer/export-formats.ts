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
const SPREADSHEET_FORMULA_PREFIX = /^\s*[=+\-@＝＋－＠]|^[\t\r]/;
/** Without this mark, Excel reads the file in the system's legacy encoding. */
const BYTE_ORDER_MARK = '\ufeff';

/** The words that may be part of a date, a time or a number, such as MARCH1, 9 am and 1E5. */
const DATE_OR_NUMBER_WORD =
  /^([aeptz]|[ap]m|jan(uary)?|feb(ruary)?|mar(ch)?|apr(il)?|may|june?|july?|aug(ust)?|sep(t(ember)?)?|oct(ober)?|(nov|dec)(ember)?)$/i;
/** A spreadsheet keeps this many digits of a number. */
const SPREADSHEET_DIGITS = 15;
/** TIMESTAMP, DATE, TIME and DATETIME in the MySQL protocol. */
const TEMPORAL_TYPES: ReadonlySet<number | undefined> = new Set([7, 10, 11, 12]);

/** Returns whether a spreadsheet may read the text as a number, a date, a boolean or an error, or would remove its first character. */
function looksLikeSpreadsheetValue(text: string): boolean {
  if (/^'|^\s*(true|false|#N\/A|#[A-Z/0]+[!?])\s*$/i.test(text)) return true;
  return (
    /\p{Nd}/u.test(text) &&
    !/^\s*[[{]/.test(text) &&
    (text.match(/\p{L}+/gu) ?? []).every((word) => DATE_OR_NUMBER_WORD.test(word))
  );
}

/** `warn` is called for each value that a reader of the file may misread. */
export function textEncoder(
  format: 'csv' | 'json' | 'jsonl',
  fields: readonly FieldPacket[],
  options: CsvOptions,
  warn: (message: string) => void,
): Encoder {
  const isForSpreadsheet = options.spreadsheet === true;
  const withoutFormula = (text: string): string => {
    if (format !== 'csv' || !SPREADSHEET_FORMULA_PREFIX.test(text)) return text;
    if (isForSpreadsheet) return `'${text}`;
    warn('some text starts like a formula; if the file is meant for a spreadsheet, export it with --spreadsheet');
    return text;
  };
  const asText = (text: string): string => {
    if (text === options.null) warn('some text equals the value of --null, and cannot be told from NULL in the file');
    return isForSpreadsheet && looksLikeSpreadsheetValue(text) ? `'${text}` : withoutFormula(text);
  };
  const asNumber = (text: string): string => {
    if (isForSpreadsheet && text.replace(/e.*|\D/g, '').replace(/^0+|0+$/g, '').length > SPREADSHEET_DIGITS)
      warn(
        `a spreadsheet will round some numbers to ${SPREADSHEET_DIGITS} digits; to keep them, cast them to CHAR in a query`,
      );
    return text;
  };
  const columns = fields.map(columnOf).map(({ name, kind }) => ({ name: asText(name), kind }));
  const decoders = fields.map((field, at) => {
    const decode = decoderOf(field);
    const protect =
      columns[at]?.kind === 'number' ? asNumber : TEMPORAL_TYPES.has(field.columnType) ? withoutFormula : asText;
    return (value: Buffer): string => protect(decode(value));
  });
  const formatter = FORMATTERS[format](columns, { hasHeader: options.header, isRaw: false, breaksLines: false });
  const start = isForSpreadsheet ? [BYTE_ORDER_MARK] : [];
  const textRow = (row: RawRow): (string | null)[] =>
    row.map((value, at) => (value === null ? (options.null ?? null) : decoders[at]!(value)));
  return {
    rows: (rows) => [...start.splice(0), formatter.rows(rows.map(textRow))],
    end: () => [...start.splice(0), formatter.end()],
  };
}

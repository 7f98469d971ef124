/** Writes CSV for `shoal export`: exactly, so that `shoal import` reads the same rows back, or else escaped for a spreadsheet. */

import type { FieldPacket } from 'mysql2';
import { isTotalsLabel } from '../../importer/index.ts';
import { lineFormatter, type ResultFormatter } from '../shell/result-formats.ts';
import { columnOf } from '../shell/result-values.ts';

export interface CsvOptions {
  readonly spreadsheet?: boolean;
  readonly allowFormulas?: boolean;
  readonly header: boolean;
  /** The text for NULL. */
  readonly null?: string;
}

/** Fails the export at a value of the current row. */
export type Refuse = (column: number, value: string, problem: string) => never;

/** The empty string and \N would be NULL, outer spaces would be trimmed, and the other characters may be taken for separators. */
const NEEDS_QUOTES = /^$|^\\N$|^ | $|[",;|\t\r\n]/;
/** Signs alone, numbers, amounts and telephone numbers. They can name no function, cell or program. */
const SIGNED_NUMBER = /^\s*\+?[+\-＋－][\d\s.,:'’()/%\p{Sc}-]*(?:(?<=\d)e[+-]?\d+|(?<=\d ?)(?:x|ext\.?) ?\d+)?$/iu;
/** Spreadsheets evaluate a field that starts with one of these signs, also in full width and after white space. */
const FORMULA_PREFIX = /^\s*[=+\-@＝＋－＠]/;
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

function field(text: string): string {
  return NEEDS_QUOTES.test(text) || isTotalsLabel(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

function spreadsheetField(column: FieldPacket | undefined, warn: (message: string) => void): (text: string) => string {
  if (column !== undefined && columnOf(column).kind === 'number') {
    return (text) => {
      if (text.replace(/e.*|\D/g, '').replace(/^0+|0+$/g, '').length > SPREADSHEET_DIGITS)
        warn(
          `a spreadsheet will round some numbers to ${SPREADSHEET_DIGITS} digits; to keep them, cast them to CHAR in a query`,
        );
      return text;
    };
  }
  const isText = !TEMPORAL_TYPES.has(column?.columnType);
  return (text) =>
    field(
      FORMULA_PREFIX.test(text) || /^[\t\r]/.test(text) || (isText && looksLikeSpreadsheetValue(text))
        ? `'${text}`
        : text,
    );
}

export function csvFormatter(
  columns: readonly FieldPacket[],
  { spreadsheet = false, allowFormulas = false, header, null: nullText }: CsvOptions,
  { refuse, warn }: { readonly refuse: Refuse; readonly warn: (message: string) => void },
): ResultFormatter {
  const exactField = (text: string, at: number): string => {
    if (!allowFormulas && FORMULA_PREFIX.test(text) && !SIGNED_NUMBER.test(text))
      refuse(
        at,
        text,
        'which a spreadsheet would run as a formula; escape such text with --spreadsheet, or write it unchanged with --allow-formulas',
      );
    return field(text);
  };
  const nameField = spreadsheet ? spreadsheetField(undefined, warn) : exactField;
  const valueFields = columns.map((column) => (spreadsheet ? spreadsheetField(column, warn) : exactField));
  const nullField =
    nullText === undefined || nullText === '' || nullText === '\\N' ? (nullText ?? '') : field(nullText);
  const start = spreadsheet ? BYTE_ORDER_MARK : '';
  const names = header ? `${columns.map(({ name }, at) => nameField(name, at)).join(',')}\n` : '';
  return lineFormatter(start + names, (row) => {
    const fields = row.map((value, at) => {
      if (value === null) return nullField;
      if (value === nullText && value !== '')
        refuse(at, value, 'which --null also stands for; choose another text for NULL');
      return valueFields[at]!(value, at);
    });
    // Readers skip a line of empty fields as blank.
    if (nullText === undefined && !spreadsheet && row.every((value) => value === null)) fields[0] = '\\N';
    return `${fields.join(',')}\n`;
  });
}

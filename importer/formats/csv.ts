/** Reads delimited text. Papa Parse splits the rows; this file detects the dialect and keeps track of line numbers. */

import Papa from 'papaparse';
import { CHUNK_BYTES, MAX_RECORD_CHARACTERS } from '../limits.ts';
import {
  type Batches,
  countLines,
  DEFAULT_NULLS,
  ImportError,
  quoteForMessage,
  type ReadContext,
  type Row,
  type Settings,
} from '../reading.ts';
import { textChunks } from './text.ts';

/** In order of preference. A comma is the most likely to be part of the values. */
const SEPARATORS = ['\t', ';', '|', ','];
const SNIFFED_ROWS = 200;
/** A separator must split at least this share of the rows evenly, or else the file has one column. */
const MIN_FIELD_COUNT_CONSISTENCY = 0.3;
/** Excel's way to state the separator. */
const SEPARATOR_LINE = /^"?sep=(.)"?(?:\r\n|\r|\n)/i;
const LINE = /[^\r\n]*(?:\r\n|\r|\n)/y;
const SPACE = 0x20;

interface Dialect {
  readonly delimiter: string;
  readonly newline: '\n' | '\r';
  /** Undefined if quotes are ordinary characters. */
  readonly quote: string | undefined;
}

interface ParsedCsvRow {
  readonly data: readonly [string[]];
  readonly errors: readonly Papa.ParseError[];
  readonly meta: { readonly cursor: number };
}

/** Calls `step` for each row that has a line end. */
function parse(text: string, { delimiter, newline, quote }: Dialect, step: (row: ParsedCsvRow) => void): void {
  const quoting = quote === undefined ? { fastMode: true } : { quoteChar: quote };
  new Papa.Parser({ delimiter, newline, ...quoting, step: step as () => void }).parse(text, 0, true);
}

/** Returns the share of the rows that have the most frequent number of fields above one, and the quotes that are left in the fields. */
function fieldCountConsistency(sample: string, dialect: Dialect): { readonly share: number; readonly quotes: number } {
  const frequencies = new Map<number, number>();
  let rows = 0;
  let quotes = 0;
  // The last row of a sample that may be a whole chunk is incomplete, and would count against the right separator.
  const isCut = sample.length >= CHUNK_BYTES / 4 && sample.includes(dialect.newline);
  let end = 0;
  parse(isCut ? sample : sample + dialect.newline, dialect, ({ data: [fields], errors, meta: { cursor } }) => {
    end = cursor;
    if (rows >= SNIFFED_ROWS || fields.join('').trim() === '') return;
    rows++;
    if (dialect.quote !== undefined) quotes += fields.join('').split(dialect.quote).length - 1;
    if (fields.length > 1 && errors.length === 0)
      frequencies.set(fields.length, (frequencies.get(fields.length) ?? 0) + 1);
  });
  // The rest is a row whose quote is not closed.
  if (!isCut && end < sample.length) rows++;
  return { share: Math.max(0, ...frequencies.values()) / Math.max(1, rows), quotes };
}

function dialectOf(
  sample: string,
  stated: string | undefined,
  fallback: string,
  { quote: given = '"' }: Settings,
): Dialect {
  const quote = given === 'none' ? undefined : given;
  const unquoted =
    quote === undefined
      ? sample
      : sample
          .split(quote)
          .filter((_, at) => at % 2 === 0)
          .join(' ');
  const newline = /\r[^\n]/.test(unquoted) && !unquoted.includes('\n') ? '\r' : '\n';
  let best: Dialect = { delimiter: stated ?? fallback, newline, quote };
  let bestFit = { share: MIN_FIELD_COUNT_CONSISTENCY, quotes: 0 };
  for (const separator of stated === undefined ? SEPARATORS : [stated]) {
    // A quote opens a field only directly after the delimiter, so a space that always follows the separator is made part of it.
    for (const delimiter of [separator, `${separator} `]) {
      if (!sample.includes(delimiter)) continue;
      const fit = fieldCountConsistency(sample, { delimiter, newline, quote });
      // A separator that only occurs inside quoted fields cuts them apart, and so leaves their quotes behind.
      if (fit.share > bestFit.share || (fit.share === bestFit.share && fit.quotes < bestFit.quotes))
        [best, bestFit] = [{ delimiter, newline, quote }, fit];
    }
  }
  return best;
}

class CsvReader {
  readonly #readContext: ReadContext;
  readonly #dialect: Dialect;
  #line: number;
  /** The text of an incomplete row. */
  #unparsedText = '';
  #hasTrimmedFields = false;
  /** Whether that holds for the rows so far. Such a file cannot tell NULL from the empty string. */
  #quotesAllFields = true;
  #hasNotedQuotedNull = false;

  constructor(reading: ReadContext, dialect: Dialect, line: number) {
    this.#readContext = reading;
    this.#dialect = dialect;
    this.#line = line;
  }

  /** Returns the rows that `chunk` completes. It is undefined at the end of the file. */
  rows(chunk: string | undefined): readonly Row[] {
    if (chunk === undefined && this.#unparsedText === '') return [];
    const { newline, quote } = this.#dialect;
    const text = this.#unparsedText + (chunk ?? newline);
    const rows: Row[] = [];
    let start = 0;
    parse(text, this.#dialect, ({ data: [cells], errors, meta: { cursor } }) => {
      if (errors.length > 0)
        throw this.#quoteError('a quoted field has text after its closing quote, or is not closed');
      const source = text.slice(start, cursor);
      const quoted =
        quote !== undefined && source.includes(quote) ? this.#quotedFields(cells, source, quote) : undefined;
      this.#cleanFields(cells, source, quoted);
      this.#quotesAllFields &&= quoted?.every(Boolean) === true;
      if (quoted !== undefined) this.#markQuotedNulls(cells, quoted);
      rows.push({ line: this.#line, cells, quoted });
      this.#line += countLines(source, 0, source.length, newline);
      start = cursor;
    });
    this.#unparsedText = text.slice(start);
    if (chunk === undefined && this.#unparsedText !== '') throw this.#quoteError('a quoted field is not closed');
    if (this.#unparsedText.length > MAX_RECORD_CHARACTERS)
      throw new ImportError(
        `the row exceeds the limit of ${MAX_RECORD_CHARACTERS} characters, or a quote is not closed`,
        this.#line,
      );
    return rows;
  }

  #quoteError(problem: string): ImportError {
    const remedy = `write a quote inside a field twice, or use ${this.#readContext.settings.option('quote', 'none')} if the file does not quote its fields`;
    return new ImportError(`${problem}; ${remedy}`, this.#line);
  }

  /** Removes the CR of a CRLF, and the spaces around unquoted fields. `source` is the text of the row. */
  #cleanFields(fields: string[], source: string, quoted: Row['quoted']): void {
    const last = fields.length - 1;
    const final = fields[last] as string;
    if (final.endsWith('\r') && quoted?.[last] !== true) fields[last] = final.replace(/\r{1,2}$/, '');
    const other = this.#dialect.newline === '\n' ? '\r' : '\n';
    const otherAt = source.indexOf(other);
    const hasOther = otherAt >= 0 && otherAt !== source.length - 2;
    if (hasOther && fields.some((field, at) => field.includes(other) && quoted?.[at] !== true))
      throw new ImportError('the file mixes CR and LF line ends; convert it to one kind', this.#line);
    if (this.#readContext.settings.keepSpaces === true) return;
    for (let at = 0; at <= last; at++) {
      const field = fields[at] as string;
      if (field === '' || (field.charCodeAt(0) !== SPACE && field.charCodeAt(field.length - 1) !== SPACE)) continue;
      if (quoted?.[at] !== true) fields[at] = this.#trimmed(field);
    }
  }

  /** The parser does not report which fields were quoted, so each is located in the text of its row. */
  #quotedFields(fields: readonly string[], source: string, quote: string): readonly boolean[] {
    const { delimiter } = this.#dialect;
    let start = 0;
    return fields.map((field) => {
      const isQuoted = source[start] === quote;
      const end = start + field.length;
      // Spaces may follow a closing quote.
      const next = isQuoted ? source.indexOf(delimiter, end + 2 + countLines(field, 0, field.length, quote)) : end;
      start = next + delimiter.length;
      return isQuoted;
    });
  }

  /** In quotes, the spellings of NULL are strings, like those of JSON. */
  #markQuotedNulls(cells: Row['cells'], quoted: readonly boolean[]): void {
    for (let at = 0; at < cells.length; at++) {
      const text = cells[at] as string;
      if (quoted[at] !== true || !DEFAULT_NULLS.includes(text)) continue;
      cells[at] = { kind: 'string', text };
      const { notes, settings } = this.#readContext;
      if (!this.#quotesAllFields || this.#hasNotedQuotedNull || settings.null !== undefined) continue;
      this.#hasNotedQuotedNull = true;
      notes.add(
        `The file quotes every field. In text columns, values such as ${quoteForMessage(text)} on line ${this.#line} were kept. If they stand for NULL, name them with ${settings.option('null')}.`,
      );
    }
  }

  #trimmed(field: string): string {
    const { quote } = this.#dialect;
    const text = field.trim();
    if (text !== '' && !this.#hasTrimmedFields) {
      this.#hasTrimmedFields = true;
      const { notes, settings } = this.#readContext;
      const example = `such as ${quoteForMessage(field)} on line ${this.#line}`;
      notes.add(
        `Spaces around unquoted fields were removed, ${example}. To keep them, use ${settings.option('keepSpaces', true)}.`,
      );
    }
    const isEnclosed = quote !== undefined && text.length > 1 && text.startsWith(quote) && text.endsWith(quote);
    return isEnclosed ? text.slice(1, -1).replaceAll(quote + quote, quote) : text;
  }
}

/** `fallback` is the separator of a file that appears to have one column. */
export async function* csvRows(reading: ReadContext, fallback: string): Batches {
  const { settings } = reading;
  let reader: CsvReader | undefined;
  for await (let text of textChunks(reading)) {
    if (reader === undefined) {
      const stated = SEPARATOR_LINE.exec(text);
      let line = 1;
      let start = 0;
      for (; line <= Math.max(settings.skip ?? 0, stated === null ? 0 : 1); line++) {
        LINE.lastIndex = start;
        if (!LINE.test(text)) break;
        start = LINE.lastIndex;
      }
      text = text.slice(start);
      const dialect = dialectOf(text, settings.separator ?? stated?.[1], fallback, settings);
      reading.detected.separator = dialect.delimiter;
      reader = new CsvReader(reading, dialect, line);
    }
    yield reader.rows(text);
  }
  if (reader !== undefined) yield reader.rows(undefined);
}

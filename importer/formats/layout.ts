/** Finds the table in the rows of a CSV file or a sheet: the titles above it, its header, and a row of totals below it. */

import { isTextType } from '../columns/column-type.ts';
import { parseDateTime } from '../columns/dates.ts';
import { parseNumber } from '../columns/numbers.ts';
import { looksLikeValue } from '../columns/profile.ts';
import { MAX_COLUMNS, SAMPLE_CHARACTERS } from '../limits.ts';
import {
  type Batches,
  type Cell,
  DEFAULT_NULLS,
  findColumnByName,
  ImportError,
  quoteForMessage,
  type ReadContext,
  type Row,
  textOf,
} from '../reading.ts';

const SAMPLE_ROWS = 200;
const MAX_TITLE_ROWS = 50;
const TOTALS_ROW_LABEL =
  /^((grand |sub-?)?totals?|totale|totaal|sum|summe|gesamt(summe)?|итого|всего|合計|合计|总计|합계)\s*:?$/i;

interface SampledRow extends Row {
  readonly followsBlank: boolean;
}

function isEmpty(cell: Cell | undefined): boolean {
  return textOf(cell) === '';
}

function nonEmptyCells({ cells }: Row): readonly (Cell | undefined)[] {
  return cells.filter((cell) => !isEmpty(cell));
}

function isComment({ cells }: Row): boolean {
  return /^#+ \S/.test(textOf(cells[0]));
}

function hasNonHeaderValues(row: Row): boolean {
  return nonEmptyCells(row).some(looksLikeValue);
}

/** Returns the position of the table's first row. Only sparse rows can be titles, so a full row of data is never skipped. */
function tableStart(rows: readonly SampledRow[]): number {
  const body = rows.slice(rows.length >> 1);
  const used = new Set(body.flatMap(({ cells }) => cells.flatMap((cell, at) => (isEmpty(cell) ? [] : [at]))));
  const width = used.size;
  const counts = rows.slice(0, MAX_TITLE_ROWS).map((row) => (isComment(row) ? 0 : nonEmptyCells(row).length));
  // A row that reaches the last column may lack one value, as does the header above an unnamed index.
  const firstFull = counts.findIndex(
    (count, at) => count > 0 && count >= width - (isEmpty(rows[at]?.cells[Math.max(...used)]) ? 0 : 1),
  );
  const headers = [...counts.keys()].filter((at) => {
    if (firstFull >= 0 && at > firstFull) return false;
    const [row, count] = [rows[at] as SampledRow, counts[at] as number];
    const widestTitle = Math.max(0, ...counts.slice(0, at));
    const areTitles = widestTitle <= Math.max(2, Math.ceil(width / 2)) && (widestTitle < count || row.followsBlank);
    return areTitles && count >= Math.max(width - 1, Math.min(width, 2)) && !hasNonHeaderValues(row);
  });
  const header = headers.findLast((at) => rows.slice(at + 1, at + 3).some(hasNonHeaderValues)) ?? headers[0];
  if (header !== undefined || width < 3) return header ?? 0;
  return Math.max(
    0,
    counts.findIndex((count, at) => count > 1 || hasNonHeaderValues(rows[at] as Row)),
  );
}

/** Returns whether the first row has a label above a column of values. */
function hasLabelAboveValues([first, ...others]: readonly Row[], mayHoldText?: (at: number) => boolean): boolean {
  const isNull = (cell: Cell | undefined): boolean => DEFAULT_NULLS.includes(textOf(cell));
  const isAboveValues = (at: number): boolean => {
    const below = others.map(({ cells }) => cells[at]).filter((cell) => !isNull(cell));
    return below.length > 0 && below.every(looksLikeValue);
  };
  return (
    first?.cells.some(
      (cell, at) => !isNull(cell) && !looksLikeValue(cell) && mayHoldText?.(at) !== true && isAboveValues(at),
    ) === true
  );
}

/** A header has no values, or a label above a column of values, or dates above numbers, or consecutive years. */
function startsWithHeader(rows: readonly Row[]): boolean {
  const [first] = rows;
  if (first === undefined || !hasNonHeaderValues(first) || hasLabelAboveValues(rows)) return true;
  const isDate = (cell: Cell | undefined): boolean => parseDateTime(textOf(cell), 'ymd', false) !== undefined;
  const isNumber = (cell: Cell | undefined): boolean => parseNumber(textOf(cell), 'point') !== undefined;
  if (first.cells.filter((cell, at) => isDate(cell) && isNumber(rows[1]?.cells[at])).length > 1) return true;
  const years = nonEmptyCells(first).filter(looksLikeValue).map(textOf);
  return (
    years.length > 1 && years.every((year, at) => /^(19|20)\d\d$/.test(year) && Number(year) === Number(years[0]) + at)
  );
}

function namesTableColumns({ cells }: Row, { existing }: ReadContext): boolean {
  return existing !== undefined && cells.every((cell) => findColumnByName(existing, textOf(cell)) !== undefined);
}

export function isTotalsLabel(text: string): boolean {
  return TOTALS_ROW_LABEL.test(text.trim());
}

/** If a file does not quote all of its text, quotes around the label say that it is data. `shoal export` writes it so. */
function isTotalsRow(row: Row, quotesAllText: boolean): boolean {
  const [label, ...others] = nonEmptyCells(row);
  if (!quotesAllText && row.quoted?.[row.cells.indexOf(label)] === true) return false;
  return isTotalsLabel(textOf(label)) && others.length > 0 && others.every(looksLikeValue);
}

/** Yields the rows that are not blank and are below the skipped lines. The first batch is the sample. */
async function* batchesWithSampleFirst(
  batches: Batches,
  { settings, notes }: ReadContext,
): AsyncGenerator<readonly SampledRow[], void> {
  let rows: SampledRow[] = [];
  let followsBlank = false;
  let isSampling = true;
  let characters = 0;
  let width = 0;
  /** The line of a blank row after the last row of values, if it has enough fields to be a row of NULLs. */
  let trailingBlank: number | undefined;
  for await (const batch of batches) {
    for (const { line, cells, quoted } of batch) {
      if (line <= (settings.skip ?? 0)) continue;
      if (cells.length > MAX_COLUMNS) throw new ImportError(`the row has more than ${MAX_COLUMNS} fields`, line);
      // Programs write "" to tell a row of empty strings from a blank line.
      const statesValues =
        quoted !== undefined && cells.length >= width && (cells.length === 1 || settings.null?.includes('') !== true);
      const isBlank = !statesValues && cells.every(isEmpty);
      if (!isBlank) {
        rows.push({ line, cells, quoted, followsBlank });
        width = cells.length;
        trailingBlank = undefined;
      } else if (cells.length >= width) trailingBlank ??= line;
      if (isSampling) for (const cell of cells) characters += textOf(cell).length;
      followsBlank = isBlank;
    }
    if (isSampling && rows.length < SAMPLE_ROWS && (characters < SAMPLE_CHARACTERS || rows.length < 2)) continue;
    isSampling = false;
    yield rows;
    rows = [];
  }
  if (trailingBlank !== undefined) notes.add(`Blank rows at the end, such as line ${trailingBlank}, were skipped.`);
  yield rows;
}

/** Sets the column names, and returns the data rows of the sample. */
function takeHeader(sample: readonly SampledRow[], reading: ReadContext): readonly SampledRow[] {
  const { settings, notes, names } = reading;
  const head = sample.slice(0, SAMPLE_ROWS);
  const [top] = head;
  // A title above the header may happen to be the name of a column, but it has fewer fields than the next row.
  const isKnownHeader =
    top !== undefined && top.cells.length >= (head[1]?.cells.length ?? 0) && namesTableColumns(top, reading);
  const start = settings.skip === undefined && settings.header !== false && !isKnownHeader ? tableStart(head) : 0;
  const first = sample[start];
  if (first === undefined) throw new ImportError('the file has no data');
  if (start > 0) {
    const title = quoteForMessage(textOf(nonEmptyCells(sample[0] as Row)[0]));
    notes.add(
      `The lines above line ${first.line} were skipped as a title (${title}). To set their number, use ${settings.option('skip')}.`,
    );
  }
  const hasHeader = settings.header ?? (isKnownHeader || startsWithHeader(head.slice(start)));
  reading.detected.header = hasHeader;
  names.push(...Array.from(first.cells, (cell) => (hasHeader ? textOf(cell) : '')));
  if (
    settings.header === undefined &&
    !isKnownHeader &&
    !(hasHeader && head.slice(start + 1).some(hasNonHeaderValues))
  ) {
    const choice = hasHeader ? 'the column names' : 'data';
    notes.add(
      `Line ${first.line} was read as ${choice}. If that is wrong, use ${settings.option('header', !hasHeader)}.`,
    );
  }
  const data = sample.slice(start + (hasHeader ? 1 : 0));
  if (hasHeader && settings.skipFirst === undefined) rejectUnitsRow(data.slice(0, SAMPLE_ROWS), reading);
  return data;
}

function rejectUnitsRow(rows: readonly Row[], { settings, existing = [], names }: ReadContext): void {
  const [first] = rows;
  if (first === undefined || rows.length < 3 || hasNonHeaderValues(first)) return;
  if (!hasLabelAboveValues(rows, (at) => isTextType(findColumnByName(existing, names[at] ?? '')?.type))) return;
  const remedy = `leave it out with ${settings.option('skipFirst', 1)}, or keep it with ${settings.option('skipFirst', 0)}`;
  const start = quoteForMessage(textOf(nonEmptyCells(first)[0]));
  throw new ImportError(
    `the row below the header looks like units or a second header (${start}); ${remedy}`,
    first.line,
  );
}

/** In delimited text, a row of another length usually means a stray separator or a truncated file. */
function checkCellCount({ line, cells }: Row, { names, settings, detected }: ReadContext): void {
  if (cells.length === names.length) return;
  const problem = `the row has ${cells.length} ${cells.length === 1 ? 'field' : 'fields'}, but the first row has ${names.length}`;
  if (cells.length > names.length) {
    if (cells.slice(names.length).every(isEmpty)) return;
    const remedy = `quote the values that contain ${quoteForMessage(detected.separator ?? '')}, or use ${settings.option('separator')} or ${settings.option('skip')}`;
    throw new ImportError(`${problem}; ${remedy}`, line);
  }
  const lacksOnlyUnnamed = detected.header === true && names.slice(cells.length).every((name) => name === '');
  if (lacksOnlyUnnamed || settings.allowShortRows === true) return;
  const remedy = `use ${settings.option('allowShortRows', true)} to fill it with NULL, or ${settings.option('skipLast')} to leave out a footer`;
  throw new ImportError(`${problem} (it starts with ${quoteForMessage(textOf(cells[0]))}); ${remedy}`, line);
}

/** Yields the data rows. */
export async function* tableRows(batches: Batches, reading: ReadContext): Batches {
  const { settings, detected, notes } = reading;
  const checked = (rows: readonly Row[]): readonly Row[] => {
    if (detected.separator !== undefined) for (const row of rows) checkCellCount(row, reading);
    return rows;
  };
  let held: readonly Row[] | undefined;
  let afterBlank: Row | undefined;
  let quotesAllText = false;
  let skipped = settings.skipFirst ?? 0;
  for await (const batch of batchesWithSampleFirst(batches, reading)) {
    const data = held === undefined ? takeHeader(batch, reading) : batch;
    if (held === undefined) quotesAllText = batch[0]?.quoted?.every(Boolean) === true;
    afterBlank ??= data.find(({ followsBlank }) => followsBlank);
    const rows = (held ?? []).concat(data.slice(skipped));
    skipped = Math.max(0, skipped - data.length);
    const end = Math.max(0, rows.length - (settings.skipLast ?? 1));
    held = rows.slice(end);
    yield checked(rows.slice(0, end));
  }
  if (afterBlank !== undefined)
    notes.add(
      `Blank rows, such as the one above line ${afterBlank.line}, were skipped. If the table only starts there, use ${settings.option('skip', afterBlank.line - 1)}.`,
    );
  const [last] = held ?? [];
  if (settings.skipLast !== undefined || last === undefined) return;
  if (isTotalsRow(last, quotesAllText)) {
    const remedy = `leave it out with ${settings.option('skipLast', 1)}, or keep it with ${settings.option('skipLast', 0)}`;
    throw new ImportError(
      `the last row looks like a row of totals (${quoteForMessage(textOf(nonEmptyCells(last)[0]))}); ${remedy}`,
      last.line,
    );
  }
  yield checked([last]);
}

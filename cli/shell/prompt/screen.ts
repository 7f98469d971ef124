/** Draws the input with its prompts and colors, and places the cursor. Each drawing replaces the previous one. */

import { escapeControlCharacters, graphemeClustersOf, paddingOf, widthOf } from '../text-width.ts';
import type { Span } from './highlight.ts';

export interface ScreenContents {
  readonly prompt: string;
  readonly spans: readonly Span[];
  /** The offset of the cursor in the text of the spans. */
  readonly cursor: number;
}

interface Row {
  text: string;
  width: number;
  /** The style that is in effect at the end of the text. */
  style: string;
  /** Whether the terminal starts this row by itself, because the previous one is full. */
  readonly isWrapped: boolean;
}

interface Layout {
  readonly rows: readonly Row[];
  readonly cursor: { readonly row: number; readonly column: number };
}

const TAB = '    ';
const CONTINUATION = '-> ';
const MAX_LISTED_ROWS = 12;

function columnCount(): number {
  return process.stdout.columns || 80;
}

function styleCode(style: string): string {
  return style === '' ? '\x1b[0m' : `\x1b[0;${style}m`;
}

function layOut({ prompt, spans, cursor }: ScreenContents, columns: number): Layout {
  let row: Row = { text: '', width: 0, style: '', isWrapped: false };
  const rows = [row];
  const startRow = (isWrapped: boolean): void => void rows.push((row = { text: '', width: 0, style: '', isWrapped }));
  const put = (text: string, style: string): void => {
    for (const cluster of graphemeClustersOf(text)) {
      const width = widthOf(cluster);
      if (row.width + width > columns) startRow(true);
      row.text += (style === row.style ? '' : styleCode(style)) + cluster;
      row.style = style;
      row.width += width;
    }
  };
  const here = (): Layout['cursor'] => {
    if (row.width >= columns) startRow(true);
    return { row: rows.length - 1, column: row.width };
  };
  put(prompt, '');
  let position: Layout['cursor'] | undefined;
  let offset = 0;
  for (const { text, style } of spans)
    for (const cluster of text.split(/(\n)/).flatMap(graphemeClustersOf)) {
      if (offset >= cursor) position ??= here();
      offset += cluster.length;
      if (cluster !== '\n') put(cluster === '\t' ? TAB : escapeControlCharacters(cluster), style);
      else {
        startRow(false);
        put(paddingOf(CONTINUATION, widthOf(prompt)) + CONTINUATION, '');
      }
    }
  return { cursor: position ?? here(), rows };
}

/** Wrapped rows are not separated by line breaks, so that a long line is copied from the terminal as one line. */
function textOf(rows: readonly Row[]): string {
  const texts = rows.map(({ text, style, isWrapped }, i) => {
    const start = i === 0 || (isWrapped && text !== '') ? '' : '\r\n';
    return start + text + (style === '' ? '' : styleCode(''));
  });
  return texts.join('');
}

function moveUp(rows: number): string {
  return rows > 0 ? `\x1b[${rows}A` : '';
}

export class Screen {
  /** The number of drawn rows above the cursor. */
  #rowsAboveCursor = 0;

  /** Input that is higher than the terminal is shown only around the cursor. */
  draw(drawing: ScreenContents): void {
    const { rows, cursor } = layOut(drawing, columnCount());
    const height = process.stdout.rows || 24;
    const first = Math.max(0, cursor.row - height + 1);
    const shown = rows.slice(first, first + height);
    const right = cursor.column > 0 ? `\x1b[${cursor.column}C` : '';
    const isAtEnd = cursor.row === rows.length - 1 && cursor.column === rows.at(-1)?.width;
    this.#replace(textOf(shown) + (isAtEnd ? '' : `${moveUp(first + shown.length - 1 - cursor.row)}\r${right}`));
    this.#rowsAboveCursor = cursor.row - first;
  }

  /** Draws the whole input for the last time, and moves the cursor below it. */
  finish(drawing: Omit<ScreenContents, 'cursor'>): void {
    const { rows } = layOut({ ...drawing, cursor: 0 }, columnCount());
    this.#replace(`${textOf(rows)}\r\n`);
    this.#rowsAboveCursor = 0;
  }

  /** Prints words in columns. It follows `finish`. */
  list(words: readonly string[]): void {
    const cells = words.map((word) => escapeControlCharacters(word));
    const width = cells.reduce((most, cell) => Math.max(most, widthOf(cell)), 0) + 2;
    const perRow = Math.max(1, Math.floor((columnCount() - 1) / width));
    const shown = cells.slice(0, perRow * MAX_LISTED_ROWS);
    const text = shown.map(
      (cell, i) => cell + ((i + 1) % perRow === 0 || i === shown.length - 1 ? '\r\n' : paddingOf(cell, width)),
    );
    const more = cells.length - shown.length;
    process.stdout.write(text.join('') + (more > 0 ? `… and ${more} more\r\n` : ''));
  }

  clear(): void {
    process.stdout.write('\x1b[H\x1b[2J');
    this.#rowsAboveCursor = 0;
  }

  #replace(text: string): void {
    process.stdout.write(`${moveUp(this.#rowsAboveCursor)}\r\x1b[J${text}`);
  }
}

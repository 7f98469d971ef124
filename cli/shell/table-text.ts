/** Draws tables with borders, as the mysql client does. */

import { escapeControlCharacters, paddingOf, widthOf } from './text-width.ts';

export type TextRow = readonly (string | null)[];

export interface TextResult {
  readonly names: readonly string[];
  /** Which columns are numeric, and therefore right-aligned. */
  readonly isNumber: readonly boolean[];
  readonly rows: readonly TextRow[];
}

export interface TableOptions {
  readonly hasHeader: boolean;
  /** Shows a value with line breaks on several lines, instead of escaping them. */
  readonly breaksLines: boolean;
}

/** Other rows are not padded beyond this width, so that one huge value does not multiply the output. */
const MAX_COLUMN_WIDTH = 1024;

/** Draws one table from batches of rows. A later batch may widen a column. */
export class TableDrawing {
  readonly #names: TextRow;
  readonly #isNumber: readonly boolean[];
  readonly #options: TableOptions;
  readonly #widths: number[];
  #isStarted = false;

  constructor({ names, isNumber }: Omit<TextResult, 'rows'>, options: TableOptions) {
    this.#names = names;
    this.#isNumber = isNumber;
    this.#options = options;
    this.#widths = names.map(() => 0);
  }

  rows(rows: readonly TextRow[]): string {
    const header = !this.#isStarted && this.#options.hasHeader ? this.#measuredLines(this.#names) : [];
    const body = rows.flatMap((row) => this.#measuredLines(row));
    const top = this.#isStarted ? '' : this.#border();
    this.#isStarted = true;
    const head = header.length === 0 ? '' : this.#draw(header, []) + this.#border();
    return top + head + this.#draw(body, this.#isNumber);
  }

  end(): string {
    return this.#isStarted ? this.#border() : '';
  }

  /** Returns the cells of each line that the row takes, and widens the columns for them. */
  #measuredLines(row: TextRow): string[][] {
    const lines: string[][] = [];
    for (const [column, value] of row.entries()) {
      const text = value ?? 'NULL';
      for (const [i, part] of (this.#options.breaksLines ? text.split(/\r?\n/) : [text]).entries()) {
        const cell = escapeControlCharacters(part);
        (lines[i] ??= [])[column] = cell;
        this.#widths[column] = Math.min(MAX_COLUMN_WIDTH, Math.max(this.#widths[column] ?? 0, widthOf(cell)));
      }
    }
    return lines;
  }

  #draw(lines: readonly (readonly string[])[], isRightAligned: readonly boolean[]): string {
    const draw = (cells: readonly string[]): string[] =>
      this.#widths.map((width, column) => {
        const cell = cells[column] ?? '';
        return isRightAligned[column] === true ? paddingOf(cell, width) + cell : cell + paddingOf(cell, width);
      });
    return lines.map((cells) => `| ${draw(cells).join(' | ')} |\n`).join('');
  }

  #border(): string {
    return `+${this.#widths.map((width) => '-'.repeat(width + 2)).join('+')}+\n`;
  }
}

export function tableText(result: TextResult): string {
  const table = new TableDrawing(result, { hasHeader: true, breaksLines: false });
  return table.rows(result.rows) + table.end();
}

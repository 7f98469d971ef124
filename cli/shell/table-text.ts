/** Formats result sets as the mysql client does: as a table, as tab-separated lines, or vertically. */

export interface TextResult {
  readonly names: readonly string[];
  /** Which columns are numeric, and therefore right-aligned. */
  readonly isNumber: readonly boolean[];
  readonly rows: readonly (readonly (string | null)[])[];
}

// Control characters are escaped, so that data cannot move the cursor or reconfigure the terminal.
const CONTROL = /[\u0000-\u001f\u007f-\u009f]/g;

function visible(value: string | null): string {
  if (value === null) return 'NULL';
  return value.replace(CONTROL, (character) => {
    if (character === '\n') return '\\n';
    if (character === '\t') return '\\t';
    return `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`;
  });
}

function widthOf(text: string): number {
  return [...text].length;
}

export function tableText({ names, isNumber, rows }: TextResult): string {
  const cells = [names.map(visible), ...rows.map((row) => row.map(visible))];
  const widths = names.map((_, column) => cells.reduce((most, row) => Math.max(most, widthOf(row[column] ?? '')), 0));
  const border = `+${widths.map((width) => '-'.repeat(width + 2)).join('+')}+`;
  const lines = cells.map((row, i) => {
    const padded = row.map((text, column) => {
      const space = ' '.repeat((widths[column] ?? 0) - widthOf(text));
      return i > 0 && isNumber[column] === true ? ` ${space}${text} ` : ` ${text}${space} `;
    });
    return `|${padded.join('|')}|`;
  });
  return [border, lines[0], border, ...lines.slice(1), border, ''].join('\n');
}

export function verticalText({ names, rows }: TextResult): string {
  const width = Math.max(...names.map((name) => widthOf(visible(name))));
  const stars = '*'.repeat(27);
  return rows
    .map((row, i) => {
      const lines = names.map((name, column) => `${visible(name).padStart(width)}: ${visible(row[column] ?? null)}\n`);
      return `${stars} ${i + 1}. row ${stars}\n${lines.join('')}`;
    })
    .join('');
}

const ESCAPES: Readonly<Record<string, string>> = { '\n': '\\n', '\t': '\\t', '\0': '\\0', '\\': '\\\\' };

/** Formats one tab-separated line for each row, with separators inside values escaped. */
export function tabbedText({ names, rows }: TextResult): string {
  const line = (row: readonly (string | null)[]): string =>
    `${row.map((value) => (value ?? 'NULL').replace(/[\n\t\0\\]/g, (character) => ESCAPES[character] ?? '')).join('\t')}\n`;
  return [names, ...rows].map(line).join('');
}

/**
 * Parses the text definitions of the `sys` views, which are separated by blank lines. A definition has a line with the
 * name, an indented line for each column,
 *
 *     name type = expression
 *
 * and the rest of the query, starting at FROM. Types are written as in `parse-tables.ts`. A line that is indented
 * further continues the expression above it.
 *
 * As in MySQL, most views come in pairs: one with human-readable values, and one named `x$…` with the raw values.
 * Writing `x$` after a view's name defines both. After a column's type, `as time`, `as bytes`, `as text` or `as path`
 * selects the human-readable format, and `in x$` puts the column in the raw view only.
 */

import { type DatabaseId, defined, type TableId } from '../../../base/index.ts';
import { type TableInfo, tableWithDefaults } from '../../../engine/index.ts';
import { quoteIdentifier } from '../../../parser/index.ts';
import { parseColumn } from '../definitions/parse-tables.ts';

/** The definer that MySQL shows. The views run with the invoker's privileges, so the account need not exist. */
export const SYS_DEFINER = 'mysql.sys@localhost';

const COLUMN_LINE_PATTERN = /^ {2}(\S+) (.+?)(?: (?:as (time|bytes|text|path)|(in x\$)))? = (.*)$/s;

const HUMAN_READABLE_FORMATS = {
  time: ['varchar(11)', 'format_pico_time'],
  bytes: ['varchar(11)', 'format_bytes'],
  text: ['longtext COLLATE utf8mb4_0900_ai_ci', 'sys.format_statement'],
  path: ['varchar(512) COLLATE utf8mb4_0900_ai_ci', 'sys.format_path'],
} as const;

interface ViewColumn {
  readonly name: string;
  readonly type: string;
  readonly expression: string;
}

/** Parses a column for the formatted or the raw view of a pair. Returns undefined if that view lacks the column. */
function readColumn(line: string, isForPeople: boolean): ViewColumn | undefined {
  const [, name = '', type = '', kind, onlyRaw, expression = ''] = defined(
    COLUMN_LINE_PATTERN.exec(line),
    `column line ${line}`,
  );
  if (!isForPeople) return { name, type, expression };
  if (onlyRaw !== undefined) return undefined;
  if (kind === undefined) return { name, type, expression };
  const [shownType, format] = HUMAN_READABLE_FORMATS[kind as keyof typeof HUMAN_READABLE_FORMATS];
  return { name, type: shownType, expression: `${format}(${expression})` };
}

function makeView(
  name: string,
  columns: readonly ViewColumn[],
  rest: string,
  databaseId: DatabaseId,
  id: TableId,
): TableInfo {
  const items = columns.map((column) => `${column.expression} AS ${quoteIdentifier(column.name)}`);
  return {
    ...tableWithDefaults({
      id,
      databaseId,
      name,
      charset: 'utf8mb4',
      collation: 'utf8mb4_0900_ai_ci',
      columns: columns.map((column, offset) => parseColumn(`  ${column.name} ${column.type}`, offset)),
    }),
    comment: 'VIEW',
    view: {
      select: `SELECT ${items.join(', ')}${rest}`,
      columns: columns.map((column) => column.name),
      hasColumnList: true,
      definer: SYS_DEFINER,
      checkOption: 'NONE',
      security: 'INVOKER',
      algorithm: 'UNDEFINED',
    },
  };
}

/** The views get consecutive ids, starting at `firstId`. */
export function parseViewLines(lines: string, databaseId: DatabaseId, firstId: number): readonly TableInfo[] {
  const views: TableInfo[] = [];
  for (const text of lines.split('\n\n')) {
    const [head = '', ...parts] = text.split(/\n(?! {4})/);
    const columnLines = parts.filter((line) => line.startsWith('  '));
    const rest = parts.slice(columnLines.length).map((line) => ` ${line}`);
    const [name = '', raw] = head.split(' ');
    const add = (as: string, isForPeople: boolean): void => {
      const columns = columnLines.map((line) => readColumn(line, isForPeople)).filter((column) => column !== undefined);
      views.push(makeView(as, columns, rest.join(''), databaseId, (firstId + views.length) as TableId));
    };
    add(name, true);
    if (raw !== undefined) add(`${raw}${name}`, false);
  }
  return views;
}

/**
 * The views of `sys` as text, a blank line between them: a line with the name, an indented line for each column,
 *
 *     name type = expression
 *
 * and the query from FROM on. Types are written as in `parse-tables.ts`; lines that are indented further go on with the
 * expression above them.
 *
 * Most views come in pairs: one for people, and one named `x$…` with the same figures for programs. Behind the name of a
 * view, `x$` asks for the second one. Behind a type, `as` says how people want to see the column, and `in x$` that they do
 * not get it.
 */

import { type DatabaseId, defined, type TableId } from '../../../base/index.ts';
import { plainTable, type TableInfo } from '../../../engine/index.ts';
import { quoteIdentifier } from '../../plan/quoting.ts';
import { parseColumn } from '../definitions/parse-tables.ts';

/** Whom MySQL names as the definer. The views run with the rights of whoever asks, so that there need not be such an account. */
export const SYS_DEFINER = 'mysql.sys@localhost';

const COLUMN = /^ {2}(\S+) (.+?)(?: (?:as (time|bytes|text|path)|(in x\$)))? = (.*)$/s;

const FOR_PEOPLE = {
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

/** One of a pair; undefined for a column that it does not have. */
function readColumn(line: string, isForPeople: boolean): ViewColumn | undefined {
  const [, name = '', type = '', kind, onlyRaw, expression = ''] = defined(COLUMN.exec(line), `column line ${line}`);
  if (!isForPeople) return { name, type, expression };
  if (onlyRaw !== undefined) return undefined;
  if (kind === undefined) return { name, type, expression };
  const [shownType, format] = FOR_PEOPLE[kind as keyof typeof FOR_PEOPLE];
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
    ...plainTable({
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

/** `firstId` and those after it are the views'. */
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

/** Adapts the definitions of tables and views to a database that is recovered under another name. */

import type { TableInfo } from '../../../../engine/index.ts';
import type * as ast from '../../../../parser/index.ts';
import { parse, quoteIdentifier, treeNodes } from '../../../../parser/index.ts';
import { VIEW_DATABASE_OPTION } from '../../../planning/binder/bind-view.ts';

/** Returns a table or view whose foreign keys or query refer to the database `to` wherever they referred to `from`. */
export function withDatabaseRenamed(table: TableInfo, from: string, to: string): TableInfo {
  if (from === to) return table;
  const { view, options } = table;
  if (view === undefined) {
    const foreignKeys = table.foreignKeys.map((key) =>
      key.referencedDatabase === from ? { ...key, referencedDatabase: to } : key,
    );
    return { ...table, foreignKeys };
  }
  return {
    ...table,
    view: {
      ...view,
      select: replaceDatabaseQualifier(view.select, from, to),
      shown: view.shown && replaceDatabaseQualifier(view.shown, from, to),
    },
    options: options[VIEW_DATABASE_OPTION] === from ? { ...options, [VIEW_DATABASE_OPTION]: to } : options,
  };
}

/** Each of these nodes begins with its qualifier. An alias that has the name of the database is not affected. */
function qualifierOf(node: { readonly kind?: unknown }): ast.Identifier | undefined {
  if (node.kind === 'table') return (node as ast.BaseTable).table.schema;
  if (node.kind === 'column' || node.kind === 'call') return (node as ast.ColumnReference | ast.FunctionCall).schema;
  return undefined;
}

function replaceDatabaseQualifier(select: string, from: string, to: string): string {
  const source = Buffer.from(select);
  const found = treeNodes(parse(source, {})).filter((node) => qualifierOf(node)?.name === from);
  const starts = new Set(found.map((node) => (node as ast.SourceSpan).start));
  const spellings = [quoteIdentifier(from), from].map((name) => Buffer.from(name));
  let [text, copied] = ['', 0];
  for (const start of [...starts].sort((a, b) => a - b)) {
    // The span of an expression may include its parentheses.
    let at = start;
    while (source[at] === OPEN_PARENTHESIS) at++;
    const written = spellings.find((name) => name.equals(source.subarray(at, at + name.length)));
    if (written === undefined) continue;
    text += source.toString('utf8', copied, at) + quoteIdentifier(to);
    copied = at + written.length;
  }
  return text + source.toString('utf8', copied);
}

const OPEN_PARENTHESIS = '('.charCodeAt(0);

/** Refuses new columns and expressions of a table that would compare strings wrongly. Existing ones keep working. */

import type { Steps } from '../../../base/index.ts';
import { type Collation, hasInexactOrder, type TableInfo } from '../../../engine/index.ts';
import { inexactOrder } from '../../planning/binder/string-checks.ts';
import { checkNewRowExpression } from '../../planning/binder/table-expression.ts';
import { isReplaying, refuseUnlessReplayed } from '../../statement/compatibility.ts';
import type { DdlContext } from './ddl-context.ts';

/** Throws 1235 for a collation, and 1267 or 1270 for a string that a column's character set lacks. */
export function* checkStringRules(
  { statement, environment }: DdlContext,
  table: TableInfo,
  before?: TableInfo,
): Steps<void> {
  const collations = new Map<number, Collation>(before?.columns.map(({ id, type }) => [id, type.collation]));
  let hasNewCharset = false;
  for (const { id, type } of table.columns) {
    const old = collations.get(id);
    if (hasInexactOrder(type.collation) && old?.id !== type.collation.id)
      refuseUnlessReplayed(statement, inexactOrder(type.collation));
    hasNewCharset ||= old !== undefined && old.charset !== type.collation.charset;
  }
  if (isReplaying(statement)) return;
  const known = new Set(before === undefined || hasNewCharset ? [] : expressionsOf(before));
  for (const text of expressionsOf(table)) {
    if (!known.has(text)) checkNewRowExpression(text, table, environment, statement);
    yield;
  }
}

function expressionsOf({ columns, checks }: TableInfo): readonly string[] {
  const ofColumns = columns.flatMap(({ generated, elementType, default: given }) => {
    if (generated !== undefined) return elementType === undefined ? generated.text : [];
    return given.kind === 'expression' && given.text.startsWith('(') ? given.text : [];
  });
  return [...ofColumns, ...checks.map(({ text }) => text)];
}

/** Prints DML statements as well as queries, so that tests can check how they were parsed. */

import { assertNever } from '../../base/index.ts';
import type { Assignment, Delete, Insert, QueryExpression, Update } from '../../parser/ast.ts';
import { columnList, printHints, printLimit, printQuery, printReference, printWith } from '../../parser/print.ts';
import { ExpressionPrinter, printIdentifier, printTableName } from '../../parser/print-expression.ts';

const expressions = new ExpressionPrinter(printQuery);

export function printStatement(statement: QueryExpression | Insert | Update | Delete): string {
  switch (statement.kind) {
    case 'query':
      return printQuery(statement);
    case 'insert':
      return printInsert(statement);
    case 'update':
      return printUpdate(statement);
    case 'delete':
      return printDelete(statement);
    default:
      return assertNever(statement);
  }
}

function printAssignments(assignments: readonly Assignment[]): string {
  return assignments
    .map((assignment) => `${expressions.column(assignment.column)} = ${expressions.print(assignment.value)}`)
    .join(', ');
}

function printInsert(insert: Insert): string {
  const parts: string[] = [insert.replace ? 'replace' : 'insert'];
  if (insert.hints.length > 0) parts.push(printHints(insert.hints));
  if (insert.priority !== undefined)
    parts.push(insert.priority === 'delayed' ? 'delayed' : `${insert.priority}_priority`);
  if (insert.ignore) parts.push('ignore');
  parts.push('into', printTableName(insert.table));
  if (insert.partitions.length > 0) parts.push(`partition${columnList(insert.partitions)}`);
  if (insert.columns !== undefined)
    parts.push(`(${insert.columns.map((column) => expressions.column(column)).join(', ')})`);
  if (insert.source.kind === 'query') parts.push(printQuery(insert.source.query));
  else parts.push(`values ${insert.source.rows.map((row) => `(${expressions.list(row)})`).join(', ')}`);
  if (insert.rowAlias !== undefined) {
    parts.push(`as ${printIdentifier(insert.rowAlias.name)}${columnList(insert.rowAlias.columns)}`);
  }
  if (insert.onDuplicateKeyUpdate.length > 0) {
    parts.push(`on duplicate key update ${printAssignments(insert.onDuplicateKeyUpdate)}`);
  }
  return parts.join(' ');
}

function printTail(statement: Update | Delete): string {
  const where = statement.where === undefined ? '' : ` where ${expressions.print(statement.where)}`;
  const order = statement.orderBy.length === 0 ? '' : ` order by ${expressions.order(statement.orderBy)}`;
  return `${where}${order}${printLimit(statement.limit)}`;
}

function printUpdate(update: Update): string {
  const parts = [`${printWith(update.with)}update`];
  if (update.hints.length > 0) parts.push(printHints(update.hints));
  if (update.ignore) parts.push('ignore');
  parts.push(update.tables.map(printReference).join(', '), 'set', printAssignments(update.assignments));
  return `${parts.join(' ')}${printTail(update)}`;
}

function printDelete(statement: Delete): string {
  const parts = [`${printWith(statement.with)}delete`];
  if (statement.hints.length > 0) parts.push(printHints(statement.hints));
  if (statement.ignore) parts.push('ignore');
  if (statement.targets !== undefined) parts.push(statement.targets.map(printTableName).join(', '));
  parts.push('from', statement.from.map(printReference).join(', '));
  return `${parts.join(' ')}${printTail(statement)}`;
}

/** Builds synthetic SELECT nodes, so that an expression or a table can be planned or printed as a query. */

import type {
  ColumnReference,
  Expression,
  Identifier,
  QueryExpression,
  Select,
  SelectItem,
  SourceSpan,
  TableReference,
} from './ast.ts';

/** Returns `SELECT items FROM references` without any other clause. */
export function plainSelect(
  items: readonly SelectItem[],
  from: readonly TableReference[],
  { start, end }: SourceSpan,
): Select {
  return {
    kind: 'select',
    hints: [],
    distinct: false,
    straightJoin: false,
    calcFoundRows: false,
    options: [],
    items,
    from,
    where: undefined,
    groupBy: undefined,
    having: undefined,
    windows: [],
    start,
    end,
  };
}

export function plainQuery(body: Select): QueryExpression {
  const { start, end } = body;
  const clauses = { with: undefined, orderBy: [], limit: undefined, locking: [], into: undefined };
  return { kind: 'query', body, ...clauses, start, end };
}

/** Returns `SELECT expression, …`. */
export function queryOf(expressions: readonly Expression[], span: SourceSpan): QueryExpression {
  const items = expressions.map((expression) => plainSelectItem(expression, ''));
  return plainQuery(plainSelect(items, [], span));
}

/** Returns a reference to a column without a table name. */
export function plainColumn(name: Identifier, { start, end }: SourceSpan): ColumnReference {
  return { kind: 'column', schema: undefined, table: undefined, name, start, end };
}

export function plainSelectItem(expression: Expression, name: string): SelectItem {
  return { kind: 'expression', expression, alias: undefined, name };
}

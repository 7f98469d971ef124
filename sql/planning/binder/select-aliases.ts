/** The aliases of a select list, through which GROUP BY, HAVING, ORDER BY and subqueries reference its expressions. */

import { appendTo } from '../../../base/index.ts';
import { type Expression, type SqlWarning, sqlErrors } from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { sameExpression } from '../plan/expressions.ts';
import type { ClauseName } from './scope.ts';

export class SelectAliases {
  /** The select list. The items from `#nextItemIndex` on are not bound yet. */
  #selectItems: readonly ast.SelectItem[] = [];
  #nextItemIndex = 0;
  /** By lower-case name; several if more than one item has the name. */
  readonly #expressionsByAlias = new Map<string, Expression[]>();

  /**
   * The expressions that are not FROM columns, although they may be plan columns, such as aggregates and subqueries.
   */
  readonly #computedExpressions = new Set<Expression>();

  add(name: string, expression: Expression, isComputed: boolean): void {
    if (isComputed) this.#computedExpressions.add(expression);
    appendTo(this.#expressionsByAlias, name.toLowerCase(), expression);
  }

  /** Records that the items from `next` on are not bound yet. */
  setUnboundItems(items: readonly ast.SelectItem[], next: number): void {
    this.#selectItems = items;
    this.#nextItemIndex = next;
  }

  /** Throws 1247 for a forward reference to a later item. */
  rejectForwardReference(name: string): void {
    const isNamed = this.#selectItems
      .slice(this.#nextItemIndex)
      .some((item) => item.kind === 'expression' && item.name.toLowerCase() === name.toLowerCase());
    if (isNamed) throw sqlErrors.illegalReference(name, 'forward reference in item list');
  }

  /** Warns if a name resolved to a column although the select list has a different expression under that name. */
  warnIfAmbiguous(column: Expression, name: string, clause: ClauseName, warnings: SqlWarning[]): void {
    const found = this.#expressionsByAlias.get(name.toLowerCase()) ?? [];
    if (found.length === 0 || found.some((other) => sameExpression(other, column))) return;
    const { errno, message } = sqlErrors.nonUniq(name, clause);
    warnings.push({ level: 'Warning', errno, message });
  }

  /**
   * Returns the first computed expression with that name, or else the only column. Throws 1052 if several columns have
   * the name.
   */
  find(name: string, clause: ClauseName): Expression | undefined {
    let column: Expression | undefined;
    for (const expression of this.#expressionsByAlias.get(name.toLowerCase()) ?? []) {
      if (column !== undefined && sameExpression(column, expression)) continue;
      if (expression.kind !== 'column' || this.#computedExpressions.has(expression)) return expression;
      if (column !== undefined) throw sqlErrors.nonUniq(name, clause);
      column = expression;
    }
    return column;
  }
}

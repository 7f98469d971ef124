/** The names of a select list, as GROUP BY, HAVING, ORDER BY and subqueries know its expressions. */

import { type Expression, type SqlWarning, sqlErrors } from '../../engine/index.ts';
import type * as ast from '../../parser/index.ts';
import { sameExpression } from '../plan/expressions.ts';
import type { ClauseName } from './scope.ts';

export class SelectAliases {
  /** The items of the list whose names are not known yet. */
  #coming: readonly ast.SelectItem[] = [];
  #next = 0;
  /** By lower-case name; several where the name stands for different expressions. */
  readonly #named = new Map<string, Expression[]>();

  /** Those that are no columns of FROM, though they may be columns of a plan: aggregates, subqueries. */
  readonly #computed = new Set<Expression>();

  add(name: string, expression: Expression, isComputed: boolean): void {
    if (isComputed) this.#computed.add(expression);
    const key = name.toLowerCase();
    const known = this.#named.get(key);
    if (known === undefined) this.#named.set(key, [expression]);
    else if (!known.some((other) => sameExpression(other, expression))) known.push(expression);
  }

  /** From the item at `next` on the list is still to be bound. */
  comes(items: readonly ast.SelectItem[], next: number): void {
    this.#coming = items;
    this.#next = next;
  }

  /** Throws 1247 for a name that only a later item will have. */
  refuseComing(name: string): void {
    const isNamed = this.#coming
      .slice(this.#next)
      .some((item) => item.kind === 'expression' && item.name.toLowerCase() === name.toLowerCase());
    if (isNamed) throw sqlErrors.illegalReference(name, 'forward reference in item list');
  }

  /** Warns where a column is taken though something else is selected under its name. */
  warnOfAnother(column: Expression, name: string, clause: ClauseName, warnings: SqlWarning[]): void {
    const found = this.#named.get(name.toLowerCase()) ?? [];
    if (found.length === 0 || found.some((other) => sameExpression(other, column))) return;
    const { errno, message } = sqlErrors.nonUniq(name, clause);
    warnings.push({ level: 'Warning', errno, message });
  }

  /** The first one that is computed, else the only column. Throws 1052 for a name of several columns. */
  find(name: string, clause: ClauseName): Expression | undefined {
    let column: Expression | undefined;
    for (const expression of this.#named.get(name.toLowerCase()) ?? []) {
      if (expression.kind !== 'column' || this.#computed.has(expression)) return expression;
      if (column !== undefined) throw sqlErrors.nonUniq(name, clause);
      column = expression;
    }
    return column;
  }
}

/**
 * Builds the join tree of a chain such as `a JOIN b JOIN c ON … ON …`. Each ON or USING clause belongs to the most
 * recent join that has no condition yet. As in MySQL, an inner join that never gets a condition becomes a cross join
 * inside the left operand of the next join. In `a JOIN b JOIN c ON x`, the condition can therefore refer to a, b and c.
 */

import { assert } from '../../base/index.ts';
import type { BaseTable, Expression, Identifier, Join, TableReference } from '../ast.ts';

export type JoinOperator = Pick<Join, 'type' | 'natural'>;

/** Returns a join without ON or USING. */
export function joinOf(operator: JoinOperator, left: TableReference, right: TableReference, end: number): Join {
  return { kind: 'join', ...operator, left, right, on: undefined, using: [], start: left.start, end };
}

export class JoinChain {
  /** The joins that are still open, in the order operands[0] operators[0] operands[1] …. */
  readonly #operands: TableReference[];
  readonly #operators: JoinOperator[] = [];
  /** The joins that this chain created. Only these may be rearranged, not those that were in parentheses. */
  readonly #rearrangeableJoins = new Set<TableReference>();
  /** The number of joins pushed so far. */
  joins = 0;

  constructor(first: TableReference) {
    this.#operands = [first];
  }

  push(operator: JoinOperator, right: TableReference, end: number): void {
    this.joins++;
    if (operator.natural) {
      const left = this.#operands.pop()!;
      this.#operands.push(this.#markRearrangeable(joinOf(operator, left, right, end)));
    } else {
      this.#operators.push(operator);
      this.#operands.push(right);
    }
  }

  get hasOpenJoin(): boolean {
    return this.#operators.length > 0;
  }

  /** Attaches ON or USING to the most recently opened join. */
  attachCondition(on: Expression | undefined, using: readonly Identifier[], end: number): void {
    const operator = this.#operators.pop();
    assert(operator !== undefined, 'a join condition needs an open join');
    const right = this.#operands.pop()!;
    const left = this.#operands.pop()!;
    const join: Join = { kind: 'join', ...operator, left, right, on, using, start: left.start, end };
    this.#operands.push(this.#markRearrangeable(join));
  }

  /** Turns the open join `table full JOIN …` into a full outer join of `table`, which loses that alias. */
  reinterpretAliasAsFullJoin(table: BaseTable): void {
    if (this.#operands.at(-2) !== table) return;
    this.#operands.splice(-2, 1, { ...table, alias: undefined });
    this.#operators.splice(-1, 1, { type: 'full', natural: false });
  }

  /** True if every outer join has its condition. */
  get isComplete(): boolean {
    return this.#operators.every(
      (operator) => operator.type !== 'left' && operator.type !== 'right' && operator.type !== 'full',
    );
  }

  finish(): TableReference {
    let left = this.#operands[0]!;
    for (let i = 0; i < this.#operators.length; i++) {
      left = this.#joinToLeftmostOperand(left, this.#operators[i]!, this.#operands[i + 1]!);
    }
    return left;
  }

  /**
   * Cross-joins `left` with `right`. If `right` is a join of this chain, `left` is attached to its leftmost operand.
   */
  #joinToLeftmostOperand(left: TableReference, operator: JoinOperator, right: TableReference): TableReference {
    if (right.kind !== 'join' || !this.#rearrangeableJoins.has(right)) {
      const type = operator.type === 'inner' ? 'cross' : operator.type;
      return this.#markRearrangeable(joinOf({ ...operator, type }, left, right, right.end));
    }
    const grafted = this.#joinToLeftmostOperand(left, operator, right.left);
    return this.#markRearrangeable({ ...right, left: grafted, start: left.start });
  }

  #markRearrangeable(join: Join): Join {
    this.#rearrangeableJoins.add(join);
    return join;
  }
}

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type Expression, fieldTypes } from '../../../engine/index.ts';
import { verifyRewrite } from '../../../sql/planning/optimizer/plan-verifier.ts';
import { columnOf } from '../../../sql/planning/plan/expressions.ts';
import type { LogicalPlan, PlanColumn } from '../../../sql/planning/plan/logical-plan.ts';
import { join, select } from '../../../sql/planning/plan/plan-builders.ts';

const a: PlanColumn = { uid: 1, name: 'a', type: fieldTypes.bigint() };
const b: PlanColumn = { uid: 2, name: 'b', type: fieldTypes.bigint() };
const left: LogicalPlan = { kind: 'values', columns: [a], rows: [] };
const right: LogicalPlan = { kind: 'values', columns: [b], rows: [] };
const random: Expression = { kind: 'call', name: 'rand', args: [], type: fieldTypes.double() };
const joined = join('inner', left, right, []);
const original = select(joined, [columnOf(b), random]);

const FAULTS: readonly (readonly [title: string, plan: LogicalPlan, message: RegExp])[] = [
  [
    'a filter on the wrong side of a join',
    join('inner', select(left, [columnOf(b)]), right, []),
    /rule tested .* b, which is not in scope/,
  ],
  ['a lost column', left, /lost or changed column b/],
  [
    'a column that is read as another type',
    select(joined, [{ ...columnOf(b), type: fieldTypes.double() }]),
    /b as double/,
  ],
  ['a stale list of columns', { ...joined, left: right, right: left }, /columns of join/],
  [
    'a string as a condition',
    select(joined, [{ kind: 'constant', value: '0', type: fieldTypes.longtext() }]),
    /condition of type/,
  ],
  ['a duplicated random value', select(original, [random]), /volatile/],
];

describe('the plan verifier', () => {
  it('the plan verifier accepts a rewrite that pushes a filter down to its table', () => {
    const pushed = select(join('inner', left, select(right, [columnOf(b)]), []), [random]);
    assert.doesNotThrow(() => verifyRewrite('tested', original, pushed));
  });

  for (const [title, plan, message] of FAULTS)
    it(`the plan verifier rejects an optimizer rewrite with this fault: ${title}`, () =>
      assert.throws(() => verifyRewrite('tested', original, plan), message));
});

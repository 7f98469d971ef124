import assert from 'node:assert/strict';
import { test } from 'node:test';
import { realEnv } from '../../../base/index.ts';
import { bigintType, compileExpression, type Expression, resolveFunction, stringType } from '../../../engine/index.ts';
import { resolveOptions } from './bind-sql.ts';
import { testContext } from './context.ts';

const ROWS = 1000;
const LENGTH = 8000;

test('a retained substring does not keep its VARCHAR value in memory', () => {
  const { host } = realEnv;
  const column: Expression = {
    kind: 'column',
    index: 0,
    type: stringType(LENGTH, resolveOptions.collationConnection),
    name: 'v',
  };
  const forty: Expression = { kind: 'constant', value: 40, type: bigintType() };
  const liveBytes = (): number => {
    host.collectGarbage?.();
    return host.heapUsedBytes();
  };
  for (const [name, args] of [
    ['left', [column, forty]],
    ['rtrim', [column]],
  ] as const) {
    const compiled = compileExpression(resolveFunction(name, args, resolveOptions));
    const context = testContext();
    const before = liveBytes();
    const parts = Array.from({ length: ROWS }, (_, row) =>
      compiled.evaluateRow([String(row).padStart(40, 'x').padEnd(LENGTH)], context),
    );
    assert.ok(liveBytes() - before < (ROWS * LENGTH) / 4, name);
    assert.equal(parts[7], '7'.padStart(40, 'x'));
  }
});

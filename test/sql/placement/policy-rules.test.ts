/** Tests the translation of placement policy options into placement rules. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PlacementSettings } from '../../../sql/schema/catalog/placement-policy.ts';
import { compilePolicy } from '../../../sql/schema/placement/policy-rules.ts';
import { parseFlowCollection } from '../../../sql/schema/placement/yaml-flow.ts';

/** `leader 1 region in us` and so on, one a rule. */
function rulesOf(settings: PlacementSettings): readonly string[] {
  return compilePolicy(settings).rules.map(({ role, count, constraints }) =>
    [`${role} ${count}`, ...constraints.map(({ key, op, values }) => `${key} ${op} ${values.join(',')}`)].join(' & '),
  );
}

const MEANINGS: readonly (readonly [settings: PlacementSettings, rules: readonly string[]])[] = [
  [{ FOLLOWERS: 4 }, ['voter 5']],
  [{ VOTERS: 3 }, ['voter 3']],
  [{ PRIMARY_REGION: 'a', REGIONS: 'a' }, ['leader 1 & region in a', 'voter 2 & region in a']],
  [{ PRIMARY_REGION: 'a', REGIONS: 'c, a,b' }, ['leader 1 & region in a', 'voter 2 & region in b,c']],
  [
    { PRIMARY_REGION: 'a', REGIONS: 'a,b', FOLLOWERS: 4, SCHEDULE: 'MAJORITY_IN_PRIMARY' },
    ['leader 1 & region in a', 'voter 2 & region in a', 'voter 2 & region in b'],
  ],
  [{ CONSTRAINTS: '[+disk=ssd]' }, ['leader 1 & disk in ssd', 'voter 2 & disk in ssd']],
  [
    { CONSTRAINTS: '{"+region=a": 2, "+region=b,-disk=hdd": 1}' },
    ['voter 2 & region in a', 'voter 1 & region in b & disk notIn hdd'],
  ],
  [
    { LEADER_CONSTRAINTS: '[+region=a]', FOLLOWER_CONSTRAINTS: '{+region=b: 1, "+region=c,#evict-leader": 1}' },
    ['leader 1 & region in a', 'voter 1 & region in b', 'follower 1 & region in c'],
  ],
  [{ LEARNERS: 1, LEARNER_CONSTRAINTS: '[+region=c]' }, ['leader 1', 'voter 2', 'learner 1 & region in c']],
];

test('placement options become the same placement rules as in TiDB', () => {
  for (const [settings, rules] of MEANINGS) assert.deepEqual(rulesOf(settings), rules, JSON.stringify(settings));
  assert.deepEqual(compilePolicy({ SURVIVAL_PREFERENCES: '[region, host]' }).locationLabels, ['region', 'host']);
});

test('the constraints of a placement policy are parsed as a YAML list or dictionary', () => {
  const listed = (text: string) => {
    const flow = parseFlowCollection(text);
    return flow?.kind === 'list' ? flow.items : flow?.kind === 'dictionary' ? [...flow.entries] : flow;
  };
  assert.deepEqual(listed(''), null);
  assert.deepEqual(listed("[+a=b, '-c=d' , \"x\\\"y\", 'it''s']"), ['+a=b', '-c=d', 'x"y', "it's"]);
  assert.deepEqual(listed('{+a=b: 1,"+c=d":2, +e=f:3}'), [
    ['+a=b', 1],
    ['+c=d', 2],
    ['+e=f:3', null],
  ]);
  for (const text of ['[', 'a', '[a: b]', '{a: 1 b: 2}', '{a: 1, a: 2}', '[[a]]']) {
    assert.equal(listed(text), undefined, text);
  }
});

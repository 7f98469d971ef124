/** Tests placement rules on whole clusters: where replicas and leaders end up, and which rules are rejected. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { AdminRequest, AdminResponse, Region, RuleJson } from '../../../pd/index.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';
import { SyntheticCluster } from '../support/synthetic-cluster.ts';

const MINUTE_MS = 60_000;
const swift = { storeLimitPerMinute: 6000 };
/** Two stores in each of three zones. */
const ZONES = ['', 'a', 'a', 'b', 'b', 'c', 'c'];

async function zoned(seed: number, regions = 6): Promise<SyntheticCluster> {
  const made = await SyntheticCluster.make(new SimulatedWorld(seed), 0, swift);
  for (let id = 1; id < ZONES.length; id++) await made.addStore(id, `zone=${ZONES[id]},host=h${id}`);
  made.spread(regions, () => [1, 3, 5]);
  await made.world.run(MINUTE_MS);
  return made;
}

function ask<Question extends AdminRequest>(
  { world, driver }: SyntheticCluster,
  question: Question,
): Promise<AdminResponse<Question['kind']>> {
  return world.settle(driver.admin.ask(question));
}

function rule(id: string, role: string, count: number, more: Partial<RuleJson> = {}): RuleJson {
  return { group_id: 'test', id, role, count, start_key: '', end_key: '', ...more };
}

function inZone(...values: readonly string[]): Pick<RuleJson, 'label_constraints'> {
  return { label_constraints: [{ key: 'zone', op: 'in', values }] };
}

function hex(text: string): string {
  return Buffer.from(text).toString('hex');
}

function put(made: SyntheticCluster, rules: readonly RuleJson[], override = true): Promise<null> {
  return ask(made, {
    kind: 'change-rules',
    groups: [{ group_id: 'test', group_index: 1, group_override: override, rules }],
  });
}

/** Formats the zones of the replicas as `a* a b`. A star marks the leader, and parentheses a learner. */
function shape(made: SyntheticCluster, region: Region): string {
  return region.peers
    .map(({ storeId, role }) => {
      const zone = ZONES[storeId] ?? '?';
      if (role === 'learner') return `(${zone})`;
      return made.leaderOf(region) === storeId ? `${zone}*` : zone;
    })
    .sort()
    .join(' ');
}

function shapes(made: SyntheticCluster, regions = made.regions): string {
  return [...new Set(regions.map((region) => shape(made, region)))].sort().join(' | ');
}

const scheduled = async (made: SyntheticCluster): Promise<string> =>
  (await ask(made, { kind: 'placement-states', ranges: [{ start: '', end: '' }] })).join();

const SETTLED: readonly {
  readonly name: string;
  readonly rules: readonly RuleJson[];
  readonly override?: boolean;
  readonly shapes: string;
}[] = [
  {
    name: 'the leader in one zone, its followers in another',
    rules: [rule('leader', 'leader', 1, inZone('a')), rule('others', 'voter', 2, inZone('b'))],
    shapes: 'a* b b',
  },
  {
    name: 'a follower that must not lead',
    rules: [rule('any', 'voter', 2, inZone('b', 'c')), rule('follower', 'follower', 1, inZone('a'))],
    shapes: 'a b c* | a b* c',
  },
  {
    name: 'a copy that does not vote beside the three of the default rule',
    rules: [rule('copy', 'learner', 1, inZone('c'))],
    override: false,
    shapes: '(c) a b c* | (c) a b* c | (c) a* b c',
  },
  {
    name: 'fewer voters, one of them made a copy',
    rules: [rule('one', 'voter', 1, inZone('a')), rule('copies', 'learner', 2, inZone('b', 'c'))],
    shapes: '(b) (c) a*',
  },
  { name: 'five replicas, as far apart as there are zones', rules: [rule('five', 'voter', 5)], shapes: '' },
  {
    name: 'no store of a zone',
    rules: [rule('not', 'voter', 3, { label_constraints: [{ key: 'zone', op: 'notIn', values: ['a'] }] })],
    shapes: 'b b c* | b b* c | b c c* | b* c c',
  },
];

for (const [at, { name, rules, override = true, shapes: expected }] of SETTLED.entries()) {
  test(`${name}: replicas converge to the placement rules and then stay`, async () => {
    const made = await zoned(10 + at);
    await put(made, rules, override);
    await made.world.run(5 * MINUTE_MS);
    const found = shapes(made).split(' | ');
    if (expected === '') {
      for (const one of found) assert.deepEqual(new Set(one.replace('*', '').split(' ')).size, 3, one);
    } else {
      for (const one of found) assert.ok(expected.split(' | ').includes(one), `${one} is none of ${expected}`);
    }
    assert.equal(await scheduled(made), 'scheduled');
    const { instructions } = made;
    await made.world.run(3 * MINUTE_MS);
    assert.equal(made.instructions, instructions, 'nothing swings');
  });
}

test('regions are split at the boundaries of a placement rule, and not merged across them while it exists', async () => {
  const made = await zoned(20, 3);
  const borders = { start_key: hex('00000001a'), end_key: hex('00000001c') };
  await put(made, [rule('table', 'voter', 3, { ...borders, ...inZone('a', 'b') })]);
  await made.world.run(4 * MINUTE_MS);
  const inside = made.regions.filter(({ range }) => range.start === '00000001a');
  assert.deepEqual(
    inside.map(({ range }) => range.end),
    ['00000001c'],
  );
  assert.match(shapes(made, inside), /^(a\*? a\*? b\*?|a\*? b\*? b\*?)( \| |$)/);
  assert.equal(made.regions.length, 5);
  await ask(made, { kind: 'set', name: 'split-merge-interval', value: '0s' });
  await made.world.run(4 * MINUTE_MS);
  assert.ok(
    made.regions.some(({ range }) => range.start === '00000001a' && range.end === '00000001c'),
    'the border stays',
  );
  await ask(made, { kind: 'change-rules', dropped: [{ groupId: 'test' }] });
  await made.world.run(4 * MINUTE_MS);
  assert.equal(made.regions.length, 1, 'without the rule they are merged');
  assert.equal(new Set(made.regions[0]?.peers.map(({ storeId }) => ZONES[storeId])).size, 3);
});

test('replicas move to a store that improves their isolation according to location-labels', async () => {
  const made = await SyntheticCluster.make(new SimulatedWorld(21), 0, swift);
  for (const [id, labels] of ['zone=a,host=x', 'zone=a,host=y', 'zone=b,host=x'].entries()) {
    await made.addStore(id + 1, labels);
  }
  made.spread(8, () => [1, 2, 3]);
  await made.world.run(5 * MINUTE_MS);
  assert.equal(made.peersOn(1), 8);
  await made.addStore(4, 'zone=c,host=x');
  const isApart = () =>
    made.regions.every(({ peers }) => peers.some(({ storeId }) => storeId === 4)) && made.isComplete(3);
  assert.ok(await made.world.run(10 * MINUTE_MS, isApart), 'one replica in each zone');
  await ask(made, { kind: 'set', name: 'location-labels', value: 'host' });
  const byHost = () => made.regions.every(({ peers }) => peers.some(({ storeId }) => storeId === 2));
  assert.ok(await made.world.run(10 * MINUTE_MS, byHost), 'by host there is one place that differs');
});

test('neither repair nor balancing puts two replicas on the local nodes of one machine', async () => {
  const made = await SyntheticCluster.make(new SimulatedWorld(22), 0, swift);
  for (const id of [1, 2, 3]) await made.addStore(id, 'shoal-machine=a');
  made.spread(30, () => [1]);
  const onMachine = () => made.peersOn(1) + made.peersOn(2) + made.peersOn(3);
  await made.world.run(2 * MINUTE_MS);
  assert.equal(onMachine(), 30);
  for (const id of [4, 5]) await made.addStore(id);
  await made.world.run(10 * MINUTE_MS);
  assert.deepEqual([onMachine(), made.peersOn(4), made.peersOn(5)], [30, 30, 30]);
});

const REFUSED: readonly (readonly [name: string, rules: readonly RuleJson[], message: RegExp])[] = [
  [
    'an unknown label',
    [rule('x', 'voter', 1, { label_constraints: [{ key: 'rack', op: 'exists' }] })],
    /no store has a label rack/,
  ],
  [
    'an unknown value',
    [rule('x', 'voter', 1, inZone('mars'))],
    /no store has zone in mars; the existing stores have zone a, b, c/,
  ],
  [
    'what excludes itself',
    [
      rule('x', 'voter', 1, {
        label_constraints: [
          { key: 'zone', op: 'in', values: ['a'] },
          { key: 'zone', op: 'notIn', values: ['a'] },
        ],
      }),
    ],
    /no store can have zone in a and zone not in a/,
  ],
  ['two leaders', [rule('x', 'leader', 1), rule('y', 'leader', 1)], /ask for 2 leaders/],
  ['nobody to lead', [rule('x', 'follower', 3)], /allow no replica to lead/],
  ['no role', [rule('x', 'king', 3)], /its role must be one of voter, leader, follower, learner, not "king"/],
  ['no count', [rule('x', 'voter', 0)], /count must be an integer from 1 to 64, not 0/],
  [
    'a range that ends before it begins',
    [rule('x', 'voter', 3, { start_key: 'ff', end_key: '01' })],
    /must be greater than its start_key/,
  ],
  ['too many', [rule('x', 'voter', 16)], /ask for 16 replicas; the maximum is 15/],
];

test('invalid placement rules are rejected with the reason, and the existing rules stay', async () => {
  const made = await zoned(22, 1);
  for (const [name, rules, message] of REFUSED) await assert.rejects(put(made, rules), message, name);
  const kept = await ask(made, { kind: 'rules', prefix: '' });
  assert.deepEqual(
    kept.map(({ group_id, rules }) => [group_id, rules.map(({ id, count }) => `${id} ${count}`)]),
    [['pd', ['default 3']]],
  );
  await assert.rejects(ask(made, { kind: 'change-rules', dropped: [{ groupId: 'test', id: 'x' }] }), /no rule test\/x/);
});

test('the diagnosis of a region reports a placement rule with too few matching stores until one is added', async () => {
  const made = await zoned(23, 1);
  await put(made, [rule('three', 'voter', 3, inZone('a'))]);
  await made.world.run(2 * MINUTE_MS);
  const regionId = made.regions[0]?.regionId ?? 0;
  const why = async (): Promise<string> =>
    (await ask(made, { kind: 'why-region', regionId })).map(({ verdict, text }) => `${verdict}: ${text}`).join('\n');
  assert.match(
    await why(),
    /forbidden: 1 of 3 replicas needs a store by the rule 3 voters where zone in a \(test\/three\); 2 of 6 stores match its labels/,
  );
  assert.equal(made.regions[0]?.peers.length, 3, 'another one stands in');
  assert.equal(await scheduled(made), 'pending');
  ZONES[7] = 'a';
  await made.addStore(7, 'zone=a,host=h7');
  await made.world.run(2 * MINUTE_MS);
  assert.match(shapes(made), /^a a a\*$/);
  assert.match(await why(), /fine: 3 of 3, all on stores that are up; the rules are 3 voters where zone in a/);
});

test('placement rules survive a restart of the placement driver', async () => {
  const made = await zoned(24, 1);
  await put(made, [rule('leader', 'leader', 1, inZone('b')), rule('others', 'voter', 2)]);
  const reopened = await made.reopened();
  const groups = await made.world.settle(reopened.admin.ask({ kind: 'rules', prefix: 'test' }));
  assert.deepEqual(
    groups[0]?.rules.map(({ id, label_constraints }) => [id, label_constraints]),
    [
      ['leader', [{ key: 'zone', op: 'in', values: ['b'] }]],
      ['others', undefined],
    ],
  );
});

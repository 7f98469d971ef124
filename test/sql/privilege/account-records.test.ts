import assert from 'node:assert/strict';
import { test } from 'node:test';
import { featuresAt, NEWEST_FEATURE_VERSION, SeededRandom } from '../../../base/index.ts';
import { applyRecords, recordsOfChange } from '../../../sql/schema/privilege/account-records.ts';
import { type Account, AccountStore, type Grant, newAccount } from '../../../sql/schema/privilege/account-store.ts';
import { openTestStorage } from '../support/test-storage.ts';

const NAME = 'app@%';
const grantOn = (schema: string, privilege = 'SELECT'): Grant => ({
  schema,
  object: '*',
  privileges: [privilege],
  columns: {},
  grantOption: false,
});

test('one more grant writes two small records, however many grants the account has', () => {
  for (const count of [100, 1000]) {
    const grants = Array.from({ length: count }, (_, i) => grantOn(`d${i}`));
    const first = recordsOfChange(NAME, undefined, { ...newAccount('app', '%'), grants }, true);
    const stored = applyRecords(first, () => undefined).get(NAME)!;
    const after = { ...stored.account, grants: [...stored.account.grants.toSpliced(5, 1), grantOn('d5', 'INSERT')] };
    const records = recordsOfChange(NAME, stored, after, true);
    assert.equal(records.length, 2);
    assert.ok(records.every(({ value }) => value!.length < 300));
  }
});

test('every gateway has the same accounts and order of grants, also across the change of the format', async () => {
  const storage = await openTestStorage();
  let version = 30;
  const features = { has: (name: 'grant-records') => featuresAt(version).has(name) };
  const open = () => AccountStore.open(storage, features);
  const stores = [await open(), await open()];
  const model = new Map<string, readonly Grant[]>();
  const random = new SeededRandom(1);
  for (let step = 0; step < 300; step++) {
    if (step === 60) version = NEWEST_FEATURE_VERSION;
    const [store, user] = [stores[random.below(2)]!, `u${random.below(3)}`];
    const [dice, schema] = [random.below(20), `d${random.below(8)}%`];
    const edited = (grants: readonly Grant[] = []) => [
      ...grants.filter((grant) => grant.schema !== schema),
      ...(dice < 14 ? [grantOn(schema, `P${step}`)] : []),
    ];
    await store.change(() => {
      const old: Account = store.get(user, '%') ?? newAccount(user, '%');
      return { changes: [[`${user}@%`, dice === 19 ? undefined : { ...old, grants: edited(old.grants) }]] };
    });
    if (dice === 19) model.delete(user);
    else model.set(user, edited(model.get(user)));
    for (const each of random.below(3) === 0 ? [...stores, await open()] : [store]) {
      await each.refresh();
      for (const name of ['u0', 'u1', 'u2']) assert.deepEqual(each.matchLoaded(name, 'h')?.grants, model.get(name));
    }
  }
});

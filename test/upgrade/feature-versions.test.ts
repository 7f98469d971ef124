/** PD and stores activate a feature version together, record it in their directories, and refuse what is newer. */

import assert from 'node:assert/strict';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import {
  BASELINE_FEATURE_VERSION as BASELINE,
  type Env,
  FEATURES,
  NEWEST_FEATURE_VERSION as NEWEST,
  realEnv,
  type StoreId,
} from '../../base/index.ts';
import { PlacementDriver, type StoreDescriptor, withFeatureVersion } from '../../pd/index.ts';
import { ReplicatedPd } from '../../pd/replica/replicated-pd.ts';
import type { Message } from '../../raft/index.ts';
import { openStandaloneStore } from '../../tikv-lite/index.ts';
import { singleReplicaRegion } from '../../tikv-lite/raftstore/open-store.ts';
import { aStore } from '../pd/support/fixtures.ts';
import { SimulatedWorld } from '../simulation/env/index.ts';
import { unpackDirectory } from '../support/packed-directory.ts';
import { digestOf } from './directory-digest.ts';

const OLD_STORE = withFeatureVersion('8.5.0', BASELINE);
const NEW_STORE = withFeatureVersion('8.5.0', NEWEST);
const ACTIVATE = { kind: 'activate-features', version: NEWEST } as const;

function store(storeId: number, version: string): StoreDescriptor {
  return { ...aStore(storeId as StoreId), version };
}

async function readJson(world: SimulatedWorld, { disk }: Env, path: string): Promise<Record<string, unknown>> {
  const bytes = await world.settle(disk.readFile(path));
  return JSON.parse(Buffer.from(bytes ?? []).toString()) as Record<string, unknown>;
}

test('the table of feature versions has no gaps above the baseline', () => {
  const versions = [...new Set<number>(Object.values(FEATURES))].filter((version) => version > BASELINE);
  assert.deepEqual(
    versions.sort((a, b) => a - b),
    Array.from({ length: NEWEST - BASELINE }, (_, i) => BASELINE + i + 1),
  );
});

test('PD raises a stopped cluster of 0.18.0 to the baseline with its first new store, and refuses the old ones', async () => {
  const world = new SimulatedWorld(1);
  const env = world.machine('pd');
  const driver = await world.settle(PlacementDriver.open({ env, directory: '/pd' }));
  const retired = { ...store(1, withFeatureVersion('8.5.0', BASELINE - 1)), startedAtMs: 1 };
  // This stands for the state that an earlier PD has left.
  await world.settle(driver.bootstrap(retired, singleReplicaRegion(1 as StoreId)));
  const message = /0\.19\.0.*: store 1 at store-1:20160\. Either stop every process .* featureVersion 30$/;
  for (const version of ['8.5.0', '8.5.0+shoal.4', retired.version])
    await assert.rejects(world.settle(driver.putStore({ ...retired, version })), {
      kind: 'incompatible-version',
      message,
    });
  await world.settle(driver.putStore({ ...store(2, NEW_STORE), startedAtMs: 1 }));
  assert.equal((await readJson(world, env, '/pd/cluster'))['featureVersion'], BASELINE);
  assert.equal((await world.settle(driver.admin.ask(ACTIVATE))).activeVersion, BASELINE);
  await world.settle(driver.close());
});

test('PD enables the features of a new version only when all stores support them, and then refuses older stores', async () => {
  const world = new SimulatedWorld(1);
  const env = world.machine('pd');
  const open = () => world.settle(PlacementDriver.open({ env, directory: '/pd' }));
  let driver = await open();
  await world.settle(driver.bootstrap(store(1, OLD_STORE), singleReplicaRegion(1 as StoreId)));
  await world.settle(driver.putStore(store(2, NEW_STORE)));
  assert.equal((await world.settle(driver.admin.ask(ACTIVATE))).activeVersion, BASELINE);

  await world.settle(driver.putStore(store(1, NEW_STORE)));

  assert.equal((await world.settle(driver.admin.ask(ACTIVATE))).activeVersion, NEWEST);
  assert.equal((await readJson(world, env, '/pd/cluster'))['format'], 3);
  await world.settle(driver.close());
  driver = await open();
  await assert.rejects(world.settle(driver.putStore(store(1, OLD_STORE))), { kind: 'incompatible-version' });
  await world.settle(driver.close());
});

test('a feature version is activated only when all PD members support it, and each member records it', async () => {
  const world = new SimulatedWorld(1);
  const members = [1, 2, 3].map((memberId) => ({ memberId, name: `pd${memberId}`, address: `pd${memberId}:2379` }));
  const machines = members.map(({ name }) => world.machine(name));
  const group: ReplicatedPd[] = [];
  let oldMemberId = 0;
  for (const { memberId, name, address } of members) {
    const send = (messages: readonly Message[]): void => {
      const version = memberId === oldMemberId ? BASELINE : NEWEST;
      for (const one of messages)
        world.queue.schedule(1, () => group[one.to - 1]?.receive([one], address, undefined, version));
    };
    const options = { env: machines[memberId - 1] as Env, directory: '/pd', name, connect: () => ({ send }) };
    group.push(await world.settle(ReplicatedPd.open({ ...options, beginning: { kind: 'group', members } })));
  }
  assert.ok(await world.run(10_000, () => group.some(({ placementDriver: driver }) => driver !== undefined)));
  const driver =
    group.find((member) => member.placementDriver !== undefined)?.placementDriver ?? assert.fail('a member leads');
  oldMemberId = group.find((member) => member.placementDriver === undefined)?.self.memberId ?? 0;
  await world.run(1000);
  await world.settle(driver.bootstrap(store(1, NEW_STORE), singleReplicaRegion(1 as StoreId)));
  assert.equal((await world.settle(driver.admin.ask(ACTIVATE))).activeVersion, BASELINE);
  oldMemberId = 0;
  await world.run(1000);
  assert.equal((await world.settle(driver.admin.ask(ACTIVATE))).activeVersion, NEWEST);
  await world.run(2000);
  for (const env of machines) {
    const { format, featureVersion } = await readJson(world, env, '/pd/member');
    assert.deepEqual([format, featureVersion], [2, NEWEST]);
  }
});

test('a single server upgrades a 0.8.0 data directory but cannot hold that, and rejects a too new one', async (t) => {
  const directory = await unpackDirectory(join(import.meta.dirname, '..', '..', '..', 'test', 'upgrade', '60241362'));
  t.after(() => rm(directory, { recursive: true }));
  const identityPath = join(directory, 'STORE');
  const identity = async (): Promise<object> => JSON.parse(await readFile(identityPath, 'utf8')) as object;
  const versionAndFormat = async (holdsUpgrade: boolean): Promise<unknown> => {
    const place = { directory, pdDirectory: join(directory, 'pd'), address: 'host:4000', cacheBytes: 0 };
    const lone = await openStandaloneStore(realEnv, { ...place, holdsUpgrade });
    await lone.close();
    return [lone.featureVersion, Reflect.get(await identity(), 'format')];
  };
  const before = await digestOf(directory);
  await assert.rejects(versionAndFormat(true), { name: 'ConfigError', message: /can be held only from .* 0\.19\.0/ });
  assert.deepEqual(await digestOf(directory), before);
  assert.deepEqual(await versionAndFormat(false), [NEWEST, 3]);
  assert.deepEqual(await versionAndFormat(true), [NEWEST, 3]);
  await writeFile(identityPath, JSON.stringify({ ...(await identity()), featureVersion: NEWEST + 1 }));
  await assert.rejects(versionAndFormat(false), { kind: 'format-too-new', message: /start a newer release/ });
});

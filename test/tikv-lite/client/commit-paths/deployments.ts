/**
 * The three deployments on which commits are recorded. Each has the regions A, G and P, named after their first letters.
 * In a cluster, one store leads A and G, and another leads P.
 */

import { defined, isPromise, type Ts, type ValueOrPromise } from '../../../../base/index.ts';
import { openStorage } from '../../../../tikv-lite/client/local-storage.ts';
import type { Storage } from '../../../../tikv-lite/client/storage.ts';
import { RegionHost } from '../../../../tikv-lite/txn/region-host.ts';
import type { SimulatedWorld } from '../../../simulation/env/index.ts';
import { openCluster } from '../cluster.ts';
import { Stores } from '../stores.ts';

export const DEPLOYMENTS = ['standalone', 'cluster', 'tikv'] as const;
export type DeploymentName = (typeof DEPLOYMENTS)[number];

export interface Call {
  readonly region: string;
  readonly method: string;
  readonly request: unknown;
  send(): ValueOrPromise<unknown>;
}

export interface Observer {
  intercept(call: Call): ValueOrPromise<unknown>;
  onTimestamp(ts: Ts): void;
}

export interface Deployment {
  readonly world: SimulatedWorld;
  /** The observer sees the requests of this client. */
  readonly storage: Storage;
  /** A client that is not observed. */
  readonly other: Storage;
}

const REGIONS = ['A', 'G', 'P'];
const SPLITS = ['g', 'p'];
const LOCAL_METHODS = [
  ...['prewrite', 'commit', 'batchRollback', 'resolveLock', 'checkTxnStatus', 'txnHeartBeat', 'reserveCommit'],
  ...['pessimisticLock', 'pessimisticLockAll', 'pessimisticRollback', 'lockRanges', 'checkRanges', 'releaseRanges'],
  ...['ingest', 'scanLocks'],
];

export function openDeployment(name: DeploymentName, observer: Observer): Promise<Deployment> {
  return name === 'standalone' ? openStandalone(observer) : openStores(name === 'tikv', observer);
}

/** Returns a view of `target` in which some methods are replaced. */
function replacing<T extends object>(target: T, methods: Readonly<Record<string, unknown>>): T {
  return new Proxy(target, {
    get(_, name) {
      const member = typeof name === 'string' && name in methods ? methods[name] : Reflect.get(target, name);
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
}

function observedOracle<T extends { getTs(): ValueOrPromise<Ts> }>(oracle: T, observer: Observer): T {
  const observe = (ts: Ts): Ts => {
    observer.onTimestamp(ts);
    return ts;
  };
  const getTs = (): ValueOrPromise<Ts> => {
    const ts = oracle.getTs();
    return isPromise(ts) ? ts.then(observe) : observe(ts);
  };
  return replacing(oracle, { getTs });
}

async function openStandalone(observer: Observer): Promise<Deployment> {
  const { world, machine, regions, oracle } = await openCluster({ splits: SPLITS });
  const { clock, timers } = machine;
  const host = new RegionHost({ timers, oracle });
  const other = await world.settle(openStorage({ host, regions, oracle, clock, timers }));
  const observed = new Map(
    host.regions.map((region) => {
      const at = regions.findIndex(({ regionRange }) => regionRange.start === region.range.start);
      const methods = LOCAL_METHODS.map((method) => [
        method,
        (...args: unknown[]) =>
          observer.intercept({
            region: REGIONS[at]!,
            method,
            request: args[0],
            send: () => Reflect.apply(Reflect.get(region, method), region, args),
          }),
      ]);
      return [region, replacing(region, Object.fromEntries(methods))];
    }),
  );
  const regionAtOrBefore: RegionHost['regionAtOrBefore'] = (key) =>
    observed.get(defined(host.regionAtOrBefore(key), 'a region'));
  const options = { host: replacing(host, { regionAtOrBefore }), oracle: observedOracle(oracle, observer) };
  return { world, other, storage: await world.settle(openStorage({ ...options, clock, timers })) };
}

async function openStores(isTikvOnly: boolean, observer: Observer): Promise<Deployment> {
  const stores = await Stores.open({ seed: 1, stores: 2, segmentBytes: 32 << 20, isTikvOnly });
  for (const at of SPLITS) await stores.split(at);
  for (const at of ['a', ...SPLITS]) await stores.moveLeader(at, at === 'p' ? 2 : 1);
  const { storage, wire } = stores.client(observedOracle(stores.pd, observer));
  const other = stores.client().storage;
  // Both clients learn the leaders now, so that no recorded request is redirected.
  for (const client of [storage, other]) await stores.write(client, { a: 'old', g: 'old', p: 'old' });
  const names = new Map(['a', ...SPLITS].map((key, at) => [stores.regionAt(key), REGIONS[at]!]));
  const call = wire.call.bind(wire);
  wire.call = (async (...args: Parameters<typeof call>) => {
    const [, { regionId }, method, [request]] = args;
    return await observer.intercept({
      region: names.get(regionId)!,
      method,
      request,
      send: () => call(...args),
    });
  }) as typeof call;
  return { world: stores.world, storage, other };
}

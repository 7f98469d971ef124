/**
 * A mock of PD 8.5. It has service safe points and etcd on the same port, but neither GC states nor Shoal's extensions.
 */

import { MAX_TS } from '../../../base/index.ts';
import { etcdserverpb, type GrpcServer, mvccpb, pdpb } from '../../../base/rpc/index.ts';

const CLUSTER_ID = 77n;
const header = { clusterId: CLUSTER_ID };

export interface OlderDriver {
  /** By service, with TiDB's own `gc_worker`. */
  readonly services: Map<string, bigint>;
  gcSafePoint: bigint;
  /** The keys in etcd. Each write has its own revision. */
  readonly pairs: Map<string, { readonly value: string; readonly revision: bigint }>;
  /** Called before a write that depends on a revision is looked at. */
  beforeWrite: () => void;
}

export function addOlderDriver(server: GrpcServer): OlderDriver {
  const driver: OlderDriver = {
    services: new Map([['gc_worker', 0n]]),
    gcSafePoint: 0n,
    pairs: new Map(),
    beforeWrite: () => undefined,
  };
  server.add(pdpb.PDDefinition, {
    getMembers: () => pdpb.GetMembersResponse.create({ header }),
    getGCSafePoint: () => ({ header, safePoint: driver.gcSafePoint }),
    updateGCSafePoint: ({ safePoint }) => {
      if (safePoint > driver.gcSafePoint) driver.gcSafePoint = safePoint;
      return { header, newSafePoint: driver.gcSafePoint };
    },
    updateServiceGCSafePoint: (request) => serve(driver, request),
  });
  server.add(etcdserverpb.KVDefinition, {
    range: ({ key }) => {
      const pair = driver.pairs.get(textOf(key));
      const kvs = pair && [{ key, value: Buffer.from(pair.value), modRevision: pair.revision }];
      return etcdserverpb.RangeResponse.create({ kvs: kvs?.map((kv) => mvccpb.KeyValue.create(kv)) ?? [] });
    },
    txn: ({ compare, success }) => {
      driver.beforeWrite();
      const isAsSeen = compare.every(
        ({ key, targetUnion }) => (driver.pairs.get(textOf(key))?.revision ?? 0n) === targetUnion?.value,
      );
      const put = success[0]?.request;
      if (isAsSeen && put?.$case === 'requestPut') setPair(driver, textOf(put.value.key), textOf(put.value.value));
      return etcdserverpb.TxnResponse.create({ succeeded: isAsSeen });
    },
  });
  return driver;
}

export function setPair({ pairs }: OlderDriver, key: string, value: string): void {
  pairs.set(key, { value, revision: (pairs.get(key)?.revision ?? 0n) + 1n });
}

function serve({ services }: OlderDriver, request: pdpb.UpdateServiceGCSafePointRequest) {
  const service = textOf(request.serviceId);
  const lowest = (): readonly [string, bigint] => [...services].sort(([, a], [, b]) => Number(a - b))[0]!;
  if (service === 'gc_worker' && request.TTL !== MAX_TS >> 1n) throw new Error('gc_worker stands for ever');
  if (request.TTL <= 0n) services.delete(service);
  else if (request.safePoint >= lowest()[1]) services.set(service, request.safePoint);
  const [name, minSafePoint] = lowest();
  return { header, serviceId: Buffer.from(name), TTL: 1n, minSafePoint };
}

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString();
}

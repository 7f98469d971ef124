/** Planted bugs in cluster administration: PD after a failover, the stores' heartbeats, and DDL. */

import type { Key, PeerId } from '../../../base/index.ts';
import type { PdClient } from '../../../pd/index.ts';
import { gatewayKey } from '../../../sql/coordination/membership/gateway-records.ts';
import type { ClusterStorage } from '../../../tikv-lite/index.ts';
import { type OperationsOptions, planOperations, runOperations } from '../operations/run.ts';
import { forgetting } from './driver-bugs.ts';
import type { PlantedBug } from './planted-bug.ts';

/** Omits demoted voters from heartbeats, so that their stores appear empty too early. */
function silentOfDemoted(pd: PdClient): PdClient {
  const voted = new Set<PeerId>();
  const tell = pd.regionHeartbeat.bind(pd);
  pd.regionHeartbeat = (heartbeat) => {
    const { region } = heartbeat;
    for (const { peerId, role } of region.peers) if (role !== 'learner') voted.add(peerId);
    const peers = region.peers.filter(({ peerId, role }) => role !== 'learner' || !voted.has(peerId));
    tell({ ...heartbeat, region: { ...region, peers } });
  };
  return pd;
}

/** The gateway sees no other gateways, so its DDL does not wait for them and they keep using an older schema. */
function lonelyGateway(storage: ClusterStorage): ClusterStorage {
  let own: Key | undefined;
  const begin = storage.begin.bind(storage);
  storage.begin = (startTs, options) => {
    const transaction = begin(startTs, options);
    const put = transaction.put.bind(transaction);
    transaction.put = (key, value) => {
      if (isGateway(key)) own = key;
      put(key, value);
    };
    return transaction;
  };
  const snapshot = storage.snapshot.bind(storage);
  storage.snapshot = (ts, reads) => {
    const reader = snapshot(ts, reads);
    const scan = reader.scan.bind(reader);
    reader.scan = (range, options) => {
      const scanner = scan(range, options);
      const next = scanner.next.bind(scanner);
      scanner.next = async (count) => (await next(count)).filter(({ key }) => !isGateway(key) || key === own);
      return scanner;
    };
    return reader;
  };
  return storage;
}

function isGateway(key: Key): boolean {
  return key.startsWith(gatewayKey(''));
}

function operations(name: string, options: OperationsOptions, firstSeed = 1): PlantedBug {
  return { name, firstSeed, run: (seed) => runOperations(planOperations(seed, 5), options) };
}

export const OPERATION_BUGS: readonly PlantedBug[] = [
  operations('safe points forgotten at a failover', {
    driverComponents: { sent: forgetting((name) => name === 'state/gc') },
  }),
  operations('placement rules forgotten at a failover', {
    driverComponents: { sent: forgetting((name) => name.startsWith('state/rules/')) },
  }),
  operations('a store given up with a replica on it', { components: { pd: silentOfDemoted } }),
  operations('schema changes that wait for no other gateway', { storage: lonelyGateway }),
];

/**
 * Registers PD's gRPC services: pdpb.PD as TiKV stores and clients call it, the few etcd calls that clients make at the
 * same address, and the health check.
 */

import type { Clock } from '../../base/index.ts';
import { addHealthService, etcdserverpb, type GrpcServer, type Handlers, pdpb } from '../../base/rpc/index.ts';
import type { PlacementDriver } from '../server/placement-driver.ts';
import { clusterHandlers } from './cluster-handlers.ts';
import { gcHandlers } from './gc-handlers.ts';
import { type Group, keyHandlers, listHandlers, memberHandlers } from './member-services.ts';
import { regionHandlers } from './region-handlers.ts';
import { Responder } from './responder.ts';
import { serveTso } from './tso-service.ts';

export interface PdServiceOptions {
  /** The host:port at which other processes reach this server. */
  readonly advertiseAddress: string;
  /** True if the server uses TLS. */
  readonly isSecure?: boolean;
  readonly clock: Clock;
}

/** Returns the handlers of the calls that the PD leader serves. */
export function leaderHandlers(driver: PlacementDriver, clock: Clock): Handlers<typeof pdpb.PDDefinition> {
  const responder = new Responder(driver.clusterId);
  return {
    ...clusterHandlers(driver, responder),
    ...regionHandlers(driver, responder),
    ...gcHandlers(driver, responder, () => clock.nowMs()),
    tso: (stream) => serveTso(driver, stream, (header) => responder.checkCluster(header)),
  };
}

/** Registers the services of a standalone PD. Call this before the server listens. */
export function addPdService(server: GrpcServer, driver: PlacementDriver, options: PdServiceOptions): void {
  const { advertiseAddress: address, isSecure = false, clock } = options;
  const group: Group = {
    clusterId: driver.clusterId,
    selfId: 1,
    members: [{ memberId: 1, name: 'pd', address, isLearner: false, hasStarted: true }],
    leaderId: 1,
    term: 1,
    get txnSafePoint() {
      return driver.gcState.txnSafePoint;
    },
  };
  server.add(pdpb.PDDefinition, { ...memberHandlers(group, isSecure), ...leaderHandlers(driver, clock) });
  server.add(etcdserverpb.ClusterDefinition, listHandlers(group, isSecure));
  server.add(etcdserverpb.KVDefinition, keyHandlers(group));
  addHealthService(server, [pdpb.PDDefinition.fullName]);
}

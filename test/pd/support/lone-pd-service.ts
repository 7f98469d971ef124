/** Serves a PlacementDriver over gRPC without a Raft group around it. */

import type { Clock } from '../../../base/index.ts';
import { addHealthService, etcdserverpb, type GrpcServer, pdpb } from '../../../base/rpc/index.ts';
import { keyHandlers, listHandlers, memberHandlers, type PdMembership } from '../../../pd/rpc/member-services.ts';
import { leaderHandlers } from '../../../pd/rpc/pd-service.ts';
import type { PlacementDriver } from '../../../pd/server/placement-driver.ts';

export interface PdServiceOptions {
  /** The host:port at which other processes reach this server. */
  readonly advertiseAddress: string;
  /** True if the server uses TLS. */
  readonly isSecure?: boolean;
  readonly clock: Clock;
}

/** Registers the services of a standalone PD. Call this before the server listens. */
export function addPdService(server: GrpcServer, driver: PlacementDriver, options: PdServiceOptions): void {
  const { advertiseAddress: address, isSecure = false, clock } = options;
  const group: PdMembership = {
    clusterId: driver.clusterId,
    selfId: 1,
    members: [{ memberId: 1, name: 'pd', address, isLearner: false, hasStarted: true }],
    leaderId: 1,
    term: 1,
    get txnSafePoint() {
      return driver.gcState.txnSafePoint;
    },
  };
  server.add(pdpb.PDDefinition, { ...memberHandlers(group, isSecure), ...leaderHandlers(driver, clock, server) });
  server.add(etcdserverpb.ClusterDefinition, listHandlers(group, isSecure));
  server.add(etcdserverpb.KVDefinition, keyHandlers(group));
  addHealthService(server, [pdpb.PDDefinition.fullName]);
}

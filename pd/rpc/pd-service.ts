/** The calls of pdpb.PD that only the leader serves. */

import type { Clock } from '../../base/index.ts';
import type { GrpcServer, Handlers, pdpb } from '../../base/rpc/index.ts';
import type { PlacementDriver } from '../server/placement-driver.ts';
import { clusterHandlers } from './cluster-handlers.ts';
import { gcHandlers } from './gc-handlers.ts';
import { regionHandlers, tikvOnlySplitHandlers } from './region-handlers.ts';
import { Responder } from './responder.ts';
import { serveTso } from './tso-service.ts';

/** Returns the handlers of the calls that the PD leader serves. */
export function leaderHandlers(
  driver: PlacementDriver,
  clock: Clock,
  { guard, isTikvOnly }: Pick<GrpcServer, 'guard' | 'isTikvOnly'>,
): Handlers<typeof pdpb.PDDefinition> {
  const responder = new Responder(driver.clusterId, guard);
  return {
    ...clusterHandlers(driver, responder),
    ...regionHandlers(driver, responder),
    ...(isTikvOnly && tikvOnlySplitHandlers(driver, responder)),
    ...gcHandlers(driver, responder, () => clock.nowMs()),
    tso: (stream) => serveTso(driver, stream, (header) => responder.checkCluster(header, stream.peer)),
  };
}

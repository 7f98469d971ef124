/** The calls of pdpb.PD that only the leader serves. */

import type { Clock } from '../../base/index.ts';
import { type GrpcServer, type Handlers, pdpb } from '../../base/rpc/index.ts';
import type { PlacementDriver } from '../server/placement-driver.ts';
import { clusterHandlers } from './cluster-handlers.ts';
import { gcHandlers } from './gc-handlers.ts';
import { lookUpHandlers, regionChangeHandlers, serveHeartbeats, serveRegionQueries } from './region-handlers.ts';
import { PdResponseBuilder } from './responder.ts';
import { serveTso } from './tso-service.ts';

/** Returns the handlers of the calls that the PD leader serves. */
export function leaderHandlers(
  driver: PlacementDriver,
  clock: Clock,
  { guard }: Pick<GrpcServer, 'guard'>,
): Handlers<typeof pdpb.PDDefinition> {
  const responder = new PdResponseBuilder(driver.clusterId, guard);
  const nowMs = (): number => clock.nowMs();
  return {
    ...responder.handlersOf({
      ...clusterHandlers(driver),
      ...lookUpHandlers(driver),
      ...regionChangeHandlers(driver),
      ...gcHandlers(driver, nowMs),
    }),
    loadGlobalConfig: ({ names }) =>
      pdpb.LoadGlobalConfigResponse.create({
        items: names.map((name) => ({
          ...pdpb.GlobalConfigItem.create({ name }),
          error: { type: pdpb.ErrorType.GLOBAL_CONFIG_NOT_FOUND, message: `no configuration ${name}` },
        })),
      }),
    queryRegion: (stream) => serveRegionQueries(driver, responder, stream),
    regionHeartbeat: (stream) => serveHeartbeats(driver, responder, stream),
    tso: (stream) => serveTso(driver, stream, (header) => responder.checkCluster(header, stream.peer)),
  };
}

/**
 * Divides a resource group's request unit quota among the gateways. Every second, each gateway publishes its demand and
 * computes its own share. 90 % of the quota is divided in proportion to demand, and 10 % evenly, so that an idle
 * gateway can start work. All gateways use the same records, so the shares add up without a coordinator. A dead
 * gateway's demand expires after a few seconds.
 */

/** A gateway's demand in request units per second, by group. */
export interface GatewayDemand {
  /** Unix time in seconds, by the writer's clock. */
  readonly atSeconds: number;
  readonly units: Readonly<Record<string, number>>;
}

const EVENLY_SPLIT_FRACTION = 0.1;
/** A demand expires after this time, which allows for a few seconds of clock skew. */
export const DEMAND_EXPIRY_SECONDS = 15;

/** Returns this gateway's fraction of the group's quota. `demands` includes `own`. */
export function partOf(group: string, own: GatewayDemand, demands: readonly GatewayDemand[]): number {
  const current = demands.filter(({ atSeconds }) => Math.abs(own.atSeconds - atSeconds) < DEMAND_EXPIRY_SECONDS);
  const wanted = (demand: GatewayDemand): number => Math.max(0, demand.units[group] ?? 0);
  const total = current.reduce((sum, demand) => sum + wanted(demand), 0);
  const even = 1 / Math.max(1, current.length);
  return total === 0 ? even : EVENLY_SPLIT_FRACTION * even + (1 - EVENLY_SPLIT_FRACTION) * (wanted(own) / total);
}

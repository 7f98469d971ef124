/**
 * How the gateways of a cluster share the units of a limited group. Each says every second what its statements took or waited
 * for, and takes the part of the whole that this is of what all want: nine tenths go by demand, one tenth is dealt out evenly, so
 * that whoever begins has something. All reckon with the same records, so the parts add up to the whole without a judge, and a
 * gateway that is gone counts for no more than its last seconds.
 */

/** Units a second, by group. */
export interface Demand {
  /** Seconds since 1970 by the writer's clock. */
  readonly atSeconds: number;
  readonly units: Readonly<Record<string, number>>;
}

const EVEN_PART = 0.1;
/** Clocks of gateways may differ by some seconds. */
export const STALE_SECONDS = 15;

/** The part of this gateway, which is among `demands`. */
export function partOf(group: string, own: Demand, demands: readonly Demand[]): number {
  const current = demands.filter(({ atSeconds }) => Math.abs(own.atSeconds - atSeconds) < STALE_SECONDS);
  const wanted = (demand: Demand): number => Math.max(0, demand.units[group] ?? 0);
  const total = current.reduce((sum, demand) => sum + wanted(demand), 0);
  const even = 1 / Math.max(1, current.length);
  return total === 0 ? even : EVEN_PART * even + (1 - EVEN_PART) * (wanted(own) / total);
}

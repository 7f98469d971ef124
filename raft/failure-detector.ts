/**
 * How long a host waits for a silent member. A follower refuses votes for its election timeout, and states that time in
 * its heartbeat responses, so leases follow it although members may differ in it. The grace only delays campaigns and
 * the resignation of a leader.
 */

import type { Config } from './config.ts';

/** The range of the election timeout that can be configured. The shortest is also the default. */
export const MIN_ELECTION_TIMEOUT_MS = 1000;
export const MAX_ELECTION_TIMEOUT_MS = 60_000;

export interface FailureDetector<Id> {
  readonly electionTimeoutMs: number;
  /** Returns the further time that a member gets because it is alive but stalled. Call it repeatedly while it is silent. */
  stallGraceMs(id: Id): number;
}

/** Returns the detector for members with other ids. A member that `resolve` does not know gets no grace. */
export function mapFailureDetector<From, To>(
  detector: FailureDetector<To> | undefined,
  resolve: (id: From) => To | undefined,
): FailureDetector<From> | undefined {
  if (detector === undefined) return undefined;
  return {
    electionTimeoutMs: detector.electionTimeoutMs,
    stallGraceMs(id) {
      const resolved = resolve(id);
      return resolved === undefined ? 0 : detector.stallGraceMs(resolved);
    },
  };
}

export type ElectionTiming = Required<Pick<Config, 'electionTick' | 'extraElectionTicks' | 'stallGraceTicks'>>;

export function electionTiming(
  detector: FailureDetector<number> | undefined,
  { electionTick, tickMs }: { readonly electionTick: number; readonly tickMs: number },
): ElectionTiming {
  return {
    electionTick,
    extraElectionTicks: Math.max(0, Math.ceil((detector?.electionTimeoutMs ?? 0) / tickMs) - electionTick),
    stallGraceTicks: (id) => Math.ceil((detector?.stallGraceMs(id) ?? 0) / tickMs),
  };
}

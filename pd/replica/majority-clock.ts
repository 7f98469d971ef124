/**
 * The wall clock of a PD group, which a minority of wrong clocks cannot move. Timestamps never go back, so the leader
 * must not issue even one from a wrong clock.
 *
 * Each member keeps the group's time as an offset from its monotonic clock. The offset follows its own wall clock
 * through small adjustments, but not through a jump. Members attach their clocks to Raft messages, and the time steps
 * only if a majority of the voters says that it is too early, or that it is too late. Followers take the leader's time,
 * so that it survives an election in which only one of two remaining clocks is right.
 */

import type { Clock } from '../../base/index.ts';

/** A larger change of the member's own wall clock is a jump. */
const MAX_ADJUSTMENT_MS = 500;
/** The time may differ this much from the majority's. It covers the delay of messages. */
const TOLERANCE_MS = 1000;
/** How long the majority must disagree before the time steps. It outlasts the readings of a clock that was corrected. */
const STEP_AFTER_MS = 3000;
const READING_TTL_MS = 2000;
/** After a longer gap this process may have been stalled, which makes the waiting readings look too early. */
const MAX_READING_GAP_MS = 700;
/** A clock that is this far behind the timestamps already issued is ignored at a start, if another one is not. */
const IMPLAUSIBLE_LAG_MS = 60_000;

export interface ClockReading {
  readonly wallMs: number;
  /** Undefined until the sender has learned the group's time. */
  readonly groupMs: number | undefined;
}

export interface ClockGroup {
  readonly memberId: number;
  voters(): readonly number[];
  /** Returns the persisted upper bound of the timestamps. */
  issuedUpToMs(): number;
}

/** A reading as offsets from this member's monotonic clock. */
interface PeerClock {
  readonly receivedMs: number;
  readonly wallOffsetMs: number;
  readonly groupOffsetMs: number | undefined;
}

export class MajorityClock {
  /** The machine's clock with the group's time in place of its wall clock. */
  readonly clock: Clock;
  readonly #machine: Clock;
  readonly #group: ClockGroup;
  readonly #peers = new Map<number, PeerClock>();
  #offsetMs: number | undefined;
  #comparedAtMs = Number.NEGATIVE_INFINITY;
  #agreedAtMs = 0;

  constructor(machine: Clock, group: ClockGroup) {
    this.#machine = machine;
    this.#group = group;
    const nowMs = (): number => this.#groupMs() ?? machine.nowMs();
    const nowMicros = (): number => {
      const groupMicros = nowMs() * 1000;
      const ownMicros = machine.nowMicros();
      // The group's time is usually the member's own clock, which is more precise.
      return Math.abs(ownMicros - groupMicros) < 2000 ? ownMicros : groupMicros;
    };
    this.clock = { ...machine, nowMs, nowMicros, monotonicMs: () => machine.monotonicMs() };
  }

  /** Returns the time, or undefined if it rests on a single clock. Members of earlier versions send no readings. */
  majorityTimeMs(): number | undefined {
    return this.#group.voters().length > 1 ? this.#groupMs() : undefined;
  }

  read(): ClockReading {
    return { wallMs: this.#machine.nowMs(), groupMs: this.#groupMs() };
  }

  record(memberId: number, { wallMs, groupMs }: ClockReading, { isLeader }: { readonly isLeader: boolean }): void {
    const receivedMs = this.#machine.monotonicMs();
    const groupOffsetMs = groupMs === undefined ? undefined : groupMs - receivedMs;
    this.#peers.set(memberId, { receivedMs, wallOffsetMs: wallMs - receivedMs, groupOffsetMs });
    for (const [id, peer] of this.#peers) if (receivedMs - peer.receivedMs > READING_TTL_MS) this.#peers.delete(id);
    if (isLeader && groupOffsetMs !== undefined) this.#keepBetween(groupOffsetMs, groupOffsetMs);
    else this.#compareWithVoters();
  }

  #groupMs(): number | undefined {
    const wallMs = this.#machine.nowMs();
    const monotonicMs = this.#machine.monotonicMs();
    const voters = this.#group.voters();
    if (voters.length !== 1 || voters[0] !== this.#group.memberId) {
      if (this.#offsetMs === undefined) return undefined;
      const runningMs = monotonicMs + this.#offsetMs;
      if (Math.abs(wallMs - runningMs) > MAX_ADJUSTMENT_MS) return Math.floor(runningMs);
    }
    this.#offsetMs = wallMs - monotonicMs;
    return wallMs;
  }

  #ownOffsetMs(): number {
    return this.#machine.nowMs() - this.#machine.monotonicMs();
  }

  /** With the readings of an odd number of voters, all present, both bounds are the median. */
  #compareWithVoters(): void {
    const voters = this.#group.voters();
    const offsets = voters
      .flatMap((id) => (id === this.#group.memberId ? this.#ownOffsetMs() : (this.#peers.get(id)?.wallOffsetMs ?? [])))
      .sort((a, b) => a - b);
    const majority = (voters.length >> 1) + 1;
    const [earliestMs, latestMs] = [offsets.at(-majority), offsets[majority - 1]];
    if (earliestMs === undefined || latestMs === undefined) return;
    this.#offsetMs ??= Math.min(Math.max(this.#initialOffsetMs(offsets) ?? earliestMs, earliestMs), latestMs);
    this.#keepBetween(earliestMs, latestMs);
  }

  /** Prefers the time that another member has kept, and then the earliest plausible clock, which can still be corrected. */
  #initialOffsetMs(sortedOffsets: readonly number[]): number | undefined {
    for (const { groupOffsetMs } of this.#peers.values()) if (groupOffsetMs !== undefined) return groupOffsetMs;
    const leastMs = this.#group.issuedUpToMs() - IMPLAUSIBLE_LAG_MS - this.#machine.monotonicMs();
    return sortedOffsets.find((offsetMs) => offsetMs >= leastMs);
  }

  #keepBetween(earliestMs: number, latestMs: number): void {
    const nowMs = this.#machine.monotonicMs();
    if (nowMs - this.#comparedAtMs > MAX_READING_GAP_MS) this.#agreedAtMs = nowMs;
    this.#comparedAtMs = nowMs;
    this.#offsetMs ??= earliestMs;
    const nearestMs = Math.min(Math.max(this.#offsetMs, earliestMs), latestMs);
    if (Math.abs(nearestMs - this.#offsetMs) > TOLERANCE_MS) {
      if (nowMs - this.#agreedAtMs < STEP_AFTER_MS) return;
      this.#offsetMs = nearestMs;
    }
    this.#agreedAtMs = nowMs;
    // The member's own clock is more precise than a reading that has travelled.
    const ownMs = this.#ownOffsetMs();
    if (Math.max(ownMs - earliestMs, latestMs - ownMs) <= MAX_ADJUSTMENT_MS) this.#offsetMs = ownMs;
  }
}

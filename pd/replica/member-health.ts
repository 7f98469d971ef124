/**
 * Judges whether the disk or the event loop of a PD member makes it unfit to lead, and which other members are fitter. Members attach a
 * report to their Raft messages. A disk that fails needs no judgement, because its member stops sending messages.
 */

import {
  type Clock,
  FULL_DISK_DEBOUNCE_MS,
  HealthReports,
  Hysteresis,
  isMuchSlower,
  type Logger,
  SLOW_DISK_DEBOUNCE_MS,
  Starvation,
  SyncLatency,
} from '../../base/index.ts';
import { MIN_FREE_DISK_BYTES } from './limits.ts';
import type { ClockReading } from './majority-clock.ts';

/** The mildest first. The journal is preallocated, so a member with a full disk still serves until its state grows. */
export const MEMBER_FAULTS = ['disk-full', 'disk-slow', 'starved'] as const;
export type MemberFault = (typeof MEMBER_FAULTS)[number];

export interface MemberHealthReport {
  readonly trouble: MemberFault | undefined;
  /** The median duration of the member's recent journal syncs. */
  readonly syncMs: number | undefined;
  /** Unlike the trouble, this is true as soon as the disk is full. */
  readonly isFull: boolean;
  /** The member's clocks when it sent the report. Earlier versions send none. */
  readonly clocks?: ClockReading | undefined;
}

export class MemberHealth {
  readonly latency: SyncLatency;
  readonly #clock: Clock;
  readonly #logger: Logger | undefined;
  readonly #peerHealthReports: HealthReports<number, MemberFault, MemberHealthReport>;
  readonly #isDiskFull = new Hysteresis(FULL_DISK_DEBOUNCE_MS);
  readonly #isDiskSlow = new Hysteresis(SLOW_DISK_DEBOUNCE_MS);
  readonly #starvation = new Starvation();
  #report: MemberHealthReport = { trouble: undefined, syncMs: undefined, isFull: false };

  constructor(clock: Clock, logger: Logger | undefined) {
    this.#clock = clock;
    this.#logger = logger;
    this.#peerHealthReports = new HealthReports(clock, MEMBER_FAULTS);
    this.latency = new SyncLatency(clock);
  }

  /** This member's health as of the last `update`. */
  get report(): MemberHealthReport {
    return this.#report;
  }

  /** Unlike the report, which names only the worst trouble, this has each one of the disk. */
  get diskFaults(): { readonly isFull: boolean; readonly isSlow: boolean } {
    return { isFull: this.#isDiskFull.isOn, isSlow: this.#isDiskSlow.isOn };
  }

  /** Whether the journal should be synced only to measure the disk. */
  get needsProbe(): boolean {
    return this.latency.needsProbe(this.#peerSyncLatenciesMs());
  }

  recordPeerReport(memberId: number, report: MemberHealthReport): void {
    this.#peerHealthReports.set(memberId, report);
  }

  /** Reevaluates the health of this member. Call it at least once a second. */
  update(freeBytes: number): void {
    const nowMs = this.#clock.monotonicMs();
    this.#peerHealthReports.discountStall(this.#starvation.observe(nowMs));
    const isFull = freeBytes < MIN_FREE_DISK_BYTES;
    this.#isDiskFull.observe(isFull, nowMs);
    const isSlow = this.#isDiskSlow.observe(this.latency.isSlow(this.#peerSyncLatenciesMs()), nowMs);
    const former = this.#report.trouble;
    const diskFault = isSlow ? 'disk-slow' : this.#isDiskFull.isOn ? 'disk-full' : undefined;
    const trouble = this.#starvation.isOn ? 'starved' : diskFault;
    this.#report = { trouble, syncMs: this.latency.medianMs, isFull };
    if (trouble === former) return;
    if (trouble === undefined) this.#logger?.info({ trouble: former }, 'this PD member has recovered');
    else
      this.#logger?.warn({ ...this.#report, freeBytes }, 'this PD member is unfit to lead; a healthier one takes over');
  }

  /** Returns the trouble of another member if it is worse than this one's. */
  worseFaultOf(memberId: number): MemberFault | undefined {
    return this.#peerHealthReports.faultWorseThan(this.#report.trouble, memberId);
  }

  /** Returns whether another member is known to be fitter to lead than this one. */
  isHealthier(memberId: number): boolean {
    const reports = this.#peerHealthReports;
    const other = reports.get(memberId);
    const { trouble, syncMs } = this.#report;
    if (other === undefined || reports.severityOf(other.trouble) >= reports.severityOf(trouble)) return false;
    if (trouble === 'starved') return true;
    return trouble === 'disk-slow' ? isMuchSlower(syncMs, other.syncMs) : !other.isFull;
  }

  #peerSyncLatenciesMs(): readonly number[] {
    return this.#peerHealthReports.current().flatMap(({ syncMs }) => syncMs ?? []);
  }
}

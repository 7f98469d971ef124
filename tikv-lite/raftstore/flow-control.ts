/**
 * Flow control (admission control) for Raft proposals. It limits the bytes and the number of proposals in flight, per
 * store and per region.
 *
 * A region may have at most as much in flight as remains free of the store's limit. One hot region can therefore use
 * half of the limit, n hot regions leave 1/(n+1) of it free, and a quiet region is never rejected because of a hot one.
 *
 * The limit falls gradually to zero when storage falls behind: when a Raft log write stalls, when the Raft log cannot
 * be truncated, or when LevelDB stalls writes because its memtable or level 0 is full. A rejection includes a backoff
 * hint, which is the estimated time to finish the work in flight.
 */

import type { Message } from '../../raft/index.ts';
import {
  MAX_BUSY_BACKOFF_MS,
  MAX_ENTRY_BYTES,
  MAX_PROPOSAL_BYTES,
  MAX_PROPOSALS,
  MAX_RAFT_LOG_SEGMENTS,
  MAX_RECEIVED_ENTRY_BYTES,
  MAX_STALL_MS,
  MIN_BUSY_BACKOFF_MS,
  RAFT_LOG_SEGMENTS_TO_TRIM,
  WRITE_STALL_THRESHOLD_MS,
} from './limits.ts';
import type { RegionErrorDetails, RegionErrorKind } from './region-kv.ts';
import { SlowScore } from './slow-score.ts';

/** The proposals in flight in a region or a store. */
export interface ProposalLoad {
  readonly count: number;
  readonly bytes: number;
}

/** Why a proposal is not taken, and what the caller may do about it. */
export interface ProposalRejection {
  readonly kind: RegionErrorKind;
  readonly message: string;
  readonly details?: RegionErrorDetails;
}

/** A running total of the proposals of a region, which also updates the total of its store. */
export class ProposalLoadCounter implements ProposalLoad {
  readonly #parent: ProposalLoadCounter | undefined;
  count = 0;
  bytes = 0;

  constructor(whole?: ProposalLoadCounter) {
    this.#parent = whole;
  }

  add(bytes: number): void {
    this.count++;
    this.bytes += bytes;
    this.#parent?.add(bytes);
  }

  remove(bytes: number): void {
    this.count--;
    this.bytes -= bytes;
    this.#parent?.remove(bytes);
  }
}

/** The current causes of backpressure in a store. */
export interface StoreBacklog {
  /** The duration of the log write in progress, or 0. */
  readonly logWriteMs: number;
  /** How long the loop has waited for the engine to take writes; 0 when it does not. */
  readonly engineWaitMs: number;
  readonly raftLogSegments: number;
}

/** A level from 0 (none) to 1 (reject everything), and its cause. */
export interface WritePressure {
  readonly level: number;
  readonly reason: string;
}

const NO_PRESSURE: WritePressure = { level: 0, reason: '' };

/** Maps `value` linearly from `from` … `to` onto 0 … 1. */
function linearRamp(value: number, from: number, to: number): number {
  return Math.min(1, Math.max(0, (value - from) / (to - from)));
}

export function pressureOf({ logWriteMs, engineWaitMs, raftLogSegments }: StoreBacklog): WritePressure {
  const log = linearRamp(logWriteMs, WRITE_STALL_THRESHOLD_MS, MAX_STALL_MS);
  const engine = linearRamp(engineWaitMs, WRITE_STALL_THRESHOLD_MS, MAX_STALL_MS);
  const size = linearRamp(raftLogSegments, RAFT_LOG_SEGMENTS_TO_TRIM, MAX_RAFT_LOG_SEGMENTS);
  const level = Math.max(log, engine, size);
  if (level === 0) return NO_PRESSURE;
  if (level === log)
    return { level, reason: `the disk has been writing the raft log for ${Math.round(logWriteMs)} ms` };
  if (level === engine) return { level, reason: `the engine has taken no writes for ${Math.round(engineWaitMs)} ms` };
  return { level, reason: `the raft log has ${raftLogSegments} segments that cannot be trimmed` };
}

/** The weight of a new sample in the moving averages of write time. */
const SMOOTHING_FACTOR = 0.2;
/** The assumed throughput of one long write. Short writes do not reveal it, because the sync dominates their time. */
const SEQUENTIAL_WRITE_BYTES_PER_MS = 256 << 10;
/** This many small proposals are admitted alongside a large value that fills their region's share. */
const SMALL_PROPOSAL_ALLOWANCE = 64;
const SMALL_PROPOSAL_BYTES = 16 << 10;

/** What flow control needs from its store. */
export interface FlowControlHost {
  monotonicMs(): number;
  /** The raft log: the segments it has, and the bytes it wrote so far. */
  readonly log: { readonly segmentCount: number; readonly writtenBytes: number };
  /** Default MAX_PROPOSAL_BYTES. */
  readonly maxProposalBytes?: number | undefined;
}

export class FlowControl {
  /** The proposals in flight in all regions. */
  readonly underWay = new ProposalLoadCounter();
  /** Proposals refused so far. */
  refusals = 0;
  #endedStallsMs = 0;
  readonly #host: FlowControlHost;
  readonly #slowScore: SlowScore;
  /** The average time per byte of log writes. */
  #msPerByte = 0;
  #msPerWrite = 0;
  #writeBeganMs: number | undefined;
  #bytesBeforeWrite = 0;
  #engineWaitBeganMs: number | undefined;
  /** The bytes of entries received from other stores before and since the start of the current log write. */
  #receivedBytesInLogWrite = 0;
  #receivedBytesSinceLogWrite = 0;

  constructor(host: FlowControlHost) {
    this.#host = host;
    this.#slowScore = new SlowScore(host.monotonicMs());
  }

  get pressure(): WritePressure {
    return pressureOf({
      logWriteMs: this.#logWriteMs(),
      engineWaitMs: this.#elapsedMs(this.#engineWaitBeganMs),
      raftLogSegments: this.#host.log.segmentCount,
    });
  }

  /** How slow the disk is, from 1 to 100, as of the last round. */
  get slowScore(): number {
    return this.#slowScore.value;
  }

  /** Ends a measurement round and returns the slow score. */
  takeSlowScore(): number {
    return this.#slowScore.endRound(this.#host.monotonicMs(), this.#logWriteMs());
  }

  logWriteBegins(): void {
    this.#writeBeganMs = this.#host.monotonicMs();
    this.#bytesBeforeWrite = this.#host.log.writtenBytes;
    this.#receivedBytesInLogWrite = this.#receivedBytesSinceLogWrite;
    this.#receivedBytesSinceLogWrite = 0;
  }

  logWriteEnded(): void {
    const ms = this.#logWriteMs();
    const bytes = this.#host.log.writtenBytes - this.#bytesBeforeWrite;
    this.#writeBeganMs = undefined;
    this.#receivedBytesInLogWrite = 0;
    this.#slowScore.note(ms);
    if (bytes === 0) return;
    this.#msPerByte += SMOOTHING_FACTOR * (ms / bytes - this.#msPerByte);
    this.#msPerWrite += SMOOTHING_FACTOR * (ms - this.#msPerWrite);
  }

  /** Called repeatedly while the loop waits for the engine to accept writes. */
  onEngineStalled(): void {
    this.#engineWaitBeganMs ??= this.#host.monotonicMs();
  }

  /** The total time for which the loop has waited for the engine. */
  get stalledMs(): number {
    return this.#endedStallsMs + this.#elapsedMs(this.#engineWaitBeganMs);
  }

  onEngineResumed(): void {
    this.#endedStallsMs = this.stalledMs;
    this.#engineWaitBeganMs = undefined;
  }

  /** Bytes of entries from other stores that are not in the log yet. */
  get unloggedReceivedBytes(): number {
    return this.#receivedBytesInLogWrite + this.#receivedBytesSinceLogWrite;
  }

  /** Called when the received entries were all in the log already. */
  onLogIdle(): void {
    this.#receivedBytesSinceLogWrite = 0;
  }

  /** Returns whether the entries of a message from another store fit. If not, Raft sends them again. */
  tryAdmitEntries({ type, entries }: Pick<Message, 'type' | 'entries'>): boolean {
    if (type !== 'MsgApp' || entries.length === 0) return true;
    let bytes = 0;
    for (const { data } of entries) bytes += data.length;
    const sum = this.unloggedReceivedBytes;
    if (sum > 0 && sum + bytes > MAX_RECEIVED_ENTRY_BYTES) return false;
    this.#receivedBytesSinceLogWrite += bytes;
    return true;
  }

  /** Returns a refusal if `bytes` more would exceed the limit of the store, or of a region with the load `region`. */
  proposalRejection(bytes: number, region: ProposalLoad): ProposalRejection | undefined {
    const { underWay } = this;
    if (underWay.count === 0) return undefined;
    const { level, reason } = this.pressure;
    const limit = (this.#host.maxProposalBytes ?? MAX_PROPOSAL_BYTES) * (1 - level);
    if (level === 1 || underWay.bytes + bytes > limit || underWay.count >= MAX_PROPOSALS) {
      const under = `${underWay.count} proposals of ${underWay.bytes} bytes are under way`;
      return this.#serverBusyRejection(reason === '' ? under : `${reason}; ${under}`);
    }
    if (region.count === 0) return undefined;
    const isBesideLarge = region.count < SMALL_PROPOSAL_ALLOWANCE && region.bytes > MAX_ENTRY_BYTES;
    if (isBesideLarge && bytes <= SMALL_PROPOSAL_BYTES) return undefined;
    const isHot = region.bytes + bytes > limit - underWay.bytes || region.count >= MAX_PROPOSALS - underWay.count;
    return isHot
      ? this.#serverBusyRejection(`${region.count} proposals of ${region.bytes} bytes are under way in this region`)
      : undefined;
  }

  /** The estimated time to finish the proposals in flight. */
  get estimatedWaitMs(): number {
    const { count, bytes } = this.underWay;
    const oneByOneMs = count * this.#msPerWrite + bytes / SEQUENTIAL_WRITE_BYTES_PER_MS;
    return Math.min(bytes * this.#msPerByte, oneByOneMs) + this.#logWriteMs();
  }

  /** Returns the duration of the log write in progress. */
  #logWriteMs(): number {
    return this.#elapsedMs(this.#writeBeganMs);
  }

  #elapsedMs(beganMs: number | undefined): number {
    return beganMs === undefined ? 0 : this.#host.monotonicMs() - beganMs;
  }

  #serverBusyRejection(reason: string): ProposalRejection {
    this.refusals++;
    const estimatedWaitMs = Math.ceil(this.estimatedWaitMs);
    const backOffMs = Math.min(MAX_BUSY_BACKOFF_MS, Math.max(MIN_BUSY_BACKOFF_MS, estimatedWaitMs));
    return { kind: 'server-is-busy', message: reason, details: { backOffMs, estimatedWaitMs } };
  }
}

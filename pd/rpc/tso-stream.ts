/**
 * The client side of the TSO stream, with request batching: all callers in one event-loop iteration share one request.
 * At most two requests are in flight (client-go allows one). Further callers share the next request, so a busy client
 * sends larger requests rather than more of them.
 *
 * If the stream breaks or times out, the waiting callers are rejected, and the next caller opens a new stream. If PD
 * has several members, the callers instead wait for the next leader, up to the same timeout.
 */

import { pause, type Timers, type Ts } from '../../base/index.ts';
import { type MessageStream, pdpb } from '../../base/rpc/index.ts';
import type { SequenceRequest, SequenceResponse } from '../cluster/sequencer.ts';
import { PdError } from '../protocol/messages.ts';
import { timestampFromProto } from './convert-heartbeat.ts';
import { checkHeader } from './errors.ts';
import { LEADER_SEARCH_AFTER_MS, type LeaderFinder, type PdConnection } from './leader-finder.ts';

type TsoCall = MessageStream<pdpb.TsoResponse, pdpb.TsoRequest>;

type TimestampWaiter = { readonly reject: (error: Error) => void } & (
  | { readonly request: undefined; readonly resolve: (ts: Ts) => void }
  | { readonly request: SequenceRequest; readonly resolve: (response: SequenceResponse) => void }
);

const MAX_BATCH = 10_000;
const MAX_WAITERS = 1_000_000;
/** The maximum number of batches in flight. */
const MAX_BATCHES_IN_FLIGHT = 2;
const RETRY_MS = 50;
/** The waiting callers are rejected after this many consecutive checks without a response. */
const MAX_WATCHDOG_MISSES = 10;

export class TsoStream {
  /** See `TimestampOracle.majorityTimeMs`. */
  majorityTimeMs: number | undefined;
  /** Each caller gets the last of this many consecutive timestamps. It must not change while requests are in flight. */
  stride = 1;
  readonly #leader: LeaderFinder;
  readonly #timers: Timers;
  readonly #header: pdpb.RequestHeader;
  #call: TsoCall | undefined;
  #link: PdConnection | undefined;
  #unsentRequests: TimestampWaiter[] = [];
  /** The batches in flight, in order. */
  #batchesInFlight: TimestampWaiter[][] = [];
  #isFlushing = false;
  /** True while the leader is being searched for. Nothing is sent in the meantime. */
  #isAwaitingRetry = false;
  #hasReceivedResponse = false;
  #hasWatchdog = false;
  #watchdogMisses = 0;
  #isClosed = false;

  constructor(leader: LeaderFinder, timers: Timers, header: pdpb.RequestHeader) {
    this.#leader = leader;
    this.#timers = timers;
    this.#header = header;
    leader.onLeaderChange(() => this.#onStreamError(this.#call, 'the PD leader has changed'));
  }

  /** Rejects with PdError 'unavailable'. */
  getTs(): Promise<Ts> {
    return new Promise((resolve, reject) => this.#enqueue({ request: undefined, resolve, reject }));
  }

  /** Sends a request to the sequencer, in the same message as the requests for timestamps. */
  sequence(request: SequenceRequest): Promise<SequenceResponse> {
    return new Promise((resolve, reject) => this.#enqueue({ request, resolve, reject }));
  }

  #enqueue(waiter: TimestampWaiter): void {
    const refusal = this.#isClosed
      ? 'closed'
      : this.#unsentRequests.length >= MAX_WAITERS
        ? 'too many requests are waiting for timestamps'
        : this.#isAwaitingRetry && this.#leader.isLeaderless && 'PD has no leader';
    if (refusal !== false) {
      waiter.reject(new PdError('unavailable', refusal));
      return;
    }
    this.#unsentRequests.push(waiter);
    if (this.#batchesInFlight.length < MAX_BATCHES_IN_FLIGHT) this.#flushSoon();
  }

  close(): void {
    this.#isClosed = true;
    this.#abandonStream('closed');
  }

  #flushSoon(): void {
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    this.#timers.nextTurn(() => this.#flush());
  }

  #flush(): void {
    this.#isFlushing = false;
    if (this.#isClosed) return;
    while (
      !this.#isAwaitingRetry &&
      this.#unsentRequests.length > 0 &&
      this.#batchesInFlight.length < MAX_BATCHES_IN_FLIGHT
    ) {
      const call = (this.#call ??= this.#connect());
      const batch = this.#unsentRequests.splice(0, MAX_BATCH);
      this.#batchesInFlight.push(batch);
      const sequences: SequenceRequest[] = [];
      for (const { request } of batch) if (request !== undefined) sequences.push(request);
      call.send({ header: this.#header, count: batch.length * this.stride, dcLocation: '', sequences });
    }
    this.#startWatchdog();
  }

  #connect(): TsoCall {
    this.#link = this.#leader.leaderConnection;
    const call = this.#link.channel.directCall(pdpb.PDDefinition, 'tso', this.#timers);
    call.onMessage((response) => this.#onResponse(call, response));
    call.onClose((error) => this.#onStreamError(call, error?.message ?? 'the stream has ended'));
    return call;
  }

  #onResponse(call: TsoCall, response: pdpb.TsoResponse): void {
    if (call !== this.#call) return;
    const batch = this.#batchesInFlight[0];
    const { timestamp, count, header } = response;
    try {
      checkHeader(header);
    } catch (error) {
      this.#onStreamError(call, String(error));
      return;
    }
    if (batch === undefined || timestamp === undefined || count !== batch.length * this.stride) {
      this.#onStreamError(call, 'the response does not match any request');
      return;
    }
    this.#hasReceivedResponse = true;
    this.majorityTimeMs = response.majorityTimeMs;
    this.#batchesInFlight.shift();
    const last = timestampFromProto(timestamp);
    const stride = BigInt(this.stride);
    let ts = last - BigInt(count);
    let sequenceIndex = 0;
    for (const waiter of batch) {
      const sequence = waiter.request && response.sequences[sequenceIndex++];
      if (waiter.request === undefined) waiter.resolve((ts += stride) as Ts);
      else if (sequence === undefined) waiter.reject(new PdError('unsupported', 'this PD has no sequencer'));
      else waiter.resolve(sequence);
    }
    if (!this.#isFlushing) this.#flush();
  }

  #onStreamError(call: TsoCall | undefined, message: string): void {
    if (call === undefined || call !== this.#call) return;
    this.#call = undefined;
    call.cancel();
    const link = this.#link;
    if (!this.#leader.hasMultipleMembers || link === undefined) {
      if (link !== undefined) void this.#leader.reportFailure(link);
      this.#rejectWaiters(message);
      return;
    }
    this.#unsentRequests = [...this.#batchesInFlight.flat(), ...this.#unsentRequests];
    this.#batchesInFlight = [];
    this.#isAwaitingRetry = true;
    void this.#waitBeforeRetry(link).then(() => {
      this.#isAwaitingRetry = false;
      this.#flushSoon();
    });
  }

  /** Waits until a leader is found, plus a short delay if it is the same one that just failed. */
  async #waitBeforeRetry(link: PdConnection): Promise<void> {
    await this.#leader.reportFailure(link);
    if (link === this.#leader.leaderConnection) await pause(this.#timers, RETRY_MS);
  }

  #rejectWaiters(message: string): void {
    const error = new PdError('unavailable', `no timestamp from the placement driver: ${message}`);
    const waiters = [...this.#batchesInFlight.flat(), ...this.#unsentRequests];
    this.#batchesInFlight = [];
    this.#unsentRequests = [];
    for (const { reject } of waiters) reject(error);
  }

  /** Checks periodically, while callers are waiting, that responses still arrive. */
  #startWatchdog(): void {
    if (this.#hasWatchdog || this.#isClosed) return;
    this.#hasWatchdog = true;
    this.#leader.refresh();
    this.#hasReceivedResponse = false;
    this.#timers.after(LEADER_SEARCH_AFTER_MS, () => {
      this.#hasWatchdog = false;
      if (this.#batchesInFlight.length === 0 && this.#unsentRequests.length === 0) return;
      this.#watchdogMisses = this.#hasReceivedResponse ? 0 : this.#watchdogMisses + 1;
      if (this.#watchdogMisses > 0 && this.#link !== undefined) void this.#leader.reportFailure(this.#link);
      if (this.#watchdogMisses >= MAX_WATCHDOG_MISSES) this.#abandonStream('the request timed out');
      this.#startWatchdog();
    });
  }

  #abandonStream(message: string): void {
    this.#watchdogMisses = 0;
    const call = this.#call;
    this.#call = undefined;
    call?.cancel();
    this.#rejectWaiters(message);
  }
}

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
import { PdError } from '../protocol/messages.ts';
import { timestampFromProto } from './convert-heartbeat.ts';
import { checkHeader } from './errors.ts';
import { type LeaderFinder, type PdLink, SILENCE_MS } from './leader-finder.ts';

type TsoCall = MessageStream<pdpb.TsoResponse, pdpb.TsoRequest>;

interface Waiter {
  readonly resolve: (ts: Ts) => void;
  readonly reject: (error: Error) => void;
}

export interface TsoStreamOptions {
  readonly leader: LeaderFinder;
  readonly timers: Timers;
  readonly header: pdpb.RequestHeader;
}

const MAX_BATCH = 10_000;
const MAX_WAITERS = 1_000_000;
/** The maximum number of batches in flight. */
const MAX_BATCHES_SENT = 2;
const RETRY_MS = 50;
/** The waiting callers are rejected after this many consecutive checks without a response. */
const MAX_SILENT_CHECKS = 10;

export class TsoStream {
  readonly #leader: LeaderFinder;
  readonly #timers: Timers;
  readonly #header: pdpb.RequestHeader;
  #call: TsoCall | undefined;
  #link: PdLink | undefined;
  #waiting: Waiter[] = [];
  /** The batches in flight, in order. */
  #sent: Waiter[][] = [];
  #isFlushing = false;
  /** True while the leader is being searched for. Nothing is sent in the meantime. */
  #isAwaitingRetry = false;
  #hasAnswered = false;
  #hasWatchdog = false;
  #silentChecks = 0;
  #isClosed = false;

  constructor({ leader, timers, header }: TsoStreamOptions) {
    this.#leader = leader;
    this.#timers = timers;
    this.#header = header;
    leader.onMove(() => this.#onStreamError(this.#call, 'the PD leader has changed'));
  }

  /** Rejects with PdError 'unavailable'. */
  getTs(): Promise<Ts> {
    return new Promise((resolve, reject) => {
      const refusal = this.#isClosed
        ? 'closed'
        : this.#waiting.length >= MAX_WAITERS
          ? 'too many requests are waiting for timestamps'
          : this.#isAwaitingRetry && this.#leader.isLost && 'PD has no leader';
      if (refusal !== false) {
        reject(new PdError('unavailable', refusal));
        return;
      }
      this.#waiting.push({ resolve, reject });
      if (this.#sent.length < MAX_BATCHES_SENT) this.#flushSoon();
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#giveUp('closed');
  }

  #flushSoon(): void {
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    this.#timers.nextTurn(() => this.#flush());
  }

  #flush(): void {
    this.#isFlushing = false;
    if (this.#isClosed) return;
    while (!this.#isAwaitingRetry && this.#waiting.length > 0 && this.#sent.length < MAX_BATCHES_SENT) {
      const call = (this.#call ??= this.#connect());
      const batch = this.#waiting.splice(0, MAX_BATCH);
      this.#sent.push(batch);
      call.send({ header: this.#header, count: batch.length, dcLocation: '' });
    }
    this.#startWatchdog();
  }

  #connect(): TsoCall {
    this.#link = this.#leader.current;
    const call = this.#link.channel.directCall(pdpb.PDDefinition, 'tso', this.#timers);
    call.onMessage((response) => this.#onResponse(call, response));
    call.onClose((error) => this.#onStreamError(call, error?.message ?? 'the stream has ended'));
    return call;
  }

  #onResponse(call: TsoCall, response: pdpb.TsoResponse): void {
    if (call !== this.#call) return;
    const batch = this.#sent[0];
    const { timestamp, count, header } = response;
    try {
      checkHeader(header);
    } catch (error) {
      this.#onStreamError(call, String(error));
      return;
    }
    if (batch === undefined || timestamp === undefined || count !== batch.length) {
      this.#onStreamError(call, 'the response does not match any request');
      return;
    }
    this.#hasAnswered = true;
    this.#sent.shift();
    const last = timestampFromProto(timestamp);
    let ts = last - BigInt(count - 1);
    for (const { resolve } of batch) resolve(ts++ as Ts);
    if (!this.#isFlushing) this.#flush();
  }

  #onStreamError(call: TsoCall | undefined, message: string): void {
    if (call === undefined || call !== this.#call) return;
    this.#call = undefined;
    call.cancel();
    const link = this.#link;
    if (!this.#leader.isGroup || link === undefined) {
      if (link !== undefined) void this.#leader.suspect(link);
      this.#rejectWaiters(message);
      return;
    }
    this.#waiting = [...this.#sent.flat(), ...this.#waiting];
    this.#sent = [];
    this.#isAwaitingRetry = true;
    void this.#waitBeforeRetry(link).then(() => {
      this.#isAwaitingRetry = false;
      this.#flushSoon();
    });
  }

  /** Waits until a leader is found, plus a short delay if it is the same one that just failed. */
  async #waitBeforeRetry(link: PdLink): Promise<void> {
    await this.#leader.suspect(link);
    if (link === this.#leader.current) await pause(this.#timers, RETRY_MS);
  }

  #rejectWaiters(message: string): void {
    const error = new PdError('unavailable', `no timestamp from the placement driver: ${message}`);
    const waiters = [...this.#sent.flat(), ...this.#waiting];
    this.#sent = [];
    this.#waiting = [];
    for (const { reject } of waiters) reject(error);
  }

  /** Checks periodically, while callers are waiting, that responses still arrive. */
  #startWatchdog(): void {
    if (this.#hasWatchdog || this.#isClosed) return;
    this.#hasWatchdog = true;
    this.#leader.refresh();
    this.#hasAnswered = false;
    this.#timers.after(SILENCE_MS, () => {
      this.#hasWatchdog = false;
      if (this.#sent.length === 0 && this.#waiting.length === 0) return;
      this.#silentChecks = this.#hasAnswered ? 0 : this.#silentChecks + 1;
      if (this.#silentChecks > 0 && this.#link !== undefined) void this.#leader.suspect(this.#link);
      if (this.#silentChecks >= MAX_SILENT_CHECKS) this.#giveUp('the request timed out');
      this.#startWatchdog();
    });
  }

  #giveUp(message: string): void {
    this.#silentChecks = 0;
    const call = this.#call;
    this.#call = undefined;
    call?.cancel();
    this.#rejectWaiters(message);
  }
}

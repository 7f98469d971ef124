/**
 * The client's connection to one store. It is a single BatchCommands stream, which the first call opens. The calls of
 * one event-loop iteration are sent in one message, and responses are matched by id. If the stream breaks, calls that
 * were already sent may have been executed, and unsent calls were not.
 *
 * A network failure may go unreported, so the client pings a store that stays silent while calls are outstanding. If
 * the store does not reply, the connection is dropped. Calls then fail immediately until the client has reconnected, so
 * that callers can try another replica.
 *
 * The connection also acts as a circuit breaker. If several calls in a row time out although the store is reachable,
 * the store gets no calls for a while, and then a single trial call.
 *
 * A forwarded link reaches its store through another one. It takes calls only once its store has identified itself,
 * because a store of an earlier version would answer them itself instead of forwarding them.
 */

import { GcFriendlyMap, messageOf, type StoreId, type TimerHandle } from '../../base/index.ts';
import { type GrpcChannel, type MessageStream, tikvpb } from '../../base/rpc/index.ts';
import { StoreUnreachableError } from '../txn/kv-service.ts';
import type { WireRequest, WireResponse } from './convert/calls.ts';
import { FORWARDED_HOST_HEADER } from './forwarding.ts';
import { messagesFittingInFrame, transferMsOf } from './frame-size.ts';
import {
  CALL_RECONNECT_MS,
  CIRCUIT_BREAKER_INITIAL_MS,
  CIRCUIT_BREAKER_MAX_MS,
  CONNECT_TIMEOUT_MS,
  CONNECTION_CHECK_INTERVAL_MS,
  GRACEFUL_CLOSE_MS,
  MAX_CALLS_IN_FLIGHT,
  MAX_COMMANDS_IN_FLIGHT,
  MAX_FRAME_CALLS,
  MAX_TIMED_OUT_CALLS,
  PROBE_TIMEOUT_MS,
  QUIET_CHECKS_BEFORE_GIVING_UP,
  QUIET_CHECKS_BEFORE_GIVING_UP_ON_TIKV,
  QUIET_CHECKS_BEFORE_PING,
  USE_PROXY_AFTER_MS,
} from './limits.ts';
import { channelToStore, StoreAddress, type StoreConnections } from './store-addresses.ts';

type Stream = MessageStream<tikvpb.BatchCommandsResponse, tikvpb.BatchCommandsRequest>;

/** The callbacks of one call, exactly one of which is invoked. */
export interface PendingCall {
  answered(response: WireResponse): void;
  failed(error: StoreUnreachableError): void;
}

interface SentCall {
  readonly call: PendingCall;
  readonly deadlineMs: number;
}

interface QueuedCall extends SentCall {
  readonly cmd: WireRequest;
}

/** A store that can forward calls. */
export interface ProxyStore {
  readonly storeId: StoreId;
  readonly address: string;
}

/** States in which no call is taken. */
const CALL_REJECTING_STATES: ReadonlySet<LinkState> = new Set(['waiting', 'doubtful', 'probing', 'closed']);

/**
 * 'waiting': the connection just broke. 'doubtful': it broke and has not been retried. 'probing': it is being retried.
 * 'trial': it is up, but must complete one call before it gets more.
 */
export type LinkState = 'idle' | 'connecting' | 'connected' | 'waiting' | 'doubtful' | 'probing' | 'trial' | 'closed';

export class StoreRpcConnection {
  readonly #storeId: StoreId;
  readonly #options: StoreConnections;
  readonly #address: StoreAddress;
  #state: LinkState = 'idle';
  #channel: GrpcChannel | undefined;
  #stream: Stream | undefined;
  #queue: QueuedCall[] = [];
  readonly #sent = new GcFriendlyMap<bigint, SentCall>();
  #nextId = 1n;
  #isFlushing = false;
  #isSendBlocked = false;
  #timeoutCheckTimer: TimerHandle | undefined;
  /** The timeout of the current state. */
  #stateTimer: TimerHandle | undefined;
  /** The number of consecutive checks with calls outstanding and nothing received. */
  #checksWithoutResponse = 0;
  #transferUntilMs = 0;
  #lastFailure = '';
  /** The number of calls that timed out since the last response. */
  #timedOutCallCount = 0;
  /** How many times in a row the circuit breaker has opened. */
  #circuitBreakerTrips = 0;
  /** Calls that were refused since the start. */
  refused = 0;
  #hasConnectionBroken = false;
  /** When the store became unreachable, if it still is. */
  #cutOffAtMs: number | undefined;
  readonly #chooseProxy: (() => ProxyStore | undefined) | undefined;

  /** With `chooseProxy`, which is called for each connection, the link is a forwarded one. */
  constructor(storeId: StoreId, options: StoreConnections, chooseProxy?: () => ProxyStore | undefined) {
    this.#chooseProxy = chooseProxy;
    if (chooseProxy !== undefined) this.#state = 'doubtful';
    this.#storeId = storeId;
    this.#options = options;
    this.#address = new StoreAddress(options, storeId, () => this.#onStreamError(this.#stream, 'the store has moved'));
  }

  send(request: WireRequest, timeoutMs: number, call: PendingCall): void {
    const isTried = this.#state === 'trial' && this.hasCalls;
    if (isTried || CALL_REJECTING_STATES.has(this.#state)) {
      this.refused++;
      call.failed(this.#unreachableError(this.#lastFailure, false));
      this.#probe();
      return;
    }
    if (this.#queue.length + this.#sent.size >= MAX_CALLS_IN_FLIGHT) {
      call.failed(this.#unreachableError('too many calls are under way', false));
      return;
    }
    this.#queue.push({ cmd: request, call, deadlineMs: this.#options.clock.monotonicMs() + timeoutMs });
    this.#scheduleTimeoutCheck();
    if (this.#state === 'idle') void this.#connect('connecting');
    else this.#flushSoon();
  }

  /** Sends a keep-alive. Returns whether the connection broke since the last call. */
  sendKeepAlive(): boolean {
    if (this.#state === 'connected') this.#stream?.send(this.#ping());
    const broke = this.#hasConnectionBroken;
    this.#hasConnectionBroken = false;
    return broke;
  }

  /** See StoreClient. */
  isReachable(): boolean {
    this.#probe();
    return this.#state === 'connected' || this.#state === 'trial';
  }

  get state(): LinkState {
    return this.#state;
  }

  get hasCalls(): boolean {
    return this.#queue.length + this.#sent.size > 0;
  }

  /** How long the store has not responded, counted from when the connection broke. It is 0 while the circuit breaker pauses. */
  get unreachableMs(): number {
    const isPaused = this.#circuitBreakerTrips > 0 && this.#state === 'waiting';
    return this.#cutOffAtMs === undefined || isPaused ? 0 : this.#options.clock.monotonicMs() - this.#cutOffAtMs;
  }

  /** The store as a proxy for others, while it is connected. */
  get asProxy(): ProxyStore | undefined {
    return this.#state === 'connected'
      ? this.#channel && { storeId: this.#storeId, address: this.#channel.address }
      : undefined;
  }

  get isRefusing(): boolean {
    return this.#state === 'trial' || CALL_REJECTING_STATES.has(this.#state);
  }

  close(): void {
    this.#fail('the client is closed');
    this.#state = 'closed';
    this.#timeoutCheckTimer?.cancel();
    this.#timeoutCheckTimer = undefined;
    this.#stateTimer?.cancel();
  }

  #unreachableError(message: string, mayHaveRun: boolean): StoreUnreachableError {
    return new StoreUnreachableError(this.#storeId, `store ${this.#storeId}: ${message}`, mayHaveRun);
  }

  #probe(): void {
    if (this.#state === 'doubtful') void this.#connect('probing');
  }

  async #connect(state: 'connecting' | 'probing'): Promise<void> {
    this.#state = state;
    let channel: GrpcChannel | undefined;
    try {
      const address = await this.#address.find();
      const server = this.#chooseProxy === undefined ? { storeId: this.#storeId, address } : this.#chooseProxy();
      if (server === undefined) throw new Error('no other store can forward its calls');
      channel = channelToStore(this.#options, server, { isWatched: true });
      await channel.ready({ timeoutMs: CONNECT_TIMEOUT_MS });
      if (this.#isClosed()) return channel.close();
      this.#channel = channel;
      this.#open(channel, address);
    } catch (error) {
      channel?.close();
      if (!this.#isClosed()) this.#onStreamError(undefined, messageOf(error));
    }
  }

  #open(channel: GrpcChannel, address: string): void {
    const stream =
      this.#chooseProxy === undefined
        ? channel.directCall(tikvpb.TikvDefinition, 'batchCommands', this.#options.timers)
        : channel.client(tikvpb.TikvDefinition).batchCommands({ [FORWARDED_HOST_HEADER]: address });
    stream.onMessage((batch) => {
      if (stream === this.#stream) this.#handleResponses(batch);
    });
    stream.onClose((error) => this.#onStreamError(stream, error?.message ?? 'the store ended the connection'));
    stream.onDrain(() => {
      this.#isSendBlocked = false;
      this.#flush();
    });
    this.#stream = stream;
    this.#checksWithoutResponse = 0;
    if (this.#state === 'probing') this.#sendProbe(stream);
    else {
      this.#state = 'connected';
      stream.send(this.#ping());
      this.#flush();
    }
  }

  /** Pings the store, because the OS accepts connections even for a stopped process. */
  #sendProbe(stream: Stream): void {
    stream.send(this.#ping());
    if (this.#chooseProxy !== undefined) {
      const cmd = { $case: 'getHealthFeedback', value: {} } as const;
      stream.send({ requests: [{ cmd }], requestIds: [this.#nextId++], clientSendTimeNs: 0n });
    }
    this.#stateTimer?.cancel();
    this.#stateTimer = this.#options.timers.after(PROBE_TIMEOUT_MS, () => {
      if (this.#state === 'probing') this.#onStreamError(stream, 'it does not respond to pings');
    });
  }

  #isClosed(): boolean {
    return this.#state === 'closed';
  }

  #handleResponses({ responses, requestIds, nextTransferMs }: tikvpb.BatchCommandsResponse): void {
    this.#checksWithoutResponse = 0;
    if (nextTransferMs !== undefined) this.#suspendTimeouts(nextTransferMs);
    if (this.#state === 'probing' && this.#isExpectedStore(responses)) {
      this.#cutOffAtMs = undefined;
      this.#stateTimer?.cancel();
      this.#state = this.#circuitBreakerTrips > 0 ? 'trial' : 'connected';
    }
    for (const [at, { cmd }] of responses.entries()) {
      const id = requestIds[at];
      const sent = id === undefined ? undefined : this.#sent.get(id);
      if (id === undefined || sent === undefined) continue;
      this.#sent.delete(id);
      this.#timedOutCallCount = 0;
      if (this.#state === 'trial') this.#state = 'connected';
      this.#circuitBreakerTrips = 0;
      if (cmd === undefined) sent.call.failed(this.#unreachableError('it does not know the command', false));
      else sent.call.answered(cmd);
    }
  }

  /** Returns whether the responses to a probe prove that the link's store has received it. */
  #isExpectedStore(responses: tikvpb.BatchCommandsResponse['responses']): boolean {
    if (this.#chooseProxy === undefined) return true;
    for (const { cmd } of responses) {
      if (cmd?.$case !== 'getHealthFeedback') continue;
      if (cmd.value.healthFeedback?.storeId === BigInt(this.#storeId)) return true;
      this.#onStreamError(this.#stream, 'the other store does not forward calls');
    }
    return false;
  }

  #flushSoon(): void {
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    this.#options.timers.nextTurn(() => {
      this.#isFlushing = false;
      this.#flush();
    });
  }

  #flush(): void {
    const stream = this.#stream;
    while (stream !== undefined && this.#queue.length > 0 && !this.#isSendBlocked) {
      const count = Math.min(messagesFittingInFrame(this.#queue, 0), MAX_FRAME_CALLS);
      const frame = this.#queue.length === count ? this.#queue : this.#queue.slice(0, count);
      this.#queue = frame === this.#queue ? [] : this.#queue.slice(count);
      const requests: tikvpb.BatchCommandsRequest_Request[] = [];
      const requestIds: bigint[] = [];
      for (const { cmd, call, deadlineMs } of frame) {
        const id = this.#nextId++;
        this.#sent.set(id, { call, deadlineMs });
        requests.push({ cmd });
        requestIds.push(id);
      }
      this.#suspendTimeouts(transferMsOf(requests[0]!.cmd));
      this.#isSendBlocked = !stream.send({ requests, requestIds, clientSendTimeNs: 0n });
      if (this.#stream !== stream) return;
    }
  }

  /** Suspends all timeouts while a large frame blocks the stream. gRPC's keepalive still detects a dead store. */
  #suspendTimeouts(ms: number): void {
    if (ms > 0) this.#transferUntilMs = Math.max(this.#transferUntilMs, this.#options.clock.monotonicMs() + ms);
  }

  #checkTimeouts(): void {
    this.#timeoutCheckTimer = undefined;
    if (this.#options.clock.monotonicMs() >= this.#transferUntilMs) {
      this.#watchForSilence();
      this.#failTimedOutCalls();
    }
    if (this.hasCalls && !this.#isClosed()) this.#scheduleTimeoutCheck();
  }

  #scheduleTimeoutCheck(): void {
    this.#timeoutCheckTimer ??= this.#options.timers.after(CONNECTION_CHECK_INTERVAL_MS, () => this.#checkTimeouts());
  }

  /**
   * Counts checks, not time, so that a process that was stalled reads pending responses before it declares the store
   * dead.
   */
  #watchForSilence(): void {
    const stream = this.#stream;
    // A store with this many commands in flight may have paused the stream.
    if (stream === undefined || this.#sent.size === 0 || this.#sent.size >= MAX_COMMANDS_IN_FLIGHT) {
      this.#checksWithoutResponse = 0;
      return;
    }
    this.#checksWithoutResponse++;
    if (this.#checksWithoutResponse === QUIET_CHECKS_BEFORE_PING) stream.send(this.#ping());
    const limit = this.#address.isTikv ? QUIET_CHECKS_BEFORE_GIVING_UP_ON_TIKV : QUIET_CHECKS_BEFORE_GIVING_UP;
    if (this.#checksWithoutResponse >= limit) this.#onStreamError(stream, 'it does not respond to pings');
  }

  #ping(isLast = false): tikvpb.BatchCommandsRequest {
    const empty = {
      $case: 'empty' as const,
      value: { testId: 0n, delayTime: 0n, keepsTransactions: true, endsStreams: !isLast, saysGoodbye: true },
    };
    return { requests: [{ cmd: empty }], requestIds: [this.#nextId++], clientSendTimeNs: 0n };
  }

  /** Fails the calls that timed out. They may still be executed. */
  #failTimedOutCalls(): void {
    const nowMs = this.#options.clock.monotonicMs();
    for (const [id, { call, deadlineMs }] of this.#sent) {
      if (deadlineMs > nowMs) continue;
      this.#sent.delete(id);
      this.#timedOutCallCount++;
      call.failed(this.#unreachableError('no answer in time', true));
    }
    if (this.#timedOutCallCount >= MAX_TIMED_OUT_CALLS || (this.#state === 'trial' && this.#timedOutCallCount > 0)) {
      this.#circuitBreakerTrips++;
      this.#onStreamError(this.#stream, `${this.#timedOutCallCount} calls in a row got no answer in time`);
    }
    const late = this.#queue.filter(({ deadlineMs }) => deadlineMs <= nowMs);
    if (late.length > 0) this.#queue = this.#queue.filter(({ deadlineMs }) => deadlineMs > nowMs);
    for (const { call } of late) call.failed(this.#unreachableError('not sent in time', false));
  }

  #onStreamError(stream: Stream | undefined, reason: string): void {
    if (this.#isClosed() || stream !== this.#stream) return;
    this.#options.logger?.debug({ store: this.#storeId, reason }, 'connection to a store broke');
    this.#hasConnectionBroken = true;
    this.#fail(reason);
    this.#state = 'waiting';
    this.#timedOutCallCount = 0;
    this.#cutOffAtMs ??= this.#options.clock.monotonicMs();
    const reconnectMs = this.#chooseProxy === undefined ? CALL_RECONNECT_MS : USE_PROXY_AFTER_MS;
    const pauseMs =
      this.#circuitBreakerTrips === 0
        ? reconnectMs
        : Math.min(CIRCUIT_BREAKER_MAX_MS, CIRCUIT_BREAKER_INITIAL_MS * 2 ** this.#circuitBreakerTrips);
    this.#stateTimer?.cancel();
    this.#stateTimer = this.#options.timers.after(pauseMs, () => {
      if (this.#state === 'waiting') this.#state = 'doubtful';
    });
  }

  /** Closes the stream gracefully, so that a reachable store knows that this client is still alive. */
  #closeGracefully(stream: Stream | undefined, channel: GrpcChannel | undefined): void {
    stream?.send(this.#ping(true));
    stream?.end();
    this.#options.timers.after(GRACEFUL_CLOSE_MS, () => {
      stream?.cancel();
      channel?.close();
    });
  }

  #fail(reason: string): void {
    this.#lastFailure = reason;
    this.#transferUntilMs = 0;
    const stream = this.#stream;
    const sent = [...this.#sent.values()];
    const queued = this.#queue.splice(0);
    this.#stream = undefined;
    this.#sent.clear();
    this.#isSendBlocked = false;
    this.#state = 'waiting';
    this.#closeGracefully(stream, this.#channel);
    this.#channel = undefined;
    for (const { call } of sent) call.failed(this.#unreachableError(reason, true));
    for (const { call } of queued) call.failed(this.#unreachableError(reason, false));
  }
}

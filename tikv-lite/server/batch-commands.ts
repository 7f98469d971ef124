/**
 * The server side of BatchCommands. A frame carries many commands. Each gets exactly one response, in any order, and
 * the responses of one event-loop iteration share a frame. As backpressure, the stream is paused if the client does not
 * read its responses or has too many commands in flight.
 */

import type { Timers, Ts } from '../../base/index.ts';
import { type IdentityGuard, type MessageStream, tikvpb } from '../../base/rpc/index.ts';
import { clusterIdOf } from './command-support.ts';
import { messagesFittingInFrame, transferMsOf } from './frame-size.ts';
import { MAX_COMMANDS_IN_FLIGHT } from './limits.ts';
import { TxnOwner, type TxnOwners } from './txn-owners.ts';

type Request = tikvpb.BatchCommandsRequest_Request;
type Response = tikvpb.BatchCommandsResponse_Response;
type Command = NonNullable<Request['cmd']>;
type Stream = MessageStream<tikvpb.BatchCommandsRequest, tikvpb.BatchCommandsResponse>;

/** The handlers by command case. A case without a handler gets an empty response. */
export type CommandTable = {
  readonly [Case in Command['$case']]?: (
    request: Extract<Command, { $case: Case }>['value'],
  ) => Promise<Extract<NonNullable<Response['cmd']>, { $case: Case }>['value']>;
};

const EMPTY_RESPONSE: Response = { cmd: undefined };

export interface BatchOptions {
  /** Tracks which transactions use the connection. */
  readonly owners?: TxnOwners | undefined;
  /** A command for another cluster ends the stream. */
  readonly guard?: IdentityGuard | undefined;
}

export function serveBatchCommands(
  stream: Stream,
  commands: CommandTable,
  timers: Timers,
  options: BatchOptions = {},
): void {
  new BatchConnection(stream, commands, timers, options);
}

class BatchConnection {
  readonly #stream: Stream;
  readonly #commands: CommandTable;
  readonly #timers: Timers;
  #responses: Response[] = [];
  #responseRequestIds: bigint[] = [];
  #inFlight = 0;
  #isFlushing = false;
  #isReceivePaused = false;
  #isSendBlocked = false;
  #isEnding = false;
  readonly #owners: TxnOwners | undefined;
  readonly #owner = new TxnOwner();
  readonly #guard: IdentityGuard | undefined;

  constructor(stream: Stream, commands: CommandTable, timers: Timers, { owners, guard }: BatchOptions) {
    this.#guard = guard;
    this.#owners = owners;
    stream.onClose(() => this.#owner.markClosed());
    this.#stream = stream;
    this.#commands = commands;
    this.#timers = timers;
    stream.onMessage((batch) => this.#handleRequests(batch));
    stream.onEnd(() => {
      this.#owner.ended();
      this.#isEnding = true;
      this.#endWhenDone();
    });
    stream.onDrain(() => {
      this.#isSendBlocked = false;
      this.#applyBackpressure();
    });
  }

  #handleRequests({ requests, requestIds }: tikvpb.BatchCommandsRequest): void {
    this.#owner.recordActivity();
    for (const [at, request] of requests.entries()) {
      const id = requestIds[at];
      if (id === undefined) break;
      const { cmd } = request;
      const refusal = cmd && this.#guard?.checkClusterId(clusterIdOf(cmd.value), this.#stream.peer);
      if (refusal !== undefined) {
        this.#stream.cancel(refusal);
        return;
      }
      this.#inFlight++;
      if (cmd !== undefined) this.#recordTxnOwner(cmd);
      const command = cmd === undefined ? undefined : this.#commands[cmd.$case];
      if (cmd === undefined || command === undefined) this.#queueResponse(id, EMPTY_RESPONSE);
      else void this.#runCommand(id, cmd, command as (value: unknown) => Promise<unknown>);
    }
    this.#applyBackpressure();
  }

  #recordTxnOwner({ $case, value }: Command): void {
    if (this.#owners === undefined) return;
    if ($case === 'pessimisticLock' || $case === 'lockRanges' || $case === 'txnHeartBeat') {
      this.#owners.assignOwner(value.startVersion as Ts, this.#owner);
    } else if ($case === 'commit' || $case === 'batchRollback') {
      this.#owners.ended(value.startVersion as Ts);
    } else if ($case === 'empty' && value.keepsTransactions)
      this.#owner.enableLivenessTracking(value.endsStreams, value.saysGoodbye);
  }

  async #runCommand(
    id: bigint,
    { $case, value }: Command,
    command: (value: unknown) => Promise<unknown>,
  ): Promise<void> {
    const reply = await command(value);
    this.#queueResponse(id, { cmd: { $case, value: reply } as NonNullable<Response['cmd']> });
  }

  #queueResponse(id: bigint, response: Response): void {
    this.#responses.push(response);
    this.#responseRequestIds.push(id);
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    this.#timers.nextTurn(() => this.#flush());
  }

  #flush(): void {
    this.#isFlushing = false;
    const responses = this.#responses;
    const requestIds = this.#responseRequestIds;
    this.#responses = [];
    this.#responseRequestIds = [];
    this.#inFlight -= responses.length;
    for (let at = 0; at < responses.length;) {
      const end = at + messagesFittingInFrame(responses, at);
      const nextTransferMs = transferMsOf(responses[at]!.cmd);
      if (nextTransferMs > 0) this.#stream.send(tikvpb.BatchCommandsResponse.create({ nextTransferMs }));
      const isAll = at === 0 && end === responses.length;
      this.#isSendBlocked = !this.#stream.send({
        responses: isAll ? responses : responses.slice(at, end),
        requestIds: isAll ? requestIds : requestIds.slice(at, end),
        transportLayerLoad: 0n,
        tikvSendTimeNs: 0n,
      });
      at = end;
    }
    this.#applyBackpressure();
    this.#endWhenDone();
  }

  #applyBackpressure(): void {
    const isFull = this.#isSendBlocked || this.#inFlight >= MAX_COMMANDS_IN_FLIGHT;
    if (isFull === this.#isReceivePaused) return;
    this.#isReceivePaused = isFull;
    if (isFull) this.#stream.pause();
    else this.#stream.resume();
  }

  #endWhenDone(): void {
    if (this.#isEnding && this.#inFlight === 0) this.#stream.end();
  }
}

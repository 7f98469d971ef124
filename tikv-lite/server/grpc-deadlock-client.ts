/**
 * The gRPC client and service for the cluster's deadlock detector (deadlock.Deadlock/Detect), with one stream per
 * detector. Unlike TiKV's, Shoal's detector responds to every detect request, in order, with an empty chain if there is
 * no cycle.
 */

import {
  keyFromBytes,
  keyToBytes,
  messageOf,
  recoverWith,
  reportIfBug,
  type StoreId,
  type Ts,
} from '../../base/index.ts';
import { deadlock, type GrpcChannel, type GrpcServer, type MessageStream, RpcError } from '../../base/rpc/index.ts';
import type { DeadlockClient, DeadlockRequest, WaitForEdge } from '../txn/deadlock-service.ts';
import type { LockWait } from '../txn/lock-waits.ts';
import { waitChainToProto, waitForEntry } from './convert/key-error.ts';
import { channelToStore, liveStore, type StoreConnections } from './store-addresses.ts';

interface PendingRequest {
  resolve(waitChain: readonly Ts[] | undefined): void;
  reject(error: Error): void;
}

interface DetectorStream {
  readonly channel: GrpcChannel;
  readonly stream: MessageStream<deadlock.DeadlockResponse, deadlock.DeadlockRequest>;
  readonly questions: PendingRequest[];
}

export class GrpcDeadlockClient implements DeadlockClient {
  readonly #options: StoreConnections;
  readonly #streams = new Map<StoreId, Promise<DetectorStream>>();
  #isClosed = false;

  constructor(options: StoreConnections) {
    this.#options = options;
  }

  async ask(storeId: StoreId, request: DeadlockRequest): Promise<readonly Ts[] | undefined> {
    if (this.#isClosed) throw new Error('the client is closed');
    const { stream, questions } = await this.#streamTo(storeId);
    stream.send(requestToProto(request));
    if (request.kind === 'done') return undefined;
    return new Promise((resolve, reject) => questions.push({ resolve, reject }));
  }

  close(): void {
    this.#isClosed = true;
    for (const conversation of this.#streams.values()) {
      conversation.then(({ channel }) => channel.close(), reportIfBug);
    }
    this.#streams.clear();
  }

  #streamTo(storeId: StoreId): Promise<DetectorStream> {
    let conversation = this.#streams.get(storeId);
    if (conversation === undefined) {
      conversation = this.#open(storeId);
      this.#streams.set(storeId, conversation);
      conversation.catch(recoverWith(() => this.#streams.delete(storeId)));
    }
    return conversation;
  }

  async #open(storeId: StoreId): Promise<DetectorStream> {
    const channel = channelToStore(this.#options, await liveStore(this.#options, storeId));
    const stream = channel.client(deadlock.DeadlockDefinition).detect();
    const questions: PendingRequest[] = [];
    stream.onMessage(({ waitChain }) => {
      questions.shift()?.resolve(waitChain.length === 0 ? undefined : waitChain.map(({ txn }) => txn as Ts));
    });
    stream.onClose((error) => {
      this.#streams.delete(storeId);
      channel.close();
      const reason = error ?? new RpcError('unavailable', 'the deadlock detector closed the stream');
      for (const { reject } of questions.splice(0)) reject(reason);
    });
    return { channel, stream, questions };
  }
}

function requestToProto({ kind, edge }: DeadlockRequest): deadlock.DeadlockRequest {
  const { Detect, CleanUpWaitFor } = deadlock.DeadlockRequestType;
  return { tp: kind === 'detect' ? Detect : CleanUpWaitFor, entry: edgeToProto(edge) };
}

/** As TiKV's view of waiting requests shows them. */
export function waitToProto(wait: LockWait): deadlock.WaitForEntry {
  return { ...edgeToProto(wait), waitTime: BigInt(Math.floor(wait.waitedMs)) };
}

function edgeToProto({ waiter, holder, key }: WaitForEdge): deadlock.WaitForEntry {
  return { ...waitForEntry(waiter, holder), key: keyToBytes(key) };
}

/** The detector's side. Throws when it is not the detector. */
export type DeadlockHandler = (request: DeadlockRequest) => readonly Ts[] | undefined;

/** Closes the stream if this store is not the detector, so that the client looks up the detector again. */
export function addDeadlockService(server: GrpcServer, handle: DeadlockHandler): void {
  server.add(deadlock.DeadlockDefinition, {
    getWaitForEntries: () => ({ entries: [] }),
    detect(stream) {
      stream.onMessage(({ tp, entry }) => {
        if (entry === undefined || tp === deadlock.DeadlockRequestType.CleanUp) return;
        const kind = tp === deadlock.DeadlockRequestType.Detect ? 'detect' : 'done';
        const edge = { waiter: entry.txn as Ts, holder: entry.waitForTxn as Ts, key: keyFromBytes(entry.key) };
        try {
          const waitChain = waitChainToProto(handle({ kind, edge }) ?? []);
          if (kind === 'detect') stream.send({ entry, deadlockKeyHash: 0n, waitChain, deadlockKey: entry.key });
        } catch (error) {
          const message = messageOf(error);
          stream.cancel(new RpcError('failed-precondition', message));
        }
      });
      stream.onEnd(() => stream.end());
    },
  });
}

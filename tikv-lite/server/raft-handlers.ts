/** The gRPC handlers for Raft messages, single or batched, and for snapshots from other stores. */

import { type Logger, messageOf, type StoreId } from '../../base/index.ts';
import { type Handlers, messagesOf, RpcError, type raft_serverpb, type tikvpb } from '../../base/rpc/index.ts';
import type { RegionMessage } from '../raftstore/transport.ts';
import { regionMessageFromProto } from './convert/raft-message.ts';

/** The part of a store that receives messages from other stores. */
export interface RaftReceiver {
  readonly storeId: StoreId;
  receive(messages: readonly RegionMessage[]): void;
  /** Resolves when the snapshot is durable, and rejects if it is refused. Chunks are read on demand. */
  receiveSnapshot(header: RegionMessage, chunks: AsyncIterable<Uint8Array>): Promise<void>;
}

type RaftHandlers = Pick<Handlers<typeof tikvpb.TikvDefinition>, 'raft' | 'batchRaft' | 'snapshot'>;

export function raftHandlers(store: RaftReceiver, logger?: Logger): RaftHandlers {
  const receive = (messages: readonly raft_serverpb.RaftMessage[]): void => {
    const ours: RegionMessage[] = [];
    for (const message of messages) {
      const decoded = regionMessageFromProto(message);
      if (decoded?.to.storeId === store.storeId) ours.push(decoded);
    }
    if (ours.length > 0) store.receive(ours);
  };
  return {
    raft(stream, reply) {
      stream.onMessage((message) => receive([message]));
      stream.onEnd(() => reply({}));
    },
    batchRaft(stream, reply) {
      stream.onMessage(({ msgs }) => receive(msgs));
      stream.onEnd(() => reply({}));
    },
    snapshot(stream, reply) {
      const arriving = messagesOf(stream);
      handleSnapshotStream(store, arriving).then(
        () => reply({}),
        (error: unknown) => {
          const message = messageOf(error);
          logger?.warn({ from: stream.peer, reason: message }, 'failed to receive a snapshot; the sender will retry');
          stream.cancel(error instanceof RpcError ? error : new RpcError('aborted', message));
        },
      );
    },
  };
}

async function handleSnapshotStream(
  store: RaftReceiver,
  arriving: AsyncIterableIterator<raft_serverpb.SnapshotChunk>,
): Promise<void> {
  const first = await arriving.next();
  const message = first.done === true ? undefined : first.value.message;
  const header = message === undefined ? undefined : regionMessageFromProto(message);
  if (header === undefined)
    throw new RpcError('invalid-argument', 'the first chunk of a snapshot must contain its raft message');
  if (header.to.storeId !== store.storeId)
    throw new RpcError(
      'not-found',
      `the snapshot is for store ${header.to.storeId}, but this is store ${store.storeId}`,
    );
  await store.receiveSnapshot(header, snapshotChunkData(arriving));
}

async function* snapshotChunkData(arriving: AsyncIterable<raft_serverpb.SnapshotChunk>): AsyncGenerator<Uint8Array> {
  for await (const chunk of arriving) yield chunk.data;
}

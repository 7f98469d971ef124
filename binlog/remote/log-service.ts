/** The gRPC service (`binlogpb.BinaryLog`) through which a binlog node serves the gateways of its cluster. */

import { type Resolvers, type Ts, withResolvers } from '../../base/index.ts';
import { binlogpb, type GrpcServer, type MessageStream, RpcError } from '../../base/rpc/index.ts';
import { GtidSet, SqlError } from '../../engine/index.ts';
import type { BinaryLog, DumpRequest, LogStatus, ShowBinlogEventsRow } from '../../sql/index.ts';
import type { BinlogNode } from '../binlog-node.ts';
import type { LogComparer } from '../compare/comparer.ts';
import { BatchingClient, type EventReceiver } from '../serve/batching-client.ts';
import { isStalledLogError } from '../serve/lag-errors.ts';

const LISTED_EVENTS_PER_MESSAGE = 100;

export function addBinlogService(
  server: GrpcServer,
  log: BinaryLog & Pick<BinlogNode, 'whyUnavailable'>,
  comparer: LogComparer,
): void {
  const refusalOf = (name: string): RpcError | undefined => {
    const refusal = comparer.refusalOf(name);
    return refusal && toRpcError(refusal, 'unavailable');
  };
  /** UNAVAILABLE sends the caller to another node. Two new nodes would otherwise wait for each other's files. */
  const requireAvailable = (name: string): void => {
    const refusal = refusalOf(name);
    if (refusal !== undefined) throw refusal;
    const reason = log.whyUnavailable(name);
    if (reason !== undefined) throw new RpcError('unavailable', reason);
  };
  const ifAvailable = async <T>(name: string, request: () => Promise<T>): Promise<T> => {
    requireAvailable(name);
    await comparer.untilCompared(name);
    requireAvailable(name);
    try {
      return await request();
    } catch (error) {
      requireAvailable(name);
      throw error instanceof SqlError
        ? toRpcError(error, isStalledLogError(error) ? 'unavailable' : 'failed-precondition')
        : error;
    }
  };
  server.add(binlogpb.BinaryLogDefinition, {
    status: ({ at, log: name }) =>
      ifAvailable(name, () => log.status(at === 0n ? undefined : (at as Ts), name)).then(statusToProto),
    files: async ({ log: wanted, mayLag }) => {
      const files = await ifAvailable(wanted, () => log.files(wanted, { mayLag }));
      return { files: files.map(({ name, bytes }) => ({ name, bytes: BigInt(bytes) })) };
    },
    purge: ({ until }) => {
      if (until === undefined)
        throw new RpcError('invalid-argument', 'the request to purge binlog files has neither a file name nor a time');
      const place = until.$case === 'file' ? { file: until.value } : { beforeMs: Number(until.value) };
      return ifAvailable('', () => log.purge(place)).then(() => ({}));
    },
    showEvents: (stream, { file, position }) => {
      const from = { ...(file === '' ? {} : { file }), ...(position === 0n ? {} : { position: Number(position) }) };
      const sent = ifAvailable(file, () =>
        sendEventListing(log.events(from), new FlowControl(stream, () => refusalOf(file))),
      );
      endStreamAfter(stream, sent);
    },
    dump: (stream, request) => {
      const client = new BatchingClient(new EventFlow(stream, () => refusalOf(request.file)));
      const sent = ifAvailable(request.file, () => log.dump(dumpRequestOf(request), client)).then(() => client.flush());
      endStreamAfter(stream, sent);
    },
    checksums: (request) => comparer.checksums(request),
    compare: async () => ({ logs: await comparer.compareNow() }),
    rebuild: ({ log: name, source }) => comparer.startRebuild(name, source).then(() => ({})),
    accept: ({ log: name }) => comparer.accept(name).then(() => ({})),
  });
}

function dumpRequestOf(request: binlogpb.DumpRequest): DumpRequest {
  const { position, hasGtids, gtids, checksum, onLag, hasPrefixChecksum, prefixChecksum, ...rest } = request;
  return {
    ...rest,
    prefixChecksum: hasPrefixChecksum ? prefixChecksum : undefined,
    position: Number(position),
    gtids: hasGtids ? GtidSet.fromBytes(gtids) : undefined,
    checksum: checksum === 'NONE' || checksum === 'CRC32' ? checksum : undefined,
    onLag: onLag === 'fail' || onLag === 'move' ? onLag : undefined,
  };
}

function statusToProto({ file, position, executed, purged }: LogStatus): binlogpb.LogStatus {
  return {
    file,
    position: BigInt(position),
    executed: executed.toBytes(),
    purged: purged.toBytes(),
    publishesNotices: true,
  };
}

/** Converts a SqlError to a gRPC status whose message holds the error number, SQLSTATE and text. */
function toRpcError({ errno, sqlState, message }: SqlError, code: RpcError['code']): RpcError {
  return new RpcError(code, `${errno} ${sqlState} ${message}`);
}

function endStreamAfter(stream: MessageStream<never, never>, work: Promise<void>): void {
  work.then(
    () => stream.end(),
    (error: unknown) => stream.cancel(error instanceof RpcError ? error : new RpcError('internal', String(error))),
  );
}

async function sendEventListing(
  lines: AsyncIterable<ShowBinlogEventsRow>,
  flow: FlowControl<binlogpb.EventLines>,
): Promise<void> {
  const waiting: binlogpb.EventLine[] = [];
  for await (const line of lines) {
    if (flow.isGone) return;
    waiting.push({ ...line, position: BigInt(line.position), end: BigInt(line.end) });
    if (waiting.length >= LISTED_EVENTS_PER_MESSAGE) await flow.sendMessage({ lines: waiting.splice(0) });
  }
  await flow.sendMessage({ lines: waiting });
}

/** Wraps a gRPC stream with backpressure, and cancels it as soon as `refusal` returns an error. */
class FlowControl<Message> {
  readonly #stream: MessageStream<never, Message>;
  readonly #refusal: () => RpcError | undefined;
  readonly #endListeners: (() => void)[] = [];
  /** Several senders can wait at once, because a batch may be sent in the background. */
  #drained: Resolvers<void> | undefined;
  isGone = false;

  constructor(stream: MessageStream<never, Message>, refusal: () => RpcError | undefined) {
    this.#refusal = refusal;
    this.#stream = stream;
    stream.onDrain(() => this.#resume());
    stream.onClose(() => {
      this.isGone = true;
      this.#resume();
      for (const ended of this.#endListeners) ended();
    });
  }

  onDisconnect(ended: () => void): void {
    if (this.isGone) ended();
    else this.#endListeners.push(ended);
  }

  /** Sends a message. Returns a promise to wait for if the receiver is lagging. */
  sendMessage(message: Message): Promise<void> | undefined {
    const refusal = this.#refusal();
    if (refusal !== undefined) this.#stream.cancel(refusal);
    if (refusal !== undefined || this.#stream.send(message) || this.isGone) return undefined;
    this.#drained ??= withResolvers();
    return this.#drained.promise;
  }

  #resume(): void {
    this.#drained?.resolve();
    this.#drained = undefined;
  }
}

class EventFlow extends FlowControl<binlogpb.Events> implements EventReceiver {
  sendEvents(events: Uint8Array[]): Promise<void> | undefined {
    return this.sendMessage({ events });
  }
}

/**
 * The client through which a gateway (SQL server) reads the cluster's binlog. It looks up the addresses of the binlog
 * nodes in the store and connects to one of them, if possible its own. All nodes have identical files, so it can fail over to another
 * node at any point.
 */

import {
  type Clock,
  earlierTs,
  type Logger,
  type PeriodicTask,
  pause,
  reportIfBug,
  type Timers,
  type Ts,
} from '../../base/index.ts';
import {
  binlogpb,
  GrpcChannel,
  messagesOf,
  RpcError,
  type RpcSecurity,
  type ServiceClient,
} from '../../base/rpc/index.ts';
import { GtidSet, SqlError, sqlErrors } from '../../engine/index.ts';
import {
  BINLOG_DIFFERS,
  type BinaryLog,
  binlogStartKey,
  type DumpClient,
  type DumpRequest,
  type LogFile,
  type LogPosition,
  type LogStatus,
  type ShowBinlogEventsRow,
} from '../../sql/index.ts';
import { LOST_NOTICE_MS, noticeTriggeredTask, type Storage } from '../../tikv-lite/index.ts';
import { logNumber } from '../files/log-names.ts';
import { startMetadataCleanup } from '../note-cleanup.ts';
import { isBehindLogError, isStalledLogError } from '../serve/lag-errors.ts';
import { wrapDumpClient } from '../serve/mariadb-client.ts';
import { EMPTY_STATUS } from '../serve/served-log.ts';
import { CATCH_UP_TIMEOUT_MS } from '../serve-pipeline.ts';
import { DumpPosition } from './dump-position.ts';
import { binlogAddresses } from './node-addresses.ts';

export interface RemoteLogOptions {
  readonly storage: Storage;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly logger: Logger;
  readonly security: RpcSecurity | undefined;
  readonly serverUuid: string;
  /** The nodes of any other cluster refuse the calls. */
  readonly clusterId?: bigint | undefined;
  /** The address of the binlog node in this process, which is tried first. */
  readonly ownAddress?: string | undefined;
  /** Restricts the nodes that may be used. */
  readonly isUsable?: ((address: string) => boolean) | undefined;
  /** If true, no background tasks run: neither status polling nor the deletion of notes. */
  readonly isPassive?: boolean | undefined;
}

type Service = ServiceClient<typeof binlogpb.BinaryLogDefinition>;

interface Node {
  readonly address: string;
  readonly channel: GrpcChannel;
  readonly service: Service;
}

/** A request waits for the binlog to catch up. The node gives up first, so that the client learns the reason. */
const CALL_OPTIONS = { timeoutMs: CATCH_UP_TIMEOUT_MS + 5000 } as const;
const CONNECT_OPTIONS = { timeoutMs: 2000 } as const;
const STATUS_POLL_MS = 1000;
/** Notices that several nodes publish at the same time share a request. */
const NOTICE_DELAY_MS = 20;
const UNREAD_METADATA_RETENTION_MS = 60_000;
/** The maximum number of attempts of a request that finds its node unavailable. */
const MAX_ATTEMPTS = 5;
/** How long a dump tries to fail over. Clients disconnect if they receive nothing for too long. */
const FAILOVER_MS = 20_000;
/** A node that has kept a request for this long has worked on it, and has not merely refused it. */
const REFUSAL_MS = 5000;
const RETRY_MS = 100;
/** The MySQL errors that mean that a node is unreachable or shutting down. */
const LOGGING_IMPOSSIBLE = 1598;
const SERVER_SHUTDOWN = 1053;
const UNKNOWN_TARGET_BINLOG = 1373;
/** The message of a gRPC status that carries an error number, a SQLSTATE and a text. */
const SQL_ERROR = /^(\d+) (\w{5}) (.*)$/s;

export class RemoteLog implements BinaryLog {
  /** It changes after an unsafe recovery. */
  serverUuid: string;
  readonly #options: RemoteLogOptions;
  readonly #statusPollTask: PeriodicTask;
  readonly #metadataCleanupTask: PeriodicTask;
  #node: Node | undefined;
  /** The open connections. That to a node which responds is kept when the node is left, because requests may still use it. */
  readonly #connections = new Map<string, Node>();
  /** The node that failed last. The search for another begins after it, because its port may still accept connections. */
  #failedAddress = '';
  /** False if the node is too old to publish change notices. */
  #nodePublishesStatus = true;
  written = EMPTY_STATUS;

  constructor(options: RemoteLogOptions) {
    this.#options = options;
    this.serverUuid = options.serverUuid;
    const { storage, timers, logger, isPassive } = options;
    this.#statusPollTask = noticeTriggeredTask({
      timers,
      notices: isPassive === true ? undefined : storage.notices,
      topics: ['binlog'],
      delayMs: NOTICE_DELAY_MS,
      pollMs: STATUS_POLL_MS,
      notifiedMs: () => (this.#nodePublishesStatus ? LOST_NOTICE_MS : STATUS_POLL_MS),
      round: () => this.status().then(() => undefined),
    });
    this.#metadataCleanupTask = startMetadataCleanup(storage, timers, logger, () => this.#metadataCleanupCutoff());
    if (isPassive === true) this.close();
    else this.#statusPollTask.startNow();
  }

  close(): void {
    this.#statusPollTask.close();
    this.#metadataCleanupTask.close();
    for (const { channel } of this.#connections.values()) channel.close();
  }

  /** Returns whether the cluster has a binlog, which is not the case until a binlog node is started. */
  async #hasBinlogStarted(): Promise<boolean> {
    return this.#node !== undefined || (await this.#options.storage.getLatest(binlogStartKey)) !== undefined;
  }

  /**
   * Returns the timestamp up to which notes can be deleted in a cluster without a binlog. Transactions always write
   * notes, because a binlog may start at any time.
   */
  async #metadataCleanupCutoff(): Promise<Ts | undefined> {
    const { storage } = this.#options;
    if (await this.#hasBinlogStarted()) return undefined;
    return earlierTs(await storage.currentTs(), UNREAD_METADATA_RETENTION_MS);
  }

  async status(at?: Ts, log = ''): Promise<LogStatus> {
    if (!(await this.#hasBinlogStarted())) return EMPTY_STATUS;
    const answer = await this.#callNode((service) => service.status({ at: at ?? 0n, log }, CALL_OPTIONS));
    this.#nodePublishesStatus = answer.publishesNotices;
    const [executed, purged] = [answer.executed, answer.purged].map((bytes) => GtidSet.fromBytes(bytes));
    const status = { file: answer.file, position: Number(answer.position), executed, purged } as LogStatus;
    if (at === undefined && log === '') this.written = status;
    return status;
  }

  async files(log = '', { mayLag = false } = {}): Promise<readonly LogFile[]> {
    if (!(await this.#hasBinlogStarted())) return [];
    const { files } = await this.#callNode((service) => service.files({ log, mayLag }, CALL_OPTIONS));
    return files.map(({ name, bytes }) => ({ name, bytes: Number(bytes) }));
  }

  /** Purges the files of every node that serves them, because any of them may be short of space. */
  async purge(until: { readonly file: string } | { readonly beforeMs: number }): Promise<void> {
    if (!(await this.#hasBinlogStarted())) return;
    const place =
      'file' in until
        ? ({ $case: 'file', value: until.file } as const)
        : ({ $case: 'beforeMs', value: BigInt(Math.floor(until.beforeMs)) } as const);
    const { storage, isUsable = () => true } = this.#options;
    const addresses = (await binlogAddresses(storage)).filter(isUsable);
    const nodes =
      addresses.length === 0 ? [await this.#connectedNode()] : addresses.map((one) => this.#connectionTo(one));
    const failureOf = (node: Node, work: () => Promise<unknown>): Promise<unknown> =>
      node.channel
        .ready(CONNECT_OPTIONS)
        .then(work)
        .then(
          () => undefined,
          (error: unknown) => this.#translateError(error, node),
        );
    const failures = await Promise.all(
      nodes.map((node) => failureOf(node, () => node.service.purge({ until: place }, CALL_OPTIONS))),
    );
    if (!failures.includes(undefined)) throw failures.find((error) => !canFailOver(error)) ?? failures[0];
    for (const [at, node] of nodes.entries()) {
      let failure = failures[at];
      if ('file' in until && failure instanceof SqlError && failure.errno === UNKNOWN_TARGET_BINLOG)
        failure = await failureOf(node, () => purgeIfBehind(node.service, until.file));
      if (failure !== undefined && !canFailOver(failure)) throw failure;
    }
  }

  async *events({ file = '', position = 0 }: Partial<LogPosition>): AsyncIterable<ShowBinlogEventsRow> {
    const node = await this.#connectedNode();
    try {
      for await (const { lines } of messagesOf(node.service.showEvents({ file, position: BigInt(position) })))
        for (const line of lines) yield { ...line, position: Number(line.position), end: Number(line.end) };
    } catch (error) {
      throw this.#translateError(error, node);
    }
  }

  /**
   * Serves a binlog dump. If the node fails, the dump continues on another node at the same position, unnoticed by the
   * client.
   */
  async dump(request: DumpRequest, receiver: DumpClient): Promise<void> {
    const client = wrapDumpClient(request, receiver);
    if (!(await this.#hasBinlogStarted())) throw sqlErrors.sourceFatalErrorReadingBinlog('Binary log is not open');
    const { clock, timers } = this.#options;
    const sent = new DumpPosition(request);
    for (let next = request, giveUpAtMs = 0, failures = 0; ;) {
      const [before, count, beganMs] = [sent.place, sent.eventCount, clock.monotonicMs()];
      try {
        await this.#dumpFrom(await this.#connectedNode(), next, sent, client);
        return;
      } catch (error) {
        if (client.isGone) return;
        // The position in a copy that differs means nothing on another node. A client with GTIDs finds its place again.
        if (!canFailOver(error) || (sent.eventCount > count && error.message.includes(BINLOG_DIFFERS))) throw error;
        const nowMs = clock.monotonicMs();
        const hasServed = sent.place !== before || (sent.eventCount > count && nowMs - beganMs > REFUSAL_MS);
        // Only a replica needs an error if all nodes are behind.
        const keepsWaiting = isBehindLogError(error) && request.onLag !== 'fail';
        if (hasServed || keepsWaiting) [giveUpAtMs, failures] = [nowMs + FAILOVER_MS, 0];
        const isLagging = isBehindLogError(error) || isStalledLogError(error);
        if (++failures >= MAX_ATTEMPTS && (isLagging || nowMs > giveUpAtMs)) throw error;
      }
      await pause(timers, RETRY_MS);
      if (sent.eventCount > 0) next = sent.next(this.written.purged);
    }
  }

  async #dumpFrom(node: Node, request: DumpRequest, sent: DumpPosition, client: DumpClient): Promise<void> {
    const { file, position, gtids, waits, checksum = '', heartbeatMs, onLag = 'move', prefixChecksum } = request;
    const stream = node.service.dump({
      file,
      position: BigInt(position),
      hasGtids: gtids !== undefined,
      gtids: gtids?.toBytes() ?? new Uint8Array(0),
      waits,
      checksum,
      heartbeatMs: Math.floor(heartbeatMs),
      onLag,
      hasPrefixChecksum: prefixChecksum !== undefined,
      prefixChecksum: prefixChecksum ?? 0,
    });
    client.onDisconnect(() => stream.cancel());
    try {
      for await (const { events } of messagesOf(stream)) {
        for (const event of events) {
          if (!sent.recordIfNew(Buffer.from(event.buffer, event.byteOffset, event.byteLength))) continue;
          const behind = client.send(event);
          if (behind !== undefined) await behind;
          if (client.isGone) return;
        }
      }
    } catch (error) {
      throw this.#translateError(error, node);
    }
  }

  /** Sends a request to any node, and fails over to the next if that node is unavailable or refuses it. */
  async #callNode<T>(call: (service: Service) => Promise<T>): Promise<T> {
    const { clock } = this.#options;
    /** The reason of a node that has responded says more than the silence of another. */
    let refusal: unknown;
    for (let attempt = 1; ; attempt++) {
      const node = await this.#connectedNode();
      const beganMs = clock.monotonicMs();
      try {
        return await call(node.service);
      } catch (error) {
        const explained = this.#translateError(error, node);
        const isRefused = canFailOver(explained) && clock.monotonicMs() - beganMs < REFUSAL_MS;
        if (!(isUnavailable(error) || isRefused)) throw explained;
        if (error instanceof RpcError && SQL_ERROR.test(error.message)) refusal = explained;
        if (attempt >= MAX_ATTEMPTS) throw refusal ?? explained;
      }
    }
  }

  /** Also leaves the node, unless the error is about the request. */
  #translateError(error: unknown, node: Node): unknown {
    if (!(error instanceof RpcError)) return error;
    const [, errno, sqlState, message] = SQL_ERROR.exec(error.message) ?? [];
    const hasResponded = errno !== undefined && sqlState !== undefined;
    const translated = hasResponded
      ? new SqlError(Number(errno), sqlState, message ?? '')
      : sqlErrors.binlogLoggingImpossible(`the binlog node does not answer: ${error.message}`);
    if (!hasResponded && isUnavailable(error)) this.#disconnect(node);
    if (canFailOver(translated) && this.#node === node) {
      this.#node = undefined;
      this.#failedAddress = node.address;
    }
    return translated;
  }

  #disconnect(node: Node): void {
    node.channel.close();
    if (this.#connections.get(node.address) === node) this.#connections.delete(node.address);
  }

  #connectionTo(address: string): Node {
    const known = this.#connections.get(address);
    if (known !== undefined) return known;
    const { clock, security, clusterId } = this.#options;
    const channel = new GrpcChannel({ address, clock, security, expects: { clusterId } });
    const node = { address, channel, service: channel.client(binlogpb.BinaryLogDefinition) };
    this.#connections.set(address, node);
    return node;
  }

  /**
   * Returns the current node, or connects to the first reachable one. Throws if there is none instead of using the last
   * known status, which would give a table snapshot the wrong binlog position.
   */
  async #connectedNode(): Promise<Node> {
    if (this.#node !== undefined) return this.#node;
    const { storage, isUsable = () => true } = this.#options;
    const addresses = (await binlogAddresses(storage)).filter(isUsable);
    for (const node of this.#connections.values()) if (!addresses.includes(node.address)) this.#disconnect(node);
    const own = this.#failedAddress === '' ? addresses.indexOf(this.#options.ownAddress ?? '') : -1;
    const first = own < 0 ? addresses.indexOf(this.#failedAddress) + 1 : own;
    for (const address of [...addresses.slice(first), ...addresses.slice(0, first)]) {
      const node = this.#connectionTo(address);
      try {
        await node.channel.ready(CONNECT_OPTIONS);
        this.#node = node;
        return node;
      } catch (error) {
        reportIfBug(error);
        this.#disconnect(node);
      }
    }
    const where = addresses.length === 0 ? 'runs' : `answers at ${addresses.join(', ')}`;
    throw sqlErrors.binlogLoggingImpossible(`no binlog node ${where}: start one with shoal binlog`);
  }
}

/** A node whose disk is full may not have reached the file. It then keeps only its current one. */
async function purgeIfBehind(service: Service, file: string): Promise<void> {
  const [log = ''] = file.split('.');
  const current = (await service.files({ log, mayLag: true }, CALL_OPTIONS)).files.at(-1)?.name;
  if (current !== undefined && (logNumber(current, log) ?? 0) < (logNumber(file, log) ?? 0))
    await service.purge({ until: { $case: 'file', value: current } }, CALL_OPTIONS);
}

function isUnavailable(error: unknown): boolean {
  return error instanceof RpcError && error.code === 'unavailable';
}

function canFailOver(error: unknown): error is SqlError {
  return error instanceof SqlError && (error.errno === LOGGING_IMPOSSIBLE || error.errno === SERVER_SHUTDOWN);
}

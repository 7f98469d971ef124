/**
 * One client connection: the greeting, TLS, authentication, and then commands in sequence.
 *
 * At most one command runs at a time. Packets that arrive meanwhile are buffered, and the socket is paused if too many
 * accumulate. It is also paused while a large packet waits for memory. The responses to all commands that arrived in one socket read are sent in one write. Invalid input can
 * affect only this connection.
 */

import { defined, type Env, type ValueOrPromise } from '../../../base/index.ts';
import { SqlError, sqlErrors } from '../../../engine/index.ts';
import { nestingTooDeep } from '../../../parser/index.ts';
import type { DumpClient } from '../../statement/binary-log.ts';
import type { StatusCounters } from '../../statement/status-counters.ts';
import { checkLoginAllowed, checkTransport } from './auth/admission.ts';
import type { AuthenticationExchange, Authenticator } from './auth/authenticator.ts';
import { ClientOrigin, type TrustedProxies } from './client-origin.ts';
import { countCommand } from './command-counts.ts';
import { CommandDispatcher } from './command-dispatcher.ts';
import { EventStream } from './event-stream.ts';
import {
  checkClientCharset,
  type HandshakeResponse,
  isSslRequest,
  NONCE_BYTES,
  readChangeUser,
  readHandshakeResponse,
  SERVER_CAPABILITIES,
  writeGreeting,
} from './handshake.ts';
import {
  FLUSH_THRESHOLD_BYTES,
  MAX_BUFFERED_INPUT_BYTES,
  MAX_HANDSHAKE_PACKET_BYTES,
  MAX_QUEUED_OUTPUT_BYTES,
} from './limits.ts';
import type { ResultCharset } from './messages/result-charset.ts';
import { EMPTY_OK, PacketResultWriter, type ResponseOutput } from './messages/result-writer.ts';
import type { QueryStatistics } from './query-statistics.ts';
import type { MySqlServerOptions } from './server-options.ts';
import type { ConnectionControl, SessionFactory, SessionStateChange, SqlSession } from './session-port.ts';
import { TLS_VERSIONS, type TlsVersion } from './tls-versions.ts';
import type { TlsContext, Transport, TransportListener } from './transport.ts';
import { CompressedStream } from './wire/compressed-stream.ts';
import { Capability, Command, Status } from './wire/constants.ts';
import { PacketBuffer, returnBufferToPool } from './wire/packet-buffer.ts';
import { PacketSplitter, type SplitResult } from './wire/packet-splitter.ts';
import { MalformedPacketError } from './wire/payload-reader.ts';

/** What a connection shares with the others of its server. */
export interface SharedServerResources {
  readonly env: Env;
  readonly options: MySqlServerOptions;
  readonly sessions: SessionFactory;
  readonly authenticator: Authenticator;
  readonly secureContext: ((versions: readonly TlsVersion[]) => ValueOrPromise<TlsContext>) | undefined;
  readonly proxies: TrustedProxies | undefined;
  readonly figures: QueryStatistics;
  statistics(): string;
  internalError(error: unknown, connectionId: number): void;
  /** Called after the last response. The socket may stay open until the client closes it too. */
  finished(connection: Connection): void;
  closed(connection: Connection): void;
}

/** The sequence number of the server's reply to the handshake response. */
const LOGIN_REPLY_SEQUENCE = 2;

type Phase = 'handshake' | 'command' | 'closing' | 'closed';

export class Connection implements TransportListener, ResponseOutput, ConnectionControl {
  readonly connectionId: number;
  readonly out = new PacketBuffer();
  capabilities = 0;
  readonly #host: SharedServerResources;
  #transport: Transport | undefined;
  #origin: ClientOrigin | undefined;
  #splitter = new PacketSplitter(MAX_HANDSHAKE_PACKET_BYTES);
  #compression: CompressedStream | undefined;
  readonly #writer: PacketResultWriter;
  readonly #dispatcher: CommandDispatcher;
  #phase: Phase = 'handshake';
  #session: SqlSession | undefined;
  /** The collation of the last login, which COM_CHANGE_USER keeps unless it names another. */
  #collationId = 255;
  #busy = false;
  #paused = false;
  /** The next packet is not read until its memory is reserved. */
  #isWaitingForMemory = false;
  /** Set while a multi-packet exchange (authentication, LOCAL INFILE) waits for the client. */
  #packetWaiter: { readonly resolve: (packet: Buffer) => void; readonly reject: (error: Error) => void } | undefined;
  readonly #drainWaiters: (() => void)[] = [];
  #closeAfterResponse = false;
  #isKilled = false;
  /** The server is shutting down, so the connection closes as soon as it has no open transaction. */
  #isShuttingDown = false;
  /** Set while the client reads the binlog. Its input is then ignored. */
  #binlogEventStream: EventStream | undefined;
  /** The monotonic time of the last packet received or response sent. */
  #lastActivityMs: number;
  #drainWaitStartedMs = 0;
  /** The arrival time of the running query, or 0 if there is none. */
  #queryStartedMs = 0;
  /** The counters of the session, or of the server before the login. */
  #counters: StatusCounters | undefined;
  /** What it counts as if the connection closes now. */
  #abortCounter: 'Aborted_connects' | 'Aborted_clients' | undefined;

  constructor(connectionId: number, host: SharedServerResources) {
    this.connectionId = connectionId;
    this.#host = host;
    this.#counters = host.sessions.counters;
    this.#lastActivityMs = host.env.clock.monotonicMs();
    this.#writer = new PacketResultWriter(this);
    this.#dispatcher = new CommandDispatcher(this, this.#writer, () => host.statistics());
  }

  /** Greets the client. */
  start(transport: Transport): void {
    this.#transport = transport;
    this.#origin = new ClientOrigin(transport.remoteAddress, this.#host.proxies, this.#lastActivityMs);
    this.#busy = true;
    this.#abortCounter = 'Aborted_connects';
    this.#authenticate().then(
      () => this.#commandDone(),
      (error) => this.#commandFailed(error),
    );
  }

  /** Sends one error and closes, for a client that is refused before the handshake. */
  refuse(transport: Transport, error: SqlError): void {
    this.#transport = transport;
    this.#host.figures.recordError(error.errno);
    this.#writer.error(error);
    this.#flushAndClose();
  }

  // ---- phases -------------------------------------------------------------------------------------------------------

  async #authenticate(): Promise<void> {
    const { secureContext, sessions } = this.#host;
    const versions = sessions.tlsVersions ?? TLS_VERSIONS;
    const offersTls = secureContext !== undefined && versions.length > 0;
    const capabilities = SERVER_CAPABILITIES | (offersTls ? Capability.SSL : 0);
    const nonce = this.#newNonce();
    writeGreeting(this.out, {
      version: this.#host.options.version,
      connectionId: this.connectionId,
      nonce,
      capabilities,
    });
    let payload = await this.#flushAndReceive();
    if (offersTls && isSslRequest(payload)) {
      const context = await secureContext(versions);
      this.#transport?.startTls(context, this.#splitter.takeRest());
      this.#counters?.add('Ssl_accepts');
      payload = await this.#receivePacket();
      this.#counters?.add('Ssl_finished_accepts');
    }
    const response = this.#readHandshake(payload, capabilities);
    this.capabilities = response.capabilities;
    await this.#logIn(response, nonce);
    if ((this.capabilities & Capability.COMPRESS) !== 0) {
      this.#flushNow();
      this.#compression = new CompressedStream();
      this.#splitter.checksSequence = false;
    }
    this.#phase = 'command';
  }

  #readHandshake(payload: Buffer, offered: number): HandshakeResponse {
    try {
      return readHandshakeResponse(payload, offered);
    } catch (error) {
      if (error instanceof MalformedPacketError) throw sqlErrors.handshakeError();
      throw error;
    }
  }

  /** Authenticates the account, opens its session, replacing any previous one, and sends OK. Throws SqlError. */
  async #logIn(response: HandshakeResponse, nonce: Buffer): Promise<void> {
    const { host } = defined(this.#origin, 'the connection has started');
    try {
      await this.#openSession(response, nonce, host);
    } catch (error) {
      const { connectionId } = this;
      const login = { ...response, host, connectionId, tls: this.#transport?.tls ?? false };
      if (error instanceof SqlError) {
        // The session factory counts the refusal.
        this.#abortCounter = undefined;
        this.#host.sessions.refused?.(login, error);
      }
      throw error;
    }
  }

  async #openSession(response: HandshakeResponse, nonce: Buffer, host: string): Promise<void> {
    checkTransport(this.#host.sessions, this.#transport?.isSecure === true);
    checkClientCharset(response.collationId);
    // As in MySQL, a revoked certificate is refused even if the account needs none.
    if (this.#transport?.hasRevokedCertificate === true)
      throw sqlErrors.accessDenied(response.user, host, response.authResponse.length > 0);
    const account = await this.#host.sessions.findAccount(response.user, host);
    const verdict = await this.#host.authenticator.verify(account, this.#authenticationExchange(response, nonce));
    const tls = this.#transport?.tls ?? false;
    const certificate = account?.certificate && this.#transport?.clientCertificate();
    const handlesExpiredPassword = (this.capabilities & Capability.CAN_HANDLE_EXPIRED_PASSWORDS) !== 0;
    const { user, database, collationId, attributes, capabilities } = response;
    const isOwner = (): boolean => this.#transport?.isOwner() === true;
    checkLoginAllowed(account, { ...verdict, user, host, tls, isOwner, certificate, handlesExpiredPassword });
    const identity = {
      user,
      host,
      connectionId: this.connectionId,
      database,
      collationId,
      attributes,
      tls,
      capabilities,
    };
    this.#collationId = collationId;
    await this.#session?.close();
    this.#session = undefined;
    this.#session = await this.#host.sessions.open(identity, this);
    this.#counters = this.#session.counters;
    this.#abortCounter = 'Aborted_clients';
    this.#splitter.maxPacketBytes = Number(this.#session.protocolVariable('max_allowed_packet'));
    this.#session.setMultiStatements((this.capabilities & Capability.MULTI_STATEMENTS) !== 0);
    this.#writer.ok(EMPTY_OK, false);
  }

  #authenticationExchange(response: HandshakeResponse, nonce: Buffer): AuthenticationExchange {
    return {
      tls: this.#transport?.tls ?? false,
      isUnixSocket: this.#transport?.isUnixSocket ?? false,
      clientPlugin: response.plugin,
      nonce,
      response: response.authResponse,
      newNonce: () => this.#newNonce(),
      send: (payload) => {
        this.out.begin();
        this.out.bytes(payload);
        this.out.end();
      },
      receive: () => this.#flushAndReceive(),
    };
  }

  /** Returns a nonce of 7-bit bytes without NUL, as clients expect. */
  #newNonce(): Buffer {
    const nonce = Buffer.from(this.#host.env.random.bytes(NONCE_BYTES));
    for (let i = 0; i < nonce.length; i++) nonce[i] = ((nonce[i] as number) % 126) + 1;
    return nonce;
  }

  /** COM_CHANGE_USER, which authenticates again and opens a new session. */
  async changeUser(payload: Buffer): Promise<void> {
    const response = readChangeUser(payload, this.capabilities, this.#collationId);
    try {
      // Naming no plugin forces an authentication switch, so the authenticator sends a fresh nonce.
      await this.#logIn({ ...response, plugin: '' }, this.#newNonce());
    } catch (error) {
      this.#closeAfterResponse = true;
      throw error;
    }
  }

  endAfterResponse(): void {
    this.#closeAfterResponse = true;
  }

  streamEvents(): DumpClient {
    this.#closeAfterResponse = true;
    this.#binlogEventStream = new EventStream(this, this.#host.env.timers);
    if (this.#phase === 'closed') this.#binlogEventStream.end();
    if (this.#paused) this.#transport?.resume();
    this.#paused = false;
    return this.#binlogEventStream;
  }

  // ---- packets in ---------------------------------------------------------------------------------------------------

  onData(chunk: Buffer): void {
    if (this.#phase === 'closed' || this.#phase === 'closing') return;
    this.#lastActivityMs = this.#host.env.clock.monotonicMs();
    this.#counters?.bytesReceived.add(chunk.length);
    if (this.#binlogEventStream !== undefined) return;
    try {
      if (this.#phase === 'handshake') this.#pushHandshakeBytes(chunk);
      else if (this.#compression === undefined) this.#splitter.push(chunk);
      else this.#compression.push(chunk);
    } catch (error) {
      this.#failConnection(error);
      return;
    }
    this.#processBufferedPackets();
    if (!this.#wantsPacket && !this.#paused && this.#bufferedInputBytes > MAX_BUFFERED_INPUT_BYTES) {
      this.#paused = true;
      this.#transport?.pause();
    }
  }

  get #bufferedInputBytes(): number {
    return this.#splitter.bufferedBytes + (this.#compression?.bufferedBytes ?? 0);
  }

  /** The connection is idle and its client reads the responses, or an exchange is waiting for the client. */
  get #wantsPacket(): boolean {
    if (this.#isWaitingForMemory) return false;
    return this.#packetWaiter !== undefined || (!this.#busy && this.#drainWaitStartedMs === 0);
  }

  /** Returns the next packet if it is complete and its memory is reserved. Throws MalformedPacketError. */
  #nextPacket(): SplitResult | undefined {
    for (;;) {
      if (!this.#reserveInput(this.#splitter.announcedBytes)) return undefined;
      const result = this.#splitter.next();
      if (result !== undefined) return result;
      // The header of a further frame may have raised the size.
      if (!this.#reserveInput(Math.max(this.#splitter.announcedBytes, this.#compression?.announcedBytes ?? 0)))
        return undefined;
      const plain = this.#compression?.decodeNext();
      if (plain === undefined) return undefined;
      if (plain.length > 0) this.#splitter.push(plain);
    }
  }

  /** Returns false if the input has to wait for memory. If the wait fails, the connection is closed with the error. */
  #reserveInput(bytes: number): boolean {
    const wait = bytes === 0 ? undefined : this.#session?.transfers?.request.reserve(bytes, this.#dispatcher.keptBytes);
    if (wait === undefined) return true;
    this.#isWaitingForMemory = true;
    wait.then(
      () => {
        this.#isWaitingForMemory = false;
        this.#lastActivityMs = this.#host.env.clock.monotonicMs();
        this.#processBufferedPackets();
      },
      (error: SqlError) => {
        this.out.sequence = (this.#splitter.lastSequence + 1) & 0xff;
        this.#closeAfterResponse = true;
        if (this.#packetWaiter === undefined) this.#failConnection(error);
        else this.#rejectPacketWaiter(error);
      },
    );
    return false;
  }

  #pushHandshakeBytes(chunk: Buffer): void {
    try {
      const bytes = defined(this.#origin, 'the connection has started').take(chunk);
      if (bytes.length > 0) this.#splitter.push(bytes);
    } catch (error) {
      // The client reads the error after it has responded to the greeting.
      this.out.sequence = LOGIN_REPLY_SEQUENCE;
      throw error;
    }
  }

  /** Dispatches buffered packets while the connection is idle or an exchange is waiting for one. */
  #processBufferedPackets(): void {
    while (this.#wantsPacket) {
      if (this.#phase === 'closed' || this.#phase === 'closing') return;
      let result: SplitResult | undefined;
      try {
        result = this.#nextPacket();
      } catch (error) {
        this.#failConnection(error);
        return;
      }
      if (result === undefined) break;
      if (result.kind !== 'packet') {
        this.#failConnection(
          result.kind === 'broken' ? sqlErrors.netPacketsOutOfOrder() : sqlErrors.netPacketTooLarge(),
          result,
        );
        return;
      }
      this.out.sequence = this.#compression?.sequence ?? (result.lastSequence + 1) & 0xff;
      if (this.#packetWaiter !== undefined) {
        const { resolve } = this.#packetWaiter;
        this.#packetWaiter = undefined;
        resolve(result.payload);
        return;
      }
      if (result.sequence !== 0 && this.#splitter.checksSequence) {
        this.#failConnection(sqlErrors.netPacketsOutOfOrder());
        return;
      }
      this.#runCommand(result.payload);
      if (!this.#busy && this.out.position >= FLUSH_THRESHOLD_BYTES) this.#flushResponses();
    }
    if (!this.#busy) this.#flushResponses();
    if (this.#isShuttingDown) this.#closeWhenIdle();
    // Resume reading if a waiter or the next command needs more input.
    if (this.#paused && this.#wantsPacket) {
      this.#paused = false;
      this.#transport?.resume();
    }
  }

  /** Flushes the responses of finished commands. Further commands wait while too many are unread. */
  #flushResponses(): void {
    this.#flushNow();
    if (this.#drainWaitStartedMs > 0 || (this.#transport as Transport).queuedBytes <= MAX_QUEUED_OUTPUT_BYTES) return;
    this.#drainWaitStartedMs = this.#host.env.clock.monotonicMs();
    this.#drainWaiters.push(() => {
      this.#drainWaitStartedMs = 0;
      this.#processBufferedPackets();
    });
  }

  /** Flushes the output and waits for the client's reply. */
  async #flushAndReceive(): Promise<Buffer> {
    this.#flushNow();
    return this.#receivePacket();
  }

  #receivePacket(): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      if (this.#phase === 'closed') {
        reject(sqlErrors.netErrorOnWrite());
        return;
      }
      this.#lastActivityMs = this.#host.env.clock.monotonicMs();
      this.#packetWaiter = { resolve, reject };
      this.#processBufferedPackets();
    });
  }

  /** Ends the wait for the client's next packet, if there is one. */
  #rejectPacketWaiter(error: SqlError): void {
    const waiter = this.#packetWaiter;
    this.#packetWaiter = undefined;
    waiter?.reject(error);
  }

  // ---- commands -----------------------------------------------------------------------------------------------------

  #runCommand(payload: Buffer): void {
    const session = this.#session as SqlSession;
    const isQuery = payload[0] === Command.QUERY || payload[0] === Command.STMT_EXECUTE;
    if (!isQuery && this.#counters !== undefined) countCommand(this.#counters, payload[0]);
    if (payload[0] === Command.QUIT) {
      this.#abortCounter = undefined;
      this.#flushAndClose();
      return;
    }
    this.#busy = true;
    this.#queryStartedMs = isQuery ? this.#lastActivityMs : 0;
    let done: ValueOrPromise<void> | undefined;
    try {
      done = this.#dispatcher.run(payload, session);
    } catch (error) {
      this.#sendError(error);
    }
    if (done === undefined) {
      this.#endCommand();
      if (this.#closeAfterResponse) this.#flushAndClose();
      return;
    }
    done
      .catch((error: unknown) => this.#sendError(error))
      .then(() => this.#commandDone())
      .catch((error: unknown) => this.#commandFailed(error));
  }

  /** Records the query's latency. A pipelined query that follows is timed from now. */
  #queryDone(): void {
    if (this.#queryStartedMs === 0) return;
    this.#lastActivityMs = this.#host.env.clock.monotonicMs();
    this.#host.figures.recordLatency(this.#lastActivityMs - this.#queryStartedMs);
    this.#queryStartedMs = 0;
  }

  #endCommand(): void {
    this.#queryDone();
    this.#busy = false;
    // One compressed frame may have had many packets.
    const unreadBytes = this.#compression === undefined ? 0 : this.#splitter.bufferedBytes;
    this.#session?.transfers?.request.release(this.#dispatcher.keptBytes + unreadBytes);
  }

  #commandDone(): void {
    this.#endCommand();
    if (this.#phase === 'closed') {
      this.#closeSession();
      return;
    }
    this.#lastActivityMs = this.#host.env.clock.monotonicMs();
    if (this.#closeAfterResponse) {
      this.#flushAndClose();
      return;
    }
    this.#processBufferedPackets();
  }

  #commandFailed(error: unknown): void {
    this.#busy = false;
    this.#failConnection(error);
  }

  #sendError(error: unknown): void {
    if (this.#phase === 'closed') return;
    const answer = this.#asSqlError(error);
    this.#host.figures.recordError(answer.errno);
    this.#writer.error(answer);
  }

  #asSqlError(error: unknown): SqlError {
    if (error instanceof SqlError) return error;
    if (error instanceof MalformedPacketError) return sqlErrors.malformedPacket();
    this.#host.internalError(error, this.connectionId);
    // Thousands of sibling subqueries give a plan of the same depth, which can overflow the stack.
    if (error instanceof RangeError && error.message.includes('call stack')) return nestingTooDeep();
    return sqlErrors.unknownError(error instanceof Error ? error.message : String(error));
  }

  // ---- output -------------------------------------------------------------------------------------------------------

  statusFlags(): number {
    return this.#session?.statusFlags() ?? Status.AUTOCOMMIT;
  }

  resultCharset(): ResultCharset | undefined {
    return this.#session?.resultCharset();
  }

  sendsResultMetadata(): boolean {
    return this.#session?.protocolVariable('resultset_metadata') !== 'NONE';
  }

  takeStateChanges(): readonly SessionStateChange[] | undefined {
    return this.#session?.takeStateChanges();
  }

  flush(): ValueOrPromise<void> {
    this.#flushNow();
    const transport = this.#transport as Transport;
    if (this.#isKilled && transport.queuedBytes > MAX_QUEUED_OUTPUT_BYTES) this.destroy();
    this.#throwIfDisconnected();
    if (transport.closed || transport.queuedBytes <= MAX_QUEUED_OUTPUT_BYTES) return undefined;
    this.#drainWaitStartedMs = this.#host.env.clock.monotonicMs();
    return new Promise<void>((resolve) => this.#drainWaiters.push(resolve)).then(() => {
      this.#drainWaitStartedMs = 0;
      this.#throwIfDisconnected();
    });
  }

  #throwIfDisconnected(): void {
    if (this.#transport?.closed === true && this.#session?.outlivesClient !== true) throw sqlErrors.netErrorOnWrite();
  }

  #flushNow(): void {
    const { out } = this;
    if (out.position === 0) return;
    const transport = this.#transport as Transport;
    if (this.#compression === undefined) this.#counters?.bytesSent.add(out.position);
    if (transport.closed) {
      out.release();
    } else if (this.#compression !== undefined) {
      const compressed = this.#compression.encode(out.contents());
      this.#counters?.bytesSent.add(compressed.length);
      transport.write(compressed);
      out.release();
    } else if (out.usesStreamBuffer) {
      const { buffer } = out;
      if (transport.writeLarge(out.contents(), () => returnBufferToPool(buffer))) out.release();
      else out.detach();
    } else if (transport.write(out.buffer, out.position)) {
      out.release();
    } else {
      out.detach();
    }
  }

  onDrain(): void {
    for (const resolve of this.#drainWaiters.splice(0)) resolve();
  }

  // ---- ConnectionControl, used by the session ----

  disconnect(): void {
    this.#isKilled = true;
    this.#closeAfterResponse = true;
    // A client that does not read would never get the rest of the response.
    if (this.#binlogEventStream !== undefined || this.#drainWaitStartedMs > 0) {
      this.destroy();
      return;
    }
    if (!this.#busy) this.#flushAndClose();
    else this.#rejectPacketWaiter(sqlErrors.queryInterrupted());
  }

  tlsDetails(): { readonly version: string; readonly cipher: string } | undefined {
    return this.#transport?.tlsDetails();
  }

  /**
   * Requests a file for LOAD DATA LOCAL, one at a time. The client replies with the file's packets and then an empty
   * one.
   */
  async *requestLocalFile(name: string): AsyncGenerator<Uint8Array> {
    if ((this.capabilities & Capability.LOCAL_FILES) === 0) throw sqlErrors.clientLocalFilesDisabled();
    this.out.begin();
    this.out.u8(0xfb);
    this.out.text(name);
    this.out.end();
    this.#flushNow();
    let ended = false;
    try {
      while (!ended) {
        const packet = await this.#receivePacket();
        ended = packet.length === 0;
        if (!ended) yield packet;
      }
    } finally {
      // The client always sends the whole file, so the rest must be drained.
      while (!ended && !this.#isEnding()) ended = (await this.#receivePacket()).length === 0;
    }
  }

  #isEnding(): boolean {
    return this.#phase === 'closed' || this.#closeAfterResponse;
  }

  // ---- closing ----

  /** Starts a graceful close. The client may finish its transaction, and then gets a shutdown error. */
  beginShutdown(): void {
    this.#isShuttingDown = true;
    if (this.#binlogEventStream !== undefined) this.destroy();
    else this.#closeWhenIdle();
  }

  /** Closes if the connection is idle. A command that has partly arrived counts as started. */
  #closeWhenIdle(): void {
    if (this.#busy || this.#phase !== 'command' || this.#bufferedInputBytes > 0) return;
    if ((this.statusFlags() & Status.IN_TRANS) !== 0) return;
    this.out.sequence = 0;
    this.#writer.error(sqlErrors.serverShutdown());
    this.#flushAndClose();
  }

  /** Called by the server about once a second. */
  checkTimeouts(nowMs: number): void {
    const idleMs = nowMs - this.#lastActivityMs;
    if (this.#phase === 'handshake') {
      // While the server looks up the account, the client is not the one that is late.
      if (this.#packetWaiter === undefined && this.#busy) return;
      const limitMs = this.#host.sessions.connectTimeoutMs ?? this.#host.options.connectTimeoutMs;
      if (idleMs > limitMs || this.#origin?.hasProxyHeaderTimedOut(nowMs) === true) this.destroy();
      return;
    }
    if (this.#drainWaitStartedMs > 0) {
      const limitMs = Number(this.#session?.protocolVariable('net_write_timeout') ?? 60) * 1000;
      if (nowMs - this.#drainWaitStartedMs > limitMs) this.destroy();
      return;
    }
    if (this.#phase !== 'command' || this.#isWaitingForMemory) return;
    const isInsidePacket = !this.#busy && this.#bufferedInputBytes + this.#splitter.announcedBytes > 0;
    if (this.#packetWaiter !== undefined || isInsidePacket) {
      if (idleMs <= Number(this.#session?.protocolVariable('net_read_timeout') ?? 30) * 1000) return;
      this.#closeAfterResponse = true;
      if (isInsidePacket) this.#failConnection(sqlErrors.netReadInterrupted());
      else this.#rejectPacketWaiter(sqlErrors.netReadInterrupted());
      return;
    }
    if (this.#busy) return;
    const limitMs = Number(this.#session?.protocolVariable('wait_timeout') ?? 28800) * 1000;
    if (idleMs <= limitMs) return;
    this.out.sequence = 0;
    this.#writer.error(sqlErrors.clientInteractionTimeout());
    this.#flushAndClose();
  }

  /** Sends the error and closes. */
  #failConnection(error: unknown, at?: SplitResult): void {
    if (this.#phase === 'closed' || this.#phase === 'closing') {
      if (!this.#busy) this.#closeSession();
      return;
    }
    if (at !== undefined) this.out.sequence = (at.sequence + 1) & 0xff;
    this.#sendError(error);
    this.#flushAndClose();
  }

  /** Flushes the output, then closes. */
  #flushAndClose(): void {
    if (this.#phase === 'closed') return;
    this.#phase = 'closing';
    this.#flushNow();
    this.#transport?.end();
    this.#host.finished(this);
  }

  /** Closes at once. */
  destroy(): void {
    this.#transport?.destroy();
  }

  /** Closes at once, and interrupts even a statement that writes. */
  abort(): void {
    if (this.#busy) this.#session?.interrupt();
    this.destroy();
  }

  onClose(): void {
    if (this.#phase === 'closed') return;
    this.#phase = 'closed';
    this.out.release();
    this.#rejectPacketWaiter(sqlErrors.netErrorOnWrite());
    this.onDrain();
    this.#binlogEventStream?.end();
    if (this.#busy) this.#session?.onClientDisconnected();
    else this.#closeSession();
  }

  #closeSession(): void {
    const session = this.#session;
    this.#session = undefined;
    // Until now the connection has counted towards the limit, and a shutdown has waited for its statement.
    if (this.#phase === 'closed') {
      this.#host.closed(this);
      if (this.#abortCounter !== undefined) this.#counters?.add(this.#abortCounter);
      this.#abortCounter = undefined;
    }
    if (session === undefined) return;
    try {
      const closed = session.close();
      if (closed !== undefined) closed.catch((error: unknown) => this.#host.internalError(error, this.connectionId));
    } catch (error) {
      this.#host.internalError(error, this.connectionId);
    }
  }
}

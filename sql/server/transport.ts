/**
 * One client's byte stream: a socket of Node, plain or TLS, or a stream within this process. Output that the operating
 * system took at once leaves the caller's buffer free for reuse; otherwise the stream keeps it.
 */

import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { type SecureContext, TLSSocket } from 'node:tls';
import type { ClientCertificate } from './auth/admission.ts';
import { readDirectly, writeDirectly } from './direct-socket.ts';

export interface TlsContext {
  readonly secureContext: SecureContext;
  /** Clients are asked for a certificate; they need not have one. */
  readonly requestCert: boolean;
}

/** Node sets `authorized` only on the sockets of its own TLS server, by asking this. */
interface VerifiedSocket {
  readonly ssl: { verifyError(): Error | null };
}

/** As OpenSSL writes names in one line, and MySQL's users do behind REQUIRE. */
function oneLine(name: string | undefined): string {
  return (name ?? '').replace(/^|\n/g, '/').replace(/\\([,+"\\<>;# ])/g, '$1');
}

export interface TransportListener {
  onData(chunk: Buffer): void;
  onDrain(): void;
  /** Called once, after which the transport is dead. */
  onClose(): void;
}

/** Where a stream comes from that never left this process. */
const LOOPBACK = '127.0.0.1';

export class Transport {
  readonly remoteAddress: string;
  #socket: Duplex;
  /** The same, while it is a socket of the operating system that carries the bytes as they are. */
  #plain: Socket | undefined;
  readonly #listener: TransportListener;
  #closed = false;
  #tls = false;
  #asksForCertificate = false;

  constructor(socket: Duplex, listener: TransportListener) {
    this.#socket = socket;
    this.#listener = listener;
    this.remoteAddress = LOOPBACK;
    if (socket instanceof Socket) {
      this.remoteAddress = socket.remoteAddress ?? '';
      socket.setNoDelay(true);
      socket.setKeepAlive(true, 60_000);
    }
    if (socket instanceof Socket && !(socket instanceof TLSSocket)) {
      this.#plain = socket;
      readDirectly(socket, (chunk) => listener.onData(chunk));
    }
    this.#attach(socket);
    socket.on('close', () => this.#onClose());
  }

  get tls(): boolean {
    return this.#tls;
  }

  /** Whether the bytes are encrypted, or never leave this process. */
  get isSecure(): boolean {
    return !(this.#socket instanceof Socket) || this.#socket instanceof TLSSocket;
  }

  /** Negotiated protocol and cipher, for the Ssl_version and Ssl_cipher status variables. */
  tlsDetails(): { readonly version: string; readonly cipher: string } | undefined {
    if (!(this.#socket instanceof TLSSocket)) return undefined;
    return { version: this.#socket.getProtocol() ?? '', cipher: this.#socket.getCipher()?.name ?? '' };
  }

  /** Undefined unless the client has shown one that the authority has signed, and that holds today. */
  clientCertificate(): ClientCertificate | undefined {
    const socket = this.#socket;
    if (!(socket instanceof TLSSocket) || !this.#asksForCertificate) return undefined;
    if ((socket as unknown as VerifiedSocket).ssl.verifyError() !== null) return undefined;
    const shown = socket.getPeerX509Certificate();
    return shown && { subject: oneLine(shown.subject), issuer: oneLine(shown.issuer), cipher: socket.getCipher().name };
  }

  /** Bytes written that the operating system has not taken yet. */
  get queuedBytes(): number {
    return this.#socket.writableLength;
  }

  get closed(): boolean {
    return this.#closed;
  }

  /** True when the first `length` bytes are gone and their buffer may be reused; false when the socket still refers to them. */
  write(bytes: Uint8Array, length = bytes.length): boolean {
    if (this.#closed) return true;
    const taken = this.#plain === undefined ? 0 : writeDirectly(this.#plain, bytes, length);
    if (taken === length) return true;
    this.#socket.write(bytes.subarray(taken, length));
    return this.#socket.writableLength === 0;
  }

  /** The same; where it answers false, `gone` is called when the socket does not refer to the bytes any more. */
  writeLarge(bytes: Uint8Array, gone: () => void): boolean {
    if (this.#closed) return true;
    let isKept = false;
    this.#socket.write(bytes, () => {
      if (isKept) gone();
    });
    isKept = this.#socket.writableLength > 0;
    return !isKept;
  }

  /** Switches to TLS; `rest` are bytes already read that belong to the TLS handshake. */
  startTls(context: TlsContext, rest: Buffer): void {
    const plain = this.#socket;
    plain.removeAllListeners('data');
    plain.removeAllListeners('drain');
    plain.removeAllListeners('error');
    plain.on('error', () => plain.destroy());
    plain.pause();
    if (rest.length > 0) plain.unshift(rest);
    const secure = new TLSSocket(plain, { ...context, isServer: true, rejectUnauthorized: false });
    this.#asksForCertificate = context.requestCert;
    this.#socket = secure;
    this.#plain = undefined;
    this.#tls = true;
    this.#attach(secure);
    secure.on('close', () => this.#onClose());
  }

  pause(): void {
    this.#socket.pause();
  }

  resume(): void {
    this.#socket.resume();
  }

  /** Sends what is queued, then closes. */
  end(): void {
    if (this.#closed) return;
    if (this.#socket instanceof Socket) this.#socket.destroySoon();
    else this.#socket.end(() => this.#socket.destroy());
  }

  destroy(): void {
    this.#socket.destroy();
    this.#onClose();
  }

  #attach(socket: Duplex): void {
    socket.on('data', (chunk: Buffer) => this.#listener.onData(chunk));
    socket.on('drain', () => this.#listener.onDrain());
    // The error itself is the client's; 'close' follows.
    socket.on('error', () => socket.destroy());
    socket.on('end', () => this.end());
  }

  #onClose(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#listener.onClose();
  }
}

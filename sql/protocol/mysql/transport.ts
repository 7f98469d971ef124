/**
 * One client's byte stream: a plain or TLS socket, or an in-process stream. If the OS accepts a write at once, the
 * caller can reuse its buffer. Otherwise the stream retains it.
 */

import { X509Certificate } from 'node:crypto';
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { type SecureContext, type SecureContextOptions, TLSSocket } from 'node:tls';
import {
  acceptTlsByRelay,
  isPeerSameUser,
  readDirectly,
  recoverWith,
  runtime,
  writeDirectly,
} from '../../../base/index.ts';
import type { ClientCertificate } from './auth/admission.ts';
import { isLoopbackAddress } from './ip-address.ts';

export interface TlsContext {
  readonly secureContext: SecureContext;
  /** The options from which `secureContext` was created. */
  readonly options: SecureContextOptions;
  /** Clients are asked for a certificate, but need not present one. */
  readonly requestCert: boolean;
}

/** Node sets `authorized` only on the sockets of its own TLS server, using this internal method. */
interface VerifiedSocket {
  readonly ssl: { verifyError(): NodeJS.ErrnoException | null };
}

/** Formats a name in OpenSSL's one-line form, which REQUIRE SUBJECT and REQUIRE ISSUER use. */
function formatDistinguishedName(name: string | undefined): string {
  return (name ?? '').replace(/^|\n/g, '/').replace(/\\([,+"\\<>;# ])/g, '$1');
}

export interface TransportListener {
  onData(chunk: Buffer): void;
  onDrain(): void;
  /** Called once, after which the transport is dead. */
  onClose(): void;
}

export class Transport {
  /** Undefined for an in-process stream and a Unix socket. */
  readonly remoteAddress: string | undefined;
  readonly isUnixSocket: boolean;
  /** The stream as it was accepted, before TLS. */
  readonly #accepted: Duplex;
  #socket: Duplex;
  /** The same socket, while it is an unencrypted OS socket. */
  #plainSocket: Socket | undefined;
  readonly #listener: TransportListener;
  #closed = false;
  #tls = false;
  #asksForCertificate = false;
  #checksRevocation = false;

  constructor(socket: Duplex, listener: TransportListener, isUnixSocket = false) {
    this.isUnixSocket = isUnixSocket;
    this.#accepted = socket;
    this.#socket = socket;
    this.#listener = listener;
    if (socket instanceof Socket && !isUnixSocket) {
      this.remoteAddress = socket.remoteAddress ?? '';
      socket.setNoDelay(true);
      // Probes cost several system calls to set up, and a peer on this machine cannot vanish unnoticed.
      if (!isLoopbackAddress(this.remoteAddress)) socket.setKeepAlive(true, 60_000);
    }
    // Bun and Deno imitate the internals that direct reads and writes use, but not closely enough.
    if (runtime === 'node' && socket instanceof Socket && !(socket instanceof TLSSocket)) {
      this.#plainSocket = socket;
      readDirectly(socket, (chunk) => listener.onData(chunk));
    }
    this.#attach(socket);
  }

  get tls(): boolean {
    return this.#tls;
  }

  /** Whether the bytes are encrypted, or never pass through a network. */
  get isSecure(): boolean {
    return this.isUnixSocket || !(this.#socket instanceof Socket) || this.#socket instanceof TLSSocket;
  }

  /** Returns whether the peer is this process, or is known to run as the same operating system user. */
  isOwner(): boolean {
    return !(this.#accepted instanceof Socket) || isPeerSameUser(this.#accepted, this);
  }

  /** Negotiated protocol and cipher, for the Ssl_version and Ssl_cipher status variables. */
  tlsDetails(): { readonly version: string; readonly cipher: string } | undefined {
    if (!(this.#socket instanceof TLSSocket)) return undefined;
    return { version: this.#socket.getProtocol() ?? '', cipher: this.#socket.getCipher()?.name ?? '' };
  }

  /** Returns the client's certificate if it is signed by the CA and currently valid. */
  clientCertificate(): ClientCertificate | undefined {
    const socket = this.#socket;
    if (!(socket instanceof TLSSocket) || !this.#asksForCertificate) return undefined;
    const isVerified =
      runtime === 'bun' ? socket.authorized : (socket as unknown as VerifiedSocket).ssl.verifyError() === null;
    if (!isVerified) return undefined;
    const { raw } = socket.getPeerCertificate();
    const shown = raw && new X509Certificate(raw);
    return (
      shown && {
        subject: formatDistinguishedName(shown.subject),
        issuer: formatDistinguishedName(shown.issuer),
        cipher: socket.getCipher().name,
      }
    );
  }

  get hasRevokedCertificate(): boolean {
    return (
      this.#checksRevocation && (this.#socket as unknown as VerifiedSocket).ssl.verifyError()?.code === 'CERT_REVOKED'
    );
  }

  /** Bytes written that the operating system has not taken yet. */
  get queuedBytes(): number {
    return this.#socket.writableLength;
  }

  get closed(): boolean {
    return this.#closed;
  }

  /**
   * Writes the first `length` bytes. Returns true if the buffer may be reused, and false if the socket still references
   * it.
   */
  write(bytes: Uint8Array, length = bytes.length): boolean {
    if (this.#closed) return true;
    const taken = this.#plainSocket === undefined ? 0 : writeDirectly(this.#plainSocket, bytes, length);
    if (taken === length) return true;
    this.#socket.write(bytes.subarray(taken, length));
    return this.#socket.writableLength === 0;
  }

  /** Like `write`. If it returns false, `gone` is called once the socket has released the bytes. */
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
    const { secureContext, options, requestCert } = context;
    this.#asksForCertificate = requestCert;
    this.#checksRevocation = requestCert && options.crl !== undefined;
    if (runtime === 'bun') {
      const relayed = { ...options, requestCert, rejectUnauthorized: false };
      acceptTlsByRelay(plain, rest, relayed, (secure) => this.#switchToTlsSocket(secure)).catch(
        recoverWith(() => this.destroy()),
      );
      return;
    }
    if (rest.length > 0) plain.unshift(rest);
    this.#switchToTlsSocket(
      new TLSSocket(plain, { secureContext, requestCert, isServer: true, rejectUnauthorized: false }),
    );
  }

  #switchToTlsSocket(secure: TLSSocket): void {
    this.#socket = secure;
    this.#plainSocket = undefined;
    this.#tls = true;
    this.#attach(secure);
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
    // The error concerns only this client. A 'close' event follows.
    socket.on('error', () => socket.destroy());
    socket.on('end', () => this.end());
    socket.on('close', () => this.#onClose());
  }

  #onClose(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#listener.onClose();
  }
}

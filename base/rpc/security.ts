/** Transport security between the nodes of a cluster: the certificates for mutual TLS, and the causes of its failures. */

import { X509Certificate } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import type { Timers } from '../env/env.ts';

/** The certificate and private key, in PEM, of a server whose clients authenticate with a password. */
export interface RpcCertificate {
  readonly cert: Uint8Array;
  readonly key: Uint8Array;
}

/** PEM data for mutual TLS. Both sides present a certificate signed by `ca`. */
export interface RpcCertificates extends RpcCertificate {
  readonly ca: Uint8Array;
}

export interface TlsFailure {
  /** `incoming` if this process is the server. */
  readonly direction: 'incoming' | 'outgoing';
  readonly peer: string;
  readonly cause: string;
  /** The subject of the certificate that a refused client has sent. */
  readonly commonName?: string | undefined;
}

/** The other side of a membership call (`membership-call.ts`). */
export interface MembershipPeer {
  readonly address: string;
  /** Undefined unless it is valid and signed by the CA. */
  readonly certificate: X509Certificate | undefined;
  /** A value that only the two ends of this TLS connection know. */
  readonly binding: Uint8Array;
}

/** Decides which certificates of the CA belong to members. It takes the place of the check of a server's host name. */
export interface MembershipPolicy {
  readonly timers: Timers;
  admits(certificate: X509Certificate): boolean;
  /** Serves a membership call. `request` is unvalidated, and undefined if it could not be read. */
  respond(request: unknown, peer: MembershipPeer): Promise<object>;
}

/**
 * The stages of turning TLS on in a running cluster, as in MongoDB. Below `require`, servers also accept plain connections.
 * With `allow`, clients still open only those.
 */
export type TlsMode = 'allow' | 'prefer' | 'require';

export interface RpcSecurityOptions {
  /** The default is `require`. */
  readonly mode?: TlsMode;
  /** The common names that a client's certificate may have. If there are none, the CA's signature is enough. */
  readonly allowedNames?: readonly string[];
  readonly membership?: MembershipPolicy;
  /** Called for each connection that fails because of TLS. */
  readonly onFailure?: (failure: TlsFailure) => void;
}

/** The settings for mutual TLS that all servers and channels of a process share. */
export class RpcSecurity {
  /** The files have changed, but cannot be used, so the certificates here are older. */
  hasReloadFailed = false;
  readonly #options: RpcSecurityOptions;
  readonly #listeners = new Set<() => void>();
  /** The open connections with members, in both directions. */
  readonly #connections = new Map<TLSSocket, X509Certificate>();
  #certificates: RpcCertificates;

  constructor(certificates: RpcCertificates, options: RpcSecurityOptions = {}) {
    this.#certificates = certificates;
    this.#options = options;
  }

  get isRequired(): boolean {
    return (this.#options.mode ?? 'require') === 'require';
  }

  /** The settings for outgoing connections, or undefined if they are plain. */
  get outgoing(): RpcSecurity | undefined {
    return this.#options.mode === 'allow' ? undefined : this;
  }

  get certificates(): RpcCertificates {
    return this.#certificates;
  }

  /** New connections use the new certificates. Established connections stay open. */
  replace(certificates: RpcCertificates): void {
    this.#certificates = certificates;
    for (const listener of this.#listeners) listener();
  }

  /** Returns a function that removes the listener. */
  onReplace(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  get membership(): MembershipPolicy | undefined {
    return this.#options.membership;
  }

  /** Returns whether the peer of a verified connection is a member. If so, it stays subject to later checks. */
  admitMember(socket: TLSSocket): boolean {
    const { membership } = this;
    if (membership === undefined) return true;
    const certificate = new X509Certificate(socket.getPeerCertificate().raw);
    if (!membership.admits(certificate)) return false;
    this.#connections.set(socket, certificate);
    socket.once('close', () => this.#connections.delete(socket));
    return true;
  }

  /** Closes the connections with peers that are no longer members. */
  closeRefusedConnections(): void {
    for (const [socket, certificate] of this.#connections) if (!this.membership?.admits(certificate)) socket.destroy();
  }

  allowsCommonName(commonName: string): boolean {
    const { allowedNames = [] } = this.#options;
    return allowedNames.length === 0 || allowedNames.includes(commonName);
  }

  reportTlsFailure(failure: TlsFailure): void {
    this.#options.onFailure?.(failure);
  }
}

const UNTRUSTED = /SELF_SIGNED|UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)|CERT_SIGNATURE_FAILURE|CERT_UNTRUSTED/;

/** Describes an error code of OpenSSL's certificate verification. Returns undefined for other codes. */
export function verificationProblem(code: string): string | undefined {
  if (code === 'CERT_HAS_EXPIRED') return 'has expired, or its CA has';
  if (code === 'CERT_NOT_YET_VALID') return 'is not valid yet';
  if (code === 'INVALID_PURPOSE') return 'was not issued for this purpose (client or server)';
  return UNTRUSTED.test(code) ? 'is not signed by the trusted CA' : undefined;
}

/**
 * Membership calls, with which processes join a cluster and exchange its list of members. They share the gRPC port, but
 * never reach gRPC: the caller may have no certificate yet. The TLS server name selects them, and a connection carries
 * one line of JSON in each direction.
 */

import { X509Certificate } from 'node:crypto';
import tls, { type TLSSocket } from 'node:tls';
import { reportIfBug, tryOr } from '../bugs.ts';
import type { Timers } from '../env/env.ts';
import { contextOf } from './client-security.ts';
import { tcpEndpointOf } from './direct-handshake.ts';
import { RpcError } from './rpc-error.ts';
import type { MembershipPeer, MembershipPolicy, RpcCertificates } from './security.ts';

export const MEMBERSHIP_SERVER_NAME = 'membership.shoal.invalid';
const EXPORTER_LABEL = 'EXPORTER-shoal-membership';
const BINDING_BYTES = 32;
const MAX_STRANGER_BYTES = 4096;
const MAX_LINE_BYTES = 16 << 20;
const SERVER_TIMEOUT_MS = 10_000;
const NEWLINE = 10;

function peerOf(socket: TLSSocket): MembershipPeer {
  return {
    address: socket.remoteAddress ?? 'unknown',
    certificate: socket.authorized ? new X509Certificate(socket.getPeerCertificate().raw) : undefined,
    binding: socket.exportKeyingMaterial(BINDING_BYTES, EXPORTER_LABEL, Buffer.alloc(0)),
  };
}

/** Resolves with undefined if the connection closes first, or if the line is too long or not JSON. */
function readLine(socket: TLSSocket, maxBytes: number): Promise<unknown> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  return new Promise((resolve) => {
    const receive = (chunk: Buffer): void => {
      bytes += chunk.length;
      chunks.push(chunk);
      if (bytes <= maxBytes && !chunk.includes(NEWLINE)) return;
      socket.off('data', receive);
      resolve(bytes > maxBytes ? undefined : tryOr(undefined, () => JSON.parse(Buffer.concat(chunks).toString())));
    };
    socket.on('data', receive).once('close', () => resolve(undefined));
  });
}

export async function serveMembershipCall(socket: TLSSocket, policy: MembershipPolicy): Promise<void> {
  const timeout = policy.timers.after(SERVER_TIMEOUT_MS, () => socket.destroy());
  socket.on('error', () => undefined).once('close', () => timeout.cancel());
  try {
    const peer = peerOf(socket);
    const isMember = peer.certificate !== undefined && policy.admits(peer.certificate);
    const request = await readLine(socket, isMember ? MAX_LINE_BYTES : MAX_STRANGER_BYTES);
    // A member that is refused still learns why, however long its request is.
    socket.resume().end(`${JSON.stringify(await policy.respond(request, peer))}\n`);
  } catch (error) {
    reportIfBug(error);
    socket.destroy();
  }
}

export interface MembershipCall {
  readonly address: string;
  /** Undefined for a process that has none yet. */
  readonly certificates: RpcCertificates | undefined;
  readonly timers: Timers;
  readonly timeoutMs: number;
  /** Returns the request. The server is not verified, so this must examine it, and throw RpcError to send nothing. */
  request(server: MembershipPeer): object;
}

function causeOf({ code = '', message }: NodeJS.ErrnoException): string {
  if (/WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG/.test(code))
    return 'it does not use TLS, so it runs with --insecure, or this is not the port of its --addr';
  return code.startsWith('ERR_SSL_') ? `the TLS handshake failed: ${code}` : message;
}

/** Returns the unvalidated response. Rejects with RpcError. */
export function callMembership(call: MembershipCall): Promise<{ response: unknown; server: MembershipPeer }> {
  const { address, certificates, timers, timeoutMs } = call;
  return new Promise((resolve, reject) => {
    const endpoint = tcpEndpointOf(address);
    if (endpoint === undefined) throw new RpcError('unavailable', 'the address is not HOST:PORT');
    const socket = tls.connect({
      ...endpoint,
      servername: MEMBERSHIP_SERVER_NAME,
      ...(certificates && { secureContext: contextOf(certificates) }),
      rejectUnauthorized: false,
      checkServerIdentity: () => undefined,
    });
    const fail = (error: unknown): void => {
      socket.destroy();
      reject(error);
    };
    const timeout = timers.after(timeoutMs, () => fail(new RpcError('unavailable', 'it does not respond')));
    const exchange = async (): Promise<void> => {
      const server = peerOf(socket);
      socket.write(`${JSON.stringify(call.request(server))}\n`);
      const response = await readLine(socket, MAX_LINE_BYTES);
      if (response !== undefined) resolve({ response, server });
      socket.destroy();
    };
    socket.on('error', (error) => fail(new RpcError('unavailable', causeOf(error))));
    socket.once('secureConnect', () => void exchange().catch(fail));
    socket.once('close', () => {
      timeout.cancel();
      reject(
        new RpcError(
          'unavailable',
          'it closed the connection; if it has --ca, this process needs a certificate of that CA',
        ),
      );
    });
  });
}

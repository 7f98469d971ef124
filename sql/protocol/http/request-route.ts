/**
 * What the socket and the headers of an HTTP request reveal about its way to the server. SQL over HTTP and the dashboard
 * use it to decide whether a client is local, and whether it may send a password.
 */

import type { IncomingMessage } from 'node:http';
import { isPeerSameUser } from '../../../base/index.ts';
import type { HttpProxies } from '../mysql/client-origin.ts';
import { isLoopbackAddress } from '../mysql/ip-address.ts';

type Request = Pick<IncomingMessage, 'socket' | 'headers'>;

/** A proxy reveals itself by one of these headers. */
const PROXY_HEADERS = ['x-forwarded-for', 'x-forwarded-proto', 'x-forwarded-host', 'x-real-ip', 'forwarded', 'via'];

export function peerAddressOf({ socket }: Request): string {
  return (socket.remoteAddress ?? '').replace(/^::ffff:(?=\d+\.)/, '');
}

export function isProxied({ headers }: Request): boolean {
  return PROXY_HEADERS.some((name) => headers[name] !== undefined);
}

/** Returns whether the request comes directly from a process of the operating system user who runs the server. */
export function isFromOwner(request: Request): boolean {
  return !isProxied(request) && isPeerSameUser(request.socket);
}

/** Returns whether a proxy says that it got the request over plain HTTP. A client that forges this only locks itself out. */
export function isForwardedFromPlainHttp({ headers }: Request): boolean {
  return (
    /(^|,)\s*http\s*(,|$)/i.test(String(headers['x-forwarded-proto'] ?? '')) ||
    /\bproto="?http\b/i.test(headers.forwarded ?? '')
  );
}

function staysOnMachine(request: Request): boolean {
  if (!isLoopbackAddress(peerAddressOf(request))) return false;
  if (!isProxied(request)) return true;
  const clients = String(request.headers['x-forwarded-for'] ?? '').split(',');
  return clients.every((address) => isLoopbackAddress(address.trim()));
}

/** Returns whether the request may have crossed a network in clear. A trusted proxy is believed to have ended TLS. */
export function isReadableOnNetwork(request: Request, proxies: HttpProxies): boolean {
  if (staysOnMachine(request)) return false;
  if (isForwardedFromPlainHttp(request)) return true;
  return !('encrypted' in request.socket || proxies.includes(peerAddressOf(request)));
}

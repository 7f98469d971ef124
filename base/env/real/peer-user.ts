/**
 * Tells whether the peer of a socket on this machine runs as the same operating system user as this process. Only Linux
 * reveals that. In every case of doubt, the answer is no.
 *
 * For TCP, the peer's socket is looked up by its addresses and ports, which has two pitfalls. A socket that its process
 * has closed is reported with user 0. And after a reset, a new connection may have the same addresses and ports. So the
 * peer's socket must be open and connected, and after the lookup, ours must still be connected too.
 */

import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type AddressInfo, connect, createServer, isIPv4, type Socket } from 'node:net';
import { reportIfBug, tryOr } from '../../bugs.ts';
import { handleOf } from './direct-socket.ts';
import { type Endpoint, type KernelSockets, openKernelSockets, type TcpSocketRecord } from './kernel-sockets.ts';
import { runtime } from './runtime.ts';
import { findInTcpTables } from './tcp-tables.ts';

type FindTcpSocket = KernelSockets['findTcpSocket'];

/** ESTABLISHED, FIN_WAIT1 and FIN_WAIT2. In the last two, the peer has finished sending, but may still read. */
const CONNECTED_STATES = [1, 4, 5];
const LOOPBACK = '127.0.0.1';
/** Nearly every connection has these, which then need no parsing. */
const USUAL_ADDRESSES: ReadonlyMap<string, Uint8Array> = new Map([
  [LOOPBACK, Uint8Array.of(127, 0, 0, 1)],
  ['::1', Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1)],
]);
/** A user namespace shows every user that it does not map as this one. */
const OVERFLOW_USER_ID = 65_534;
const ALL_USERS_MAPPED = /^\s*0\s+0\s+4294967295\s*$/;

/** A property is cheaper for the garbage collector than a WeakMap with an entry for each connection. */
const VERDICT = Symbol('isPeerSameUser');
type JudgedSocket = Socket & { [VERDICT]?: boolean };

let system: { readonly userId: number | undefined; readonly kernel: KernelSockets | undefined } | undefined;
let tcpProbe: Promise<boolean> | undefined;

/** Returns undefined if other users could appear under the same id. */
function ownUserId(): number | undefined {
  const userId = process.platform === 'linux' ? tryOr(undefined, () => process.geteuid?.()) : undefined;
  if (userId !== OVERFLOW_USER_ID) return userId;
  return ALL_USERS_MAPPED.test(tryOr('', () => readFileSync('/proc/self/uid_map', 'latin1'))) ? userId : undefined;
}

function loadSystem(): NonNullable<typeof system> {
  system ??= { userId: ownUserId(), kernel: runtime === 'node' ? openKernelSockets() : undefined };
  return system;
}

/** Returns undefined unless the address is a loopback address. */
function loopbackEndpoint(host = '', port = 0): Endpoint | undefined {
  const address = USUAL_ADDRESSES.get(host);
  if (address !== undefined) return { address, port };
  const ipv4 = host.startsWith('::ffff:') ? host.slice('::ffff:'.length) : host;
  if (!ipv4.startsWith('127.') || !isIPv4(ipv4)) return undefined;
  return { address: Uint8Array.from(ipv4.split('.'), Number), port };
}

function isOpenAndConnected({ state, inode }: TcpSocketRecord): boolean {
  return inode > 0 && CONNECTED_STATES.includes(state);
}

function tcpPeerUserId(socket: Socket, kernel: KernelSockets | undefined): number | undefined {
  const theirs = loopbackEndpoint(socket.remoteAddress, socket.remotePort);
  const ours = theirs && loopbackEndpoint(socket.localAddress, socket.localPort);
  if (theirs === undefined || ours === undefined) return undefined;
  const find: FindTcpSocket = (local, remote) => kernel?.findTcpSocket(local, remote) ?? findInTcpTables(local, remote);
  // Other runtimes have no such method. There, the successor of a reset connection has no inode until it is accepted.
  const isOursConnected = (): boolean =>
    runtime === 'node' ? handleOf(socket)?.getpeername?.({}) === 0 : (find(ours, theirs)?.inode ?? 0) > 0;
  // A peer that has reset its connection is not worth reading the tables.
  const peer = kernel?.findTcpSocket(theirs, ours) ?? (isOursConnected() ? findInTcpTables(theirs, ours) : undefined);
  return peer !== undefined && isOpenAndConnected(peer) && isOursConnected() ? peer.userId : undefined;
}

function lookUp(socket: Socket, isUnixSocket: boolean): boolean {
  const { userId, kernel } = loadSystem();
  if (userId === undefined || socket.destroyed) return false;
  return userId === (isUnixSocket ? kernel?.unixPeerUserId(handleOf(socket)?.fd ?? -1) : tcpPeerUserId(socket, kernel));
}

/** The socket may be a TLS socket over TCP. Only the first call for a socket asks the system. */
export function isPeerSameUser(socket: JudgedSocket, { isUnixSocket = false } = {}): boolean {
  socket[VERDICT] ??= runtime !== 'browser' && lookUp(socket, isUnixSocket);
  return socket[VERDICT];
}

/** For the client of a Unix socket whose file mode admits no other user. */
export function markPeerAsSameUser(socket: JudgedSocket): void {
  socket[VERDICT] = true;
}

/** Sandboxes and emulators of Linux may hide the sockets, so this tries it with a connection of its own. */
async function recognizesOwnConnection(): Promise<boolean> {
  const server = createServer((accepted) => accepted.on('error', () => undefined));
  const sockets: Socket[] = [];
  server.on('connection', (accepted) => sockets.push(accepted));
  try {
    await once(server.listen(0, LOOPBACK), 'listening');
    const client = connect((server.address() as AddressInfo).port, LOOPBACK);
    sockets.push(client);
    await Promise.all([once(client, 'connect'), once(server, 'connection')]);
    return isPeerSameUser(client);
  } catch (error) {
    reportIfBug(error);
    return false;
  } finally {
    for (const socket of sockets) socket.destroy();
    server.close();
  }
}

/** Returns whether `isPeerSameUser` works on this system, for a kind of socket. */
export async function canIdentifyPeers({ isUnixSocket = false } = {}): Promise<boolean> {
  const { userId, kernel } = loadSystem();
  if (userId === undefined) return false;
  if (isUnixSocket) return kernel !== undefined;
  tcpProbe ??= recognizesOwnConnection();
  return tcpProbe;
}

/** Accepts connections from other processes, on a loopback port or a Unix socket, without keeping the process alive. */

import { statSync } from 'node:fs';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { isAbsolute, resolve as resolvePath } from 'node:path';
import { canIdentifyPeers, listenOnSocket, markPeerAsSameUser, randomHex, realEnv, tryOr } from '../base/index.ts';
import type { Listening } from './api.ts';

const PASSWORD_BYTES = 16;
const WRITABLE_BY_OTHERS = 0o022;

export interface ListenerOptions {
  readonly database: string;
  accept(socket: Socket, isUnixSocket: boolean, ownerPassword: string | undefined): void;
}

/** Lets root in where the system does not reveal a client's user. All listeners of the process share it. */
let generatedPassword: string | undefined;

function ownerPassword(): string {
  generatedPassword ??= randomHex(realEnv.random, PASSWORD_BYTES);
  return generatedPassword;
}

/** Connecting to a Unix socket needs the permission to write to it. A named pipe has no such mode. */
function admitsOnlyOwner(socketPath: string): boolean {
  const mode = process.platform === 'win32' ? undefined : tryOr(undefined, () => statSync(socketPath).mode);
  return mode !== undefined && (mode & WRITABLE_BY_OTHERS) === 0;
}

/** As in Node's `listen`, a string of digits is a port, and any other string is the path of a socket. */
export async function openListener(place: number | string, { database, accept }: ListenerOptions): Promise<Listening> {
  const isPath = typeof place === 'string' && !/^\d+$/.test(place);
  const socketPath = isPath ? (isAbsolute(place) ? place : resolvePath(place)) : undefined;
  const knowsUsers = await canIdentifyPeers({ isUnixSocket: isPath });
  const isPrivate = (): boolean => socketPath !== undefined && admitsOnlyOwner(socketPath);
  const clients = new Set<Socket>();
  const server = createServer({ noDelay: true }, (socket: Socket) => {
    socket.unref();
    clients.add(socket);
    socket.once('close', () => clients.delete(socket));
    if (!knowsUsers && isPrivate()) markPeerAsSameUser(socket);
    accept(socket, isPath, knowsUsers ? undefined : ownerPassword());
  });
  if (socketPath !== undefined) await listenOnSocket(server, { path: socketPath });
  else {
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject).listen({ host: '127.0.0.1', port: place }, resolve);
    });
  }
  server.unref();
  const close = async (): Promise<void> => {
    for (const client of clients) client.destroy();
    await new Promise((resolve) => server.close(resolve));
  };
  const password = knowsUsers || isPrivate() ? '' : ownerPassword();
  const login = password === '' ? 'root' : `root:${password}`;
  const common = { password, close, [Symbol.asyncDispose]: close };
  const path = encodeURIComponent(database);
  if (socketPath !== undefined) {
    const url = `mysql://${login}@localhost/${path}?socketPath=${encodeURIComponent(socketPath)}`;
    return { url, port: 0, socketPath, ...common };
  }
  const { port } = server.address() as AddressInfo;
  return { url: `mysql://${login}@127.0.0.1:${port}/${path}`, port, ...common };
}

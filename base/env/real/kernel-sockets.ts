/**
 * Asks Linux for the user of one socket, in constant time: with SO_PEERCRED (unix(7)) for a Unix socket, and with
 * sock_diag(7) for TCP. Node has no API for either, so the C library is called through node:ffi.
 */

import { readSync, writeSync } from 'node:fs';
import { tryOr } from '../../bugs.ts';

/** One end of a TCP connection. The address has 4 or 16 bytes, in network order. */
export interface Endpoint {
  readonly address: Uint8Array;
  readonly port: number;
}

export interface TcpSocketRecord {
  /** As in the kernel's `tcp_states.h`. */
  readonly state: number;
  readonly userId: number;
  /** 0 if no process has the socket open. */
  readonly inode: number;
}

export interface KernelSockets {
  /** Returns the effective user of the process that connected. */
  unixPeerUserId(fd: number): number | undefined;
  /** If the connection does not exist, the result may be a socket that listens on `local`. */
  findTcpSocket(local: Endpoint, remote: Endpoint): TcpSocketRecord | undefined;
}

const SIGNATURES = {
  socket: { arguments: ['int32', 'int32', 'int32'], return: 'int32' },
  getsockopt: { arguments: ['int32', 'int32', 'int32', 'buffer', 'buffer'], return: 'int32' },
} as const;

interface CLibrary {
  socket(domain: number, type: number, protocol: number): number;
  getsockopt(fd: number, level: number, name: number, value: Buffer, length: Buffer): number;
}

interface Ffi {
  dlopen(path: null, signatures: typeof SIGNATURES): { readonly functions: CLibrary };
}

/** The constants and the byte order below hold on these. */
const ARCHITECTURES = ['x64', 'arm64'];
const [AF_INET, AF_INET6, AF_NETLINK] = [2, 10, 16];
const [SOCK_DGRAM, SOCK_NONBLOCK, SOCK_CLOEXEC] = [2, 0o4000, 0o2000000];
const [SOL_SOCKET, SO_PEERCRED] = [1, 17];
const [NETLINK_SOCK_DIAG, SOCK_DIAG_BY_FAMILY, NLM_F_REQUEST, IPPROTO_TCP] = [4, 20, 1, 6];

/** The offsets in `struct nlmsghdr`, which starts every message. */
const HEADER = { length: 0, type: 4, flags: 6, sequence: 8 } as const;
/** The offsets in a message with `struct inet_diag_req_v2`. */
const REQUEST = {
  family: 16,
  protocol: 17,
  states: 20,
  localPort: 24,
  remotePort: 26,
  localAddress: 28,
  remoteAddress: 44,
  cookie: 64,
  size: 72,
} as const;
/** The offsets in a message with `struct inet_diag_msg`. */
const REPLY = { state: 17, userId: 80, inode: 84, size: 88 } as const;
/** The offsets in `struct ucred`. */
const CREDENTIALS = { userId: 4, size: 12 } as const;
const REPLY_BUFFER_BYTES = 1024;

/** Node prints a warning when the module is loaded, about which a user can do nothing. */
function loadCLibrary(): CLibrary | undefined {
  const { emitWarning } = process;
  process.emitWarning = () => undefined;
  try {
    const ffi = process.getBuiltinModule?.('node:ffi') as Ffi | undefined;
    return ffi?.dlopen(null, SIGNATURES).functions;
  } finally {
    process.emitWarning = emitWarning;
  }
}

class LinuxSockets implements KernelSockets {
  readonly #c: CLibrary;
  /** Negative if netlink is not allowed. It stays open as long as the process runs. */
  readonly #netlink: number;
  readonly #request = Buffer.alloc(REQUEST.size);
  readonly #reply = Buffer.alloc(REPLY_BUFFER_BYTES);
  #sequence = 0;

  constructor(c: CLibrary) {
    this.#c = c;
    this.#netlink = c.socket(AF_NETLINK, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    const request = this.#request;
    request.writeUInt32LE(REQUEST.size, HEADER.length);
    request.writeUInt16LE(SOCK_DIAG_BY_FAMILY, HEADER.type);
    request.writeUInt16LE(NLM_F_REQUEST, HEADER.flags);
    request[REQUEST.protocol] = IPPROTO_TCP;
    // All bits stand for any state, and for no cookie.
    request.fill(0xff, REQUEST.states, REQUEST.localPort).fill(0xff, REQUEST.cookie);
  }

  /** The kernel has queued its reply before the write returns. Only a privileged process can send to this socket. */
  readonly #exchange = (): number => {
    writeSync(this.#netlink, this.#request, 0, REQUEST.size);
    return readSync(this.#netlink, this.#reply, 0, REPLY_BUFFER_BYTES, null);
  };

  unixPeerUserId(fd: number): number | undefined {
    const [credentials, length] = [Buffer.alloc(CREDENTIALS.size), Buffer.alloc(4)];
    length.writeUInt32LE(CREDENTIALS.size);
    const status = this.#c.getsockopt(fd, SOL_SOCKET, SO_PEERCRED, credentials, length);
    const isComplete = status === 0 && length.readUInt32LE() === CREDENTIALS.size;
    return isComplete ? credentials.readUInt32LE(CREDENTIALS.userId) : undefined;
  }

  findTcpSocket(local: Endpoint, remote: Endpoint): TcpSocketRecord | undefined {
    const [request, reply] = [this.#request, this.#reply];
    this.#sequence = (this.#sequence + 1) >>> 0;
    request.writeUInt32LE(this.#sequence, HEADER.sequence);
    request[REQUEST.family] = local.address.length === 4 ? AF_INET : AF_INET6;
    request.writeUInt16BE(local.port, REQUEST.localPort);
    request.writeUInt16BE(remote.port, REQUEST.remotePort);
    request.set(local.address, REQUEST.localAddress);
    request.set(remote.address, REQUEST.remoteAddress);
    const length = this.#netlink < 0 ? 0 : tryOr(0, this.#exchange);
    const isFound = length >= REPLY.size && reply.readUInt16LE(HEADER.type) === SOCK_DIAG_BY_FAMILY;
    if (!isFound || reply.readUInt32LE(HEADER.sequence) !== this.#sequence) return undefined;
    return {
      state: reply.readUInt8(REPLY.state),
      userId: reply.readUInt32LE(REPLY.userId),
      inode: reply.readUInt32LE(REPLY.inode),
    };
  }
}

/** Returns undefined on other systems, and where node:ffi is absent or not permitted. */
export function openKernelSockets(): KernelSockets | undefined {
  if (process.platform !== 'linux' || !ARCHITECTURES.includes(process.arch)) return undefined;
  const c = tryOr(undefined, loadCLibrary);
  return c && new LinuxSockets(c);
}

/**
 * Finds a TCP socket in /proc/net/tcp and /proc/net/tcp6 (proc_net(5)). The time that this takes grows with the number
 * of sockets on the machine, so it is used only where the kernel cannot be asked directly.
 */

import { readFileSync } from 'node:fs';
import { endianness } from 'node:os';
import { tryOr } from '../../bugs.ts';
import type { Endpoint, TcpSocketRecord } from './kernel-sockets.ts';

/** A table is read in pieces, and may leave out a row if another socket closes between two of them. */
const MAX_READS = 3;
const IPV4_MAPPED_PREFIX = [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff];

/** The tables print an address as 32-bit words in the machine's byte order. */
function endpointText({ address, port }: Endpoint, prefix: readonly number[]): string {
  const bytes = Buffer.from([...prefix, ...address]);
  if (endianness() === 'LE') bytes.swap32();
  return `${bytes.toString('hex')}:${port.toString(16).padStart(4, '0')}`.toUpperCase();
}

function findRow(path: string, endpoints: readonly Endpoint[], prefix: readonly number[]): TcpSocketRecord | undefined {
  const table = tryOr('', () => readFileSync(path, 'latin1'));
  const key = `: ${endpoints.map((endpoint) => endpointText(endpoint, prefix)).join(' ')} `;
  const start = table.indexOf(key);
  if (start < 0) return undefined;
  const [state = '', , , , userId, , inode] = table.slice(start + key.length, table.indexOf('\n', start)).split(/ +/);
  return { state: Number.parseInt(state, 16), userId: Number(userId), inode: Number(inode) };
}

export function findInTcpTables(local: Endpoint, remote: Endpoint): TcpSocketRecord | undefined {
  const isIpv4 = local.address.length === 4;
  for (let reads = 0; reads < MAX_READS; reads++) {
    // An IPv6 socket, such as Java's, can have an IPv4 connection.
    const found =
      (isIpv4 ? findRow('/proc/net/tcp', [local, remote], []) : undefined) ??
      findRow('/proc/net/tcp6', [local, remote], isIpv4 ? IPV4_MAPPED_PREFIX : []);
    if (found !== undefined) return found;
  }
  return undefined;
}

/**
 * Accepts TLS on a socket that has already exchanged plain bytes, for Bun, whose TLSSocket cannot take over such a
 * socket as a server. The encrypted bytes are relayed to a TLS listener on a Unix socket in a private directory, which
 * exists only until the handshake has ended.
 */

import { promises as fs } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Duplex } from 'node:stream';
import { createServer, type TLSSocket, type TlsOptions } from 'node:tls';

/**
 * Calls `accept` after the handshake and before any data arrives. Rejects if the handshake fails. Closing either socket
 * closes the other one.
 */
export async function acceptTlsByRelay(
  plain: Duplex,
  rest: Uint8Array,
  options: TlsOptions,
  accept: (secure: TLSSocket) => void,
): Promise<void> {
  const server = createServer(options, accept);
  const directory = await fs.mkdtemp(join(tmpdir(), 'shoal-tls-'));
  const path = join(directory, 'relay');
  try {
    await new Promise((resolve, reject) => {
      server.on('secureConnection', resolve).on('tlsClientError', reject).on('error', reject);
      server.listen(path, () => {
        const relay = connect(path).on('error', () => plain.destroy());
        const closed = (): void => {
          relay.destroy();
          reject(new Error('the connection was closed during the TLS handshake'));
        };
        if (plain.destroyed) return closed();
        plain.once('close', closed);
        if (rest.length > 0) relay.write(rest);
        plain.pipe(relay).pipe(plain);
      });
    });
  } finally {
    server.close();
    await fs.rm(directory, { recursive: true, force: true });
  }
}

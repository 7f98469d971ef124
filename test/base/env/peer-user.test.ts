/** The user of a socket's peer, on real sockets. `test/cli/root-login.medium.test.ts` has the clients of other users. */

import { deepEqual, equal, ok } from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import { openKernelSockets } from '../../../base/env/real/kernel-sockets.ts';
import { findInTcpTables } from '../../../base/env/real/tcp-tables.ts';
import { canIdentifyPeers, isPeerSameUser } from '../../../base/index.ts';
import { freePorts } from '../../support/free-ports.ts';

const LINUX_ONLY = { skip: process.platform === 'linux' ? false : 'only Linux reveals the user of a socket' };
const HOST = '127.0.0.1';

/** The accepted sockets do not read, so they do not notice what their peer does. */
async function listen(t: TestContext): Promise<(localPort?: number) => Promise<{ client: Socket; accepted: Socket }>> {
  const server = createServer({ pauseOnConnect: true });
  await once(server.listen(0, HOST), 'listening');
  t.after(() => server.close());
  const { port } = server.address() as AddressInfo;
  return async (localPort) => {
    const client = connect({ host: HOST, port, ...(localPort !== undefined && { localPort }) });
    const [[accepted]] = await Promise.all([once(server, 'connection'), once(client, 'connect')]);
    t.after(() => [client, accepted].map((socket) => socket.destroy()));
    // Node remembers the address once it has been read, as a server does at once.
    equal(accepted.remotePort, client.localPort);
    return { client, accepted };
  };
}

test('a peer is recognized while it has its socket open, also after it has finished sending', LINUX_ONLY, async (t) => {
  ok(await canIdentifyPeers());
  const open = await listen(t);
  ok(isPeerSameUser((await open()).accepted));
  const { client, accepted } = await open();
  await once(client.end(), 'finish');
  ok(isPeerSameUser(accepted));
});

test('a peer that has closed its socket has no user, although Linux reports user 0', LINUX_ONLY, async (t) => {
  const { client, accepted } = await (await listen(t))();
  await once(client.destroy(), 'close');
  equal(isPeerSameUser(accepted), false);
});

test('a connection that was reset does not get the user of a new one with the same ports', LINUX_ONLY, async (t) => {
  const open = await listen(t);
  const [localPort] = await freePorts(1);
  const first = await open(localPort);
  await once(first.client.resetAndDestroy(), 'close');
  const second = await open(localPort);
  deepEqual([isPeerSameUser(first.accepted), isPeerSameUser(second.accepted)], [false, true]);
});

test('the kernel and the tables in /proc describe a socket alike', LINUX_ONLY, async (t) => {
  const { client } = await (await listen(t))();
  const at = (port = 0) => ({ address: Uint8Array.of(127, 0, 0, 1), port });
  const [local, remote] = [at(client.localPort), at(client.remotePort)];
  const row = findInTcpTables(local, remote);
  deepEqual([row?.state, row?.userId], [1, process.geteuid?.()]);
  const kernel = openKernelSockets();
  equal(kernel !== undefined, process.allowedNodeEnvironmentFlags.has('--no-experimental-ffi'));
  if (kernel !== undefined) deepEqual(kernel.findTcpSocket(local, remote), row);
});

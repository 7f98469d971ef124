/** Finds free ports for programs that must be given a port number. */

import { once } from 'node:events';
import { createServer, type Server } from 'node:net';

/** Below the ephemeral port range, where a client could take a port before its server starts. */
const FIRST_PORT = 10_000;
const RANGE_COUNT = 50;
const PORTS_PER_RANGE = 200;
let ownRange: Promise<number> | undefined;
let nextPort = 0;

/** Returns undefined if the port is in use. */
function tryListen(port: number): Promise<Server | undefined> {
  const server = createServer((socket) => socket.destroy());
  server.listen(port, '127.0.0.1');
  return once(server, 'listening').then(
    () => server,
    () => undefined,
  );
}

/** Reserves a range by listening on its last port until this process exits, and returns its first port. */
async function reserveRange(): Promise<number> {
  for (let attempt = 0; attempt < RANGE_COUNT; attempt++) {
    const first = FIRST_PORT + ((process.pid + attempt) % RANGE_COUNT) * PORTS_PER_RANGE;
    const lock = await tryListen(first + PORTS_PER_RANGE - 1);
    if (lock === undefined) continue;
    lock.unref();
    return first;
  }
  throw new Error(`all ${RANGE_COUNT} port ranges are reserved by other processes`);
}

/**
 * Returns currently free local ports. Each process has its own range, so that no other test takes a port while its server
 * is starting or restarting.
 */
export async function freePorts(count: number): Promise<number[]> {
  ownRange ??= reserveRange();
  const first = await ownRange;
  const ports: number[] = [];
  while (ports.length < count) {
    const port = first + (nextPort++ % PORTS_PER_RANGE);
    const probe = await tryListen(port);
    if (probe === undefined) continue;
    probe.close();
    ports.push(port);
  }
  return ports;
}

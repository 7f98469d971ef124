/** Finds free ports for programs that must be given a port number. */

import { once } from 'node:events';
import { createServer } from 'node:net';

/** Below the ephemeral port range, where a client could take a port before its server starts. */
const FIRST_PORT = 10_000;
const PORTS_PER_PROCESS = 200;
let nextPort = 0;

async function isFree(port: number): Promise<boolean> {
  const server = createServer();
  server.listen(port, '127.0.0.1');
  const isOpen = await once(server, 'listening').then(
    () => true,
    () => false,
  );
  if (isOpen) server.close();
  return isOpen;
}

/** Returns currently free local ports. Each process searches a range derived from its process id. */
export async function freePorts(count: number): Promise<number[]> {
  const first = FIRST_PORT + (process.pid % 50) * PORTS_PER_PROCESS;
  const ports: number[] = [];
  while (ports.length < count) {
    const port = first + (nextPort++ % PORTS_PER_PROCESS);
    if (await isFree(port)) ports.push(port);
  }
  return ports;
}

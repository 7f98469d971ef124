/** The MySQL server that Shoal is compared with. It is given by URL or started by a script next to the checkout. */

import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { listenerOn } from './cpu-time.ts';
import { capture, type Target } from './sysbench.ts';

const STARTER = join(import.meta.dirname, '..', '..', '..', '..', 'shared', 'tools', 'mysql-server.sh');
const DIRECTORY = join(homedir(), '.cache', 'mysql-oracle');
const PORT = 3309;
const LOCAL_HOSTS: ReadonlySet<string> = new Set(['127.0.0.1', 'localhost', '[::1]']);

export interface Peer extends Target {
  /** Kills it as a power cut would and starts it again; undefined for a server that was given by URL. */
  readonly restart: (() => Promise<Target>) | undefined;
}

async function start(): Promise<Target> {
  if (listenerOn(PORT) === undefined) await capture('bash', [STARTER, 'start', DIRECTORY, String(PORT)]);
  return { name: 'MySQL', host: '127.0.0.1', port: PORT, pid: listenerOn(PORT) };
}

async function restart(): Promise<Target> {
  const pid = listenerOn(PORT);
  if (pid !== undefined) process.kill(pid, 'SIGKILL');
  // A large process takes a while to go.
  while (listenerOn(PORT) !== undefined) await delay(10);
  // Removes the stale socket and lock file, which would make the start script and MySQL think that a server is running.
  for (const name of ['s.sock', 's.sock.lock']) await rm(join(DIRECTORY, `data-${PORT}`, name), { force: true });
  return start();
}

/** `url` may also name an older Shoal. */
export async function openPeer(url: string | undefined): Promise<Peer> {
  if (url !== undefined) {
    const { hostname, port } = new URL(url);
    const number = Number(port || 3306);
    const pid = LOCAL_HOSTS.has(hostname) ? listenerOn(number) : undefined;
    return { name: 'MySQL', host: hostname, port: number, pid, restart: undefined };
  }
  if (!existsSync(STARTER)) {
    throw new Error(
      'no MySQL to compare with: give one with --peer mysql://root@127.0.0.1:3306 (root without password)',
    );
  }
  return { ...(await start()), restart };
}

/** Stops the peer if `openPeer` could have started it. */
export function closePeer(peer: Peer): void {
  const pid = peer.restart === undefined ? undefined : listenerOn(PORT);
  if (pid !== undefined) process.kill(pid);
}

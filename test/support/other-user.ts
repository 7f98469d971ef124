/** Runs a proxy as another user of the machine. Only user 0 can do that. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { NetConnectOpts } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';

export const canBeOtherUser = process.geteuid?.() === 0;

export interface OtherUser {
  /** The port of 127.0.0.1 that leads to each target. */
  readonly ports: readonly number[];
  /** The error number of that user's own login as root at the first target, or 0 if it got in. */
  readonly ownLogin: number;
  stop(): void;
}

/** Without `canBeOtherUser`, the proxy runs as the current user. */
export async function startProxyOfOtherUser(targets: readonly NetConnectOpts[]): Promise<OtherUser> {
  const userId = canBeOtherUser ? 12_345 : process.geteuid?.();
  const args = [join(import.meta.dirname, 'other-user-script.js'), String(userId), JSON.stringify(targets)];
  const child = spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  const failure = once(child, 'exit').then(([code]) => Promise.reject(new Error(`the proxy ended with ${code}`)));
  const [line] = await Promise.race([once(createInterface(child.stdout), 'line'), failure]);
  return { ...JSON.parse(line), stop: () => child.kill() };
}

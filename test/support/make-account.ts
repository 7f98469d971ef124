/** Creates an account for clients on other hosts, because accounts without a password accept only local connections. */

import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import type { Member } from './cluster-process.ts';

export const USER = 'chaos';
export const PASSWORD = 'chaos';

/** mysql://user:password@host:port of the account. */
export function urlOf({ host, sqlPort }: Member): string {
  return `mysql://${USER}:${PASSWORD}@${host}:${sqlPort}`;
}

/** Made by a process that runs where the gateway is, started through `wrapper`. */
export function makeAccount(gateway: Member, wrapper: readonly string[]): void {
  const script = join(import.meta.dirname, 'make-account-script.js');
  const words = [...wrapper, process.execPath, script, String(gateway.sqlPort), USER, PASSWORD];
  const { status, stderr } = spawnSync(words[0] ?? '', words.slice(1), { encoding: 'utf8' });
  if (status !== 0) throw new Error(`no account could be made: ${stderr}`);
}

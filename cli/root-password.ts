/**
 * The generated password of a system that does not reveal which of its users connects. While root has no password of its
 * own, this one lets the owner of the data directory in. The `shoal` commands read its file.
 */

import { join } from 'node:path';
import { ConfigError, canIdentifyPeers, type Env, randomHex } from '../base/index.ts';
import type { Config } from './config.ts';

const PASSWORD_BYTES = 16;

export function rootPasswordPath(directory: string): string {
  return join(directory, 'root-password');
}

/** Returns undefined if the directory has none. Rejects with DiskError, and with ConfigError if the file is empty. */
export async function readRootPassword({ disk }: Pick<Env, 'disk'>, directory: string): Promise<string | undefined> {
  const path = rootPasswordPath(directory);
  const bytes = await disk.readFile(path);
  const password = bytes && Buffer.from(bytes).toString().trim();
  if (password === '') throw new ConfigError(`${path} is empty; remove it`);
  return password;
}

/** Generates the password if this system needs one. A directory that has one keeps it, because clients may use it. */
export async function loadRootPassword(env: Env, { server }: Config, directory: string): Promise<string | undefined> {
  const known = await readRootPassword(env, directory);
  if (known !== undefined) return known;
  if ((await canIdentifyPeers()) && (server.socket === '' || (await canIdentifyPeers({ isUnixSocket: true }))))
    return undefined;
  const password = randomHex(env.random, PASSWORD_BYTES);
  await env.disk.makeDirectory(directory);
  await env.disk.replaceFile(rootPasswordPath(directory), Buffer.from(`${password}\n`));
  return password;
}

/** Returns the lines that a greeting adds if the directory has a generated password. */
export async function rootPasswordHint(env: Pick<Env, 'disk'>, directory: string): Promise<string> {
  if ((await readRootPassword(env, directory)) === undefined) return '';
  return `
  Password:     until you set one, root's is in ${rootPasswordPath(directory)}
                The shoal commands read it with --data-dir ${directory}`;
}

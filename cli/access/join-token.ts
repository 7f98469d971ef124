/** Join tokens and join secrets. A token has the form `shoal1.CA.EXPIRY.SECRET`, where CA identifies the CA's public key. */

import { randomBytes } from 'node:crypto';
import { ConfigError, type Disk, messageOf, SECOND_MS } from '../../base/index.ts';
import type { Config } from '../config.ts';

const TOKEN = /^shoal1\.([0-9a-f]{32})\.(\d{1,12})\.([0-9a-f]{48})$/;
const SECRET_BYTES = 24;
/** Whoever answers at a `--join` address can test guesses offline, so a secret must be long and random. */
const MIN_SECRET_LENGTH = 32;

export interface JoinToken {
  readonly secret: string;
  readonly authorityId: string;
  readonly expiresAtMs: number;
}

/** A join secret has neither a CA nor an expiry. */
export type JoinPass = Pick<JoinToken, 'secret'> & Partial<JoinToken>;

export function newToken(authorityId: string, expiresAtMs: number): JoinToken {
  return { authorityId, expiresAtMs, secret: randomBytes(SECRET_BYTES).toString('hex') };
}

export function tokenText({ authorityId, expiresAtMs, secret }: JoinToken): string {
  return `shoal1.${authorityId}.${Math.floor(expiresAtMs / SECOND_MS)}.${secret}`;
}

function parseToken(text: string): JoinToken {
  const [, authorityId, seconds, secret] = TOKEN.exec(text.trim()) ?? [];
  if (authorityId === undefined || secret === undefined)
    throw new ConfigError(
      'the join token is incomplete or malformed: copy the whole line that `shoal ctl token` prints',
    );
  return { authorityId, expiresAtMs: Number(seconds) * SECOND_MS, secret };
}

async function readSecretFile(disk: Disk, name: string, path: string): Promise<string> {
  const bytes = await disk.readFile(path).catch((error: unknown) => {
    throw new ConfigError(`security.${name}: ${messageOf(error)}`);
  });
  // The path is not shown, because it may be the secret itself, given to the wrong flag.
  if (bytes === undefined) throw new ConfigError(`security.${name}: the file does not exist`);
  return Buffer.from(bytes).toString().trim();
}

/** Returns undefined if none is configured. Rejects with ConfigError. */
export async function readToken(disk: Disk, settings: Config['security']): Promise<JoinToken | undefined> {
  const { token, 'token-file': path } = settings;
  if (token !== '') return parseToken(token);
  return path === '' ? undefined : parseToken(await readSecretFile(disk, 'token-file', path));
}

/** Returns undefined if none is configured. Rejects with ConfigError. */
export async function readJoinSecret(disk: Disk, settings: Config['security']): Promise<string | undefined> {
  const { 'join-secret-file': path } = settings;
  if (path === '') return undefined;
  const secret = await readSecretFile(disk, 'join-secret-file', path);
  if (secret.length >= MIN_SECRET_LENGTH) return secret;
  throw new ConfigError(
    `security.join-secret-file: ${path} must hold at least ${MIN_SECRET_LENGTH} random characters, such as from \`openssl rand -hex 32\``,
  );
}

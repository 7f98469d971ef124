/** The folder `cluster-tls/` of a data directory, which holds a member's keys, its certificate and its list of members. */

import { createPublicKey, generateKeyPairSync, type KeyObject, X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { z } from 'zod';
import { ConfigError, type Disk, type Env, tryOr } from '../../base/index.ts';
import type { RpcCertificates } from '../../base/rpc/index.ts';
import { keyId, type MemberList, memberListSchema } from './member-list.ts';

export const FORMAT = 1;
const FOLDER = 'cluster-tls';
const LIST_FILE = 'members.json';
const PEM_FILES = { ca: 'ca.pem', caKey: 'ca-key.pem', key: 'member-key.pem', cert: 'member.pem' } as const;

const listFileSchema = z.object({ format: z.literal(FORMAT), endorsement: z.string(), list: memberListSchema });

/** Keys and certificates are in PEM. */
export interface Credentials extends Readonly<Record<keyof typeof PEM_FILES, string>> {
  /** Empty for the member that created the CA. */
  readonly endorsement: string;
  readonly list: MemberList;
}

function credentialsFolder(directory: string): string {
  return join(directory, FOLDER);
}

export function newPrivateKey(): string {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
}

export function publicKeyOf({ key }: Pick<Credentials, 'key'>): KeyObject {
  return createPublicKey(key);
}

export function authorityIdOf({ ca }: Pick<Credentials, 'ca'>): string {
  return keyId(new X509Certificate(ca).publicKey);
}

export function isRevoked(credentials: Credentials): boolean {
  return credentials.list.removed.includes(keyId(publicKeyOf(credentials)));
}

export function revokedError(directory: string): ConfigError {
  return new ConfigError(
    `${directory} belongs to a member that was removed from the cluster. To add it again, start it with an empty --data-dir and a new token. Only after \`shoal ctl access revoke\` can it keep its data: delete ${credentialsFolder(directory)}, and give it a new token`,
  );
}

export function certificatesOf({ ca, cert, key }: Credentials): RpcCertificates {
  return { ca: Buffer.from(ca), cert: Buffer.from(cert), key: Buffer.from(key) };
}

/** Returns undefined if the data directory has none. Rejects with ConfigError if a file is missing or damaged. */
export async function readCredentials(disk: Disk, directory: string): Promise<Credentials | undefined> {
  const folder = credentialsFolder(directory);
  const names = [LIST_FILE, ...Object.values(PEM_FILES)];
  const files = await Promise.all(names.map((name) => disk.readFile(join(folder, name))));
  if (files.every((bytes) => bytes === undefined)) return undefined;
  const [listText = '', ca = '', caKey = '', key = '', cert = ''] = files.map((it) => Buffer.from(it ?? '').toString());
  const matches = (certificate: string, itsKey: string): boolean =>
    new X509Certificate(certificate).publicKey.equals(createPublicKey(itsKey));
  const stored = tryOr(undefined, () =>
    matches(ca, caKey) && matches(cert, key) ? listFileSchema.parse(JSON.parse(listText)) : undefined,
  );
  if (stored !== undefined) return { ca, caKey, key, cert, endorsement: stored.endorsement, list: stored.list };
  throw new ConfigError(`${folder} is damaged: delete that folder, and start with a token from \`shoal ctl token\``);
}

function encodeListFile({ endorsement, list }: Credentials): Buffer {
  return Buffer.from(`${JSON.stringify({ format: FORMAT, endorsement, list })}\n`);
}

export function writeMemberList(disk: Disk, directory: string, credentials: Credentials): Promise<void> {
  return disk.replaceFile(join(credentialsFolder(directory), LIST_FILE), encodeListFile(credentials));
}

export function writeCertificate(disk: Disk, directory: string, { cert }: Credentials): Promise<void> {
  return disk.replaceFile(join(credentialsFolder(directory), PEM_FILES.cert), Buffer.from(cert));
}

export function removeCredentials(disk: Disk, directory: string): Promise<void> {
  return disk.remove(credentialsFolder(directory));
}

/** Replaces any former credentials. The folder appears with all its files, or not at all. */
export async function writeCredentials({ disk }: Env, directory: string, all: Credentials): Promise<void> {
  const folder = credentialsFolder(directory);
  const aside = `${folder}.new`;
  await disk.makeDirectory(aside);
  for (const [part, name] of Object.entries(PEM_FILES))
    await disk.replaceFile(join(aside, name), Buffer.from(all[part as keyof typeof PEM_FILES]));
  await disk.replaceFile(join(aside, LIST_FILE), encodeListFile(all));
  await disk.remove(folder);
  await disk.rename(aside, folder);
  await disk.syncDirectory(directory);
}

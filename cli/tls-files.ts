/** The server's keys in the data directory, under MySQL's names: made once and kept. */

import { createPrivateKey, createPublicKey, X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { type Clock, ConfigError, type Disk } from '../base/index.ts';
import { makePasswordKey, makeServerCertificate, type TlsCredentials } from '../sql/index.ts';

const KEY_FILE = 'server-key.pem';
const CERTIFICATE_FILE = 'server-cert.pem';
/** Put there by whoever wants clients to show certificates. */
const AUTHORITY_FILE = 'ca.pem';
const PASSWORD_KEY_FILE = 'private_key.pem';
const PUBLIC_PASSWORD_KEY_FILE = 'public_key.pem';

async function readText(disk: Disk, path: string): Promise<string | undefined> {
  const bytes = await disk.readFile(path);
  return bytes === undefined ? undefined : Buffer.from(bytes).toString('utf8');
}

function belongTogether(key: string, certificate: string): boolean {
  try {
    return new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key));
  } catch {
    return false;
  }
}

async function authorityIn(disk: Disk, path: string): Promise<string | undefined> {
  const authority = await readText(disk, path);
  try {
    if (authority !== undefined) new X509Certificate(authority);
    return authority;
  } catch {
    throw new ConfigError(`${path} is no certificate in PEM; without it clients are not asked for theirs`);
  }
}

function isPasswordKey(key: string): boolean {
  try {
    return createPrivateKey(key).asymmetricKeyType === 'rsa';
  } catch {
    return false;
  }
}

/**
 * Answers the pair below `directory`. Where there is none it is made when it is first asked for, which takes a tenth of a
 * second. Rejects with ConfigError when it is damaged.
 */
export async function certificateIn(
  disk: Disk,
  clock: Clock,
  directory: string,
): Promise<() => Promise<TlsCredentials>> {
  const keyPath = join(directory, KEY_FILE);
  const certificatePath = join(directory, CERTIFICATE_FILE);
  const [key, certificate] = await Promise.all([readText(disk, keyPath), readText(disk, certificatePath)]);
  const authority = await authorityIn(disk, join(directory, AUTHORITY_FILE));
  if (key !== undefined && certificate !== undefined) {
    if (belongTogether(key, certificate)) return async () => ({ key, certificate, authority });
    throw new ConfigError(`${keyPath} and ${certificatePath} are damaged; without them a start makes new ones`);
  }
  let making: Promise<TlsCredentials> | undefined;
  /** The key is written first: a certificate without key would be stuck. */
  const make = async (): Promise<TlsCredentials> => {
    try {
      const made = await makeServerCertificate(clock.nowMs());
      await disk.replaceFile(keyPath, Buffer.from(made.key));
      await disk.replaceFile(certificatePath, Buffer.from(made.certificate));
      return { ...made, authority };
    } catch (error) {
      making = undefined;
      throw error;
    }
  };
  return () => {
    making ??= make();
    return making;
  };
}

/**
 * What passwords are encrypted for without TLS. Clients may have the public key in a file of their own, so it stays the same:
 * earlier versions had one key for both.
 */
export async function passwordKeyIn(disk: Disk, directory: string): Promise<string> {
  const shared = await readText(disk, join(directory, KEY_FILE));
  if (shared !== undefined && isPasswordKey(shared)) return shared;
  const path = join(directory, PASSWORD_KEY_FILE);
  const known = await readText(disk, path);
  if (known !== undefined) {
    if (isPasswordKey(known)) return known;
    throw new ConfigError(`${path} is damaged; without it a new one is made`);
  }
  const key = await makePasswordKey();
  const publicKey = createPublicKey(key).export({ type: 'spki', format: 'pem' });
  await disk.replaceFile(path, Buffer.from(key));
  await disk.replaceFile(join(directory, PUBLIC_PASSWORD_KEY_FILE), Buffer.from(publicKey));
  return key;
}

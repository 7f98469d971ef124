/**
 * Generates and loads the server's TLS certificate and RSA password key. They are kept in the data directory under
 * MySQL's file names.
 */

import { createPrivateKey, createPublicKey, X509Certificate } from 'node:crypto';
import { join } from 'node:path';
import { type Clock, ConfigError, type Disk, tryOr } from '../base/index.ts';
import { generateRsaPrivateKey, makeServerCertificate, type TlsCredentials } from '../sql/index.ts';

const KEY_FILE = 'server-key.pem';
const CERTIFICATE_FILE = 'server-cert.pem';
/** If the operator provides this file, clients are asked for certificates. */
const AUTHORITY_FILE = 'ca.pem';
const PASSWORD_KEY_FILE = 'private_key.pem';
const PUBLIC_PASSWORD_KEY_FILE = 'public_key.pem';

async function readText(disk: Disk, path: string): Promise<string | undefined> {
  const bytes = await disk.readFile(path);
  return bytes === undefined ? undefined : Buffer.from(bytes).toString('utf8');
}

export function keyMatchesCertificate(key: string, certificate: string): boolean {
  return tryOr(false, () => new X509Certificate(certificate).checkPrivateKey(createPrivateKey(key)));
}

async function readCaCertificate(disk: Disk, path: string): Promise<string | undefined> {
  const authority = await readText(disk, path);
  if (authority === undefined || tryOr(undefined, () => new X509Certificate(authority)) !== undefined) return authority;
  throw new ConfigError(
    `${path} is not a PEM certificate; replace it, or remove it to stop asking clients for certificates`,
  );
}

function isPasswordKey(key: string): boolean {
  return tryOr(false, () => createPrivateKey(key).asymmetricKeyType === 'rsa');
}

type CertificateFiles = Readonly<Record<'key' | 'certificate' | 'authority', string | undefined>>;

export async function readCertificateFiles(disk: Disk, directory: string): Promise<CertificateFiles> {
  const [key, certificate] = await Promise.all(
    [KEY_FILE, CERTIFICATE_FILE].map((name) => readText(disk, join(directory, name))),
  );
  return { key, certificate, authority: await readCaCertificate(disk, join(directory, AUTHORITY_FILE)) };
}

export function requireMatchingPair(
  { key, certificate, authority }: CertificateFiles,
  directory: string,
): TlsCredentials {
  const [keyPath, certificatePath] = [join(directory, KEY_FILE), join(directory, CERTIFICATE_FILE)];
  if (key === undefined) throw new ConfigError(`${keyPath} does not exist`);
  if (certificate === undefined) throw new ConfigError(`${certificatePath} does not exist`);
  if (keyMatchesCertificate(key, certificate)) return { key, certificate, authority };
  throw new ConfigError(
    `${keyPath} and ${certificatePath} are damaged or do not match; remove both to generate new ones at the next start`,
  );
}

/**
 * Returns a function that yields the key and certificate in `directory`. If there are none, they are generated on first
 * use, which takes about 100 ms. Rejects with ConfigError if they are invalid.
 */
export async function loadServerCertificate(
  disk: Disk,
  clock: Clock,
  directory: string,
): Promise<() => Promise<TlsCredentials>> {
  const files = await readCertificateFiles(disk, directory);
  if (files.key !== undefined && files.certificate !== undefined) {
    const credentials = requireMatchingPair(files, directory);
    return async () => credentials;
  }
  let making: Promise<TlsCredentials> | undefined;
  /** The key is written first, so that a crash cannot leave a certificate without its key. */
  const make = async (): Promise<TlsCredentials> => {
    try {
      const made = await makeServerCertificate(clock.nowMs());
      await disk.replaceFile(join(directory, KEY_FILE), Buffer.from(made.key));
      await disk.replaceFile(join(directory, CERTIFICATE_FILE), Buffer.from(made.certificate));
      return { ...made, authority: files.authority };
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
 * Returns the RSA key with which clients encrypt passwords on connections without TLS. Clients may have saved the
 * public key, so it must not change: the RSA TLS key of an earlier version, which served both purposes, is still used.
 */
export async function loadPasswordKey(disk: Disk, directory: string): Promise<string> {
  const shared = await readText(disk, join(directory, KEY_FILE));
  if (shared !== undefined && isPasswordKey(shared)) return shared;
  const path = join(directory, PASSWORD_KEY_FILE);
  const known = await readText(disk, path);
  if (known !== undefined) {
    if (isPasswordKey(known)) return known;
    throw new ConfigError(`${path} is damaged; remove it to generate a new key`);
  }
  const key = await generateRsaPrivateKey();
  const publicKey = createPublicKey(key).export({ type: 'spki', format: 'pem' });
  await disk.replaceFile(path, Buffer.from(key));
  await disk.replaceFile(join(directory, PUBLIC_PASSWORD_KEY_FILE), Buffer.from(publicKey));
  return key;
}

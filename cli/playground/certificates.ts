/**
 * The credentials of a playground, which are kept in its data directory. Its processes join with a secret. TiKV cannot, so
 * with `--tikv` or `--tls` all get certificate files.
 */

import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { ConfigError, randomHex, realEnv } from '../../base/index.ts';
import { writeCredentials } from '../access/credentials.ts';
import { createAuthority } from '../access/issuing.ts';
import { AUTHORITY, issueCertificate, pathsOf, tlsFlags } from '../certificates/certificate-directory.ts';
import type { Config } from '../config.ts';
import { memberDirectoryIn } from '../ctl/connection.ts';
import { HOST, nameOf, type PlannedProcess } from './layout.ts';

const SECRET_BYTES = 32;

/** 'configured' means that the configuration file names the user's own certificates. */
export type PlaygroundSecurity = 'secret' | 'files' | 'configured' | 'insecure';

function secretFileIn(dataDir: string): string {
  return join(dataDir, 'join-secret');
}

/** Throws ConfigError for TiKV's data from a run without TLS, because its PD has stored the URLs of its members. */
export function chooseSecurity(
  { dataDir, tls, tikv }: { readonly dataDir: string; readonly tls?: boolean; readonly tikv?: string | true },
  { security }: Config,
): PlaygroundSecurity {
  if (tls === true) return 'files';
  if (security['ca-path'] !== '') return 'configured';
  if (existsSync(secretFileIn(dataDir))) return 'secret';
  if (security.insecure) return 'insecure';
  if (tikv === undefined) return 'secret';
  if (existsSync(certificatesIn(dataDir)) || !existsSync(join(dataDir, nameOf('pd', 1)))) return 'files';
  throw new ConfigError(`TiKV in ${dataDir} has run without TLS: add --insecure, or choose another --data-dir`);
}

export function securityFlags(dataDir: string, security: PlaygroundSecurity): readonly string[] {
  if (security === 'files') return playgroundTlsFlags(dataDir, 'node');
  if (security === 'secret') return ['--join-secret-file', secretFileIn(dataDir)];
  return security === 'insecure' ? ['--insecure'] : [];
}

/** Creates the secret, and the CA for the first process, which would not create one if it has run without TLS. */
export async function prepareJoinSecret(dataDir: string, first: PlannedProcess, config: Config): Promise<void> {
  const path = secretFileIn(dataDir);
  if (!existsSync(path)) await realEnv.disk.replaceFile(path, Buffer.from(randomHex(realEnv.random, SECRET_BYTES)));
  if (!existsSync(first.directory) || (await memberDirectoryIn(dataDir)) !== undefined) return;
  const description = { role: first.role, host: hostname(), address: '' };
  const credentials = await createAuthority(realEnv, {
    description,
    lifetimeSeconds: config.security['cert-lifetime-s'],
  });
  await writeCredentials(realEnv, first.directory, credentials);
}

export function certificatesIn(dataDir: string): string {
  return join(dataDir, 'certs');
}

export function playgroundTlsFlags(dataDir: string, name: 'node' | 'client'): readonly string[] {
  return tlsFlags(certificatesIn(dataDir), name);
}

/** Creates a CA if there is none, and creates or renews one certificate for all nodes and one for clients. */
export async function prepareCertificates(dataDir: string): Promise<void> {
  const directory = certificatesIn(dataDir);
  const exists = (name: string): boolean => existsSync(pathsOf(directory, name).certificate);
  if (!exists(AUTHORITY)) await issueCertificate(directory, { kind: 'ca', name: AUTHORITY });
  await issueCertificate(directory, { kind: 'node', name: 'node', hosts: [HOST, 'localhost'], renew: exists('node') });
  await issueCertificate(directory, { kind: 'client', name: 'client', renew: exists('client') });
}

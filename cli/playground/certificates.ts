/** The certificates of `shoal playground --tls`, which are kept in its data directory. */

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { AUTHORITY, issueCertificate, pathsOf, tlsFlags } from '../certificates/certificate-directory.ts';
import { HOST } from './layout.ts';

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

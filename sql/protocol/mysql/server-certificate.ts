/** Generates X.509 certificates: the server's self-signed one, and those of `shoal cert`. */

import { createPrivateKey, createPublicKey } from 'node:crypto';
import type { CertificateExtension } from 'selfsigned';
import type { TlsCredentials } from './server-options.ts';

const TEN_YEARS_DAYS = 3650;
const DAY_MS = 86_400_000;
const IP_ADDRESS = /^\d+(\.\d+){3}$|:/;

export interface CertificateRequest {
  /** A `server` certificate has no restrictions on its use. A `node` both accepts and opens connections. */
  readonly kind: 'ca' | 'server' | 'node' | 'client';
  readonly commonName: string;
  /** Host names and IP addresses. */
  readonly hosts: readonly string[];
  readonly uris?: readonly string[];
  /** By default, the period starts a day early, to tolerate clock skew, and lasts a year. */
  readonly validity?: { readonly nowMs: number; readonly days: number; readonly notBeforeMs?: number } | undefined;
  /** The CA that signs the certificate. Without one, it is self-signed. */
  readonly issuer?: TlsCredentials | undefined;
  /** The private key to certify, in PEM. By default a new one is generated. */
  readonly key?: string | undefined;
}

function extensionsOf({ kind, hosts, uris = [] }: CertificateRequest): CertificateExtension[] {
  const extensions: CertificateExtension[] = [{ name: 'basicConstraints', cA: kind === 'ca', critical: true }];
  if (kind === 'ca') extensions.push({ name: 'keyUsage', keyCertSign: true, cRLSign: true, critical: true });
  else if (kind !== 'server') extensions.push({ name: 'extKeyUsage', clientAuth: true, serverAuth: kind === 'node' });
  if (hosts.length + uris.length > 0)
    extensions.push({
      name: 'subjectAltName',
      altNames: [
        ...hosts.map((host) =>
          IP_ADDRESS.test(host) ? ({ type: 7, ip: host } as const) : ({ type: 2, value: host } as const),
        ),
        ...uris.map((value) => ({ type: 6, value }) as const),
      ],
    });
  return extensions;
}

/** Uses a P-256 key, which is fast to generate, unless the issuer has an RSA key: the library cannot mix the two. */
export async function makeCertificate(request: CertificateRequest): Promise<TlsCredentials> {
  // Loading the certificate library takes 0.1 s, which only the first start should pay.
  const { generate } = await import('selfsigned');
  const { commonName, validity, issuer, key } = request;
  const signer = issuer?.key ?? key;
  const isRsa = signer !== undefined && createPrivateKey(signer).asymmetricKeyType === 'rsa';
  const pems = await generate([{ name: 'commonName', value: commonName }], {
    ...(isRsa ? { keyType: 'rsa', keySize: 2048 } : { keyType: 'ec', curve: 'P-256' }),
    algorithm: 'sha256',
    extensions: extensionsOf(request),
    ...(validity && {
      notBeforeDate: new Date(validity.notBeforeMs ?? validity.nowMs - DAY_MS),
      notAfterDate: new Date(validity.nowMs + validity.days * DAY_MS),
    }),
    ...(issuer && { ca: { key: issuer.key, cert: issuer.certificate } }),
    ...(key !== undefined && {
      keyPair: { privateKey: key, publicKey: createPublicKey(key).export({ type: 'spki', format: 'pem' }).toString() },
    }),
  });
  return { key: pems.private, certificate: pems.cert };
}

/**
 * Generates a self-signed certificate, as MySQL does at its first start. It enables TLS but does not prove the server's
 * identity. The caller stores the result for later starts.
 */
export function makeServerCertificate(nowMs?: number): Promise<TlsCredentials> {
  return makeCertificate({
    kind: 'server',
    commonName: 'Shoal_Auto_Generated_Server_Certificate',
    hosts: ['localhost', '127.0.0.1'],
    validity: nowMs === undefined ? undefined : { nowMs, days: TEN_YEARS_DAYS },
  });
}

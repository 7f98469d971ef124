/** Inspects X.509 certificates. */

import { X509Certificate } from 'node:crypto';

/** Returns a phrase such as "expired on …" if the certificate is outside its validity period. */
export function validityProblem(pem: Uint8Array | string, nowMs: number): string | undefined {
  const { validFrom, validTo } = new X509Certificate(pem);
  if (nowMs > Date.parse(validTo)) return `expired on ${validTo}`;
  return nowMs < Date.parse(validFrom) ? `is not valid before ${validFrom}` : undefined;
}

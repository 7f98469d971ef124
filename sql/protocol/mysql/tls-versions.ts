/** The value of tls_version: the TLS protocol versions that new connections may use. */

export const TLS_VERSIONS = ['TLSv1.2', 'TLSv1.3'] as const;

export type TlsVersion = (typeof TLS_VERSIONS)[number];

function namesIn(list: string): readonly string[] {
  return list === '' ? [] : list.toLowerCase().split(',');
}

/** Whether a comma-separated list names only known versions. The empty list turns TLS off. */
export function isTlsVersionList(list: string): boolean {
  return namesIn(list).every((name) => TLS_VERSIONS.some((version) => version.toLowerCase() === name));
}

/** Returns the listed versions, the oldest first. Unknown names, which earlier versions of Shoal could persist, are skipped. */
export function tlsVersionsOf(list: string): readonly TlsVersion[] {
  const names = namesIn(list).map((name) => name.trim());
  const listed = TLS_VERSIONS.filter((version) => names.includes(version.toLowerCase()));
  return listed.length === 0 && names.length > 0 ? TLS_VERSIONS : listed;
}

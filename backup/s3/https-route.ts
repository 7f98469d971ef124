/** Reads the variables with which AWS's tools reach an HTTPS endpoint: AWS_CA_BUNDLE, HTTPS_PROXY and NO_PROXY. */

import { type Disk, DiskError, type HttpsRoute } from '../../base/index.ts';
import { BackupError } from '../target.ts';
import type { EnvironmentVariables } from './s3-location.ts';

/** An entry of NO_PROXY is `*`, or a host with an optional port. It also matches the subdomains of the host. */
function isExempt({ hostname, port }: URL, list: string): boolean {
  return list.split(/[\s,]+/).some((entry) => {
    const name = entry.toLowerCase().replace(/^\*?\./, '');
    const matches = (host: string): boolean => host === name || host.endsWith(`.${name}`);
    return entry === '*' || (name !== '' && [hostname, `${hostname}:${port || 443}`].some(matches));
  });
}

function proxyFor(url: URL, variables: EnvironmentVariables): URL | undefined {
  const named = variables['https_proxy'] || variables['HTTPS_PROXY'];
  if (!named || isExempt(url, variables['no_proxy'] || variables['NO_PROXY'] || '')) return undefined;
  const text = named.includes('://') ? named : `http://${named}`;
  if (/^https?:/i.test(text) && URL.canParse(text)) return new URL(text);
  throw new BackupError('HTTPS_PROXY is not of the form http://HOST:PORT or https://HOST:PORT');
}

async function readAuthorities(disk: Pick<Disk, 'readFile'>, path: string): Promise<string> {
  const bytes = await disk.readFile(path).catch((error: unknown) => {
    throw error instanceof DiskError ? new BackupError(`failed to read AWS_CA_BUNDLE: ${error.message}`) : error;
  });
  const text = Buffer.from(bytes ?? []).toString();
  if (text.includes('CERTIFICATE-----')) return text;
  throw new BackupError(`AWS_CA_BUNDLE names ${path}, which is not a file with PEM certificates`);
}

/** Returns undefined if the request needs nothing special. Throws BackupError for an invalid setting. */
export async function httpsRouteTo(
  url: string | URL,
  disk: Pick<Disk, 'readFile'>,
  variables: EnvironmentVariables,
): Promise<HttpsRoute | undefined> {
  const parsed = URL.canParse(String(url)) ? new URL(url) : undefined;
  if (parsed?.protocol !== 'https:') return undefined;
  const [proxy, bundle] = [proxyFor(parsed, variables), variables['AWS_CA_BUNDLE']];
  if (proxy === undefined && !bundle) return undefined;
  return { proxy, authorities: bundle ? await readAuthorities(disk, bundle) : undefined };
}

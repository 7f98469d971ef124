/** Where the SQL statements BACKUP and RESTORE may write and read. */

import { sqlErrors } from '../../../engine/index.ts';
import type { Session } from '../session.ts';

const S3 = /^s3:\/\//i;
const LOCAL = /^(?:local|file):\/\//i;
/** The region becomes part of a host name of AWS. */
const REGION = /^[a-z0-9-]+$/i;

/** Throws 1290 for a directory that the account may not use, and the error of `failed` for a bucket. */
export async function checkBackupTarget(
  { access, server }: Session,
  target: string,
  failed: (message: string) => Error,
): Promise<void> {
  if (S3.test(target)) {
    if (!redirectsServerCredentials(target)) return;
    throw failed(
      "the server does not send its own credentials to an endpoint that the URL names: add access-key and secret-access-key to the URL, or leave the endpoint out and set AWS_ENDPOINT_URL in the server's environment",
    );
  }
  // Without a directory in secure_file_priv there is no place to confine backups to.
  if (server.files === undefined || access.holdsGlobally('SUPER')) return;
  if (!(await server.files.containsDirectory(target.replace(LOCAL, ''))))
    throw sqlErrors.optionPreventsStatement('--secure-file-priv');
}

/** Whether the URL chooses the host and has no credentials of its own. */
function redirectsServerCredentials(url: string): boolean {
  const [, query = ''] = url.split(/\?(.*)/s);
  const given = [...new URLSearchParams(query)]
    .filter(([, value]) => value !== '')
    .map(([name, value]) => ({ name: name.toLowerCase().replaceAll('_', '-'), value }));
  if (given.some(({ name }) => name === 'access-key')) return false;
  return given.some(({ name, value }) => name === 'endpoint' || (name === 'region' && !REGION.test(value)));
}

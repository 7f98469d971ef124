/** From what users name to where it is. */

import type { Env } from '../../base/index.ts';
import { DirectoryTarget } from './directory-target.ts';
import { isS3, s3LocationOf } from './s3/s3-location.ts';
import { BackupError, type BackupTarget } from './target.ts';

/** Throws BackupError for an URL that names no target. Nothing is asked of the place yet. */
export async function openTarget(env: Env, url: string): Promise<BackupTarget> {
  if (!isS3(url)) return new DirectoryTarget(env.disk, url, env);
  const location = s3LocationOf(url, process.env);
  const { S3Target } = await import('./s3/s3-target.ts');
  return new S3Target(env, location);
}

/**
 * Like `openTarget`, for a URL that a client gave to the server. Throws BackupError if the server would sign requests to an endpoint
 * of the client's choice with its own credentials.
 */
export async function openClientTarget(env: Env, url: string): Promise<BackupTarget> {
  if (isS3(url)) {
    const { credentials, endpoint, shown } = s3LocationOf(url, process.env);
    if (credentials === undefined && endpoint !== s3LocationOf(shown, process.env).endpoint) {
      const remedy =
        "add access-key and secret-access-key to the URL, or set AWS_ENDPOINT_URL in the server's environment";
      throw new BackupError(`${shown}: the server uses its own credentials only with its own endpoint: ${remedy}`);
    }
  }
  return openTarget(env, url);
}

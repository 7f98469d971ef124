/** Opens the backup target that a URL names: a directory or an S3 bucket. */

import type { Env } from '../base/index.ts';
import { BackupKey } from './backup-key.ts';
import { DirectoryTarget } from './directory-target.ts';
import { EncryptedTarget } from './encrypted-target.ts';
import { isS3, s3LocationOf, withoutTemporaryCredentials } from './s3/s3-location.ts';
import { BackupError, type BackupTarget } from './target.ts';

/** Throws BackupError for an invalid URL or key file. The target itself is not accessed yet. */
export async function openTarget(env: Env, url: string, keyFile?: string): Promise<BackupTarget> {
  const target = await openUnencrypted(env, url);
  return keyFile === undefined ? target : new EncryptedTarget(target, await BackupKey.read(env, keyFile));
}

async function openUnencrypted(env: Env, url: string): Promise<BackupTarget> {
  if (!isS3(url)) return new DirectoryTarget(env.disk, url, env);
  const location = s3LocationOf(url, env.host.variables);
  const { S3Target } = await import('./s3/s3-target.ts');
  return new S3Target(env, location);
}

/**
 * Throws BackupError if the server would sign requests to an endpoint of the client's choice with its own credentials.
 * With `isStored`, the URL is checked as it will be stored, without temporary credentials.
 */
export function refuseForeignEndpoint(env: Env, url: string, isStored: boolean): void {
  if (!isS3(url)) return;
  const { variables } = env.host;
  const { credentials, endpoint, shown } = s3LocationOf(isStored ? withoutTemporaryCredentials(url) : url, variables);
  if (credentials !== undefined || endpoint === s3LocationOf(shown, variables).endpoint) return;
  const remedy = 'add a permanent access-key and secret-access-key to the URL, or use an account with SUPER';
  throw new BackupError(`${shown}: the server uses its own credentials only with its own endpoint: ${remedy}`);
}

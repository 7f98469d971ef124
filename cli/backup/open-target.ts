/** From what users name to where it is. */

import type { Env } from '../../base/index.ts';
import { DirectoryTarget } from './directory-target.ts';
import { isS3, s3LocationOf } from './s3/s3-location.ts';
import type { BackupTarget } from './target.ts';

/** Throws BackupError for an URL that names no target. Nothing is asked of the place yet. */
export async function openTarget(env: Env, url: string): Promise<BackupTarget> {
  if (!isS3(url)) return new DirectoryTarget(env.disk, url, env);
  const location = s3LocationOf(url, process.env);
  const { S3Target } = await import('./s3/s3-target.ts');
  return new S3Target(env, location);
}

/** The targets of `shoal backup`, `restore` and `verify`. Loaded only when one of these commands runs. */

import { resolve } from 'node:path';
import type { Manifest } from '../backup/index.ts';
import { BackupError, isS3, openTarget, verifyTarget, withVariables } from '../backup/index.ts';
import { realEnv } from '../base/index.ts';
import type { LoginFlags } from './shell/login-flags.ts';

/** A plain path is relative to the working directory of this process. */
function urlOf(target: string): string {
  return /^[a-z][a-z0-9+.-]*:\/\//i.test(target) ? target : `local://${resolve(target)}`;
}

/** Adds the AWS credentials of this shell only for a server on this machine; any other server uses its own. */
export function urlFor({ host }: LoginFlags, target: string): string {
  const isHere = ['127.0.0.1', '::1', 'localhost'].includes(host);
  return isHere && isS3(target) ? withVariables(target, process.env) : urlOf(target);
}

function timeOf({ timeMs }: Pick<Manifest, 'timeMs'>): string {
  return new Date(timeMs).toISOString().replace('T', ' ').replace(/\..*/, ' UTC');
}

/** Answers the exit code: 1 where something is wrong, or nothing there to restore. */
export async function printVerified(path: string): Promise<number> {
  try {
    const target = await openTarget(realEnv, urlOf(path));
    const { copies, faults, unfinished, logs } = await verifyTarget(target);
    for (const copy of copies) {
      process.stdout.write(`${timeOf(copy)}: ${copy.pairs} keys in ${copy.bytes} bytes are as they were written\n`);
    }
    for (const { first, to } of logs) {
      const time = timeOf({ timeMs: to.reachedMs });
      process.stdout.write(`${time}: the log from ${first} to ${to.file}, ${to.position}, reaches until then\n`);
    }
    for (const ts of unfinished) process.stdout.write(`copy ${ts} was never completed\n`);
    for (const fault of faults) process.stderr.write(`shoal: ${fault}\n`);
    if (copies.length === 0 && faults.length === 0) process.stderr.write(`shoal: ${target.url} has no complete copy\n`);
    return copies.length > 0 && faults.length === 0 ? 0 : 1;
  } catch (error) {
    if (!(error instanceof BackupError)) throw error;
    process.stderr.write(`shoal: ${error.message}\n`);
    return 1;
  }
}

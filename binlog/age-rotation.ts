/**
 * Rotates binlog files by age. The current file never expires, so a server that writes little would otherwise keep its
 * rows forever. The rotation is committed like FLUSH BINARY LOGS, so all binlog nodes rotate at the same position.
 */

import { reportIfBug } from '../base/index.ts';
import { binlogRotationKey, inTransaction } from '../sql/index.ts';
import type { Storage } from '../tikv-lite/index.ts';
import { secondsOf } from './files/checkpoint.ts';
import type { LogFiles } from './files/log-files.ts';

const MAX_FILE_AGE_SECONDS = 86_400;

/** Requests a rotation if one of the logs needs it. After a failure, the next call tries again. */
export async function rotateOldFiles(storage: Storage, logs: readonly LogFiles[]): Promise<void> {
  const writtenUpTo = logs.find(hasOldFile)?.resumeAfter;
  if (writtenUpTo === undefined) return;
  await inTransaction(storage, async (transaction) => {
    const latest = requestTsOf(await transaction.get(binlogRotationKey));
    // The log may not have reached an earlier request yet, such as that of another node.
    if (latest === requestTsOf(await storage.snapshot(writtenUpTo).get(binlogRotationKey)))
      transaction.put(binlogRotationKey, Buffer.from(String(transaction.startTs)));
  }).catch(reportIfBug);
}

function hasOldFile({ files, expirySeconds, resumeAfter, isClosed }: LogFiles): boolean {
  const file = files.at(-1);
  if (isClosed || expirySeconds === undefined || file === undefined || file.end === file.head) return false;
  return secondsOf(resumeAfter) - file.seconds >= Math.min(expirySeconds, MAX_FILE_AGE_SECONDS);
}

function requestTsOf(record: Uint8Array | undefined): string | undefined {
  return record && Buffer.from(record).toString();
}

/** Validates a binlog dump request and determines the file and position at which it starts. */

import { type GtidSet, sqlErrors } from '../../engine/index.ts';
import { BINLOG_PREFIX_DIFFERS, type DumpRequest } from '../../sql/index.ts';
import type { LogFiles } from '../files/log-files.ts';
import { logName, logNumber } from '../files/log-names.ts';
import { MAGIC } from '../format/event-types.ts';

export interface DumpStart {
  readonly file: number;
  readonly position: number;
}

/** Throws SqlError 1236 with MySQL's exact messages, because clients match them. */
export function resolveDumpStart(files: LogFiles, serverUuid: string, request: DumpRequest): DumpStart {
  const { gtids, position } = request;
  const name = request.file.replaceAll('\0', '').replace(/^\.\//, '');
  refuseAbandonedHistory(files, logNumber(name, files.name) ?? 0, request);
  if (gtids !== undefined) requireGtidsAvailable(files, serverUuid, gtids);
  const named = name === '' ? undefined : files.files.find((file) => file.number === logNumber(name, files.name));
  if (name !== '' && named === undefined) {
    throw sqlErrors.sourceFatalErrorReadingBinlog('Could not find first log file name in binary log index file');
  }
  if (gtids !== undefined && named === undefined)
    return { file: firstFileWithMissingGtids(files, gtids), position: MAGIC.length };
  const file = named ?? files.files[0];
  if (position < MAGIC.length) {
    throw sqlErrors.sourceFatalErrorReadingBinlog('Client requested source to start replication from position < 4');
  }
  if (file === undefined || position > file.end) {
    throw sqlErrors.sourceFatalErrorReadingBinlog(
      'Client requested source to start replication from position > file size',
    );
  }
  return { file: file.number, position };
}

/** Throws SqlError 1236 if the client has other events before its position than these files. */
export async function requireSamePrefix(files: LogFiles, request: DumpRequest): Promise<void> {
  const { file, position, prefixChecksum } = request;
  if (prefixChecksum === undefined) return;
  const number = logNumber(file, files.name) ?? 0;
  const own = await files.checksums.prefixUpTo(number, position);
  if (own === undefined || (own.position === position && own.checksum === prefixChecksum)) return;
  // Damage hides the checksum, but does not affect the events after it.
  if (own.position < position && files.checksums.isDamaged(number)) return;
  throw sqlErrors.sourceFatalErrorReadingBinlog(`${file} ${BINLOG_PREFIX_DIFFERS} before position ${position}`);
}

/** Refuses a client that has read beyond the point where an unsafe recovery forked the log. */
function refuseAbandonedHistory(files: LogFiles, file: number, { gtids, position }: DumpRequest): void {
  for (const fork of files.forks) {
    const hasAbandonedGtids = gtids?.minus(files.executedGtids).toString().includes(fork.uuid) === true;
    // Only the rotate event follows the fork in its file.
    const end = files.files.find(({ number }) => number === fork.file)?.end;
    const isBeyond =
      file === fork.file
        ? file > 0 && position > fork.position && position !== end
        : file > fork.file && file < fork.nextFile;
    if (!hasAbandonedGtids && !isBeyond) continue;
    const place = fork.file === 0 ? '' : ` at ${logName(fork.file, files.name)}:${fork.position}`;
    throw sqlErrors.sourceFatalErrorReadingBinlog(
      `The source was recovered from the loss of a majority, and its history has forked${place}. This replica is beyond the fork, and has transactions that the source may have lost. Provision it from a new snapshot`,
    );
  }
}

function requireGtidsAvailable(
  { executedGtids: executed, purgedGtids: purged }: LogFiles,
  serverUuid: string,
  gtids: GtidSet,
): void {
  if (gtids.lastTransactionNumber(serverUuid) > executed.lastTransactionNumber(serverUuid)) {
    throw sqlErrors.sourceFatalErrorReadingBinlog(
      "Replica has more GTIDs than the source has, using the source's SERVER_UUID. This may indicate that the the last binary log file was truncated or lost, e.g., after a power failure when sync_binlog != 1. The source may have rolled back transactions that were already replicated to the replica. Replicate any transactions that source has rolled back from replica to source, and/or commit empty transactions on source to account for transactions that have been committed on source but are not included in GTID_EXECUTED.",
    );
  }
  const missing = purged.minus(gtids);
  if (!missing.isEmpty) {
    throw sqlErrors.sourceFatalErrorReadingBinlog(
      `Cannot replicate because the source purged required binary logs. Replicate the missing transactions from elsewhere, or provision a new replica from backup. Consider increasing the source's binary log expiration period. The GTID set sent by the replica is '${gtids}', and the missing transactions are '${missing}'`,
    );
  }
}

/** Returns the last file before which the client has all transactions. */
function firstFileWithMissingGtids(files: LogFiles, gtids: GtidSet): number {
  const file = files.files.findLast(({ previous }) => gtids.contains(previous));
  return (file ?? (files.files[0] as (typeof files.files)[number])).number;
}

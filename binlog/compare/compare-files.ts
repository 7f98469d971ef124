/**
 * Compares the files of a log with those of one other node, by checksums at the positions that both have reached. Files
 * that were equal and have not grown are left out, so an idle log costs one small request.
 */

import type { binlogpb } from '../../base/rpc/index.ts';
import type { LogFiles } from '../files/log-files.ts';
import { MAGIC } from '../format/event-types.ts';
import type { PeerComparison } from './verdict.ts';

export type AskForChecksums = (ends: readonly binlogpb.FileEnd[]) => Promise<binlogpb.ChecksumsResponse>;

export interface ComparedPeer extends PeerComparison {
  /** Changes whenever that node opens the log again, after which its files may be other ones. */
  readonly opening: string;
  /** The start of the first event that differs. */
  readonly firstDifference: { readonly file: number; readonly position: number } | undefined;
}

export const MAX_FILES_PER_REQUEST = 256;

/** Returns the checksum of each requested file that the log has, as far as both copies reach. */
export async function checksumsOf(
  files: LogFiles,
  ends: readonly binlogpb.FileEnd[],
): Promise<binlogpb.FileChecksum[]> {
  const found: binlogpb.FileChecksum[] = [];
  for (const { file, end } of ends) {
    const limit = Math.min(Number(end), files.endOf(file) ?? 0);
    const prefix = await files.checksums.prefixUpTo(file, limit);
    if (prefix !== undefined)
      found.push({ file, limit: BigInt(limit), position: BigInt(prefix.position), checksum: prefix.checksum });
  }
  return found;
}

/**
 * Returns the comparison that follows `earlier`. It is `earlier` if the node cannot compare yet, and undefined if the
 * node is replacing its files or has another log. Rejects if the node does not respond.
 */
export async function compareFiles(
  files: LogFiles,
  address: string,
  ask: AskForChecksums,
  earlier: ComparedPeer | undefined,
): Promise<ComparedPeer | undefined> {
  const [equalUpTo, differsBefore] = [new Map(earlier?.equalUpTo), new Map(earlier?.differsBefore)];
  const pending = files.files
    .filter(({ number, end }) => equalUpTo.get(number) !== end && !differsBefore.has(number))
    .map(({ number, end }) => ({ file: number, end: BigInt(end) }));
  let opening = earlier?.opening;
  for (;;) {
    const response = await ask(pending.splice(0, MAX_FILES_PER_REQUEST));
    if (response.isRebuilding) return undefined;
    if (response.opening === '') return earlier;
    if (response.startTs !== files.startTs) return undefined;
    opening ??= response.opening;
    if (response.opening !== opening) return earlier && compareFiles(files, address, ask, undefined);
    for (const theirs of response.checksums) {
      const isSame = await isSamePrefix(files, theirs);
      if (isSame !== undefined) (isSame ? equalUpTo : differsBefore).set(theirs.file, Number(theirs.limit));
    }
    while (pending[0] !== undefined && pending[0].file < response.firstFile) pending.shift();
    if (pending.length > 0) continue;
    for (const results of [equalUpTo, differsBefore])
      for (const file of results.keys())
        if (file < response.firstFile || files.endOf(file) === undefined) results.delete(file);
    const [first] = [...differsBefore].sort(([left], [right]) => left - right);
    const isKnown = first?.[0] === earlier?.firstDifference?.file;
    const firstDifference = isKnown ? earlier?.firstDifference : first && (await findDifference(files, ask, ...first));
    const { isOutvoted, isConfirmed, end } = response;
    const firstEnd = earlier?.firstEnd ?? (end && { file: end.file, position: Number(end.end) });
    return { address, opening, equalUpTo, differsBefore, firstDifference, isOutvoted, isConfirmed, firstEnd };
  }
}

/** Returns undefined if the file has been purged. */
async function isSamePrefix(files: LogFiles, theirs: binlogpb.FileChecksum): Promise<boolean | undefined> {
  const own = await files.checksums.prefixUpTo(theirs.file, Number(theirs.limit));
  return own && own.position === Number(theirs.position) && own.checksum === theirs.checksum;
}

/** Finds the first event that differs before `end`, by binary search. */
async function findDifference(
  files: LogFiles,
  ask: AskForChecksums,
  file: number,
  end: number,
): Promise<ComparedPeer['firstDifference']> {
  let [same, different, position] = [MAGIC.length, end, MAGIC.length];
  while (different - same > 1) {
    const middle = Math.floor((same + different) / 2);
    const [theirs] = (await ask([{ file, end: BigInt(middle) }])).checksums;
    if (theirs === undefined) return undefined;
    if ((await isSamePrefix(files, theirs)) === true) [same, position] = [middle, Number(theirs.position)];
    else different = middle;
  }
  return { file, position };
}

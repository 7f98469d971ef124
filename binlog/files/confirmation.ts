/**
 * Marks a copy of a log as confirmed: it was written as the commits happened, or was found equal to the other copies. The
 * mark is a file beside the binlog files, so a copy that is regenerated, taken from another node or left by an earlier
 * release has none. Only confirmed copies have a vote; see `compare/verdict.ts`.
 */

import type { Ts } from '../../base/index.ts';
import type { LogDirectory } from './listed-files.ts';

type MarkedLog = Pick<LogDirectory, 'disk' | 'directory'> & { readonly startTs: Ts };

const NAME = 'confirmed';

export async function readConfirmation({ disk, directory, startTs }: MarkedLog): Promise<boolean> {
  return Buffer.from((await disk.readFile(`${directory}/${NAME}`)) ?? []).toString() === `${startTs}\n`;
}

export function writeConfirmation({ disk, directory, startTs }: MarkedLog): Promise<void> {
  return disk.replaceFile(`${directory}/${NAME}`, Buffer.from(`${startTs}\n`));
}

export async function removeConfirmation({ disk, directory }: MarkedLog): Promise<void> {
  await disk.remove(`${directory}/${NAME}`);
  await disk.syncDirectory(directory);
}

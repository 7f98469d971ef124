/** The names of binlog files (`binlog.000001` and so on), and the `binlog.index` file that other tools read. */

import type { Disk } from '../../base/index.ts';

/** The base name of the main binlog. On disk, side logs use it too, each in its own directory. */
export const MAIN_LOG = 'binlog';
const NAME = /^([a-z]+\d*)\.(\d{6,9})$/;

export function logName(number: number, log = MAIN_LOG): string {
  return `${log}.${String(number).padStart(6, '0')}`;
}

/** Returns the number of a file, or undefined if the name is not that of a file of this binlog. */
export function logNumber(name: string, log = MAIN_LOG): number | undefined {
  const [, prefix, digits] = NAME.exec(name) ?? [];
  return prefix === log ? Number(digits) : undefined;
}

export function writeIndex(disk: Disk, directory: string, numbers: readonly number[]): Promise<void> {
  const lines = numbers.map((number) => `./${logName(number)}\n`);
  return disk.replaceFile(`${directory}/binlog.index`, Buffer.from(lines.join('')));
}

export async function removeIndex(disk: Disk, directory: string): Promise<void> {
  await disk.remove(`${directory}/binlog.index`);
  await disk.syncDirectory(directory);
}

/** Returns the numbers of the files in `binlog.index`. A file is removed from the index before it is deleted. */
export async function readIndex(disk: Disk, directory: string): Promise<ReadonlySet<number>> {
  const lines = Buffer.from((await disk.readFile(`${directory}/binlog.index`)) ?? [])
    .toString()
    .split('\n');
  return new Set(lines.flatMap((line) => logNumber(line.slice('./'.length)) ?? []));
}

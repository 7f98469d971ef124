/**
 * The number of stores in a server's data directory, which is recorded in the file STORES. It can grow but not shrink,
 * because each store holds data.
 */

import { ConfigError, realEnv } from '../../base/index.ts';
import { refuseNodeDirectory } from '../../tikv-lite/index.ts';
import type { Config } from '../config.ts';

const STORE_COUNT_FILE = 'STORES';

function fileOf(directory: string): string {
  return `${directory}/${STORE_COUNT_FILE}`;
}

/** Returns the recorded number of stores, or 1 if there is no record. Throws ConfigError if the file is malformed. */
export async function readStoreCount(directory: string): Promise<number> {
  const bytes = await realEnv.disk.readFile(fileOf(directory));
  if (bytes === undefined) return 1;
  const count = Number(Buffer.from(bytes).toString());
  if (Number.isSafeInteger(count) && count > 1) return count;
  throw new ConfigError(`${fileOf(directory)} does not contain a valid number of stores`);
}

export async function saveStoreCount(directory: string, count: number): Promise<void> {
  await realEnv.disk.replaceFile(fileOf(directory), Buffer.from(`${count}\n`));
}

/** Returns the number of stores that `shoal start` must run. Throws ConfigError if the settings conflict. */
export async function resolveStoreCount({ server }: Config): Promise<number> {
  const { 'data-dir': directory, stores: wanted, memory, init } = server;
  const former = memory ? 1 : await readStoreCount(directory);
  const count = wanted === 0 ? former : wanted;
  if (count < former) {
    throw new ConfigError(
      `--stores ${count}: ${former} stores hold the data in ${directory}. Start as many, or copy the data into a new directory ` +
        'with `shoal backup` and `shoal restore`',
    );
  }
  if (count === 1) {
    if (server.gateways > 1) throw new ConfigError('several gateways require several stores: add --stores');
    return 1;
  }
  if (memory) throw new ConfigError('--memory requires a single store');
  await refuseNodeDirectory(realEnv.disk, directory);
  if (init !== '') throw new ConfigError('--init requires a single store: run the script with `shoal shell` instead');
  if (server['sql-port'] === 0) throw new ConfigError('--sql-port 0: several stores need fixed ports');
  return count;
}

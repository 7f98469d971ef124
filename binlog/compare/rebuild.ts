/** Replaces a log of a running binlog node by the copy of another node. See `files/rebuilt-files.ts`. */

import { type Env, ExpectedError, type Logger, pause, reportIfBug, withResource } from '../../base/index.ts';
import { SqlError } from '../../engine/index.ts';
import type { Storage } from '../../tikv-lite/index.ts';
import type { BinlogNode } from '../binlog-node.ts';
import type { LogFiles } from '../files/log-files.ts';
import { MAIN_LOG } from '../files/log-names.ts';
import { isCopyComplete, rebuildDirectoryOf } from '../files/rebuilt-files.ts';
import { sideLogDirectory } from '../side-logs.ts';
import { copyLogFromPeer, type PeerBinlogNodes } from '../take-over.ts';

export type RebuildSource = PeerBinlogNodes['log'];

export interface RebuildOptions {
  readonly env: Pick<Env, 'clock' | 'disk' | 'timers'>;
  readonly logger: Logger;
  readonly storage: Storage;
  readonly node: BinlogNode;
  /** The log that is replaced. */
  readonly files: LogFiles;
  readonly source: RebuildSource;
  readonly signal: AbortSignal;
}

const POLL_MS = 100;
/** How long the source may take to serve, and the log to open with its new files. */
const WAIT_LIMIT_MS = 60_000;

/** Resolves when the log is open with the new files. If the copy fails, the present files stay. */
export async function rebuildLog(options: RebuildOptions): Promise<void> {
  const { env, node } = options;
  const log = options.files.name;
  const directory = rebuildDirectoryOf(log === MAIN_LOG ? node.directory : sideLogDirectory(node, log));
  // The log continues from the moment at which the copy began, however long that takes.
  await withResource(node.retainHistory(), async () => {
    try {
      await copyInto(directory, options);
    } catch (error) {
      await env.disk.remove(directory).catch(reportIfBug);
      throw error;
    }
    // A log that was being opened when the copy ended has its former files, and must be reopened once more.
    await waitUntil(options, `${log} does not open`, async () => {
      if (!(await isCopyComplete(env.disk, directory))) return node.openLogs.some(({ name }) => name === log);
      await node.reopen(log);
      return false;
    });
  });
}

async function copyInto(directory: string, options: RebuildOptions): Promise<void> {
  const { env, node, files, source } = options;
  const { name: log, start, startTs, settings } = files;
  const name = log === MAIN_LOG ? undefined : log;
  // A source that the others have outvoted serves only once the rebuilds of all of them have started.
  await waitUntil(options, 'the source does not serve its files', () =>
    source.files(name).then(
      () => true,
      (error: unknown) => (error instanceof SqlError ? false : Promise.reject(error)),
    ),
  );
  const own = { ...options, ...env, name, directory, start, startTs, reserveBytes: node.reserveBytes };
  await copyLogFromPeer({ ...own, settings: start.settings ?? settings, isIncomplete: true }, source);
}

async function waitUntil(
  { env, signal }: RebuildOptions,
  failure: string,
  isDone: () => Promise<boolean>,
): Promise<void> {
  for (const endMs = env.clock.monotonicMs() + WAIT_LIMIT_MS; !signal.aborted; await pause(env.timers, POLL_MS)) {
    if (await isDone()) return;
    if (env.clock.monotonicMs() > endMs) throw new ExpectedError(failure);
  }
  throw new ExpectedError('the node is stopping');
}

/**
 * Makes the binlog files that a `Pipeline` writes available to SQL statements, such as SHOW BINLOG EVENTS, and to
 * replication clients.
 */

import { type Env, within } from '../base/index.ts';
import { sqlErrors } from '../engine/index.ts';
import { BINLOG_STALLED_TEXT } from '../sql/index.ts';
import type { Storage } from '../tikv-lite/index.ts';
import type { Pipeline } from './pipeline.ts';
import { ServedLog } from './serve/served-log.ts';

/** How long a statement waits for a binlog that is opening or lagging. */
export const CATCH_UP_TIMEOUT_MS = 60_000;

export interface ServeOptions {
  readonly env: Pick<Env, 'timers'>;
  readonly storage: Storage;
  readonly serverUuid: string;
  /** The name of the binlog in error messages. */
  readonly subject: string;
}

export function servePipeline(pipeline: Pipeline, { env, storage, serverUuid, subject }: ServeOptions): ServedLog {
  const { timers } = env;
  const catchUp = async (): Promise<void> => {
    const reached = pipeline.reach(await storage.currentTs()).then(() => true);
    if ((await within(timers, CATCH_UP_TIMEOUT_MS, reached)) !== true)
      throw sqlErrors.binlogLoggingImpossible(`${subject} ${reasonForLag(pipeline)}`);
  };
  return new ServedLog({ files: pipeline.files, timers, serverUuid, catchUp });
}

function reasonForLag({ holdUp }: Pipeline): string {
  return holdUp === undefined ? 'is far behind, or its disk is full' : `${BINLOG_STALLED_TEXT} ${holdUp.cause}`;
}

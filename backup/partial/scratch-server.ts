/**
 * A private server in a temporary directory, in which a point-in-time restore rebuilds the wanted tables under their
 * original names. It has no binlog and no clients.
 */

import { join } from 'node:path';
import { type Env, ResourceStack, TemporaryFiles } from '../../base/index.ts';
import { openSql, type SqlLayer, type SqlOptions } from '../../sql/index.ts';
import { openStandaloneStore, openStorage } from '../../tikv-lite/index.ts';

export interface ScratchOptions extends Pick<SqlOptions, 'systemTimeZone' | 'memory'> {
  /** Its disk must be the real one, which the storage engine uses. */
  readonly env: Env;
  /** It is deleted before and after use. */
  readonly directory: string;
}

const CACHE_BYTES = 16 << 20;
/** Background jobs would change the tables, or waste time. */
const NO_BACKGROUND_JOB_VARIABLES = { event_scheduler: 'OFF', tidb_ttl_job_enable: 0, innodb_stats_auto_recalc: 0 };

export async function withScratchServer(
  { directory, ...options }: ScratchOptions,
  version: string,
  use: (sql: SqlLayer) => Promise<void>,
): Promise<void> {
  const { env } = options;
  const { disk, clock, timers } = env;
  const opened = new ResourceStack();
  await disk.remove(directory);
  try {
    await disk.makeDirectory(directory);
    const place = { directory, pdDirectory: join(directory, 'pd'), address: '127.0.0.1:0' };
    const { node, pd } = opened.add(await openStandaloneStore(env, { ...place, cacheBytes: CACHE_BYTES }));
    const storage = opened.add(await openStorage({ host: node.host, oracle: pd, clock, timers }));
    const sql = await openSql({
      ...options,
      storage,
      version,
      variables: NO_BACKGROUND_JOB_VARIABLES,
      temporaryFiles: new TemporaryFiles(disk, {
        directory: join(directory, 'tmp'),
        quotaBytes: Number.MAX_SAFE_INTEGER,
      }),
    });
    await use(opened.add(sql));
  } finally {
    await opened.close();
    await disk.remove(directory);
  }
}

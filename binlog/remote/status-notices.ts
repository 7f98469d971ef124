/** Publishes a change notice when the status of a binlog node has changed, so that gateways fetch it. */

import { PeriodicTask, type Timers } from '../../base/index.ts';
import type { BinaryLog } from '../../sql/index.ts';
import type { Storage } from '../../tikv-lite/index.ts';

/** How often the status is compared, which limits the notices of a busy binlog. */
const INTERVAL_MS = 500;

export function startStatusPublisher(log: Pick<BinaryLog, 'written'>, storage: Storage, timers: Timers): PeriodicTask {
  let published = '';
  const round = (): void => {
    const { file, position, purged } = log.written;
    const status = `${file} ${position} ${purged.toString()}`;
    if (status !== published) storage.notices?.publish('binlog');
    published = status;
  };
  const rounds = new PeriodicTask({ timers, intervalMs: INTERVAL_MS, round });
  rounds.start();
  return rounds;
}

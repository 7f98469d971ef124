/** Publishes a change notice when the status of a binlog node has changed, so that gateways fetch it. */

import { PeriodicTask, type Timers } from '../../base/index.ts';
import type { BinaryLog } from '../../sql/index.ts';
import type { Storage } from '../../tikv-lite/index.ts';

/** How often the status is compared, which limits the notices of a busy binlog. Gateways lag by at most twice this. */
const INTERVAL_MS = 500;

export function startStatusPublisher(
  log: Pick<BinaryLog, 'written'>,
  storage: Pick<Storage, 'notices'>,
  timers: Timers,
): PeriodicTask {
  let published = '';
  let hasRecentNotice = false;
  storage.notices?.subscribe(['binlog'], () => {
    hasRecentNotice = true;
  });
  const round = (): void => {
    // Any node's notice makes all gateways fetch the status, so this node's change can wait for the next round.
    if (hasRecentNotice) {
      hasRecentNotice = false;
      return;
    }
    const { file, position, purged } = log.written;
    const status = `${file} ${position} ${purged.toString()}`;
    if (status !== published) storage.notices?.publish('binlog');
    published = status;
  };
  const rounds = new PeriodicTask({ timers, intervalMs: INTERVAL_MS, round });
  rounds.start();
  return rounds;
}

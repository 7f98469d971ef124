/** Opens the binlog of a single-process server, and registers the binlog metrics. */

import {
  type Clock,
  type Env,
  type Logger,
  type Metrics,
  NO_TS,
  type Opened,
  physicalMsOf,
  type Ts,
} from '../base/index.ts';
import { type BinlogNode, endLog, openBinlogNode } from '../binlog/index.ts';
import type { ChangeFeed, Storage } from '../tikv-lite/index.ts';
import type { Config } from './config.ts';
import { exportMetric } from './status/metric-definitions.ts';

/**
 * Lets the storage layer, which is opened first, ask the binlog which versions garbage collection must keep because
 * they are not logged yet.
 */
export class BinlogGcLink {
  node: BinlogNode | undefined;
  readonly #isOn: boolean;

  constructor({ binlog }: Config) {
    this.#isOn = binlog.mode === 'on';
  }

  neededAfter(): Ts | undefined {
    return this.#isOn && this.node?.hasLostHistory !== true ? (this.node?.neededAfter ?? NO_TS) : undefined;
  }
}

export async function openBinlog(
  env: Env,
  config: Config,
  log: Logger,
  opened: Opened,
  below: { readonly storage: Storage; readonly feed: ChangeFeed; readonly featureVersion: number },
): Promise<BinlogNode | undefined> {
  if (config.binlog.mode === 'off') {
    await endLog(below.storage);
    return undefined;
  }
  return openBinlogNode({ env, logger: log, directory: config.server['data-dir'], ...below }, opened);
}

export function registerBinlogMetrics(metrics: Metrics, clock: Pick<Clock, 'nowMs'>, node: BinlogNode): void {
  exportMetric(metrics, 'shoal_binlog_transactions', () => Number(node.written.executed.last(node.serverUuid)));
  exportMetric(metrics, 'shoal_binlog_delay_seconds', () =>
    Math.max(0, (clock.nowMs() - physicalMsOf(node.writtenUpTo)) / 1000),
  );
  exportMetric(metrics, 'shoal_binlog_history_lost', () => Number(node.hasLostHistory || node.hasSideLogLostHistory));
  exportMetric(metrics, 'shoal_binlog_held_up_by', () => Number(node.holdUp?.regionId ?? 0));
}

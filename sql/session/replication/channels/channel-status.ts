/** The state of replication channels, as SHOW REPLICA STATUS, performance_schema and the metrics present it. */

import type { Env } from '../../../../base/index.ts';
import { GtidSet } from '../../../../engine/index.ts';
import type { Storage } from '../../../../tikv-lite/index.ts';
import { decodeRecord } from '../../../metadata/json-records.ts';
import type { BinaryLog, LogPosition } from '../../../statement/binary-log.ts';
import {
  type ChannelError,
  type ChannelReport,
  readChannels,
  reportKey,
  type StoredChannel,
} from './channel-records.ts';
import { type RelayHead, readRelayHead, unappliedBytes } from './relay-records.ts';

/** The link between sessions and the component that runs channels on this server, which is in a higher layer. */
export interface LocalChannels {
  /** Starts and stops channels here according to their records. */
  refresh(): Promise<void>;
  /** Returns the current report of a channel that runs here. */
  reportOf(channel: string): ChannelReport | undefined;
}

export interface ChannelServer {
  readonly env: Env;
  readonly storage: Storage;
  readonly binlog: BinaryLog | undefined;
  /** Undefined if this server cannot be a replica. */
  readonly channels?: LocalChannels | undefined;
}

export interface ChannelStatus extends StoredChannel {
  readonly receiver: 'Yes' | 'Connecting' | 'No';
  readonly sourceId: number;
  readonly sourceUuid: string;
  readonly received: LogPosition;
  readonly receivedGtids: string;
  readonly queuedBytes: number;
  readonly isFull: boolean;
  /** Seconds_Behind_Source. It is undefined while the applier is stopped, or idle without a connection. */
  readonly lagSeconds: number | undefined;
  /** The seconds for which SOURCE_DELAY still holds the next transaction back. */
  readonly remainingDelaySeconds: number | undefined;
  readonly oldest: ChannelReport['oldest'];
  readonly receiverError: ChannelError | undefined;
  readonly applierError: ChannelError | undefined;
}

export async function channelStatuses({ env, storage, channels }: ChannelServer): Promise<readonly ChannelStatus[]> {
  const snapshot = storage.snapshot(await storage.currentTs());
  const statuses: ChannelStatus[] = [];
  for (const stored of await readChannels(snapshot)) {
    const { name } = stored.channel;
    const published = await snapshot.get(reportKey(name));
    const report = channels?.reportOf(name) ?? (published && decodeRecord<ChannelReport>(published));
    statuses.push(statusOf(stored, report, env.clock.nowMs(), await readRelayHead(snapshot, name)));
  }
  return statuses;
}

/** The head of the relay log describes what was received while no run does. */
export function statusOf(
  stored: StoredChannel,
  last: ChannelReport | undefined,
  nowMs: number,
  head?: RelayHead,
): ChannelStatus {
  const { channel, progress } = stored;
  const report = last?.epoch === progress.epoch && (channel.receives || channel.applies) ? last : undefined;
  const isConnected = channel.receives && report?.isConnected === true;
  const savedBytes = unappliedBytes(head, progress);
  const saved = savedBytes > 0 ? head : undefined;
  const { received, receivedGtids, queuedBytes } =
    report?.received === undefined
      ? { received: saved?.received, receivedGtids: saved?.gtids, queuedBytes: savedBytes }
      : report;
  const oldest = report?.oldest;
  const behindSeconds = oldest && Math.max(0, Math.floor((nowMs - oldest.committedMs) / 1000));
  const lagSeconds = channel.applies ? (behindSeconds ?? (isConnected ? 0 : undefined)) : undefined;
  const remaining = channel.source.SOURCE_DELAY - (behindSeconds ?? Number.POSITIVE_INFINITY);
  return {
    ...stored,
    receiver: isConnected ? 'Yes' : channel.receives ? 'Connecting' : 'No',
    sourceId: last?.sourceId ?? 0,
    sourceUuid: last?.sourceUuid ?? '',
    received: received !== undefined && isAtOrAfter(received, progress) ? received : progress,
    receivedGtids: gtidsOf(progress.gtids).union(gtidsOf(receivedGtids)).toString(),
    queuedBytes,
    isFull: report?.isFull === true,
    lagSeconds,
    remainingDelaySeconds: channel.applies && remaining > 0 ? remaining : undefined,
    oldest,
    receiverError: channel.receiverError ?? report?.connectionError,
    applierError: channel.applierError ?? report?.retriedError,
  };
}

export function gtidsOf(text: string | undefined): GtidSet {
  return GtidSet.parse(text ?? '') ?? GtidSet.empty;
}

/** Compares binlog positions. File names end in a number, which may outgrow its leading zeros. */
export function isAtOrAfter(left: LogPosition, right: LogPosition): boolean {
  const [one, other] = [left, right].map(({ file }) => Number(/\d+$/.exec(file)?.[0] ?? -1)) as [number, number];
  return one > other || (one === other && left.position >= right.position);
}

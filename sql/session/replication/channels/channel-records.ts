/**
 * The KV records of replication channels. A channel has three: its definition, its position
 * (`catalog/replica-progress.ts`), and the report in which the gateway that runs it describes its state to the others.
 * `relay-records.ts` has its relay log.
 */

import { type Key, type KeyRange, keyOf, prefixRange, type ValueOrPromise } from '../../../../base/index.ts';
import type { Reader, Storage, Transaction } from '../../../../tikv-lite/index.ts';
import { type JobLease, newFencingToken } from '../../../coordination/membership/job-lease.ts';
import { decodeRecord, encodeRecord } from '../../../metadata/json-records.ts';
import { inTransaction } from '../../../metadata/metadata-transaction.ts';
import { scanAll } from '../../../metadata/range-scans.ts';
import { CHANNEL_KEY_PREFIX } from '../../../metadata/uncopied-ranges.ts';
import { progressKey, putProgress, readProgress } from '../../../schema/catalog/replica-progress.ts';
import type { LogPosition } from '../../../statement/binary-log.ts';
import type { ReplicaProgress } from '../../../statement/replica-progress.ts';
import type { FilterRules } from './replication-filter.ts';
import type { SourceSettings } from './source-settings.ts';

/** The version of the records. */
export const FORMAT = 1;

export interface ChannelError {
  readonly errno: number;
  readonly message: string;
  readonly atMs: number;
  /** The GTID of the transaction that failed, or 'ANONYMOUS'. */
  readonly gtid?: string | undefined;
}

export type UntilCondition =
  | { readonly kind: 'SQL_BEFORE_GTIDS' | 'SQL_AFTER_GTIDS'; readonly gtids: string }
  | ({ readonly kind: 'Source' } & LogPosition);

export interface Channel {
  readonly format: typeof FORMAT;
  readonly name: string;
  readonly source: SourceSettings;
  readonly filter: FilterRules;
  /** Whether the receiver and the applier are meant to run. They are MySQL's I/O thread and SQL thread. */
  readonly receives: boolean;
  readonly applies: boolean;
  readonly until?: UntilCondition | undefined;
  /** The id of the gateway that runs the channel. */
  readonly owner?: string | undefined;
  /** The errors that have stopped the receiver and the applier. */
  readonly receiverError?: ChannelError | undefined;
  readonly applierError?: ChannelError | undefined;
}

export interface ChannelReport {
  /** The epoch of the run that the report describes. */
  readonly epoch: string;
  readonly isConnected: boolean;
  readonly sourceId: number;
  readonly sourceUuid: string;
  /** The end of what was received, and the received GTIDs. */
  readonly received?: LogPosition | undefined;
  readonly receivedGtids: string;
  /** The size of the relay log, and whether the receiver must wait for space in it. */
  readonly queuedBytes: number;
  readonly isFull?: boolean | undefined;
  /** The oldest transaction that was received and not applied, with its commit time by this cluster's clock. */
  readonly oldest?: { readonly gtid: string; readonly committedMs: number } | undefined;
  /** Failures that are being retried. */
  readonly connectionError?: ChannelError | undefined;
  readonly retriedError?: ChannelError | undefined;
}

export interface StoredChannel {
  readonly channel: Channel;
  readonly progress: ReplicaProgress;
}

/** The settings of all channels, which include the passwords for their sources. */
const channelRange: KeyRange = prefixRange(keyOf(CHANNEL_KEY_PREFIX));
/** Holds the `FilterRules` with which a new channel starts. */
export const globalFilterKey: Key = keyOf('mshoal:replica:filter');

const LOCK_WAIT_MS = 50_000;

export function reportKey(channel: string): Key {
  return keyOf(`mshoal:replica:report:${channel}`);
}

/** Returns the prefix of the rows of a channel's prepared XA transactions. */
export function preparedXaKeyPrefix(channel: string): Key {
  return keyOf(`mshoal:replica:xa:${channel}\0`);
}

/** Returns all channels in the order of their names. */
export async function readChannels(reader: Reader): Promise<readonly StoredChannel[]> {
  const found: StoredChannel[] = [];
  for (const { value } of await scanAll(reader, channelRange)) {
    const channel = decodeRecord<Channel>(value);
    const progress = await readProgress(reader, channel.name);
    if (progress !== undefined) found.push({ channel, progress });
  }
  return found;
}

/**
 * Changes a channel under a pessimistic lock on its position, which a busy applier cannot starve. `edit` returns the
 * new records, null to delete the channel, or undefined to change nothing. It may run more than once.
 */
export async function editChannel(
  storage: Storage,
  name: string,
  edit: (
    stored: StoredChannel | undefined,
    transaction: Transaction,
  ) => ValueOrPromise<StoredChannel | null | undefined>,
): Promise<StoredChannel | null | undefined> {
  const keys = [progressKey(name), keyOf(`${CHANNEL_KEY_PREFIX}${name}`)] as const;
  const change = async (transaction: Transaction): Promise<StoredChannel | null | undefined> => {
    const { values } = await transaction.lockKeys(keys, {
      forUpdateTs: transaction.startTs,
      waitTimeoutMs: LOCK_WAIT_MS,
      returnValues: true,
    });
    const [progress, channel] = keys.map((key) => values.get(key));
    const stored = progress &&
      channel && { channel: decodeRecord<Channel>(channel), progress: decodeRecord<ReplicaProgress>(progress) };
    const edited = await edit(stored, transaction);
    if (edited === null) for (const key of [...keys, reportKey(name)]) transaction.delete(key);
    else if (edited !== undefined) {
      transaction.put(keys[1], encodeRecord(edited.channel));
      putProgress(transaction, name, edited.progress);
    }
    return edited;
  };
  const edited = await inTransaction(storage, change, { mode: 'pessimistic' });
  if (edited !== undefined) storage.notices?.publish('settings');
  return edited;
}

/** Returns the records with a new epoch and no owner, which fences the running applier. */
export function withNewFencingEpoch({ channel, progress }: StoredChannel, transaction: Transaction): StoredChannel {
  return { channel: { ...channel, owner: undefined }, progress: { ...progress, epoch: newFencingToken(transaction) } };
}

/** Returns the channel's lease, whose epoch is stored with the position, because every replicated change writes that. */
export function leaseOf({ channel: { owner }, progress: { epoch } }: StoredChannel): JobLease | undefined {
  return owner === undefined ? undefined : { owner, epoch };
}

export function preparedXaKeyRange(channel: string): KeyRange {
  return prefixRange(preparedXaKeyPrefix(channel));
}

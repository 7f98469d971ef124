/**
 * CHANGE REPLICATION SOURCE and FILTER, and START, STOP and RESET REPLICA. They only change the channels' records, so
 * they work on any gateway. `background/replica/` runs the channels.
 */

import { type KeyRange, pause } from '../../../base/index.ts';
import { GtidSet, sqlErrors } from '../../../engine/index.ts';
import type { ReplicationCommand, ReplicationOption, ReplicationStatement } from '../../../parser/index.ts';
import type { Transaction } from '../../../tikv-lite/index.ts';
import { newFencingToken } from '../../coordination/membership/job-lease.ts';
import { encodeRecord, readRecord } from '../../metadata/json-records.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import { scanAll } from '../../metadata/range-scans.ts';
import { hasReplicatedJob } from '../../schema/catalog/job-list.ts';
import { progressAt } from '../../schema/catalog/replica-progress.ts';
import type { ReplicaProgress } from '../../statement/replica-progress.ts';
import {
  editChannel,
  FORMAT,
  globalFilterKey,
  preparedXaKeyRange,
  readChannels,
  type StoredChannel,
  type UntilCondition,
  withNewFencingEpoch,
} from '../replication/channels/channel-records.ts';
import { gtidsOf } from '../replication/channels/channel-status.ts';
import { deleteSegments, discardRelayLog } from '../replication/channels/relay-records.ts';
import { type FilterRules, isSameFilter, withRules } from '../replication/channels/replication-filter.ts';
import { DEFAULT_SOURCE, withOptions } from '../replication/channels/source-settings.ts';
import { MAX_CHANNEL_NAME_CHARACTERS, MAX_CHANNELS } from '../replication/limits.ts';
import type { Session, SessionWith } from '../state/session.ts';
import { addNote } from './rows.ts';
import type { AssigningSession } from './set-variable.ts';
import { defaultAssignment } from './set-variable.ts';

type ReplicaSession = AssigningSession & SessionWith<'channels' | 'gtidClaims'>;

type Command<Action> = ReplicationCommand & { readonly action: Action };

const FIRST_BINLOG_POSITION = 4;
const NO_POSITION = { file: '', position: FIRST_BINLOG_POSITION };
const JOB_POLL_MS = 100;
/** If one of these options changes, the channel may not continue exactly where it has stopped. */
const STREAM_OPTIONS = ['SOURCE_HOST', 'SOURCE_PORT', 'SOURCE_AUTO_POSITION'] as const;
const SKIP_COUNTERS = ['sql_replica_skip_counter', 'sql_slave_skip_counter'];

export async function controlReplica(session: ReplicaSession, statement: ReplicationStatement): Promise<void> {
  const { command } = statement;
  const { storage, channels } = session.server;
  if (command.action === 'group-replication') throw sqlErrors.notSupportedYet('group replication');
  const name = statement.channel?.toLowerCase();
  const all = await readChannels(storage.snapshot(await storage.currentTs()));
  const selected = all.filter(({ channel }) => name === undefined || channel.name === name);
  if (command.action === 'change-source') await changeSource(session, command, name, all);
  else if (selected.length === 0 && name !== undefined && name !== '') throw sqlErrors.slaveChannelDoesNotExist(name);
  else if (command.action === 'change-filter') await changeFilter(session, command, selected, name === undefined);
  else if (command.action === 'start') await start(session, command, selected);
  else if (command.action === 'stop') await stop(session, command, selected);
  else await reset(session, command, selected);
  await channels?.refresh();
}

function withGap(progress: ReplicaProgress): ReplicaProgress {
  return { ...progress, continuityId: undefined };
}

function optionValue(options: readonly ReplicationOption[], name: string): ReplicationOption['value'] | undefined {
  return options.findLast((option) => option.name === name)?.value;
}

/** Throws 1235 unless this server supports channels. */
function requireChannelSupport({ server }: ReplicaSession): void {
  if (server.channels === undefined) throw sqlErrors.notSupportedYet('replication from a source on this server');
}

async function changeSource(
  session: ReplicaSession,
  { options }: Command<'change-source'>,
  given: string | undefined,
  all: readonly StoredChannel[],
): Promise<void> {
  requireChannelSupport(session);
  const name = given ?? '';
  if (given === undefined && all.some(({ channel }) => channel.name !== ''))
    throw sqlErrors.replicaHasSeveralChannels();
  if (name.length > MAX_CHANNEL_NAME_CHARACTERS || /[\0\n]/.test(name)) throw sqlErrors.wrongReplicaChannelName();
  const [file, position] = [optionValue(options, 'SOURCE_LOG_FILE'), optionValue(options, 'SOURCE_LOG_POS')];
  const hasPosition = file !== undefined || position !== undefined;
  let discarded: KeyRange | undefined;
  await editChannel(session.server.storage, name, async (stored, transaction) => {
    if (stored === undefined && all.length >= MAX_CHANNELS) throw sqlErrors.tooManyReplicaChannels();
    const { channel, progress } = stored ?? (await newChannel(name, transaction));
    const source = withOptions(channel.source, options);
    const isOtherServer = options.some((option) => option.name === 'SOURCE_HOST' || option.name === 'SOURCE_PORT');
    if (channel.receives && options.some((option) => option.name !== 'SOURCE_DELAY')) {
      throw channel.applies && hasPosition
        ? sqlErrors.replicaChannelMustStop(name)
        : sqlErrors.replicaReceiverMustStop(name);
    }
    if (channel.applies && (hasPosition || optionValue(options, 'SOURCE_DELAY') !== undefined)) {
      throw sqlErrors.replicaApplierMustStop(name);
    }
    if (hasPosition && source.SOURCE_AUTO_POSITION === 1) throw sqlErrors.positionWithAutoPosition();
    // As in MySQL, naming a host or port means another server, on which the old position has no meaning.
    const from = isOtherServer ? NO_POSITION : progress;
    const moved = {
      file: String(file ?? from.file),
      position: Math.max(FIRST_BINLOG_POSITION, Number(position ?? (file === undefined ? from.position : 0))),
    };
    const next = isOtherServer || hasPosition ? progressAt({ ...progress, ...moved }, '', transaction) : progress;
    // As in MySQL, a running applier keeps its relay log. Only GTIDs can tell another server where that ends.
    const keepsLog = next === progress || (channel.applies && source.SOURCE_AUTO_POSITION === 1);
    discarded = keepsLog ? undefined : discardRelayLog(transaction, name);
    const resumes =
      STREAM_OPTIONS.every((option) => source[option] === channel.source[option]) &&
      (source.SOURCE_AUTO_POSITION === 1 || (next.file === progress.file && next.position === progress.position));
    return withNewFencingEpoch(
      { channel: { ...channel, source, until: undefined }, progress: resumes ? next : withGap(next) },
      transaction,
    );
  });
  if (discarded !== undefined) await deleteSegments(session.server.storage, discarded);
}

async function newChannel(name: string, transaction: Transaction): Promise<StoredChannel> {
  return {
    channel: {
      format: FORMAT,
      name,
      source: DEFAULT_SOURCE,
      filter: await globalFilter(transaction),
      receives: false,
      applies: false,
    },
    progress: progressAt({ ...NO_POSITION, gtids: '' }, '', transaction),
  };
}

async function globalFilter(transaction: Transaction): Promise<FilterRules> {
  return (await readRecord<FilterRules>(transaction, globalFilterKey)) ?? {};
}

/** Without FOR CHANNEL, the rules apply to all channels, including later ones. */
async function changeFilter(
  { server: { storage } }: Session,
  command: Command<'change-filter'>,
  selected: readonly StoredChannel[],
  isGlobal: boolean,
): Promise<void> {
  const running = selected.find(({ channel }) => channel.applies);
  if (running !== undefined) throw sqlErrors.replicaApplierMustStop(running.channel.name);
  if (!isGlobal && selected.length === 0) throw sqlErrors.badSlave();
  if (isGlobal) {
    await inTransaction(storage, async (transaction) => {
      transaction.put(globalFilterKey, encodeRecord(withRules(await globalFilter(transaction), command)));
    });
  }
  await editEachChannel(storage, selected, ({ channel, progress }, transaction) => {
    if (channel.applies) throw sqlErrors.replicaApplierMustStop(channel.name);
    const filter = withRules(channel.filter, command);
    return withNewFencingEpoch(
      {
        channel: { ...channel, filter },
        progress: isSameFilter(filter, channel.filter) ? progress : withGap(progress),
      },
      transaction,
    );
  });
}

async function editEachChannel(
  storage: Session['server']['storage'],
  selected: readonly StoredChannel[],
  edit: (stored: StoredChannel, transaction: Transaction) => ReturnType<Parameters<typeof editChannel>[2]>,
): Promise<void> {
  for (const { channel } of selected) {
    await editChannel(storage, channel.name, (stored, transaction) => stored && edit(stored, transaction));
  }
}

async function start(session: ReplicaSession, command: Command<'start'>, all: readonly StoredChannel[]): Promise<void> {
  const { storage, globals } = session.server;
  const selected = all.filter(({ channel }) => channel.source.SOURCE_HOST !== '');
  if (selected.length === 0) throw sqlErrors.badSlave();
  if (command.connection.length > 0) {
    throw sqlErrors.notSupportedYet('START REPLICA with credentials; give them to CHANGE REPLICATION SOURCE TO');
  }
  requireChannelSupport(session);
  const until = parseUntilCondition(command.until);
  const skipEvents = Math.max(...SKIP_COUNTERS.map((variable) => globals.number(variable)));
  if (selected.length > 1 && (until !== undefined || skipEvents > 0)) throw sqlErrors.replicaHasSeveralChannels();
  const unlogged = await executedGtidsWithoutBinlog(session);
  await editEachChannel(storage, selected, ({ channel, progress }, transaction) => {
    const [receiver, applier] = [command.receiver && !channel.receives, command.applier && !channel.applies];
    if (!receiver && !applier) return void addNote(session, sqlErrors.replicaChannelWasRunning(channel.name));
    const started = {
      ...channel,
      ...(receiver && { receives: true, receiverError: undefined }),
      ...(applier && { applies: true, applierError: undefined, until }),
    };
    const gtids = gtidsOf(progress.gtids).union(unlogged).toString();
    const skipping = applier && skipEvents > 0 ? { skipEvents } : {};
    const continuityId = progress.continuityId ?? newFencingToken(transaction);
    return withNewFencingEpoch(
      { channel: started, progress: { ...progress, gtids, continuityId, ...skipping } },
      transaction,
    );
  });
  if (command.applier && skipEvents > 0) {
    for (const variable of SKIP_COUNTERS) await defaultAssignment(session, 'global', variable)();
  }
}

/** Without a binlog, only the channel skips gtid_purged and the transactions committed under GTID_NEXT. */
async function executedGtidsWithoutBinlog({
  server: { binlog, globals, gtidClaims },
}: SessionWith<'binlog' | 'gtidClaims'>): Promise<GtidSet> {
  if (binlog !== undefined && binlog.written.file !== '') return GtidSet.empty;
  const purged = globals.text('gtid_purged').replace(/^\s*\+/, '');
  return gtidsOf(purged).union(await gtidClaims.all());
}

function parseUntilCondition(options: readonly ReplicationOption[]): UntilCondition | undefined {
  const [first, ...others] = options;
  if (first === undefined) return undefined;
  if ((first.name === 'SQL_BEFORE_GTIDS' || first.name === 'SQL_AFTER_GTIDS') && others.length === 0) {
    if (GtidSet.parse(String(first.value)) === undefined) throw sqlErrors.malformedGtidSet(String(first.value));
    return { kind: first.name, gtids: String(first.value) };
  }
  if (first.name.startsWith('RELAY_')) throw sqlErrors.notSupportedYet('relay log positions');
  const [file, position] = [optionValue(options, 'SOURCE_LOG_FILE'), optionValue(options, 'SOURCE_LOG_POS')];
  if (!/\.\d+$/.test(String(file)) || position === undefined || others.length > 1) throw sqlErrors.badReplicaUntil();
  return { kind: 'Source', file: String(file), position: Number(position) };
}

/** Once it returns, a stopped applier commits nothing more: it is fenced, and a DDL job that it began has ended. */
async function stop(session: Session, command: Command<'stop'>, selected: readonly StoredChannel[]): Promise<void> {
  const { storage, env } = session.server;
  if (selected.length === 0) addNote(session, sqlErrors.slaveChannelWasNotRunning(''));
  await editEachChannel(storage, selected, ({ channel, progress }, transaction) => {
    const [receiver, applier] = [command.receiver && channel.receives, command.applier && channel.applies];
    if (!receiver && !applier) return void addNote(session, sqlErrors.slaveChannelWasNotRunning(channel.name));
    const stopped = { ...channel, receives: channel.receives && !receiver, applies: channel.applies && !applier };
    // If only the receiver stops, the applier goes on with what was received.
    return stopped.applies
      ? { channel: stopped, progress }
      : withNewFencingEpoch({ channel: stopped, progress }, transaction);
  });
  for (const { channel } of command.applier ? selected : []) {
    while (await hasReplicatedJob(storage, channel.name)) {
      session.checkKilled();
      await pause(env.timers, JOB_POLL_MS);
    }
  }
}

async function reset(session: Session, { all }: Command<'reset'>, selected: readonly StoredChannel[]): Promise<void> {
  const requireStopped = ({ channel }: StoredChannel): void => {
    if (channel.receives || channel.applies) throw sqlErrors.replicaChannelMustStop(channel.name);
  };
  for (const stored of selected) requireStopped(stored);
  const { storage } = session.server;
  const discarded: KeyRange[] = [];
  await editEachChannel(storage, selected, (stored, transaction) => {
    requireStopped(stored);
    const { name, source, filter } = stored.channel;
    discarded.push(discardRelayLog(transaction, name));
    const progress = progressAt(
      { ...withGap(stored.progress), ...NO_POSITION, skipEvents: undefined },
      '',
      transaction,
    );
    return withNewFencingEpoch(
      { channel: { format: FORMAT, name, source, filter, receives: false, applies: false }, progress },
      transaction,
    );
  });
  // The channel outlasts its segments, so an interrupted deletion can be repeated.
  for (const range of discarded) await deleteSegments(storage, range);
  await editEachChannel(storage, all ? selected : [], async (stored, transaction) => {
    requireStopped(stored);
    const { name } = stored.channel;
    discardRelayLog(transaction, name);
    for (const { key } of await scanAll(transaction, preparedXaKeyRange(name))) transaction.delete(key);
    return null;
  });
}

/** RESET BINARY LOGS AND GTIDS also clears the GTIDs that the channels have applied. Throws 3081 if one is running. */
export async function forgetAppliedGtids({ server }: SessionWith<'gtidClaims'>): Promise<void> {
  const { storage } = server;
  const all = await readChannels(storage.snapshot(await storage.currentTs()));
  const applied = all.filter(({ progress }) => progress.gtids !== '');
  await editEachChannel(storage, applied, ({ channel, progress }, transaction) => {
    if (channel.applies) throw sqlErrors.replicaChannelMustStop(channel.name);
    return withNewFencingEpoch(
      { channel, progress: progressAt({ ...withGap(progress), gtids: '' }, '', transaction) },
      transaction,
    );
  });
  await server.gtidClaims.clear();
}

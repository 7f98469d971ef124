/**
 * Opens or initializes the data directory of a PD member, which holds its identity and its Raft log (the "journal"). A
 * new member bootstraps a group, joins an existing one, or takes over the state of a standalone PD.
 *
 * Initialization writes the journal first, then the identity file `member`, and last a marker in the file `cluster`
 * that says that the state is now kept in the journal. After a crash in between, initialization starts over. That is
 * safe because the member has not sent any Raft message yet.
 */

import { crc32 } from 'node:zlib';
import {
  assert,
  BASELINE_FEATURE_VERSION,
  ConfigError,
  type Disk,
  DiskError,
  type Env,
  pause,
  whyTooNew,
} from '../../base/index.ts';
import { EMPTY_CONF_STATE } from '../../raft/index.ts';
import { readTsoUpperBound } from '../server/local-oracle.ts';
import { verifyStandaloneDirectory } from '../server/verify-standalone.ts';
import {
  type DurableState,
  IncompatibleFileError,
  isCorruptionError,
  markStateMoved,
  readStandaloneState,
} from '../state/durable-state.ts';
import { Journal, type JournalRecord, type OpenedJournal } from './journal.ts';
import type { Member } from './member.ts';
import { replayJournalState, safetyGapLeftMs } from './rebuild.ts';
import { encodeMap, type MapChange, type SharedMap, withChange } from './shared-map.ts';
import { encodePdState, memberAddition, tsoBoundChange } from './shared-state.ts';

/** Format 1 has no feature version. Releases that know no feature versions refuse this one. */
export const FORMAT = 2;
const OLDEST_FORMAT = 1;

interface MemberRecord extends Member {
  readonly format: number;
  /** Identifies the recovery that rebuilt this member, so that the same recovery does not run twice. */
  readonly source?: string | undefined;
  /** The CRC-32 of the id, the name and the address. Earlier versions write none. */
  readonly checksum?: number | undefined;
  /** The active feature version that this member has learned. */
  readonly featureVersion?: number | undefined;
}

/** How a PD with an empty directory becomes a member. */
export type MemberInit =
  /**
   * All members that are given the same list bootstrap one group. A former standalone PD bootstraps a group of its own.
   */
  | {
      readonly kind: 'group';
      readonly members: readonly Member[];
      /**
       * Returns whether the group already knows this member. If so, the member has lost its directory, including its
       * votes and acknowledged entries.
       */
      readonly isKnown?: (self: Member) => Promise<boolean>;
    }
  /**
   * A majority of the group is permanently lost. This member starts a new group with the state that `rebuild` computes
   * from its own.
   */
  | {
      readonly kind: 'rebuild';
      readonly self: Member;
      /** Identifies this recovery. A member that was already rebuilt with the same value starts normally. */
      readonly source: string;
      readonly rebuild: (known: SharedMap) => Promise<SharedMap>;
    }
  /** Joins an existing group. */
  | { readonly kind: 'join'; readonly join: () => Promise<Member> };

export interface OpenedMember {
  readonly self: Member;
  readonly journal: Journal;
  readonly rounds: readonly JournalRecord[];
}

export interface StoredMember extends OpenedJournal {
  /** The state of a standalone PD that has not moved into the journal yet. */
  readonly lone: DurableState | undefined;
  readonly record: MemberRecord | undefined;
}

/**
 * Reads a member's directory without changing it. Rejects with DiskError EIO, which names the file and the remedy, if the
 * member has forgotten its identity, a vote or an entry. A recovery accepts an incomplete journal.
 */
export async function verifyMemberDirectory(
  disk: Disk,
  directory: string,
  beginning: MemberInit,
): Promise<StoredMember> {
  const hasState = (await disk.readFile(`${directory}/cluster`)) !== undefined;
  const lone = await readStandaloneState(disk, `${directory}/cluster`).catch(throwUnreadableMemberError);
  const record = await readRecord(disk, `${directory}/member`).catch(throwUnreadableMemberError);
  const opened = await Journal.open(disk, directory);
  const stored = { ...opened, lone, record };
  if (beginning.kind === 'rebuild' && (lone !== undefined || record?.source !== beginning.source)) return stored;
  const { rounds, damage } = opened;
  if (damage !== undefined) throw damagedMember(damage);
  // An interrupted initialization leaves a journal with only its first record.
  const hasRun = rounds.some(({ hardState, entries }) => hardState.term > 1 || entries.length > 0);
  if (lone !== undefined) {
    if (hasRun) throw damagedMember(`${directory}/cluster is an old copy: the state has since moved into the journal`);
    await verifyStandaloneDirectory(disk, directory);
  } else if (record === undefined) {
    if (hasRun || hasState) throw damagedMember(`${directory}/member is missing`);
  } else if (rounds.length === 0) {
    throw damagedMember(`the PD journal (${directory}/journal-0 and journal-1) cannot be read`);
  }
  return stored;
}

function damagedMember(problem: string): DiskError {
  return new DiskError(
    'EIO',
    `${problem}. Nothing was changed. Put the intact file back if you have it. Otherwise, remove the member and let it ` +
      'join again with --join and an empty directory, or rebuild the only member with --recover-from',
  );
}

function throwUnreadableMemberError(error: unknown): never {
  throw isCorruptionError(error) ? damagedMember(error.message) : error;
}

/**
 * Rejects with ConfigError if the directory does not match the configuration, and with DiskError if it cannot be read
 * or is incomplete.
 */
export async function openMember(
  { disk, clock, timers }: Pick<Env, 'disk' | 'clock' | 'timers'>,
  directory: string,
  name: string,
  beginning: MemberInit,
): Promise<OpenedMember> {
  const statePath = `${directory}/cluster`;
  const { lone, record, journal, rounds } = await verifyMemberDirectory(disk, directory, beginning);
  const initialize = async (self: Member, first: JournalRecord, source?: string): Promise<OpenedMember> => {
    await journal.rotate(first);
    await writeRecord(disk, directory, {
      format: FORMAT,
      featureVersion: BASELINE_FEATURE_VERSION,
      ...self,
      source,
      checksum: checksumOf(self),
    });
    await markStateMoved(disk, statePath);
    return { self, journal, rounds: [first] };
  };
  if (beginning.kind === 'rebuild' && (lone !== undefined || record?.source !== beginning.source)) {
    const { self, source, rebuild } = beginning;
    const known =
      lone === undefined ? replayJournalState(rounds) : await convertStandalonePdState(disk, directory, lone);
    const rebuilt = await rebuild(known);
    await pause(timers, safetyGapLeftMs(rebuilt, clock.nowMs()));
    return await initialize(self, firstJournalRecord([self], rebuilt), source);
  }
  if (lone === undefined && record !== undefined) {
    await recordFeatureVersion(disk, directory, BASELINE_FEATURE_VERSION);
    await markStateMoved(disk, statePath);
    return { self: memberOf(record), journal, rounds };
  }
  assert(beginning.kind !== 'rebuild', 'a rebuilt member must have a member record');
  if (lone !== undefined && (beginning.kind === 'join' || beginning.members.length > 1)) {
    throw new ConfigError(
      `${directory} holds cluster ${lone.clusterId}, which has a single PD: start this PD as the only member, then add the others with --join`,
    );
  }
  const self = beginning.kind === 'join' ? await beginning.join() : memberNamed(beginning.members, name);
  if (lone === undefined && beginning.kind === 'group' && (await beginning.isKnown?.(self)) === true) {
    throw new ConfigError(
      `${name} is a member of an existing cluster, but ${directory} is empty: remove the member, then start it with --join`,
    );
  }
  const state = lone === undefined ? new Map<string, string>() : await convertStandalonePdState(disk, directory, lone);
  const first = beginning.kind === 'join' ? EMPTY_JOURNAL_RECORD : firstJournalRecord(beginning.members, state);
  return await initialize(self, first);
}

function writeRecord(disk: Disk, directory: string, record: MemberRecord): Promise<void> {
  return disk.replaceFile(`${directory}/member`, Buffer.from(`${JSON.stringify(record)}\n`));
}

/** Records the active feature version in the member file, so that older releases refuse the directory. */
export async function recordFeatureVersion(disk: Disk, directory: string, featureVersion: number): Promise<void> {
  const record = await readRecord(disk, `${directory}/member`);
  if (record === undefined || (record.featureVersion ?? 0) >= featureVersion) return;
  await writeRecord(disk, directory, { ...record, format: FORMAT, featureVersion });
}

async function convertStandalonePdState(disk: Disk, directory: string, state: DurableState): Promise<SharedMap> {
  return withChange(encodePdState(state), tsoBoundChange(await readTsoUpperBound(disk, `${directory}/tso`)));
}

/** A joining member starts with an empty log and receives the state from the leader. */
const EMPTY_JOURNAL_RECORD: JournalRecord = { hardState: { term: 0, vote: 0, commit: 0 }, entries: [] };

/** Returns the initial snapshot, which is identical on all members of the group. */
function firstJournalRecord(members: readonly Member[], state: SharedMap): JournalRecord {
  const put = Object.assign({}, ...members.map((member) => memberAddition(member).put)) as MapChange['put'] & object;
  const voters = members.map(({ memberId }) => memberId).sort((a, b) => a - b);
  const data = encodeMap(withChange(state, { put }));
  return {
    hardState: { term: 1, vote: 0, commit: 1 },
    snapshot: { index: 1, term: 1, confState: { ...EMPTY_CONF_STATE, voters }, data },
    entries: [],
  };
}

function memberNamed(members: readonly Member[], name: string): Member {
  const self = members.find((member) => member.name === name);
  if (self !== undefined) return self;
  throw new ConfigError(`initial-cluster: no member is called ${name}, the value of --name`);
}

function memberOf({ memberId, name, address }: MemberRecord): Member {
  return { memberId, name, address };
}

function checksumOf({ memberId, name, address }: Member): number {
  return crc32(JSON.stringify([memberId, name, address]));
}

async function readRecord(disk: Disk, path: string): Promise<MemberRecord | undefined> {
  const bytes = await disk.readFile(path);
  if (bytes === undefined) return undefined;
  const problem = `${path} is not a valid PD member file`;
  try {
    const record = JSON.parse(Buffer.from(bytes).toString()) as MemberRecord;
    if ((record.checksum ?? checksumOf(record)) !== checksumOf(record)) throw new RangeError('its checksum is wrong');
    const { format, featureVersion } = record;
    const tooNew =
      whyTooNew('it', featureVersion) ??
      (format > FORMAT ? `it has format ${format}, this version reads ${FORMAT}` : undefined);
    if (tooNew !== undefined) throw new IncompatibleFileError(`${problem}: ${tooNew}`);
    if (format === FORMAT || format === OLDEST_FORMAT) return record;
    throw new RangeError('it has no valid format number');
  } catch (error) {
    throw error instanceof IncompatibleFileError ? error : new DiskError('EIO', `${problem}: ${String(error)}`);
  }
}

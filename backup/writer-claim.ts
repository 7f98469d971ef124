/**
 * Makes one server the only writer of a target. The target holds the writer's claim, and the server's store holds a copy.
 *
 * A clone of the server has the same UUID, so the claim also has a fencing token. The writer replaces the token with each
 * backup and every few seconds of a binlog backup, first in its store and then in the target. A server that finds a token
 * which it has not issued knows that another copy of it has written the target. A single server also recognizes a copy
 * of its data directory at once.
 */

import { type Env, type FileIdentity, type Key, keyOf, pause, physicalMsOf, randomHex } from '../base/index.ts';
import { binlogStartKey, decodeBinlogStart, inTransaction, serverUuid } from '../sql/index.ts';
import type { Storage } from '../tikv-lite/index.ts';
import { readHistory } from './history.ts';
import { decodeRecord, encodeRecord, FORMAT } from './layout.ts';
import { decode, encode } from './log-record.ts';
import { BackupError, type BackupTarget, UnreadableFileError } from './target.ts';

const CLAIM_FILE = 'writer.json';
const OWN_CLAIMS_KEY: Key = keyOf('mshoal:backup:writer');
/** A server may back up to a new target every day, so it keeps only its latest claims. */
export const MAX_OWN_CLAIMS = 32;
const RESTORED_FROM_KEY: Key = keyOf('mshoal:backup:restored-from');
/** A binlog backup that has not renewed its claim for this long has stopped. */
const SILENCE_MS = 12_000;
/** A claim that is older than this needs no watching. */
const RECENT_MS = 60_000;
const POLL_MS = 500;

interface Claim {
  readonly format: number;
  readonly serverUuid: string;
  /** A random id that lasts until another server becomes the writer. */
  readonly term: string;
  readonly sequence: number;
  readonly token: string;
  readonly writtenMs: number;
  /** The time of the last renewal, if the writer backs up its binlog. */
  readonly renewedMs?: number | undefined;
  /** The target holds only backups of a server without databases, so there is nothing to protect. */
  readonly isEmpty?: boolean | undefined;
}

/** Where a single server runs. */
interface Home {
  /** The machine since its last boot, and the path of the data directory. */
  readonly place: string;
  readonly directory: FileIdentity | undefined;
}

interface OwnClaim extends Pick<Claim, 'term' | 'sequence' | 'token' | 'writtenMs'> {
  readonly home?: Home | undefined;
}

interface OwnClaims {
  /** The most recently written one is last. */
  readonly claims: readonly OwnClaim[];
  /** A claim that was written up to this time may have been dropped from the list. */
  readonly droppedUpToMs: number;
}

interface RestoredFrom extends Pick<Claim, 'serverUuid'> {
  /** The token in the target at the time of the restore. */
  readonly token: string | undefined;
}

export interface Claimant {
  readonly env: Env;
  readonly storage: Storage;
  /** The data directory of a single server. A gateway has none that identifies its cluster. */
  readonly dataDirectory?: string | undefined;
}

export interface ClaimOptions {
  /** The server backs up its binlog to the target, and so renews the claim regularly. */
  readonly isContinuous: boolean;
  readonly isEmpty?: boolean | undefined;
  /** The operator has confirmed that the former writer is gone. */
  readonly takesOver?: boolean | undefined;
  checkInterrupted?: (() => void) | undefined;
}

/** The target belongs to another server, or to another copy of this one. */
export class OtherWriterError extends BackupError {}

function decodeOwnClaims(value: Uint8Array | undefined): OwnClaims {
  return decode<OwnClaims>(value) ?? { claims: [], droppedUpToMs: 0 };
}

function withOwnClaim({ claims, droppedUpToMs }: OwnClaims, claim: OwnClaim): OwnClaims {
  const all = [...claims.filter(({ term }) => term !== claim.term), claim];
  const dropped = all.splice(0, Math.max(0, all.length - MAX_OWN_CLAIMS));
  return { claims: all, droppedUpToMs: Math.max(droppedUpToMs, ...dropped.map(({ writtenMs }) => writtenMs)) };
}

/** Returns this server's record of a claim. One that is too old to be recorded is its own if it has the server's UUID. */
function ownClaimFor(found: Claim, uuid: string, { claims, droppedUpToMs }: OwnClaims): OwnClaim | undefined {
  const isDropped = found.serverUuid === uuid && found.writtenMs <= droppedUpToMs;
  return claims.find(({ term }) => term === found.term) ?? (isDropped ? found : undefined);
}

async function readClaim(target: BackupTarget): Promise<Claim | undefined> {
  const read = async (): Promise<Claim | undefined> => {
    const bytes = await target.getVersioned(CLAIM_FILE);
    return bytes && decodeRecord<Claim>(bytes, `${target.url}/${CLAIM_FILE}`);
  };
  return read().catch(UnreadableFileError.ignore);
}

/** Lets this server succeed the one whose backup it has restored. */
export async function recordRestore(storage: Storage, target: BackupTarget, from: string): Promise<void> {
  const record: RestoredFrom = { serverUuid: from, token: (await readClaim(target))?.token };
  await inTransaction(storage, (transaction) => transaction.put(RESTORED_FROM_KEY, encode(record)));
}

export async function readRestoredFrom(storage: Storage): Promise<RestoredFrom | undefined> {
  return decode(await storage.getLatest(RESTORED_FROM_KEY));
}

function otherServerError({ url }: BackupTarget, owner: string): OtherWriterError {
  return new OtherWriterError(
    `${url} belongs to another server (${owner}). To get its data back, first run shoal restore on an empty server. Otherwise choose another target, or add --take-over or TAKE_OVER = 1, which restores nothing`,
  );
}

function staleCopyError({ url }: BackupTarget): OtherWriterError {
  return new OtherWriterError(
    `another copy of this server has written ${url}, as happens after a data directory is cloned or rolled back. Back up this copy to a new target, or run STOP BACKUP LOGS on it`,
  );
}

function copiedDirectoryError({ url }: BackupTarget): OtherWriterError {
  return new OtherWriterError(
    `this data directory is a copy of the one that writes ${url}. Back up the copy to a new target, or run STOP BACKUP LOGS on it. If it replaces the original, start the backup again with --take-over or TAKE_OVER = 1`,
  );
}

async function homeOf({ env, dataDirectory }: Claimant): Promise<Home | undefined> {
  if (dataDirectory === undefined) return undefined;
  const place = `${env.host.processSpaceId?.() ?? ''} ${dataDirectory}`;
  return { place, directory: await env.disk.identityOf?.(dataDirectory) };
}

/** Some file systems keep only the inode or only the creation time when they are mounted again. */
function isOtherDirectory(left: FileIdentity | undefined, right: FileIdentity | undefined): boolean {
  if (left === undefined || right === undefined || left.inode === right.inode) return false;
  return left.createdNs === undefined || left.createdNs !== right.createdNs;
}

function isIssuedBy(own: OwnClaim | undefined, { sequence, token }: Claim): own is OwnClaim {
  return own !== undefined && (sequence < own.sequence || (sequence === own.sequence && token === own.token));
}

/** Returns whether the claim's writer is still backing up its binlog, which may take a while to find out. */
async function isRenewed(
  { env, storage }: Claimant,
  target: BackupTarget,
  { renewedMs, token }: Claim,
  { checkInterrupted }: ClaimOptions,
): Promise<boolean> {
  if (renewedMs === undefined || physicalMsOf(await storage.currentTs()) - renewedMs > RECENT_MS) return false;
  for (const endMs = env.clock.monotonicMs() + SILENCE_MS; env.clock.monotonicMs() < endMs;) {
    checkInterrupted?.();
    await pause(env.timers, POLL_MS);
    if ((await readClaim(target))?.token !== token) return true;
  }
  return false;
}

/** Returns whether this server was restored or recovered from `owner`, which has written nothing since the restore. */
async function isSuccessor(storage: Storage, owner: string, claim: Claim | undefined): Promise<boolean> {
  const restored = await readRestoredFrom(storage);
  if (restored?.serverUuid === owner && (claim === undefined || restored.token === claim.token)) return true;
  const start = await storage.getLatest(binlogStartKey);
  return start !== undefined && decodeBinlogStart(start).forks?.some(({ uuid }) => uuid === owner) === true;
}

/**
 * Checks a target without a claim, such as one of an earlier version. Returns whether it has neither backups nor
 * binlogs.
 */
async function checkUnclaimed(
  storage: Storage,
  target: BackupTarget,
  uuid: string,
  options: ClaimOptions,
): Promise<boolean> {
  const { servers } = await readHistory(target, { sinceNewestOf: uuid });
  const owners = servers.map((server) => server.serverUuid);
  const owner = owners.at(-1);
  if (owner === undefined || owners.includes(uuid) || options.takesOver === true) return owner === undefined;
  for (const each of owners) if (await isSuccessor(storage, each, undefined)) return false;
  throw otherServerError(target, owner);
}

/** Claims the target or renews the claim. Throws OtherWriterError, which names the remedy. */
export async function claimTarget(claimant: Claimant, target: BackupTarget, options: ClaimOptions): Promise<void> {
  const { env, storage } = claimant;
  const uuid = await serverUuid(storage, env.random);
  const home = await homeOf(claimant);
  const found = await readClaim(target);
  const own = found && ownClaimFor(found, uuid, decodeOwnClaims(await storage.getLatest(OWN_CLAIMS_KEY)));
  let wasEmpty = found?.isEmpty === true;
  if (found === undefined) wasEmpty = await checkUnclaimed(storage, target, uuid, options);
  else if (found.serverUuid === uuid) {
    if (!isIssuedBy(own, found)) throw staleCopyError(target);
    const isCopy = isOtherDirectory(own.home?.directory, home?.directory);
    if (isCopy && options.takesOver !== true) throw copiedDirectoryError(target);
    const hasMoved = isCopy || (home !== undefined && own.home !== undefined && own.home.place !== home.place);
    if (hasMoved && (await isRenewed(claimant, target, found, options))) throw staleCopyError(target);
  } else if (options.takesOver !== true && !wasEmpty) {
    // A store that has the claim under another UUID has been through an unsafe recovery.
    const succeeds = own !== undefined || (await isSuccessor(storage, found.serverUuid, found));
    if (!succeeds || (await isRenewed(claimant, target, found, options)))
      throw otherServerError(target, found.serverUuid);
  }

  const continued = found?.serverUuid === uuid ? found : undefined;
  const term = continued?.term ?? randomHex(env.random, 8);
  const claim = await inTransaction(storage, async (transaction): Promise<Claim> => {
    const ownClaims = decodeOwnClaims(await transaction.get(OWN_CLAIMS_KEY));
    const stored = ownClaims.claims.find((each) => each.term === term);
    const seen = continued?.sequence ?? 0;
    // A token that has not reached the target is written again, so that the store never gets two steps ahead.
    const { sequence, token } =
      stored !== undefined && stored.sequence > seen ? stored : { sequence: seen + 1, token: randomHex(env.random, 8) };
    const writtenMs = physicalMsOf(transaction.startTs);
    transaction.put(OWN_CLAIMS_KEY, encode(withOwnClaim(ownClaims, { term, sequence, token, writtenMs, home })));
    const renewedMs = options.isContinuous ? writtenMs : undefined;
    const isEmpty = (wasEmpty && options.isEmpty === true && !options.isContinuous) || undefined;
    return { format: FORMAT, serverUuid: uuid, term, sequence, token, writtenMs, renewedMs, isEmpty };
  });
  await target.putVersioned(CLAIM_FILE, encodeRecord(claim, 0));
  // Of two servers that claim a target at the same time, the last one wins.
  const winner = continued === undefined ? await readClaim(target) : undefined;
  if (winner !== undefined && winner.serverUuid !== uuid) throw otherServerError(target, winner.serverUuid);
}

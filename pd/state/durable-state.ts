/**
 * PD's durable state and its file format. A standalone PD keeps it in one small JSON file that is replaced atomically
 * on each change.
 *
 * Changes run one at a time and take effect in memory only after they are on disk, so every acknowledged change
 * survives a restart.
 */

import { crc32 } from 'node:zlib';
import {
  type Disk,
  DiskError,
  MAX_TS,
  NO_TS,
  type Random,
  reportIfBug,
  type StoreId,
  type Ts,
  whyTooNew,
} from '../../base/index.ts';
import type { FullGcState } from '../cluster/gc.ts';
import type { Region, StoreDescriptor } from '../protocol/meta.ts';
import type { RecoveryRecord } from '../protocol/recovery-record.ts';
import type { RuleGroups } from '../schedule/rules/placement-rule.ts';
import { groupJson, groupsOfRecord, type RuleGroupJson } from '../schedule/rules/rule-json.ts';
import type { Settings } from '../schedule/settings.ts';

/** Releases that know no feature versions refuse this format. */
export const FORMAT = 3;
const OLDEST_FORMAT = 1;
/** The format of the marker file that is left when the state moves into a PD group. It has no other content. */
export const MOVED_MARKER_FORMAT = 2;
const MOVED_MARKER_CONTENTS = Buffer.from(`{ "format": ${MOVED_MARKER_FORMAT} }\n`);
/** The checksum is the last field and covers everything before it. Files of earlier versions have none. */
const CHECKSUM = /,\n "checksum": "([0-9a-f]{8})"\n\}\n$/;

export interface DurableState {
  readonly clusterId: bigint;
  /** The wall-clock time, or 0 if it was not recorded. */
  readonly createdAtMs: number;
  /** Every id allocated so far is below this bound. */
  readonly idBound: number;
  /** The cluster's first region, or undefined before the bootstrap. */
  readonly bootstrapRegion: Region | undefined;
  readonly stores: ReadonlyMap<StoreId, StoreDescriptor>;
  readonly gc: FullGcState;
  /** The scheduling settings that administrators have changed. */
  readonly settings: Settings;
  /** The placement rules other than the built-in default rule, by group id. */
  readonly rules: RuleGroups;
  /** The running or the most recent unsafe recovery. */
  readonly recovery?: RecoveryRecord | undefined;
  /** The addresses of the columnar nodes; see `columnar-nodes.ts`. */
  readonly columnarNodes?: readonly string[] | undefined;
  /** The active feature version; see `cluster/features.ts`. */
  readonly featureVersion?: number | undefined;
}

/** Keeps cluster ids within the safe integer range. */
const CLUSTER_ID_BITS = 47;

export function newClusterId(random: Random): bigint {
  return BigInt(1 + random.below(2 ** CLUSTER_ID_BITS));
}

export function newClusterState(clusterId: bigint, createdAtMs: number): DurableState {
  return {
    clusterId,
    createdAtMs,
    idBound: 1,
    bootstrapRegion: undefined,
    stores: new Map(),
    gc: { gcSafePoint: NO_TS, txnSafePoint: NO_TS, barriers: [] },
    settings: {},
    rules: new Map(),
  };
}

/** The storage of PD's state: a local file, or the Raft log of a PD group. */
interface StateStorage {
  /** Called before each change. Throws if this PD may no longer change the state. */
  checkWritable?(): void;
  /** Resolves when the state is durable. An unchanged state is not saved. */
  save(state: DurableState): Promise<void>;
}

/** Holds the state in memory and serializes its changes. */
export class DurableStateStore {
  readonly #storage: StateStorage;
  #state: DurableState;
  #lastQueuedChange: Promise<unknown> = Promise.resolve();

  constructor(state: DurableState, storage: StateStorage) {
    this.#state = state;
    this.#storage = storage;
  }

  get state(): DurableState {
    return this.#state;
  }

  /**
   * Applies `change` to the latest state, after all earlier changes, and resolves with the result once it is durable.
   * Rejects if `change` throws or the write fails, and the state in memory is then unchanged.
   */
  change(change: (state: DurableState) => DurableState): Promise<DurableState> {
    const changed = this.#lastQueuedChange.then(async () => {
      this.#storage.checkWritable?.();
      const next = change(this.#state);
      if (next !== this.#state) await this.#storage.save(next);
      this.#state = next;
      return next;
    });
    this.#lastQueuedChange = changed.catch(reportIfBug);
    return changed;
  }
}

/** The JSON form of the state. Bigints are stored as strings, and maps as lists. */
export interface StateRecord {
  readonly clusterId: string;
  readonly createdAtMs?: number;
  readonly idBound: number;
  readonly bootstrapRegion: Region | null;
  readonly stores: readonly StoreDescriptor[];
  readonly gc: {
    readonly gcSafePoint: string;
    readonly txnSafePoint: string;
    readonly barriers: readonly { readonly id: string; readonly ts: string; readonly expiresAtMs: number | null }[];
  };
  readonly settings?: Settings;
  readonly rules?: readonly RuleGroupJson[];
  readonly recovery?: RecoveryRecord;
  readonly columnarNodes?: readonly string[];
  readonly featureVersion?: number;
}

/** Converts the state to its JSON form, without the placement rules. */
export function recordOf(state: DurableState): StateRecord {
  const { clusterId, createdAtMs, idBound, bootstrapRegion, stores, gc, settings, recovery, columnarNodes } = state;
  return {
    clusterId: String(clusterId),
    createdAtMs,
    idBound,
    bootstrapRegion: bootstrapRegion ?? null,
    stores: [...stores.values()],
    gc: {
      gcSafePoint: String(gc.gcSafePoint),
      txnSafePoint: String(gc.txnSafePoint),
      barriers: gc.barriers.map(({ barrierId, ts, expiresAtMs }) => ({
        id: barrierId,
        ts: String(ts),
        expiresAtMs: expiresAtMs ?? null,
      })),
    },
    settings,
    ...(recovery !== undefined && { recovery }),
    ...(columnarNodes !== undefined && { columnarNodes }),
    ...(state.featureVersion !== undefined && { featureVersion: state.featureVersion }),
  };
}

function encodeState(state: DurableState): Uint8Array {
  const rules = [...state.rules.values()].map(groupJson);
  const text = JSON.stringify({ format: FORMAT, ...recordOf(state), rules }, undefined, 1).slice(0, -'\n}'.length);
  return Buffer.from(`${text},\n "checksum": "${checksumOf(text)}"\n}\n`);
}

function checksumOf(text: string): string {
  return crc32(text).toString(16).padStart(8, '0');
}

function tsOf(text: string): Ts {
  const ts = BigInt(text);
  if (ts < NO_TS || ts > MAX_TS) throw new RangeError(`${text} is not a valid timestamp`);
  return ts as Ts;
}

/** Converts the JSON form to the state. Throws RangeError for invalid values. */
export function stateOf({ gc, ...record }: StateRecord): DurableState {
  return {
    clusterId: BigInt(record.clusterId),
    createdAtMs: record.createdAtMs ?? 0,
    idBound: record.idBound,
    bootstrapRegion: record.bootstrapRegion ?? undefined,
    stores: new Map(record.stores.map((store) => [store.storeId, store])),
    gc: {
      gcSafePoint: tsOf(gc.gcSafePoint),
      txnSafePoint: tsOf(gc.txnSafePoint),
      barriers: gc.barriers.map(({ id, ts, expiresAtMs }) => ({
        barrierId: id,
        ts: tsOf(ts),
        expiresAtMs: expiresAtMs ?? undefined,
      })),
    },
    settings: record.settings ?? {},
    rules: groupsOfRecord(record.rules ?? []),
    recovery: record.recovery,
    columnarNodes: record.columnarNodes,
    featureVersion: record.featureVersion,
  };
}

/**
 * Reads the state file of a standalone PD, to start a group from it. Returns undefined if there is none or the state
 * has already moved.
 */
export async function readStandaloneState(disk: Disk, path: string): Promise<DurableState | undefined> {
  const bytes = await disk.readFile(path);
  return bytes === undefined || MOVED_MARKER_CONTENTS.equals(bytes) ? undefined : decodeState(bytes, path);
}

export function writeStandaloneState(disk: Disk, path: string, state: DurableState): Promise<void> {
  return disk.replaceFile(path, encodeState(state));
}

/** Replaces the state file with a marker, so that versions that know only this file refuse to open the directory. */
export async function markStateMoved(disk: Disk, path: string): Promise<void> {
  const bytes = await disk.readFile(path);
  if (bytes === undefined || !MOVED_MARKER_CONTENTS.equals(bytes)) await disk.replaceFile(path, MOVED_MARKER_CONTENTS);
}

/** A file of PD that is intact, but that this process must not use. The remedies for damage do not apply to it. */
export class IncompatibleFileError extends DiskError {
  constructor(message: string) {
    super('EIO', message);
  }
}

/** Returns whether reading a file of PD has failed because the file is damaged. */
export function isCorruptionError(error: unknown): error is DiskError {
  return error instanceof DiskError && error.code === 'EIO' && !(error instanceof IncompatibleFileError);
}

function decodeState(bytes: Uint8Array, path: string): DurableState {
  const problem = `${path} cannot be read as the state of a placement driver`;
  try {
    const text = Buffer.from(bytes).toString();
    const [end, checksum] = CHECKSUM.exec(text) ?? [];
    if (end !== undefined && checksum !== checksumOf(text.slice(0, -end.length)))
      throw new RangeError('its checksum is wrong');
    const record = JSON.parse(text) as StateRecord & { readonly format: number };
    const refusal = whyIncompatible(record);
    if (refusal !== undefined) throw new IncompatibleFileError(`${problem}: ${refusal}`);
    return stateOf(record);
  } catch (error) {
    throw error instanceof IncompatibleFileError ? error : new DiskError('EIO', `${problem}: ${String(error)}`);
  }
}

function whyIncompatible({ format, featureVersion }: StateRecord & { readonly format: number }): string | undefined {
  if (format === MOVED_MARKER_FORMAT) return 'the directory now belongs to a PD group; start it with `shoal pd`';
  if (typeof format !== 'number' || format < OLDEST_FORMAT) throw new RangeError('it has no valid format number');
  return format > FORMAT ? `it has format ${format}, this version reads ${FORMAT}` : whyTooNew('it', featureVersion);
}

/** Reads the file, or creates it for a new cluster. Rejects if it exists but cannot be read. */
export async function openStateFile(
  disk: Disk,
  path: string,
  newState: () => DurableState,
): Promise<DurableStateStore> {
  const save = (state: DurableState): Promise<void> => writeStandaloneState(disk, path, state);
  const bytes = await disk.readFile(path);
  const state = bytes === undefined ? newState() : decodeState(bytes, path);
  if (bytes === undefined) await save(state);
  return new DurableStateStore(state, { save });
}

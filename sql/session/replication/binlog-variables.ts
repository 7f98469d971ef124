/**
 * The system variables of the binlog. The GTID sets are read from the log. The settings are one KV record shared by all
 * binlog writers, which is updated before the variables are.
 */

import type { Ts, ValueOrPromise } from '../../../base/index.ts';
import { type Datum, GtidSet, sqlErrors } from '../../../engine/index.ts';
import type { Storage } from '../../../tikv-lite/index.ts';
import { encodeRecord } from '../../metadata/json-records.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import {
  type BinlogSettings,
  binlogSettingsKey,
  DEFAULT_EXPIRY_SECONDS,
  DEFAULT_SLOT_RETENTION_BYTES,
  decodeBinlogSettings,
  encodeBinlogRecord,
  MARIADB_LOG,
} from '../../schema/catalog/binlog-records.ts';
import { newSlot, slotKey, slotNames } from '../../schema/catalog/binlog-slots.ts';
import { SettingsInterner } from '../../schema/catalog/interned-settings.ts';
import { binlogStreamsOf, withBinlogStreams, withMariaDbLog } from '../../schema/catalog/side-logs.ts';
import type { BinaryLog, LogPosition } from '../../statement/binary-log.ts';
import { type CompatibilityHost, warnOfIgnored } from '../../statement/compatibility.ts';
import { expiryDays } from '../variables/deprecated-variables.ts';
import { requireVariable } from '../variables/variable-definition.ts';
import type { ComputedVariable, GlobalVariables } from '../variables/variable-store.ts';
import { parseReplicaSelections } from './selection/selection.ts';

/** Thrown when a statement reads the log's state and must first wait until the log has all earlier commits. */
export class BinlogLagError extends Error {
  override readonly name = 'BinlogLagError';
  readonly ready: Promise<unknown>;

  constructor(ready: Promise<unknown>) {
    super('the binlog has not caught up yet');
    this.ready = ready;
  }
}

/** The variables whose value requires the log to be up to date. */
export const GTID_SET_VARIABLES: ReadonlySet<string> = new Set(['gtid_executed', 'gtid_purged']);

/** Returns the variables that are constant while the server runs. `directory` ends in a slash. */
export function fixedBinlogVariables(binlog: BinaryLog | undefined, directory: Datum): [string, Datum][] {
  if (binlog === undefined) return [['log_bin', 0]];
  return [
    ['log_bin', 1],
    ['log_bin_basename', `${directory ?? ''}binlog/binlog`],
    ['log_bin_index', `${directory ?? ''}binlog/binlog.index`],
  ];
}

export function computedBinlogVariables(binlog: BinaryLog | undefined): ReadonlyMap<string, ComputedVariable> {
  if (binlog === undefined) return new Map();
  return new Map([
    ['gtid_executed', () => binlog.written.executed.toString()],
    ['gtid_purged', () => binlog.written.purged.toString()],
  ]);
}

/** Settings that are fixed in Shoal. Binlog clients query them and rely on the result. */
const FIXED_VALUES: ReadonlyMap<string, Datum> = new Map<string, Datum>([
  ['binlog_format', 'ROW'],
  ['binlog_row_value_options', ''],
  ['binlog_transaction_compression', 0],
  ['enforce_gtid_consistency', 'ON'],
  ['gtid_mode', 'ON'],
]);

/**
 * Returns whether the value conflicts with a fixed setting, in which case SET has no effect. Throws 1235 for a value
 * that demands another log. The rest only permit one, or save space.
 */
export function conflictsWithFixedSetting(
  host: CompatibilityHost,
  binlog: BinaryLog | undefined,
  name: string,
  value: Datum,
): boolean {
  const fact = binlog === undefined ? undefined : FIXED_VALUES.get(name);
  if (fact === undefined || fact === (typeof value === 'string' ? value.toUpperCase() : value)) return false;
  const instead = 'the binary log always has whole rows and GTIDs';
  if (name === 'gtid_mode' || (name === 'binlog_format' && value === 'STATEMENT'))
    throw sqlErrors.notHonored(`${name} = ${value}`, instead);
  warnOfIgnored(host, { what: name, instead });
  return true;
}

interface FieldMapping {
  readonly of: (settings: BinlogSettings) => Datum;
  readonly as: (value: Datum) => Partial<BinlogSettings>;
}

/** Maps system variables to and from the fields of the settings record. */
const VARIABLE_FIELD_MAPPINGS: Readonly<Record<string, FieldMapping>> = {
  server_id: { of: ({ serverId }) => serverId, as: (value) => ({ serverId: Number(value) }) },
  max_binlog_size: { of: ({ maxFileBytes }) => maxFileBytes, as: (value) => ({ maxFileBytes: Number(value) }) },
  binlog_row_metadata: {
    of: ({ rowMetadata }) => rowMetadata.toUpperCase(),
    as: (value) => ({ rowMetadata: value === 'MINIMAL' ? 'minimal' : 'full' }),
  },
  binlog_expire_logs_seconds: {
    of: ({ expireSeconds }) => expireSeconds ?? DEFAULT_EXPIRY_SECONDS,
    as: (value) => ({ expireSeconds: Number(value) }),
  },
  expire_logs_days: { of: ({ expireSeconds }) => expiryDays(expireSeconds), as: () => ({}) },
  binlog_expire_logs_auto_purge: {
    of: ({ keepsExpired }) => (keepsExpired === true ? 0 : 1),
    as: (value) => ({ keepsExpired: Number(value) === 0 }),
  },
  binlog_slots: {
    of: ({ slots }) => slots ?? '',
    as: (value) => ({ slots: requireSlots(value).join() }),
  },
  binlog_replica_selections: {
    of: ({ replicaSelections }) => replicaSelections ?? '',
    as: (value) => ({ replicaSelections: validateReplicaSelections(String(value ?? '')) }),
  },
  binlog_streams: {
    of: (settings) => binlogStreamsOf(settings).length,
    as: () => ({}),
  },
  binlog_mariadb: {
    of: ({ sides = [] }) => (sides.some(({ name }) => name === MARIADB_LOG) ? 1 : 0),
    as: () => ({}),
  },
  binlog_slot_max_bytes: {
    of: ({ slotMaxBytes }) => slotMaxBytes ?? DEFAULT_SLOT_RETENTION_BYTES,
    as: (value) => ({ slotMaxBytes: Number(value) }),
  },
};

function requireSlots(value: Datum | undefined): readonly string[] {
  const names = slotNames(String(value ?? ''));
  if (names === undefined) throw sqlErrors.wrongValueForVariable('binlog_slots', String(value));
  return names;
}

function validateReplicaSelections(text: string): string {
  if (parseReplicaSelections(text) === undefined)
    throw sqlErrors.wrongValueForVariable('binlog_replica_selections', text);
  return text;
}

export class BinlogSettingsStore {
  readonly #storage: Storage;
  readonly #globals: GlobalVariables;
  readonly #binlog: BinaryLog;
  /** The interned session settings that are logged with transactions. */
  readonly kinds: SettingsInterner;
  /** The names of the side logs. */
  sides: readonly string[] = [];

  private constructor(storage: Storage, globals: GlobalVariables, binlog: BinaryLog) {
    this.#storage = storage;
    this.#globals = globals;
    this.#binlog = binlog;
    this.kinds = new SettingsInterner(storage);
  }

  static async open(storage: Storage, globals: GlobalVariables, binlog: BinaryLog): Promise<BinlogSettingsStore> {
    const settings = new BinlogSettingsStore(storage, globals, binlog);
    await settings.refresh();
    return settings;
  }

  /** Loads settings that other gateways have changed. */
  async refresh(): Promise<void> {
    const record = await this.#storage.getLatest(binlogSettingsKey);
    if (record !== undefined) this.#apply(decodeBinlogSettings(record));
  }

  #apply(settings: BinlogSettings): void {
    this.sides = (settings.sides ?? []).map(({ name }) => name);
    for (const [name, { of }] of Object.entries(VARIABLE_FIELD_MAPPINGS))
      this.#globals.set(requireVariable(name), of(settings));
  }

  /** Handles SET GLOBAL. Returns false if the variable is not a binlog setting. Throws 1231 for an invalid GTID set. */
  async set(name: string, value: Datum): Promise<boolean> {
    if (name === 'gtid_purged') {
      await this.#addPurgedGtids(String(value ?? ''));
      return true;
    }
    if (name === 'binlog_streams' || name === 'binlog_mariadb') return this.#changeSideLogs(name, Number(value));
    const setting = VARIABLE_FIELD_MAPPINGS[name];
    if (setting === undefined) return false;
    const end = name === 'binlog_slots' ? await this.#binlog.status() : undefined;
    return this.#updateSettings((settings) => ({ ...settings, ...setting.as(value) }), end);
  }

  /**
   * Adds a dump's GTIDs to gtid_purged. GTIDs that the log already has are ignored, so that a dump can be loaded into
   * its own source.
   */
  async #addPurgedGtids(text: string): Promise<void> {
    const gtids = GtidSet.parse(text.replace(/^\s*\+/, ''));
    if (gtids === undefined) throw sqlErrors.wrongValueForVariable('gtid_purged', text);
    const added = gtids.minus((await this.#binlog.status()).executed);
    if (added.isEmpty) return;
    await this.#updateSettings((settings) => {
      const before = GtidSet.parse(settings.adopted ?? '') ?? GtidSet.empty;
      return { ...settings, adopted: before.union(added).toString() };
    });
  }

  /** Changes the side logs. New ones start at this transaction's start timestamp. */
  async #changeSideLogs(name: string, value: number): Promise<boolean> {
    const { serverUuid: uuid } = this.#binlog;
    return this.#updateSettings(async (settings, after) => {
      const place = { uuid, after, executed: (await this.#binlog.status(after)).executed };
      return name === 'binlog_streams'
        ? withBinlogStreams(settings, place, value)
        : withMariaDbLog(settings, place, value === 1);
    });
  }

  /**
   * Updates the settings record, and returns false if no log has started. If `end` is given, slots are created at that
   * position or dropped to match the settings.
   */
  async #updateSettings(
    change: (settings: BinlogSettings, after: Ts) => ValueOrPromise<BinlogSettings>,
    end?: LogPosition,
  ): Promise<boolean> {
    const hasBegun = await inTransaction(this.#storage, async (transaction) => {
      const record = await transaction.get(binlogSettingsKey);
      if (record === undefined) return false;
      const before = decodeBinlogSettings(record);
      const settings = await change(before, transaction.startTs);
      transaction.put(binlogSettingsKey, encodeBinlogRecord(settings));
      if (end !== undefined) {
        const [old, wanted] = [requireSlots(before.slots), requireSlots(settings.slots)];
        const dropped = old.filter((name) => !wanted.includes(name));
        const added = wanted.filter((name) => !old.includes(name));
        // A statement that was meant to add a slot would otherwise drop those of other consumers.
        if (dropped.length > 0 && added.length > 0) throw sqlErrors.slotsReplaced(dropped);
        for (const name of dropped) transaction.delete(slotKey(name));
        for (const name of added) transaction.put(slotKey(name), encodeRecord(newSlot(end)));
      }
      this.#apply(settings);
      return true;
    });
    this.#storage.notices?.publish('settings');
    return hasBegun;
  }
}

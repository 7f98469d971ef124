/** Stores resource groups and the watch list of runaway queries for all gateways, as JSON under `mshoal:resource:`. */

import { keyOf, prefixRange } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import type { Storage } from '../../../tikv-lite/index.ts';
import { decodeRecord, encodeRecord, readRecord } from '../../metadata/json-records.ts';
import { resourceGroupsKey } from '../../metadata/meta-keys.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import { scanAll } from '../../metadata/range-scans.ts';
import { MAX_RESOURCE_GROUPS, MAX_RUNAWAY_WATCHES } from './limits.ts';
import {
  DEFAULT_GROUP,
  groupKey,
  newGroup,
  type ResourceGroup,
  type RunawayAction,
  SYSTEM_GROUP,
  type WatchKind,
} from './resource-group.ts';

export interface RunawayWatch {
  readonly id: number;
  /** The key of the watch's resource group. */
  readonly group: string;
  readonly startedMs: number;
  /** Undefined if the watch lasts until it is removed. */
  readonly endsMs: number | undefined;
  readonly watch: WatchKind;
  /** The statement's text, or its digest if similar statements match too. */
  readonly text: string;
  readonly action: RunawayAction;
  readonly switchTo?: string | undefined;
  /** `manual`, or the address of the server that detected the runaway query. */
  readonly source: string;
}

interface GroupsAndWatches {
  readonly groups: readonly ResourceGroup[];
  readonly watches: readonly RunawayWatch[];
}

/** The key prefix for each gateway's demand for request units. See `quota-shares.ts`. */
const DEMAND_PREFIX = 'mshoal:resource:demand:';

const NO_RECORDS: GroupsAndWatches = { groups: [], watches: [] };

export class ResourceGroupStore {
  readonly #storage: Storage;
  #serializedRecords = '';
  #records: GroupsAndWatches = NO_RECORDS;
  readonly #groups = new Map<string, ResourceGroup>();

  private constructor(storage: Storage) {
    this.#storage = storage;
  }

  static async open(storage: Storage): Promise<ResourceGroupStore> {
    const store = new ResourceGroupStore(storage);
    await store.refresh();
    return store;
  }

  /** Reloads the records. Returns false if nothing has changed. */
  async refresh(): Promise<boolean> {
    const record = await this.#storage.getLatest(resourceGroupsKey);
    const text = record === undefined ? '' : Buffer.from(record).toString('utf8');
    if (text === this.#serializedRecords) return false;
    this.#loadRecords(text);
    return true;
  }

  #loadRecords(text: string): void {
    this.#serializedRecords = text;
    this.#records = text === '' ? NO_RECORDS : (JSON.parse(text) as GroupsAndWatches);
    this.#groups.clear();
    for (const group of this.#records.groups) this.#groups.set(groupKey(group.name), group);
  }

  /** Whether no group or watch has been created. */
  get isEmpty(): boolean {
    return this.#groups.size === 0 && this.#records.watches.length === 0;
  }

  get watches(): readonly RunawayWatch[] {
    return this.#records.watches;
  }

  /** Returns all groups, with the built-in ones first. */
  all(): readonly ResourceGroup[] {
    const own = [DEFAULT_GROUP, SYSTEM_GROUP].map((name) => this.find(name) as ResourceGroup);
    return [...own, ...[...this.#groups.values()].filter((group) => !own.includes(group))];
  }

  find(name: string): ResourceGroup | undefined {
    const key = groupKey(name);
    const known = this.#groups.get(key);
    if (known !== undefined) return known;
    if (key === DEFAULT_GROUP) return newGroup('USR_default');
    return key === SYSTEM_GROUP ? { ...newGroup('SYS_default'), type: 'SYSTEM' } : undefined;
  }

  /** Changes a group. `edit` receives the current group and returns the new one, or undefined to delete it. */
  async change(name: string, edit: (group: ResourceGroup | undefined) => ResourceGroup | undefined): Promise<void> {
    await this.#edit((records) => {
      const key = groupKey(name);
      const others = records.groups.filter((group) => groupKey(group.name) !== key);
      const group = edit(records.groups.find((each) => !others.includes(each)) ?? this.#builtInGroup(key));
      if (group !== undefined && others.length >= MAX_RESOURCE_GROUPS)
        throw sqlErrors.tooMany('resource groups', MAX_RESOURCE_GROUPS);
      return { ...records, groups: group === undefined ? others : [...others, group] };
    });
  }

  #builtInGroup(key: string): ResourceGroup | undefined {
    return key === DEFAULT_GROUP || key === SYSTEM_GROUP ? this.find(key) : undefined;
  }

  /** Adds an entry to the watch list, and removes expired ones. */
  async watch(watch: Omit<RunawayWatch, 'id'>): Promise<number> {
    let id = 0;
    await this.#edit((records) => {
      const current = records.watches.filter(({ endsMs }) => endsMs === undefined || endsMs > watch.startedMs);
      if (current.length >= MAX_RUNAWAY_WATCHES) throw sqlErrors.tooMany('query watches', MAX_RUNAWAY_WATCHES);
      const isSame = (each: RunawayWatch): boolean => each.group === watch.group && each.text === watch.text;
      id = Math.max(0, ...records.watches.map((each) => each.id)) + 1;
      return { ...records, watches: [...current.filter((each) => !isSame(each)), { id, ...watch }] };
    });
    return id;
  }

  /** Returns false if there is no watch with that id. */
  async unwatch(id: number): Promise<boolean> {
    let isKnown = false;
    await this.#edit((records) => {
      isKnown = records.watches.some((watch) => watch.id === id);
      return { ...records, watches: records.watches.filter((watch) => watch.id !== id) };
    });
    return isKnown;
  }

  async #edit(change: (records: GroupsAndWatches) => GroupsAndWatches): Promise<void> {
    const text = await inTransaction(this.#storage, async (transaction) => {
      const value = encodeRecord(
        change((await readRecord<GroupsAndWatches>(transaction, resourceGroupsKey)) ?? NO_RECORDS),
      );
      transaction.put(resourceGroupsKey, value);
      return value.toString();
    });
    this.#storage.notices?.publish('settings');
    this.#loadRecords(text);
  }

  // ---- quotas ---------------------------------------------------------------------------------------------------------

  /** Publishes one gateway's demand, and returns the demands of all gateways. */
  exchangeDemands<T>(gateway: string, demand: T): Promise<ReadonlyMap<string, T>> {
    return inTransaction(this.#storage, async (transaction) => {
      const all = new Map<string, T>();
      for (const { key, value } of await scanAll(transaction, prefixRange(keyOf(DEMAND_PREFIX)))) {
        all.set(key.slice(DEMAND_PREFIX.length), decodeRecord<T>(value));
      }

      transaction.put(keyOf(DEMAND_PREFIX + gateway), encodeRecord(demand));
      return all.set(gateway, demand);
    });
  }

  async deleteDemands(gateways: readonly string[]): Promise<void> {
    if (gateways.length === 0) return;
    await inTransaction(this.#storage, (transaction) => {
      for (const gateway of gateways) transaction.delete(keyOf(DEMAND_PREFIX + gateway));
    });
  }
}

/**
 * An on-disk cache of the regions, so that a restarted PD can route requests before the stores send heartbeats. It is
 * written in the background at most every few seconds. The next heartbeats correct anything that is missing or stale.
 *
 * The file is a JSON array, followed by a line with its checksum. Earlier versions write no checksum, and ignore a file
 * that has one.
 */

import { crc32 } from 'node:zlib';
import {
  type Disk,
  type Key,
  keyFromBytes,
  keyToBytes,
  MIN_KEY,
  type PeerId,
  type RegionId,
  recoverWith,
  reportIfBug,
  type StoreId,
  type TimerHandle,
  type Timers,
  yieldNow,
} from '../../base/index.ts';
import { infoWithoutHeartbeat, type RegionInfo } from '../cluster/region-info.ts';
import { RegionTree } from '../cluster/region-tree.ts';
import type { PeerRole, Region } from '../protocol/meta.ts';

const SAVE_INTERVAL_MS = 5000;
/** With more regions, the save interval grows in proportion, so that saving takes a constant share of the time. */
const REGIONS_PER_INTERVAL = 20_000;
/** The number of regions serialized before yielding to the event loop. */
const REGIONS_PER_YIELD = 2000;

/**
 * One region: id, start key and end key in base64 ('' for no end), confVer, version, peers, and the leader's peer id (0
 * if unknown).
 */
type RegionRecord = readonly [
  number,
  string,
  string,
  number,
  number,
  readonly (readonly [number, number, PeerRole])[],
  number,
];

export class RegionFile {
  readonly #disk: Disk;
  readonly #timers: Timers;
  readonly #path: string;
  readonly tree = new RegionTree();
  #isChanged = false;
  #isSaving = false;
  #saving: Promise<void> | undefined;
  #timer: TimerHandle | undefined;
  #isClosed = false;

  /** The tree starts with the region that bootstrapped the cluster, if there is one. */
  constructor(disk: Disk, timers: Timers, path: string, firstRegion?: Region) {
    this.#disk = disk;
    this.#timers = timers;
    this.#path = path;
    if (firstRegion !== undefined) this.tree.put(infoWithoutHeartbeat(firstRegion, firstRegion.peers[0]));
  }

  /** Loads the file into the tree. A damaged file is ignored. Rejects with DiskError. */
  async load(): Promise<void> {
    const bytes = await this.#disk.readFile(this.#path);
    if (bytes === undefined) return;
    const [json = '', checksum] = Buffer.from(bytes).toString().split('\n');
    if (checksum !== undefined && checksum !== String(crc32(json))) return;
    let records: readonly RegionRecord[];
    try {
      records = JSON.parse(json) as readonly RegionRecord[];
    } catch (error) {
      reportIfBug(error);
      return;
    }
    for (const record of records) this.#putRecord(record);
  }

  /** Schedules a save after the tree has changed. */
  changed(): void {
    this.#isChanged = true;
    if (this.#isSaving || this.#isClosed) return;
    this.#isSaving = true;
    const intervals = Math.max(1, this.tree.size / REGIONS_PER_INTERVAL);
    this.#timer = this.#timers.after(intervals * SAVE_INTERVAL_MS, () => {
      this.#saving = this.#save();
    });
  }

  /** Saves any remaining changes, after waiting for a write in progress, with which it would conflict. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    await this.#saving;
    if (this.#isChanged) await this.#write();
  }

  /** Saves the regions, and schedules another save if the write fails or they changed in the meantime. */
  async #save(): Promise<void> {
    if (this.#isClosed) return;
    await this.#write().catch(
      recoverWith(() => {
        this.#isChanged = true;
      }),
    );
    this.#isSaving = false;
    if (this.#isChanged) this.changed();
  }

  async #write(): Promise<void> {
    this.#isChanged = false;
    const pieces: Buffer[] = [];
    let start: Key | undefined = MIN_KEY;
    while (start !== undefined) {
      const infos: readonly RegionInfo[] = this.tree.scan({ start }, REGIONS_PER_YIELD);
      const text = infos.map((info) => JSON.stringify(recordOf(info))).join();
      if (infos.length > 0) pieces.push(Buffer.from(pieces.length === 0 ? text : `,${text}`));
      start = infos.length < REGIONS_PER_YIELD ? undefined : infos.at(-1)?.region.range.end;
      if (start !== undefined) await yieldNow(this.#timers);
    }
    const json = Buffer.concat([Buffer.from('['), ...pieces, Buffer.from(']')]);
    await this.#disk.replaceFile(this.#path, Buffer.concat([json, Buffer.from(`\n${crc32(json)}`)]));
  }

  #putRecord([regionId, start, end, confVer, version, peerRecords, leaderId]: RegionRecord): void {
    const peers = peerRecords.map(([peerId, storeId, role]) => ({
      peerId: peerId as PeerId,
      storeId: storeId as StoreId,
      role,
    }));
    const region = {
      regionId: regionId as RegionId,
      range: {
        start: keyFromBytes(Buffer.from(start, 'base64')),
        end: end === '' ? undefined : keyFromBytes(Buffer.from(end, 'base64')),
      },
      epoch: { confVer, version },
      peers,
    };
    const leader = peers.find(({ peerId }) => peerId === leaderId);
    this.tree.put(infoWithoutHeartbeat(region, leader));
  }
}

function recordOf({ region, leader }: RegionInfo): RegionRecord {
  const { start, end } = region.range;
  return [
    region.regionId,
    keyToBytes(start).toString('base64'),
    end === undefined ? '' : keyToBytes(end).toString('base64'),
    region.epoch.confVer,
    region.epoch.version,
    region.peers.map(({ peerId, storeId, role }) => [peerId, storeId, role] as const),
    leader?.peerId ?? 0,
  ];
}

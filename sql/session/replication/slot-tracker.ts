/**
 * Periodically persists the positions of the replication slots whose consumers read the binlog through this gateway.
 */

import { type Env, PeriodicTask } from '../../../base/index.ts';
import type { Storage } from '../../../tikv-lite/index.ts';
import { decodeRecord, encodeRecord } from '../../metadata/json-records.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import {
  type BinlogSlot,
  binlogBytesAfter,
  moveSlot,
  readSlots,
  type SlotReader,
  slotKey,
} from '../../schema/catalog/binlog-slots.ts';
import type { BinaryLog } from '../../statement/binary-log.ts';
import type { ProcessList } from '../monitoring/process-list.ts';
import { requireVariable } from '../variables/variable-definition.ts';
import type { GlobalVariables } from '../variables/variable-store.ts';
import { isAtOrAfter } from './channels/channel-status.ts';
import type { ReplicaList } from './replica-list.ts';

const INTERVAL_MS = 10_000;

interface TrackerContext {
  readonly env: Env;
  readonly globals: GlobalVariables;
  readonly processes: ProcessList;
  readonly replicas: ReplicaList;
}

export class SlotTracker {
  readonly #server: TrackerContext;
  readonly #storage: Storage;
  readonly #binlog: BinaryLog;
  readonly #periodicTask: PeriodicTask;
  /** The number of unread bytes of each slot, as of the last round. */
  behindBytes: ReadonlyMap<string, number> = new Map();

  constructor(server: TrackerContext, storage: Storage, binlog: BinaryLog) {
    this.#server = server;
    this.#storage = storage;
    this.#binlog = binlog;
    const { timers } = server.env;
    // A round fails if the store is busy or there is no binlog node. The next round retries.
    this.#periodicTask = new PeriodicTask({ timers, intervalMs: INTERVAL_MS, round: () => this.saveProgress() });
  }

  start(): void {
    this.#periodicTask.start();
  }

  async close(): Promise<void> {
    this.#periodicTask.close();
    await this.#periodicTask.untilIdle();
  }

  async saveProgress(): Promise<void> {
    const hasSlots = this.#server.globals.get(requireVariable('binlog_slots')) !== '';
    const slots = new Map(hasSlots ? await readSlots(this.#storage) : []);
    if (slots.size === 0) {
      this.behindBytes = new Map();
      return;
    }
    for (const [name, reader] of this.#readers()) {
      const slot = slots.get(name);
      if (slot !== undefined) slots.set(name, await this.#advanceSlot(name, slot, reader));
    }
    const files = await this.#binlog.files();
    this.behindBytes = new Map(Array.from(slots, ([name, slot]) => [name, binlogBytesAfter(slot, files)]));
  }

  /** Returns, for each account, the reader that is furthest behind. */
  #readers(): ReadonlyMap<string, SlotReader> {
    const { processes, replicas } = this.#server;
    const readers = new Map<string, SlotReader>();
    for (const [id, { reader }] of replicas.activeDumps) {
      const user = processes.find(id)?.user;
      const { position: place } = reader;
      if (user === undefined || place.file === '') continue;
      const other = readers.get(user);
      if (other === undefined || !isAtOrAfter(place, other)) readers.set(user, { ...place, seconds: reader.seconds });
    }
    return readers;
  }

  async #advanceSlot(name: string, slot: BinlogSlot, reader: SlotReader): Promise<BinlogSlot> {
    const nowMs = this.#server.env.clock.nowMs();
    if (moveSlot(slot, reader, nowMs) === slot) return slot;
    return inTransaction(this.#storage, async (transaction) => {
      const record = await transaction.get(slotKey(name));
      // The slot was dropped meanwhile.
      if (record === undefined) return slot;
      const moved = moveSlot(decodeRecord<BinlogSlot>(record), reader, nowMs);
      transaction.put(slotKey(name), encodeRecord(moved));
      return moved;
    });
  }
}

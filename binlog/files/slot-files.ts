/**
 * Keeps expired or purged binlog files on disk while a replication slot still needs them. As in PostgreSQL, a slot
 * records how far a named consumer has read.
 */

import { type BinlogSettings, type BinlogSlot, DEFAULT_SLOT_RETENTION_BYTES } from '../../sql/index.ts';
import type { ListedFile, LogDirectory } from './listed-files.ts';
import { logName, logNumber } from './log-names.ts';

/** With less free disk space than this, slots retain no files. */
const RESERVED_DISK_BYTES = 1 << 30;

export interface SlotRetentionOptions extends LogDirectory {
  /** Returns the replication slots by name. */
  readonly slots?: (() => Promise<ReadonlyMap<string, Pick<BinlogSlot, 'keptFrom'>>>) | undefined;
}

export class ReplicationSlotRetention {
  readonly #options: SlotRetentionOptions;
  /** The slots that are being ignored and for which that has been logged. */
  readonly #ignoredSlots = new Set<string>();

  constructor(options: SlotRetentionOptions) {
    this.#options = options;
  }

  /** Returns the first file to keep when the caller wants to remove all files before `wanted`. */
  async firstRetainedFile(wanted: number, files: readonly ListedFile[], settings: BinlogSettings): Promise<number> {
    const { slots: read, disk, directory } = this.#options;
    if (read === undefined) return wanted;
    const slots = await read();
    if (slots.size === 0) return wanted;
    const isFull = (await disk.freeBytes(directory)) < RESERVED_DISK_BYTES;
    const maxBytes = settings.slotMaxBytes ?? DEFAULT_SLOT_RETENTION_BYTES;
    let first = wanted;
    for (const [name, { keptFrom }] of slots) {
      const from = logNumber(keptFrom) ?? 0;
      const kept = files.filter(({ number }) => number >= from && number < wanted);
      const bytes = kept.reduce((sum, { end }) => sum + end, 0);
      const [oldest] = kept;
      if (oldest === undefined) this.#ignoredSlots.delete(name);
      else if (isFull || bytes > maxBytes) this.#ignore(name, { bytes, isFull, before: logName(wanted) });
      else first = Math.min(first, oldest.number);
    }
    return first;
  }

  #ignore(slot: string, details: Readonly<Record<string, unknown>>): void {
    if (this.#ignoredSlots.has(slot)) return;
    this.#ignoredSlots.add(slot);
    this.#options.logger.error(
      { slot, ...details },
      'removing unread binlog files of a replication slot that retains too much data; its consumer needs a new snapshot',
    );
  }
}

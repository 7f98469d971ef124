/**
 * A change feed subscriber's buffer for the prewrites of one transaction in one region. The prewrites are kept in a
 * temporary file until the transaction's commit_ts is known.
 */

import {
  assert,
  isPromise,
  type Key,
  reportIfBug,
  SpillFile,
  type TemporaryFiles,
  type Timers,
  type Ts,
  type ValueOrPromise,
  yieldNow,
} from '../../base/index.ts';
import type { CommittedChange } from './change-feed.ts';
import type { PrewrittenChange } from './prewritten-versions.ts';
import type { DecidedTransaction } from './region-feed.ts';

/** key length(4) length of value(4) and of old value(4), each plus one or 0 for none · order(6) plus one · key value old value */
const CHANGE_HEADER_BYTES = 18;

/** The amount read back and delivered between two yields. */
const PAGE_BYTES = 256 * 1024;

interface SpilledPage {
  readonly offset: number;
  length: number;
}

export class PrewrittenChanges {
  readonly startTs: Ts;
  /** Undefined while the transaction may still roll back. */
  commitTs: Ts | undefined;
  readonly #file: SpillFile;
  readonly #pages: SpilledPage[] = [];

  constructor(startTs: Ts, files: TemporaryFiles) {
    this.startTs = startTs;
    this.#file = new SpillFile(files);
  }

  /** Returns a promise while the spill file applies backpressure. */
  add(changes: readonly PrewrittenChange[]): Promise<void> | undefined {
    const bytes = encodeChanges(changes);
    const { offset } = this.#file.append(bytes);
    const last = this.#pages.at(-1);
    if (last === undefined || last.length >= PAGE_BYTES) this.#pages.push({ offset, length: bytes.length });
    else last.length += bytes.length;
    return this.#file.whenWritten();
  }

  /** Delivers all changes. `commitTs` must be known. */
  async deliver(take: (changes: readonly CommittedChange[]) => ValueOrPromise<void>, timers: Timers): Promise<void> {
    const { startTs, commitTs } = this;
    assert(commitTs !== undefined, 'only committed changes are delivered');
    for (const { offset, length } of this.#pages) {
      const read = this.#file.read(offset, length);
      await take(decodeChanges(isPromise(read) ? await read : read, { startTs, commitTs }));
      if (!isPromise(read)) await yieldNow(timers);
    }
  }

  close(): void {
    // A file that cannot be removed is deleted at the next start.
    Promise.resolve(this.#file.close()).catch(reportIfBug);
  }
}

function encodeChanges(changes: readonly PrewrittenChange[]): Buffer {
  let size = 0;
  for (const { key, value, oldValue } of changes)
    size += CHANGE_HEADER_BYTES + key.length + (value?.length ?? 0) + (oldValue?.length ?? 0);
  const bytes = Buffer.allocUnsafeSlow(size);
  let at = 0;
  for (const { key, value, oldValue, order } of changes) {
    bytes.writeUInt32BE(key.length, at);
    bytes.writeUInt32BE(value === undefined ? 0 : value.length + 1, at + 4);
    bytes.writeUInt32BE(oldValue === undefined ? 0 : oldValue.length + 1, at + 8);
    bytes.writeUIntBE(order === undefined ? 0 : order + 1, at + 12, 6);
    at += CHANGE_HEADER_BYTES;
    at += bytes.write(key, at, 'latin1');
    for (const part of [value, oldValue]) {
      if (part === undefined) continue;
      bytes.set(part, at);
      at += part.length;
    }
  }
  return bytes;
}

/** The returned values are views of the page. */
function decodeChanges(page: Uint8Array, { startTs, commitTs }: DecidedTransaction): readonly CommittedChange[] {
  const bytes = Buffer.from(page.buffer, page.byteOffset, page.byteLength);
  const changes: CommittedChange[] = [];
  for (let at = 0; at < bytes.length; ) {
    const valueLength = bytes.readUInt32BE(at + 4);
    const oldLength = bytes.readUInt32BE(at + 8);
    const order = bytes.readUIntBE(at + 12, 6);
    const keyEnd = at + CHANGE_HEADER_BYTES + bytes.readUInt32BE(at);
    const valueEnd = keyEnd + Math.max(0, valueLength - 1);
    const end = valueEnd + Math.max(0, oldLength - 1);
    changes.push({
      startTs,
      commitTs,
      key: bytes.toString('latin1', at + CHANGE_HEADER_BYTES, keyEnd) as Key,
      value: valueLength === 0 ? undefined : bytes.subarray(keyEnd, valueEnd),
      oldValue: oldLength === 0 ? undefined : bytes.subarray(valueEnd, end),
      order: order === 0 ? undefined : order - 1,
    });
    at = end;
  }
  return changes;
}

/** Reads the binlog incrementally, as a replica does, and applies it up to a given position. */

import { type BinlogNode, EVENT, EVENT_FLAG, MAGIC, readEvents } from '../../../binlog/index.ts';
import type { LogPosition } from '../../../sql/index.ts';
import { Replica } from './replica.ts';

interface HeldEvent extends LogPosition {
  readonly bytes: Buffer;
}

const NAME_AT = 8;

export class LogCopy {
  readonly replica = new Replica();
  /** The position after the last event that was read. */
  #read: LogPosition = { file: 'binlog.000001', position: MAGIC.length };
  /** Read, and not applied. */
  #held: readonly HeldEvent[] = [];

  /**
   * Everything that was committed before the call. False when `isWanted` has ceased to hold meanwhile: then nothing was read.
   * Throws SqlError.
   */
  async readOn(node: BinlogNode, isWanted: () => boolean): Promise<boolean> {
    const from = this.#read;
    const events: HeldEvent[] = [];
    let { file } = from;
    const send = (event: Uint8Array): undefined => {
      const bytes = Buffer.from(event);
      for (const { type, flags, nextPosition, body } of readEvents(bytes, 0)) {
        const isOfStream = nextPosition === 0 || (flags & EVENT_FLAG.artificial) !== 0;
        if (type === EVENT.rotate && isOfStream) file = body.toString('latin1', NAME_AT);
        else if (!isOfStream) events.push({ file, position: nextPosition, bytes });
      }
    };
    await node.dump(
      { ...from, gtids: undefined, waits: false, checksum: 'CRC32', heartbeatMs: 0 },
      { send, isGone: false, onDisconnect: () => undefined },
    );
    if (!isWanted()) return false;
    this.#held = [...this.#held, ...events];
    const last = events.at(-1);
    if (last !== undefined) this.#read = { file: last.file, position: last.position };
    return true;
  }

  /** Applies the events read so far up to `place`, or all of them. Throws CheckFailed on an inconsistency. */
  applyUpTo(place?: LogPosition): void {
    const end = this.#held.findIndex((event) => place !== undefined && isBehind(event, place));
    const due = end < 0 ? this.#held : this.#held.slice(0, end);
    this.#held = end < 0 ? [] : this.#held.slice(end);
    this.replica.apply(Buffer.concat(due.map(({ bytes }) => bytes)));
  }
}

function isBehind(event: LogPosition, place: LogPosition): boolean {
  return event.file === place.file ? event.position > place.position : event.file > place.file;
}

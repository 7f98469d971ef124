/** A binlog dump client that collects the events it receives. */

import { EVENT, type ParsedEvent, readEvents } from '../../../binlog/index.ts';
import type { DumpClient, DumpRequest } from '../../../sql/index.ts';

export const REQUEST: DumpRequest = {
  file: '',
  position: 4,
  gtids: undefined,
  waits: false,
  checksum: 'CRC32',
  heartbeatMs: 0,
};

export class CollectingClient implements DumpClient {
  readonly events: Buffer[] = [];
  readonly #wakes: (() => void)[] = [];
  #isGone = false;

  get isGone(): boolean {
    return this.#isGone;
  }

  send(event: Uint8Array): undefined {
    this.events.push(Buffer.from(event));
  }

  onDisconnect(wake: () => void): void {
    this.#wakes.push(wake);
  }

  leave(): void {
    this.#isGone = true;
    for (const wake of this.#wakes) wake();
  }

  read(): readonly ParsedEvent[] {
    return [...readEvents(Buffer.concat(this.events), 0)];
  }

  /** Files as they would be after `mysqlbinlog --raw`. */
  files(): ReadonlyMap<string, Buffer> {
    const files = new Map<string, Buffer[]>();
    let current: Buffer[] = [];
    for (const event of this.events) {
      const isArtificial = (event.readUInt16LE(17) & 0x20) !== 0;
      if (event[4] === EVENT.rotate && isArtificial) {
        current = [Buffer.from([0xfe, 0x62, 0x69, 0x6e])];
        files.set(event.toString('latin1', 27, event.length - 4), current);
      } else current.push(event);
    }
    return new Map([...files].map(([name, parts]) => [name, Buffer.concat(parts)]));
  }
}

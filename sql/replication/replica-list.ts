/** The clients that read this server's binary log: who has registered (SHOW REPLICAS), and one reader per identity. */

import type { ReplicaRegistration } from '../server/session-port.ts';
import type { LogReader } from './binlog-reader.ts';

export interface RegisteredReplica extends ReplicaRegistration {
  /** Empty where the client has not said. */
  readonly uuid: string;
}

/** What tells one replica from another: its UUID, or its number where it has none. */
export type ReplicaIdentity = Pick<RegisteredReplica, 'uuid' | 'serverId'>;

export interface Reading extends ReplicaIdentity {
  readonly reader: LogReader;
}

export class ReplicaList {
  readonly #registered = new Map<number, RegisteredReplica>();
  readonly #reading = new Map<number, Reading>();

  register(connectionId: number, replica: RegisteredReplica): void {
    this.#registered.set(connectionId, replica);
  }

  registered(): readonly RegisteredReplica[] {
    return [...this.#registered.values()];
  }

  /** A replica that lost its connection comes again before the old one is noticed: that one ends. */
  startReading(connectionId: number, reading: Reading): void {
    this.moved(reading);
    this.#reading.set(connectionId, reading);
  }

  /** It reads through another connection, here or at another gateway. */
  moved(replica: ReplicaIdentity): void {
    for (const other of this.#reading.values()) if (isSame(other, replica)) other.reader.stop('taken over');
  }

  /** By connection id. */
  get reading(): ReadonlyMap<number, Reading> {
    return this.#reading;
  }

  /** The connection is closed, or has stopped reading. */
  leave(connectionId: number): void {
    this.#registered.delete(connectionId);
    this.#reading.delete(connectionId);
  }
}

/** Clients without either, as mysqlbinlog, do not disturb each other. */
function isSame(left: ReplicaIdentity, right: ReplicaIdentity): boolean {
  if (left.uuid !== '' || right.uuid !== '') return left.uuid === right.uuid;
  return left.serverId !== 0 && left.serverId === right.serverId;
}

/**
 * Tracks this server's binlog clients: those that have registered (SHOW REPLICAS), and at most one reader per replica
 * identity.
 */

import type { ReplicaRegistration } from '../../protocol/mysql/session-port.ts';
import type { BinlogDumpReader } from './binlog-reader.ts';

export interface RegisteredReplica extends ReplicaRegistration {
  /** Empty if the client did not send one. */
  readonly uuid: string;
}

/** A replica is identified by its UUID or, without one, by its server id. */
export type ReplicaIdentity = Pick<RegisteredReplica, 'uuid' | 'serverId'>;

export interface ActiveDump extends ReplicaIdentity {
  /** Orders the connections of one replica to different gateways. */
  readonly startedTs?: bigint | undefined;
  readonly reader: BinlogDumpReader;
}

export class ReplicaList {
  readonly #registered = new Map<number, RegisteredReplica>();
  readonly #activeDumps = new Map<number, ActiveDump>();

  register(connectionId: number, replica: RegisteredReplica): void {
    this.#registered.set(connectionId, replica);
  }

  registered(): readonly RegisteredReplica[] {
    return [...this.#registered.values()];
  }

  /**
   * Registers a reader and stops any older one of the same replica, whose lost connection may not have been noticed
   * yet.
   */
  startDump(connectionId: number, reading: ActiveDump): void {
    this.stopDumpsOf(reading);
    this.#activeDumps.set(connectionId, reading);
  }

  /** Stops the replica's readers, because it has reconnected here or on another gateway. */
  stopDumpsOf(replica: ReplicaIdentity, beforeTs?: bigint): void {
    for (const other of this.#activeDumps.values())
      if (isSameReplica(other, replica) && (beforeTs === undefined || (other.startedTs ?? 0n) < beforeTs))
        other.reader.stop('taken over');
  }

  /** By connection id. */
  get activeDumps(): ReadonlyMap<number, ActiveDump> {
    return this.#activeDumps;
  }

  /** Removes a connection that has closed or stopped reading. */
  remove(connectionId: number): void {
    this.#registered.delete(connectionId);
    this.#activeDumps.delete(connectionId);
  }
}

/** Clients with neither a UUID nor a server id, such as mysqlbinlog, never count as the same. */
function isSameReplica(left: ReplicaIdentity, right: ReplicaIdentity): boolean {
  if (left.uuid !== '' || right.uuid !== '') return left.uuid === right.uuid;
  return left.serverId !== 0 && left.serverId === right.serverId;
}

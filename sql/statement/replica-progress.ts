/** The position of a replication channel, as the statements that its applier runs need to know it. */

export interface AppliedPosition {
  /** The source's binlog position after the last applied transaction. The file is empty before the first one. */
  readonly file: string;
  readonly position: number;
  /** The GTIDs that this channel has applied. */
  readonly gtids: string;
  /** The offset in the relay log after the last applied transaction. */
  readonly relayOffset?: number | undefined;
  /** The number of events that sql_replica_skip_counter still has to skip. */
  readonly skipEvents?: number | undefined;
  /**
   * Stays the same while the channel applies its source's transactions without a gap. Whatever may leave a change out
   * removes it, and START REPLICA then sets a new one. An applier of an earlier version removes it too.
   */
  readonly continuityId?: string | undefined;
  /** The DDL statements of an unfinished source transaction that have committed ahead of its rows. */
  readonly partial?: { readonly id: string; readonly statements: number } | undefined;
}

export interface ReplicaProgress extends AppliedPosition {
  /** The fencing token of the applier. It changes whenever the channel is started, stopped or taken over. */
  readonly epoch: string;
  /** Changes with every write of the position. */
  readonly version: string;
}

/** The change of position that must commit together with a replicated statement. */
export interface ReplicatedStep extends Pick<ReplicaProgress, 'epoch' | 'version'> {
  readonly channel: string;
  /** The server on which the statement first ran. */
  readonly serverId: number;
  /** A point-in-time restore applies the statement, so no source is running. */
  readonly isRestore?: boolean | undefined;
  /** False for MySQL and MariaDB, whose DDL may compute other values for existing rows than Shoal's. */
  readonly isFromShoal?: boolean | undefined;
  /** The keys, as `table.index`, in which the statement has met duplicates that its source had accepted. */
  readonly duplicateKeys?: readonly string[] | undefined;
  /** MySQL ran the statement and used its time zone, as it does when it copies TIMESTAMP values. */
  readonly mayBeMysqlCopy?: boolean | undefined;
  readonly after: AppliedPosition;
}

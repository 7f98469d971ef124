/** The size limits and timeouts of the raftstore, and what happens when they are reached. */

/** The largest proposal that stores of every version accept. TiKV's raft-entry-max-size. */
export const MAX_ENTRY_BYTES = 8 << 20;
/** The largest proposal at all, a 68 MiB value plus overhead. Larger ones are refused with 'raft-entry-too-large'. */
export const MAX_LARGE_ENTRY_BYTES = 72 << 20;
/**
 * The time that a store has to write and apply a large entry. Meanwhile it sends heartbeats although its loop waits,
 * and keeps up to `MAX_CACHED_LARGE_BYTES` more of its logs in memory, for the followers that are still writing.
 */
export const LARGE_ENTRY_MS = 10_000;
export const MAX_CACHED_LARGE_BYTES = 3 * MAX_LARGE_ENTRY_BYTES;
/**
 * The limit on proposals in flight over all regions; beyond it, 'server-is-busy'. TiKV's
 * scheduler-pending-write-threshold.
 */
export const MAX_PROPOSAL_BYTES = 100 << 20;
export const MAX_PROPOSALS = 65_536;
/** A log write or engine wait longer than WRITE_STALL_THRESHOLD_MS lowers the proposal limit, which reaches zero at MAX_STALL_MS. */
export const WRITE_STALL_THRESHOLD_MS = 500;
export const MAX_STALL_MS = 5000;
/** The bounds of the backoff hint for a rejected proposal. */
export const MIN_BUSY_BACKOFF_MS = 20;
export const MAX_BUSY_BACKOFF_MS = 5000;
/** Committed entries applied in one go. */
export const MAX_APPLY_BYTES = 1 << 20;
/** Entries in one append message to a follower. */
export const MAX_MESSAGE_BYTES = 1 << 20;
/** Entries of one region's leader that no quorum has yet; one more proposal is refused with 'server-is-busy'. */
export const MAX_UNCOMMITTED_BYTES = MAX_LARGE_ENTRY_BYTES + MAX_ENTRY_BYTES;
/** The limits on in-flight append messages to one follower. More are sent when it responds. */
export const MAX_INFLIGHT_MESSAGES = 256;
export const MAX_INFLIGHT_BYTES = 16 << 20;
/** The message limits of the regions' Raft groups; see Raft's Config. */
export const RAFT_LIMITS = {
  maxSizePerMsg: MAX_MESSAGE_BYTES,
  maxCommittedSizePerReady: MAX_APPLY_BYTES,
  maxUncommittedEntriesSize: MAX_UNCOMMITTED_BYTES,
  maxInflightMsgs: MAX_INFLIGHT_MESSAGES,
  maxInflightBytes: MAX_INFLIGHT_BYTES,
  batchAppends: true,
  lazyCommits: true,
} as const;
/**
 * The limit on received entries that are not in the log yet. Further append messages are dropped, and Raft resends
 * them.
 */
export const MAX_RECEIVED_ENTRY_BYTES = 256 << 20;
/**
 * The limit on applied writes that LevelDB has not taken yet. Beyond it the store loop stalls, and with it all writers.
 */
export const MAX_ENGINE_PENDING_BYTES = 64 << 20;
/** The lower limit at which commands with many keys wait. */
export const MAX_BULK_PENDING_BYTES = 24 << 20;
/**
 * The limit on vote requests held for replicas that a split is about to create. Beyond it the older half is dropped.
 */
export const MAX_DEFERRED_MESSAGES = 1024;
/** Free disk space below which writes are refused with 'disk-full'. */
export const MIN_FREE_DISK_BYTES = 16 << 20;
/** The number of loop rounds before the store yields the event loop. */
export const MAX_ROUNDS_PER_ITERATION = 16;

export const DEFAULT_SEGMENT_BYTES = 16 << 20;
export const MIN_SEGMENT_BYTES = 256 << 10;
/** The number of segments in use that triggers a checkpoint and log truncation. */
export const MAX_LOG_SEGMENTS = 3;
/** The same during a large transaction, because a checkpoint would write its locks and cause more compactions. */
export const MAX_LOG_SEGMENTS_WITH_TRANSIENT_KEYS = 12;
/** If checkpoints fall behind, writes are throttled above the first number of segments and rejected at the second. */
export const RAFT_LOG_SEGMENTS_TO_TRIM = 24;
export const MAX_RAFT_LOG_SEGMENTS = 48;
/** Segments that a region may hold for members that lag behind; one that lags more gets a snapshot. */
export const MAX_RETAINED_SEGMENTS = 8;
/** The memory for entries that lagging members still need, over all regions. Above it the largest logs are released. */
export const MAX_CACHED_LOG_BYTES = 64 << 20;
/** Entries that a follower keeps in memory to be able to lead. */
export const FOLLOWER_RETAINED_LOG_ENTRIES = 512;
/** How often logs in memory are trimmed while anything happens. */
export const LOG_TRIM_TICKS = 10;
export const DEFAULT_CACHE_BYTES = 256 << 20;
/**
 * The number of pairs read into the cache at startup. A store with fewer is then cached completely, including which
 * keys are absent, so its reads never wait for the disk.
 */
export const CACHE_WARMUP_PAIRS = 4096;

/** How often the connections to the stores that share regions with this one are checked. */
export const CONNECTION_CHECK_TICKS = 10;

/** How often free space is looked at while writes come in, and recovery is tried while they are refused. */
export const SPACE_CHECK_MS = 1000;

/** Raft's clock: by default an election after 1.1 to 1.5 s without a leader, a heartbeat every 200 ms, or 400 ms if idle. */
export const TICK_MS = 100;
export const ELECTION_TICKS = 10;
/**
 * The range of the randomized election timeout. Stores tick at different times, so split votes are rare, and a
 * candidate that waits one tick longer than a lease finds no voter that still trusts the old leader.
 */
export const ELECTION_SPREAD_TICKS = 5;
/** The maximum number of late ticks caught up at once. It is less than the election timeout minus two heartbeats. */
export const MAX_CATCH_UP_TICKS = 5;
/** A store counts as alive if it was heard within this time, which is less than late ticks can catch up. */
export const KEEPALIVE_MS = 4 * TICK_MS;
/** The most time between two ticks that counts towards the silence of other stores. */
export const MAX_COUNTED_TICK_GAP_MS = 2 * TICK_MS;
/** The silence after which the failure detector examines the store of a hibernated leader. */
export const SUSPECT_STORE_AFTER_MS = 6 * TICK_MS;
/** How long a leader may be silent while its store is alive. */
export const MAX_LEADER_SILENCE_MS = 3000;
/** The minimum delay before a candidate that would lose asks for votes again. */
export const VOTE_RETRY_TICKS = 3;
export const HEARTBEAT_TICKS = 2;
/**
 * A store sends a heartbeat for its hibernated leaders at the first tick this long after its last message to a store. Like
 * the next limit it is a time and not a number of ticks, so that a store whose ticks are late does not fall silent.
 */
export const IDLE_HEARTBEAT_MS = 3.5 * TICK_MS;
/** A leader with nothing to replicate skips its ticks for this long after the heartbeats that renewed its lease. */
export const SKIP_TICKS_AFTER_RENEWAL_MS = 2.5 * TICK_MS;
/** A leader's lease is shorter than the time in which no other leader can be elected. */
export function leaseMs(extraElectionTicks: number): number {
  return 0.9 * (ELECTION_TICKS + extraElectionTicks) * TICK_MS;
}
/** The lease with the shortest election timeout. */
export const LEASE_MS: number = leaseMs(0);

/** How long a read waits for the read index, the lease, and the entries that it must see. */
export const READ_TIMEOUT_MS = 1000;
/** The time after which an unanswered read index request is repeated. */
export const READ_RETRY_MS = 2 * TICK_MS;
/** Reads of one replica that wait for the leader's commit index; further ones are refused with 'server-is-busy'. */
export const MAX_WAITING_READS = 8192;
/** The limit on a replica's concurrent read index requests. Reads that arrive meanwhile share the next one. */
export const MAX_READ_INDEX_ROUNDS = 4;
/** The limit on pending read index requests at a leader. Further ones are dropped and retried. */
export const MAX_PENDING_READ_INDEXES = 1024;

/** A peer that a leader has not heard of for so long is reported as down. */
export const PEER_DOWN_AFTER_MS = 10_000;
/** Before it transfers leadership, a leader waits for its observers until no entry has been applied for this long. */
export const HANDOVER_MS = 1000;
/** It waits at most this many times as long, which is enough to write millions of locks. */
export const MAX_HANDOVER_ROUNDS = 30;
/** A leader does not transfer its leadership to a follower that takes longer to respond to a heartbeat. */
export const TRANSFEREE_RESPONSE_MS = 1000;

/** How long a store lacks PD, while a neighbour has it, before it gives up its leaders. It outlasts outdated reports. */
export const PD_UNREACHABLE_AFTER_MS = 3500;
/** The leaders that an unfit store hands over per second. The others follow in the next second. */
export const MAX_EVACUATED_LEADERS = 2048;
/** The minimum interval between two attempts of an unfit store to hand over the same region. */
export const LEADER_EVACUATION_RETRY_MS = 2500;
/** An unfit store hands over only to stores that it has heard within this time. */
export const MAX_TRANSFEREE_SILENCE_MS = 2000;
/** The additional ticks that a replica on an unfit store waits before it campaigns, so that another one wins. */
export const UNHEALTHY_ELECTION_TICKS = ELECTION_TICKS;
/** The reason of a trouble is cut off at this length. */
export const MAX_HEALTH_MESSAGE_LENGTH = 500;

/** The number of idle ticks after which a leader proposes hibernation. */
export const HIBERNATE_TICKS = 3 * ELECTION_TICKS;
/** How often a sleeping follower asks the others whether it is still a member. */
export const STALE_PEER_CHECK_MS = 10 * 60_000;
/** How often an awake follower without a leader makes the same check. */
export const LEADERLESS_TICKS = 10 * ELECTION_TICKS;
/** The number of tombstones kept. Once one is evicted, this store no longer notifies the stale peers of that region. */
export const MAX_TOMBSTONES = 16_384;
/** The minimum interval between a replica's stale peer checks. */
export const STALE_CHECK_RETRY_MS = 1000;

/** Entries that a follower of a merging region may lag behind, TiKV's merge-max-log-gap, and their bytes. */
export const MERGE_MAX_LOG_GAP = 10;
export const MERGE_MAX_LOG_BYTES = 32 << 10;

/** Snapshots that are prepared or on their way to other stores; the others wait. */
export const MAX_OUTGOING_SNAPSHOTS = 4;
/** Snapshots that arrive at the same time; more are refused and come again later. */
export const MAX_INCOMING_SNAPSHOTS = 4;
/** TiKV's snap-max-write-bytes-per-sec, for all snapshots of a store together. */
export const SNAPSHOT_BYTES_PER_SECOND = 100 << 20;
/** A prepared snapshot that Raft does not request is discarded after this time. */
export const SNAPSHOT_EXPIRY_MS = 10_000;
/** A snapshot whose receiver takes nothing, or whose sender sends nothing, for so long has failed. */
export const SNAPSHOT_STALL_MS = 30_000;

/**
 * How often the leader of a merge source that cannot determine its target's state transfers leadership to another
 * member.
 */
export const MERGE_LEADER_TRANSFER_TICKS = 5 * ELECTION_TICKS;

/** The rate at which a store hashes its replicas for consistency checks. */
export const HASH_BYTES_PER_SECOND = 16 << 20;
/** Each running hash holds an engine snapshot. Beyond this number, a replica sends no hash. */
export const MAX_RUNNING_HASHES = 4;
/** The checks that one store leads at a time. Further requests get 'server-is-busy'. */
export const MAX_RUNNING_CHECKS = 4;
/** The longest wait for the first half of a region's hashes, and again for the rest. */
export const CONSISTENCY_CHECK_TIMEOUT_MS = 30 * 60_000;
/** The shortest wait for the rest. */
export const MIN_STRAGGLER_HASH_WAIT_MS = 5000;
/** The shortest pause between two periodic checks of a store. */
export const MIN_CONSISTENCY_CHECK_PAUSE_MS = 1000;

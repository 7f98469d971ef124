/** The size limits and timeouts of a store's network services, and what happens when they are reached. */

/** Raft messages waiting for one other store; beyond it new ones are dropped, and raft sends again. */
export const MAX_QUEUED_RAFT_BYTES = 64 * 1024 * 1024;
/** Raft messages in one frame to another store. */
export const MAX_RAFT_FRAME_BYTES = 4 * 1024 * 1024;
export const MAX_RAFT_FRAME_MESSAGES = 1024;
/** The appends that wait for large ones to one store, in bytes and per region. Further ones are dropped. */
export const MAX_WAITING_APPEND_BYTES = 256 * 1024 * 1024;
export const MAX_WAITING_APPENDS = 1024;
/** The timeout for sending an append with a large entry. */
export const LARGE_APPEND_TIMEOUT_MS = 60_000;
/** After a connection to a store broke, messages to it are dropped for so long. */
export const RAFT_RECONNECT_MS = 200;
/** The same if another store or cluster answered at the address. */
export const REFUSED_RECONNECT_MS = 1000;
/** The cap on the backoff for connecting in advance to an idle store, in skipped attempts. */
export const MAX_SKIPPED_CONNECT_ATTEMPTS = 15;
/** How long to wait for PD to resolve a store's address before the cached one is used. */
export const ADDRESS_LOOKUP_TIMEOUT_MS = 100;
/** The timeout for sending a snapshot. */
export const SNAPSHOT_TIMEOUT_MS = 15 * 60 * 1000;

/** Regions that are split off in one step, which is one entry of the log. */
export const SPLITS_PER_STEP = 8;
/** The pause between two split steps, as a multiple of the step's duration, for an idle region and for one in use. */
export const SPLIT_PAUSE_FACTOR = 2;
export const SPLIT_PAUSE_FACTOR_UNDER_LOAD = 32;
export const MAX_SPLIT_PAUSE_MS = 1000;

/** The limit on commands in flight on one BatchCommands stream. Beyond it the stream is paused. */
export const MAX_COMMANDS_IN_FLIGHT = 8192;
/** The limit on a client's calls in flight to one store. Beyond it new calls are rejected. */
export const MAX_CALLS_IN_FLIGHT = 32_768;
/** Calls in one frame; what does not fit goes with the next. */
export const MAX_FRAME_CALLS = 256;
/** The limit on the values in one request or response frame. A single message may be larger. */
export const MAX_FRAME_BYTES = 4 * 1024 * 1024;
/** A larger frame extends the timeouts of its connection by the time that it takes at this rate. */
export const LARGE_FRAME_BYTES_PER_MS = 4 * 1024;
/** The default timeout of a call. */
export const DEFAULT_CALL_TIMEOUT_MS = 20_000;
/** The connect timeout, which retries a dropped attempt sooner than TCP would. */
export const CONNECT_TIMEOUT_MS = 2_000;
/** After a connection to a store failed, calls to it are refused for so long. */
export const CALL_RECONNECT_MS = 100;
/** How long a store must be unreachable before its calls are forwarded, and the pause between two attempts at that. */
export const USE_PROXY_AFTER_MS = 1000;
/** The limit on the streams that a store forwards to others. Further ones are refused. */
export const MAX_FORWARDED_STREAMS = 1024;
/** The delay between ending a stream to a store and closing its connection. */
export const GRACEFUL_CLOSE_MS = 100;
/** The timeout of a CheckLeader request. */
export const LEADER_CHECK_TIMEOUT_MS = 2_000;
/** How often a connection with calls in flight is checked for silence and timeouts. */
export const CONNECTION_CHECK_INTERVAL_MS = 250;
/**
 * The number of silent checks after which a store with outstanding calls is pinged, and after which its connection is
 * dropped.
 */
export const QUIET_CHECKS_BEFORE_PING = 2;
export const QUIET_CHECKS_BEFORE_GIVING_UP = 5;
/** TiKV does not announce a large response, and its followers wait ten seconds before they elect another leader. */
export const QUIET_CHECKS_BEFORE_GIVING_UP_ON_TIKV = 20;

/**
 * The ping timeout after a reconnect, long because a store that just started is busy. Calls fail immediately meanwhile.
 */
export const PROBE_TIMEOUT_MS = 10_000;
/**
 * The number of consecutive timeouts that opens the circuit breaker, and the bounds of its pause, which doubles each
 * time.
 */
export const MAX_TIMED_OUT_CALLS = 3;
export const CIRCUIT_BREAKER_INITIAL_MS = 250;
export const CIRCUIT_BREAKER_MAX_MS = 5_000;

/** Bounds of a store's network service, and what happens at them. */

/** Raft messages waiting for one other store; beyond it new ones are dropped, and raft sends again. */
export const MAX_QUEUED_RAFT_BYTES = 64 * 1024 * 1024;
/** Raft messages in one frame to another store. */
export const MAX_RAFT_FRAME_BYTES = 4 * 1024 * 1024;
export const MAX_RAFT_FRAME_MESSAGES = 1024;
/** After a connection to a store broke, messages to it are dropped for so long. */
export const RAFT_RECONNECT_MS = 200;
/** Attempts to reach a store that is sent nothing become rarer, down to every so many of them. */
export const MAX_SKIPPED_ATTEMPTS = 15;
/** What the placement driver has to say where a store is before it is looked for where it was. */
export const ADDRESS_PATIENCE_MS = 100;
/** A snapshot that is not there after so long has failed. */
export const SNAPSHOT_TIMEOUT_MS = 15 * 60 * 1000;

/** Regions that are split off in one step, which is one entry of the log. */
export const SPLITS_PER_STEP = 8;
/** How long stores rest between two steps, as a multiple of what the step took: of a region that nobody uses, and of one in use. */
export const RESTS_PER_STEP = 2;
export const RESTS_PER_STEP_IN_USE = 32;
export const MAX_SPLIT_REST_MS = 1000;

/** Commands of one BatchCommands stream that are not answered yet; beyond it the stream is not read. */
export const MAX_COMMANDS_IN_FLIGHT = 8192;
/** Calls of a client to one store that are not answered yet; beyond it new ones are refused. */
export const MAX_CALLS_IN_FLIGHT = 32_768;
/** Calls in one frame; what does not fit goes with the next. */
export const MAX_FRAME_CALLS = 256;
/** Values in one frame, of calls and of answers; a single message may be longer. */
export const MAX_FRAME_BYTES = 4 * 1024 * 1024;
/** What a call waits for its answer unless it says otherwise. */
export const DEFAULT_CALL_TIMEOUT_MS = 20_000;
/** How long a connection to a store may take; what was dropped on the way is tried anew sooner than TCP would. */
export const CONNECT_TIMEOUT_MS = 2_000;
/** After a connection to a store failed, calls to it are refused for so long. */
export const CALL_RECONNECT_MS = 100;
/** Between the end of a stream to a store and that of its connection. */
export const GOODBYE_MS = 100;
/** What a leader waits for another store to say whether it agrees. */
export const LEADER_CHECK_TIMEOUT_MS = 2_000;
/** How often a connection with calls under way is looked after: is it silent, are answers overdue. */
export const CHECK_MS = 250;
/** After so many checks without a word of a store that owes answers it is asked for one, and given up after more. */
export const QUIET_CHECKS_BEFORE_PING = 2;
export const QUIET_CHECKS_BEFORE_GIVING_UP = 5;

/** How long a store that was given up has to say that it lives: one that has just started is busy. Calls to it fail at once meanwhile. */
export const PROBE_TIMEOUT_MS = 10_000;
/** Calls in a row that get no answer in time before a store is left alone, and how long: twice as long each time. */
export const MAX_OVERDUE_CALLS = 3;
export const FIRST_PAUSE_MS = 250;
export const MAX_PAUSE_MS = 5_000;

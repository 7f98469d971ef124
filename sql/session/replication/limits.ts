/** Limits of replication channels. */

/** MySQL's limits. */
export const MAX_CHANNELS = 256;
export const MAX_CHANNEL_NAME_CHARACTERS = 64;
export const MAX_HEARTBEAT_SECONDS = 4_294_967;

/** The socket is paused while this many bytes wait to be decoded. */
export const MAX_SOCKET_BYTES = 1 << 20;
/** The receiver stops decoding while this many bytes wait in memory. A relay log is saved at half of it. */
export const MAX_QUEUED_BYTES = 8 << 20;
/** A relay log saves the chunks that stay in memory for a whole interval. */
export const RELAY_SAVE_INTERVAL_MS = 500;
export const RELAY_SEGMENT_BYTES = 256 << 10;

/** A batch of source transactions that commit together ends at whichever limit it reaches first. */
export const MAX_BATCH_TRANSACTIONS = 256;
export const MAX_BATCH_BYTES = 512 << 10;

/** The largest certificate, key or revocation list that is read. */
export const MAX_PEM_BYTES = 4 << 20;

/** A server folds the keys of claimed GTIDs into one set after its first claim, and then after every so many. */
export const GTID_CLAIMS_PER_FOLD = 256;

/** Bounds of change feeds, and what happens at them. */

/** Applied entries that a store keeps for those who come back; who needs older ones has its regions scanned. */
export const MAX_RECENT_BYTES = 32 << 20;
/** What of them outlives an orderly end of the store. */
export const MAX_KEPT_BYTES = 4 << 20;
/** And a crash behind a checkpoint: followers do not note that they have come past every small write. */
export const MAX_CHECKPOINTED_BYTES = 160 << 10;
/** What one follower has not taken yet; beyond it a region is refused to it, and told again later from the data. */
export const MAX_WAITING_BYTES = 32 << 20;
/** Changes that are handed over at once. */
export const MAX_CHANGES_AT_ONCE = 1024;
export const MAX_BYTES_AT_ONCE = 4 << 20;
/** A prewritten change counts as so many: what was there before has to be read. */
export const PREWRITE_WEIGHT = 8;
/** Regions that are read for followers at the same time; others wait for their turn. */
export const MAX_SCANS = 2;
/** Records looked at in one step of a scan. */
export const SCAN_PAGE = 512;
/** How long committed changes are gathered before they are told. */
export const GATHER_MS = 20;
/** How often a follower hears how far a store is where nothing happens. */
export const IDLE_MS = 5000;
/** How long keys wait at most between two attempts to register them. */
export const MAX_RETRY_MS = 1000;
/** How often transactions that hold regions up are looked after. */
export const SETTLE_MS = 500;

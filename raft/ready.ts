/**
 * `Ready`, the batch of work that a Raft node passes to the code that drives it (the "host"), and the rules for
 * processing that work.
 */
import type { Entry, HardState, Message, ReadState, Snapshot, SoftState } from './message.ts';

/**
 * One batch of work. The host must process it in this order:
 *
 * 1. Send `messages`. They may leave before anything is written, so a leader's replication overlaps its own disk write.
 * 2. Write `snapshot`, `entries` and `hardState` atomically, and sync if `mustSync` is set or there is a snapshot. A
 *    snapshot replaces the whole log, and entries replace the log from their first index on.
 * 3. Send `messagesAfterAppend`, which depend on what step 2 wrote.
 * 4. Apply `snapshot` to the state machine, then `committedEntries` in order. Call `applyConfChange` for each conf
 *    change, with an empty change if the host rejects it.
 * 5. Call `advance()`. Do not call `ready()` again before that.
 *
 * The host may rely on these invariants:
 *
 * - `committedEntries` continue without gaps or repetitions after the previous batch or `snapshot`. Those that are also
 *   in `entries`, or that the host has not seen before, are durable only after step 2. The log and the state may
 *   therefore be written together, but the state never first.
 * - A single voter sees its proposals in `entries` of one batch and in `committedEntries` of the next.
 * - A batch with a `snapshot` has no `committedEntries`, and any `entries` follow the snapshot directly.
 * - `mustSync` is false if only `hardState.commit` changed. Losing that is harmless, because a restart treats at least
 *   `Config.applied` as committed.
 * - Lost, reordered and duplicated messages are harmless. A message of term t may be sent only after step 2 of the
 *   first batch with term t, except for those in `messages` of that same batch.
 * - The host may keep all arrays and records but must not modify them.
 *
 * With `asyncStorageWrites`, steps 2 to 5 become messages. `messages` then includes MsgStorageAppend (to
 * LOCAL_APPEND_THREAD) and MsgStorageApply (to LOCAL_APPLY_THREAD), which must each be processed in order and carry the
 * `responses` to deliver afterward. `messagesAfterAppend` is empty, `ready()` may be called again immediately, and
 * `advance()` is never called. Committed entries are delivered only once they are durable locally. A snapshot
 * supersedes any queued MsgStorageApply: do not apply its entries or conf changes, but still deliver its responses.
 */
export interface Ready {
  /** Present when leader or role changed. */
  readonly softState: SoftState | undefined;
  /** Present if it changed, in which case the host must write it. */
  readonly hardState: HardState | undefined;
  /** The results of `readIndex`. The host serves each read once its index is applied. */
  readonly readStates: readonly ReadState[];
  readonly entries: readonly Entry[];
  readonly snapshot: Snapshot | undefined;
  readonly committedEntries: readonly Entry[];
  readonly messages: readonly Message[];
  readonly messagesAfterAppend: readonly Message[];
  readonly mustSync: boolean;
}

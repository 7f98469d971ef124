/** The public API of the Raft library. */

export {
  asConfChangeV2,
  type ConfChange,
  type ConfChangeSingle,
  type ConfChangeTransition,
  type ConfChangeType,
  type ConfChangeV2,
  decodeConfChange,
  encodeConfChange,
} from './confchange/conf-change.ts';
export type { Config } from './config.ts';
export {
  electionTiming,
  type FailureDetector,
  MAX_ELECTION_TIMEOUT_MS,
  MIN_ELECTION_TIMEOUT_MS,
  mapFailureDetector,
} from './failure-detector.ts';
export { MemoryStorage } from './log/memory-storage.ts';
export type { EntryId } from './log/raft-log.ts';
export type { LogGap, Storage } from './log/storage.ts';
export {
  type ConfState,
  EMPTY_CONF_STATE,
  EMPTY_HARD_STATE,
  EMPTY_SNAPSHOT,
  type Entry,
  type EntryType,
  entriesSize,
  type HardState,
  isFromLeader,
  isLocalTarget,
  limitSize,
  type Message,
  type MessageType,
  newMessage,
  type ReadState,
  type Snapshot,
  type StepOutcome,
} from './message.ts';
export { RawNode, type Status } from './raw-node.ts';
export type { Ready } from './ready.ts';

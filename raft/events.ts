/** The diagnostic events of a Raft node. They are built only if the host listens, and never affect the protocol. */
import type { ConfChange, ConfChangeV2 } from './confchange/conf-change.ts';
import type { Message } from './message.ts';

export type ConfChangeObstacle = 'change-pending' | 'joint' | 'not-joint';

export type RaftEvent =
  | { readonly kind: 'started' | 'role-changed' | 'membership-changed' | 'campaigning' | 'quorum-lost' }
  | { readonly kind: 'leader-forgotten' | 'leader-kept-for-lease' | 'leaving-joint' | 'leaving-joint-postponed' }
  | { readonly kind: 'campaign-skipped'; readonly reason: 'leading' | 'not-electable' | 'change-pending' }
  | { readonly kind: 'proposal-dropped'; readonly reason: 'no-leader' | 'not-leader' | 'transferring' | 'log-full' }
  | {
      readonly kind: 'conf-change-dropped';
      readonly reason: ConfChangeObstacle;
      readonly change: ConfChange | ConfChangeV2;
    }
  // These concern a message that was received.
  | { readonly kind: 'higher-term' | 'lower-term' | 'message-dropped' | 'malformed'; readonly message: Message }
  | { readonly kind: 'vote-granted' | 'vote-denied' | 'vote-counted'; readonly message: Message }
  | { readonly kind: 'vote-during-lease'; readonly message: Message; readonly remainingTicks: number }
  | { readonly kind: 'append-rejected' | 'rejection-received'; readonly message: Message }
  // These concern another member.
  | { readonly kind: 'vote-requested' | 'unknown-peer' | 'unreachable' | 'probing-earlier'; readonly peer: number }
  | { readonly kind: 'transfer-started' | 'transfer-ignored' | 'transfer-aborted'; readonly peer: number }
  | { readonly kind: 'transferee-ready' | 'transferee-caught-up' | 'transfer-received'; readonly peer: number }
  | { readonly kind: 'snapshot-postponed' | 'snapshot-awaited' | 'snapshot-acknowledged'; readonly peer: number }
  | { readonly kind: 'snapshot-finished' | 'snapshot-failed'; readonly peer: number }
  | { readonly kind: 'snapshot-sent'; readonly peer: number; readonly index: number; readonly term: number }
  // These concern a position in the log.
  | { readonly kind: 'snapshot-received'; readonly index: number; readonly term: number; readonly isRestored: boolean }
  | { readonly kind: 'restoring' | 'log-conflict' | 'stale-write'; readonly index: number; readonly term: number }
  | { readonly kind: 'log-truncated'; readonly index: number };

export type Trace = (event: RaftEvent) => void;

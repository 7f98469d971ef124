/** Turns Raft's events into log lines with the wording of etcd-io/raft, which its cases expect in exact mode. */
import type { RaftEvent } from '../../../raft/events.ts';
import { jointVoterIds } from '../../../raft/quorum/quorum.ts';
import type { Raft } from '../../../raft/raft.ts';
import { confChangeText, describeProgress, describeTrackerConfig } from './describe.ts';
import type { Level } from './output.ts';

type Lines = readonly [Level, ...string[]];
type EventWith<Field extends string> = Extract<RaftEvent, Record<Field, unknown>>;

const ROLES = {
  StateFollower: 'follower',
  StatePreCandidate: 'pre-candidate',
  StateCandidate: 'candidate',
  StateLeader: 'leader',
};

export function logLinesOf(event: RaftEvent, node: Raft): Lines {
  if ('message' in event) return messageLines(event, node);
  if ('peer' in event) return peerLines(event, node);
  return 'index' in event ? positionLines(event, node) : nodeLines(event, node);
}

function hex(id: number): string {
  return id.toString(16);
}

/** Formats an event that no case expects, so that it shows in a diff. */
function plainLine(event: RaftEvent, node: Raft): Lines {
  return ['DEBUG', `${hex(node.id)} ${event.kind}`];
}

function nodeLines(event: RaftEvent, node: Raft): Lines {
  const { term, log, tracker } = node;
  const me = hex(node.id);
  const config = describeTrackerConfig(tracker.config);
  const obstacles = {
    'change-pending': `possible unapplied conf change at index ${node.pendingConfIndex} (applied to ${log.applied})`,
    joint: 'must transition out of joint config first',
    'not-joint': 'not in joint state; refusing empty conf change',
  };
  switch (event.kind) {
    case 'started':
      return [
        'INFO',
        `newRaft ${me} [peers: [${jointVoterIds(tracker.config.voters).map(hex).join(',')}], term: ${term}, ` +
          `commit: ${log.committed}, applied: ${log.applied}, lastindex: ${log.lastIndex}, lastterm: ${log.lastEntryId.term}]`,
      ];
    case 'role-changed':
      return ['INFO', `${me} became ${ROLES[node.state]} at term ${term}`];
    case 'membership-changed':
      return ['INFO', `${me} switched to configuration ${config}`];
    case 'campaigning':
      return ['INFO', `${me} is starting a new election at term ${term}`];
    case 'quorum-lost':
      return ['WARN', `${me} stepped down to follower since quorum is not active`];
    case 'leader-forgotten':
      return ['INFO', `${me} forgetting leader ${hex(node.lead)} at term ${term}`];
    case 'leader-kept-for-lease':
      return ['ERROR', 'ignoring MsgForgetLeader due to ReadOnlyLeaseBased'];
    case 'leaving-joint':
      return ['INFO', `initiating automatic transition out of joint configuration ${config}`];
    case 'campaign-skipped':
      return event.reason === 'not-electable'
        ? ['WARN', `${me} is unpromotable and can not campaign`]
        : plainLine(event, node);
    case 'proposal-dropped':
      if (event.reason === 'no-leader') return ['INFO', `${me} no leader at term ${term}; dropping proposal`];
      if (event.reason !== 'transferring') return plainLine(event, node);
      return [
        'DEBUG',
        `${me} [term ${term}] transfer leadership to ${hex(node.elections.leadTransferee)} is in progress; dropping proposal`,
      ];
    case 'conf-change-dropped':
      return [
        'INFO',
        `${me} ignoring conf change ${confChangeText(event.change)} at config ${config}: ${obstacles[event.reason]}`,
      ];
    default:
      return plainLine(event, node);
  }
}

function messageLines(event: EventWith<'message'>, node: Raft): Lines {
  const { term, log, tracker } = node;
  const { type, index, logTerm, reject, rejectHint, term: theirTerm } = event.message;
  const me = hex(node.id);
  const from = hex(event.message.from);
  const voter = `${me} [logterm: ${log.lastEntryId.term}, index: ${log.lastIndex}, vote: ${hex(node.vote)}]`;
  const position = `[logterm: ${logTerm}, index: ${index}]`;
  const candidate = `${from} ${position} at term ${term}`;
  const votes = (granted: boolean): number =>
    [...tracker.votes].filter(([id, vote]) => vote === granted && tracker.get(id)?.isLearner === false).length;
  switch (event.kind) {
    case 'higher-term':
      return [
        'INFO',
        `${me} [term: ${term}] received a ${type} message with higher term from ${from} [term: ${theirTerm}]`,
      ];
    case 'lower-term':
      return [
        'INFO',
        type === 'MsgStorageAppendResp'
          ? `${me} [term: ${term}] ignored entry appends from a ${type} message with lower term [term: ${theirTerm}]`
          : `${me} [term: ${term}] ignored a ${type} message with lower term from ${from} [term: ${theirTerm}]`,
      ];
    case 'vote-granted':
      return ['INFO', `${voter} cast ${type} for ${candidate}`];
    case 'vote-denied':
      return ['INFO', `${voter} rejected ${type} from ${candidate}`];
    case 'vote-during-lease':
      return [
        'INFO',
        `${voter} ignored ${type} from ${candidate}: lease is not expired (remaining ticks: ${event.remainingTicks})`,
      ];
    case 'vote-counted':
      return [
        'INFO',
        `${me} received ${type}${reject ? ' rejection' : ''} from ${from} at term ${term}`,
        `${me} has received ${votes(true)} ${type} votes and ${votes(false)} vote rejections`,
      ];
    case 'append-rejected':
      return [
        'DEBUG',
        `${me} [logterm: ${log.termOrZero(index)}, index: ${index}] rejected MsgApp ${position} from ${from}`,
      ];
    case 'rejection-received':
      return [
        'DEBUG',
        `${me} received MsgAppResp(rejected, hint: (index ${rejectHint}, term ${logTerm})) from ${from} for index ${index}`,
      ];
    default:
      return plainLine(event, node);
  }
}

function peerLines(event: EventWith<'peer'>, node: Raft): Lines {
  const { term, log } = node;
  const me = hex(node.id);
  const peer = hex(event.peer);
  const known = node.tracker.get(event.peer);
  const progress = known === undefined ? '' : `[${describeProgress(known)}]`;
  const request = node.state === 'StatePreCandidate' ? 'MsgPreVote' : 'MsgVote';
  switch (event.kind) {
    case 'vote-requested':
      return [
        'INFO',
        `${me} [logterm: ${log.lastEntryId.term}, index: ${log.lastIndex}] sent ${request} request to ${peer} at term ${term}`,
      ];
    case 'unknown-peer':
      return ['DEBUG', `${me} no progress available for ${peer}`];
    case 'unreachable':
      return ['DEBUG', `${me} failed to send message to ${peer} because it is unreachable ${progress}`];
    case 'probing-earlier':
      return ['DEBUG', `${me} decreased progress of ${peer} to ${progress}`];
    case 'transfer-started':
      return ['INFO', `${me} [term ${term}] starts to transfer leadership to ${peer}`];
    case 'transferee-ready':
      return ['INFO', `${me} sends MsgTimeoutNow to ${peer} immediately as ${peer} already has up-to-date log`];
    case 'transferee-caught-up':
      return ['INFO', `${me} sent MsgTimeoutNow to ${peer} after received MsgAppResp`];
    case 'transfer-received':
      return [
        'INFO',
        `${me} [term ${term}] received MsgTimeoutNow from ${peer} and starts an election to get leadership.`,
      ];
    case 'snapshot-sent':
      return [
        'DEBUG',
        `${me} [firstindex: ${log.firstIndex}, commit: ${log.committed}] ` +
          `sent snapshot[index: ${event.index}, term: ${event.term}] to ${peer} ${progress}`,
      ];
    case 'snapshot-awaited':
      return ['DEBUG', `${me} paused sending replication messages to ${peer} ${progress}`];
    case 'snapshot-acknowledged':
      return [
        'DEBUG',
        `${me} recovered from needing snapshot, resumed sending replication messages to ${peer} ${progress}`,
      ];
    default:
      return plainLine(event, node);
  }
}

function positionLines(event: EventWith<'index'>, node: Raft): Lines {
  const { index } = event;
  const { log } = node;
  const { applying, tailStart, tailEnd, nextToWrite } = log.cursors;
  const me = hex(node.id);
  switch (event.kind) {
    case 'snapshot-received':
      if (!event.isRestored) return plainLine(event, node);
      return [
        'INFO',
        `${me} [commit: ${log.committed}, lastindex: ${log.lastIndex}, lastterm: ${log.lastEntryId.term}] ` +
          `restored snapshot [index: ${index}, term: ${event.term}]`,
        `${me} [commit: ${log.committed}] restored snapshot [index: ${index}, term: ${event.term}]`,
      ];
    case 'restoring':
      return [
        'INFO',
        `log [committed=${log.committed}, applied=${log.applied}, applying=${applying}, unstable.offset=${tailStart}, ` +
          `unstable.offsetInProgress=${nextToWrite}, len(unstable.Entries)=${tailEnd - tailStart}] ` +
          `starts to restore snapshot [index: ${index}, term: ${event.term}]`,
      ];
    case 'log-conflict':
      return [
        'INFO',
        `found conflict at index ${index} [existing term: ${log.termOrZero(index)}, conflicting term: ${event.term}]`,
      ];
    case 'log-truncated':
      return index <= tailStart ? ['INFO', `replace the unstable entries from index ${index}`] : plainLine(event, node);
    case 'stale-write':
      return [
        'INFO',
        index < tailStart || index >= tailEnd
          ? `entry at index ${index} missing from unstable log; ignoring`
          : `entry at (index,term)=(${index},${event.term}) mismatched with entry at (${index},${log.termOrZero(index)}) in unstable log; ignoring`,
      ];
    default:
      return plainLine(event, node);
  }
}

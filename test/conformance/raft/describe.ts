/** Formats entries, messages, quorums and progress as the golden files of etcd-io/raft show them. */

import {
  asConfChangeV2,
  type ConfChange,
  type ConfChangeSingle,
  type ConfChangeType,
  type ConfChangeV2,
  decodeConfChange,
} from '../../../raft/confchange/conf-change.ts';
import {
  type ConfState,
  type Entry,
  type HardState,
  LOCAL_APPEND_THREAD,
  LOCAL_APPLY_THREAD,
  type Message,
  NO_NODE_ID,
  type Snapshot,
  type SoftState,
} from '../../../raft/message.ts';
import { type AckedIndex, type JointConfig, jointVoterIds, type VoterSet } from '../../../raft/quorum/quorum.ts';
import type { Ready } from '../../../raft/ready.ts';
import type { Progress } from '../../../raft/tracker/progress.ts';
import type { TrackerConfig } from '../../../raft/tracker/tracker.ts';

function quoted(data: Uint8Array): string {
  return JSON.stringify(Buffer.from(data.buffer, data.byteOffset, data.byteLength).toString('latin1'));
}

/** Formats an entry as `term/index type "data"`, and a conf change as `v1 l2 r3`. */
export function describeEntry(entry: Entry): string {
  const change = decodeConfChange(entry);
  const content = change === undefined ? quoted(entry.data) : describeConfChanges(asConfChangeV2(change).changes);
  return `${entry.term}/${entry.index} ${entry.type}${content === '' ? '' : ` ${content}`}`;
}

/** Formats one entry per line. */
export function describeEntries(entries: readonly Entry[]): string {
  return entries.map((entry) => `${describeEntry(entry)}\n`).join('');
}

export function describeHardState({ term, vote, commit }: HardState): string {
  return `Term:${term}${vote === NO_NODE_ID ? '' : ` Vote:${vote}`} Commit:${commit}`;
}

export function describeSoftState({ lead, raftState }: SoftState): string {
  return `Lead:${lead} State:${raftState}`;
}

export function describeConfState(state: ConfState): string {
  const list = (ids: readonly number[]): string => `[${ids.join(' ')}]`;
  return (
    `Voters:${list(state.voters)} VotersOutgoing:${list(state.votersOutgoing)} Learners:${list(state.learners)} ` +
    `LearnersNext:${list(state.learnersNext)} AutoLeave:${state.autoLeave}`
  );
}

export function describeSnapshot({ index, term, confState }: Snapshot): string {
  return `Index:${index} Term:${term} ConfState:${describeConfState(confState)}`;
}

function describeTarget(id: number): string {
  if (id === NO_NODE_ID) return 'None';
  if (id === LOCAL_APPEND_THREAD) return 'AppendThread';
  return id === LOCAL_APPLY_THREAD ? 'ApplyThread' : String(id);
}

/** Formats a message without a trailing newline. Several entries, a snapshot or responses take additional lines. */
export function describeMessage(message: Message, indent = ''): string {
  const { from, to, type, term, logTerm, index, entries, snapshot, responses } = message;
  let text = `${indent}${describeTarget(from)}->${describeTarget(to)} ${type} Term:${term} Log:${logTerm}/${index}`;
  if (message.reject) text += ` Rejected (Hint: ${message.rejectHint})`;
  if (message.commit !== 0) text += ` Commit:${message.commit}`;
  if (message.vote !== NO_NODE_ID) text += ` Vote:${message.vote}`;
  if (entries.length === 1) {
    text += ` Entries:[${describeEntry(entries[0]!)}]`;
  } else if (entries.length > 1) {
    const lines = entries.map((entry) => `\n${indent}  ${describeEntry(entry)}`);
    text += ` Entries:[${lines.join('')}\n${indent}]`;
  }
  if (snapshot !== undefined && snapshot.index > 0) text += `\n${indent}  Snapshot: ${describeSnapshot(snapshot)}`;
  if (responses.length > 0) {
    const lines = responses.map((response) => `\n${describeMessage(response, `${indent}  `)}`);
    text += ` Responses:[${lines.join('')}\n${indent}]`;
  }
  return text;
}

/** Formats the non-empty parts of a `Ready`. */
export function describeReady(ready: Ready): string {
  let text = '';
  if (ready.softState !== undefined) text += `${describeSoftState(ready.softState)}\n`;
  if (ready.hardState !== undefined) text += `HardState ${describeHardState(ready.hardState)}\n`;
  if (ready.readStates.length > 0) {
    const states = ready.readStates.map(({ index, requestContext }) => `{${index} [${[...requestContext].join(' ')}]}`);
    text += `ReadStates [${states.join(' ')}]\n`;
  }
  if (ready.entries.length > 0) text += `Entries:\n${describeEntries(ready.entries)}`;
  if (ready.snapshot !== undefined) text += `Snapshot ${describeSnapshot(ready.snapshot)}\n`;
  if (ready.committedEntries.length > 0) text += `CommittedEntries:\n${describeEntries(ready.committedEntries)}`;
  const messages = [...ready.messages, ...ready.messagesAfterAppend];
  if (messages.length > 0) text += `Messages:\n${messages.map((message) => `${describeMessage(message)}\n`).join('')}`;
  return text === '' ? '<empty Ready>' : `Ready MustSync=${ready.mustSync}:\n${text}`;
}

/** Returns one line per voter. A longer bar means a higher index, and `?` an unknown one. */
export function describeProgressBars(config: JointConfig, acked: AckedIndex): string {
  const ids = jointVoterIds(config);
  if (ids.length === 0) return '<empty majority quorum>';
  const rows = ids.map((id) => ({ id, index: acked(id), bar: 0 }));
  const ascending = [...rows].sort((a, b) => (a.index ?? 0) - (b.index ?? 0) || a.id - b.id);
  ascending.forEach((row, rank) => {
    const below = ascending[rank - 1];
    if (below === undefined) return;
    row.bar = (below.index ?? 0) < (row.index ?? 0) ? rank : below.bar;
  });
  const width = rows.length;
  const lines = rows.map(({ id, index, bar }) => {
    const drawn = index === undefined ? '?'.padEnd(width + 1) : `${'x'.repeat(bar)}>`.padEnd(width + 1);
    return `${drawn} ${String(index ?? 0).padStart(5)}    (id=${id})\n`;
  });
  return `${' '.repeat(width)}    idx\n${lines.join('')}`;
}

/** Formats one follower per line, in order of id. */
export function describeProgressMap(progress: ReadonlyMap<number, Progress>): string {
  return [...progress]
    .sort(([a], [b]) => a - b)
    .map(([id, one]) => `${id}: ${describeProgress(one)}\n`)
    .join('');
}

const LETTERS: Readonly<Record<ConfChangeType, string>> = {
  AddNode: 'v',
  RemoveNode: 'r',
  AddLearnerNode: 'l',
  UpdateNode: 'u',
};

/** Formats changes like `v1 l2 r3 u4`: add voter 1, add learner 2, remove 3, update 4. */
export function describeConfChanges(changes: readonly ConfChangeSingle[]): string {
  return changes.map(({ type, nodeId }) => `${LETTERS[type]}${nodeId}`).join(' ');
}

/** Returns the protobuf text form of a change, for logging. */
export function confChangeText(change: ConfChange | ConfChangeV2): string {
  const single = ({ type, nodeId }: ConfChangeSingle): string => `type:ConfChange${type} node_id:${nodeId}`;
  if (change.kind === 'ConfChange') return single(change);
  const changes = change.changes.map((one) => ` changes:{${single(one)}}`).join('');
  return `transition:ConfChangeTransition${change.transition}${changes}`;
}

/** The inverse of `describeConfChanges`. Returns the offending word if the text is malformed. */
export function parseConfChanges(text: string): readonly ConfChangeSingle[] | { readonly unknown: string } {
  const changes: ConfChangeSingle[] = [];
  for (const word of text.split(/\s+/).filter((part) => part !== '')) {
    const type = (Object.keys(LETTERS) as ConfChangeType[]).find((candidate) => LETTERS[candidate] === word[0]);
    if (type === undefined || !/^\d+$/.test(word.slice(1))) return { unknown: word };
    changes.push({ type, nodeId: Number(word.slice(1)) });
  }
  return changes;
}

function describeVoters(voters: VoterSet): string {
  return `(${[...voters].sort((a, b) => a - b).join(' ')})`;
}

function describeJoint(config: JointConfig): string {
  const incoming = describeVoters(config.incoming);
  return config.outgoing.size === 0 ? incoming : `${incoming}&&${describeVoters(config.outgoing)}`;
}

export function describeTrackerConfig(config: TrackerConfig): string {
  let text = `voters=${describeJoint(config.voters)}`;
  if (config.learners.size > 0) text += ` learners=${describeVoters(config.learners)}`;
  if (config.learnersNext.size > 0) text += ` learners_next=${describeVoters(config.learnersNext)}`;
  return config.autoLeave ? `${text} autoleave` : text;
}

export function describeProgress(progress: Progress): string {
  let text = `${progress.state} match=${progress.match} next=${progress.next}`;
  if (progress.isLearner) text += ' learner';
  if (progress.paused) text += ' paused';
  if (progress.pendingSnapshot > 0) text += ` pendingSnap=${progress.pendingSnapshot}`;
  if (!progress.recentActive) text += ' inactive';
  if (progress.inflights.count > 0)
    text += ` inflight=${progress.inflights.count}${progress.inflights.full ? '[full]' : ''}`;
  return text;
}

/**
 * The outgoing messages of a Raft node, in two queues. `messages` may be sent immediately. `messagesAfterAppend` holds
 * responses such as votes and append acknowledgements, which may be sent only after the state that they confirm is
 * durable. A node's acknowledgements to itself are in that queue too.
 */
import { assert } from '../base/index.ts';
import { blankMessage, type Message, type MessageDraft, type MessageType } from './message.ts';

export class Outbox {
  messages: Message[] = [];
  messagesAfterAppend: Message[] = [];
  readonly #nodeId: number;

  constructor(id: number) {
    this.#nodeId = id;
  }

  get isEmpty(): boolean {
    return this.messages.length === 0 && this.messagesAfterAppend.length === 0;
  }

  /** Returns a message from this node, which the caller fills in and posts. */
  createMessage(type: MessageType, to: number, term: number): MessageDraft {
    return blankMessage(type, to, this.#nodeId, term);
  }

  post(message: Message): void {
    assert(message.to !== this.#nodeId, 'a node may send only acknowledgements to itself');
    this.messages.push(message);
  }

  /** Removes and returns the heartbeats and the responses to heartbeats. */
  takeHeartbeats(): readonly Message[] {
    const isHeartbeat = ({ type }: Message): boolean => type === 'MsgHeartbeat' || type === 'MsgHeartbeatResp';
    const taken = this.messages.filter(isHeartbeat);
    if (taken.length > 0) this.messages = this.messages.filter((message) => !isHeartbeat(message));
    return taken;
  }

  /** Acknowledges that the log matches the leader's up to `index`. */
  acknowledge(to: number, term: number, index: number): void {
    const draft = this.createMessage('MsgAppResp', to, term);
    draft.index = index;
    this.messagesAfterAppend.push(draft);
  }

  /** Rejects the append after `index`. `hint` is the index at which the logs may match, with this node's term there. */
  rejectAppend(to: number, term: number, index: number, hint: { readonly index: number; readonly term: number }): void {
    const draft = this.createMessage('MsgAppResp', to, term);
    draft.index = index;
    draft.reject = true;
    draft.rejectHint = hint.index;
    draft.logTerm = hint.term;
    this.messagesAfterAppend.push(draft);
  }

  sendVoteResponse(
    type: 'MsgVoteResp' | 'MsgPreVoteResp',
    to: number,
    term: number,
    verdict: 'granted' | 'rejected',
  ): void {
    const draft = this.createMessage(type, to, term);
    draft.reject = verdict === 'rejected';
    this.messagesAfterAppend.push(draft);
  }

  /** Forwards a request to the leader, keeping its original sender. */
  forward(message: Message, lead: number, term: number): void {
    const draft = this.createMessage(message.type, lead, term);
    if (message.from !== 0) draft.from = message.from;
    draft.entries = message.entries;
    this.post(draft);
  }
}

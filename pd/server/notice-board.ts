/**
 * Publish and subscribe through PD, by long polling. A notice carries no data: it only says that something under its
 * topic has changed. The board is not persisted, so the first response after a restart or a change of leader tells the
 * client that anything may have changed.
 */

import type { Env, TimerHandle } from '../../base/index.ts';
import { NOTIFICATION_LONG_POLL_MS, type NotificationCursor, type NotificationResponse } from '../client/pd-admin.ts';
import { PdError } from '../protocol/messages.ts';

/** Beyond these limits, requests are rejected and their clients poll instead. */
const MAX_TOPICS = 256;
const MAX_LONG_POLLS = 16_384;

export class TopicNotifier {
  readonly #env: Pick<Env, 'timers'>;
  /** The time of its creation, which distinguishes it from the boards of other leaders. */
  readonly #instanceId: string;
  /** The sequence number of each topic's last notice. */
  readonly #sequenceByTopic = new Map<string, number>();
  #sequence = 0;
  readonly #pendingLongPolls = new Map<() => void, TimerHandle>();
  #isClosed = false;

  constructor(env: Pick<Env, 'timers' | 'clock'>) {
    this.#env = env;
    this.#instanceId = `${env.clock.nowMicros()} ${env.clock.monotonicMs()}`;
  }

  publish(topics: readonly string[]): void {
    if (new Set([...this.#sequenceByTopic.keys(), ...topics]).size > MAX_TOPICS)
      throw new PdError('invalid-value', `cannot publish a notice: PD keeps at most ${MAX_TOPICS} topics`);
    this.#sequence++;
    for (const topic of topics) this.#sequenceByTopic.set(topic, this.#sequence);
    this.#completeLongPolls();
  }

  /** Resolves with the topics published after `cursor` as soon as there are any, or with none after a timeout. */
  async next(cursor: NotificationCursor | undefined): Promise<NotificationResponse> {
    const isKnown = cursor?.boardId === this.#instanceId;
    if (isKnown && cursor.sequence === this.#sequence) await this.#untilPublished();
    if (this.#isClosed) throw new PdError('unavailable', 'not leader');
    const topics = isKnown
      ? [...this.#sequenceByTopic].flatMap(([topic, at]) => (at > cursor.sequence ? [topic] : []))
      : null;
    return { cursor: { boardId: this.#instanceId, sequence: this.#sequence }, topics };
  }

  close(): void {
    this.#isClosed = true;
    this.#completeLongPolls();
  }

  #untilPublished(): Promise<void> {
    if (this.#isClosed) return Promise.resolve();
    if (this.#pendingLongPolls.size >= MAX_LONG_POLLS)
      throw new PdError('invalid-value', 'too many clients wait for notices');
    return new Promise((resolve) => {
      const timer = this.#env.timers.after(NOTIFICATION_LONG_POLL_MS, () => {
        this.#pendingLongPolls.delete(resolve);
        resolve();
      });
      this.#pendingLongPolls.set(resolve, timer);
    });
  }

  #completeLongPolls(): void {
    for (const [respond, timer] of this.#pendingLongPolls) {
      timer.cancel();
      respond();
    }
    this.#pendingLongPolls.clear();
  }
}

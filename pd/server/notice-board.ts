/**
 * Publish and subscribe through PD, by long polling. A notice carries no data: it only says that something under its
 * topic has changed. The board is not persisted, so the first response after a restart or a change of leader tells the
 * client that anything may have changed.
 */

import type { Env, TimerHandle } from '../../base/index.ts';
import { NOTICE_WAIT_MS, type NoticeCursor, type NoticeResponse } from '../client/pd-admin.ts';
import { PdError } from '../protocol/messages.ts';

/** Beyond these limits, requests are rejected and their clients poll instead. */
const MAX_TOPICS = 256;
const MAX_WAITING = 16_384;

export class NoticeBoard {
  readonly #env: Pick<Env, 'timers'>;
  /** The time of its creation, which distinguishes it from the boards of other leaders. */
  readonly #boardId: string;
  /** The sequence number of each topic's last notice. */
  readonly #topics = new Map<string, number>();
  #sequence = 0;
  readonly #waiting = new Map<() => void, TimerHandle>();
  #isClosed = false;

  constructor(env: Pick<Env, 'timers' | 'clock'>) {
    this.#env = env;
    this.#boardId = `${env.clock.nowMicros()} ${env.clock.monotonicMs()}`;
  }

  publish(topics: readonly string[]): void {
    if (new Set([...this.#topics.keys(), ...topics]).size > MAX_TOPICS)
      throw new PdError('invalid-value', `cannot publish a notice: PD keeps at most ${MAX_TOPICS} topics`);
    this.#sequence++;
    for (const topic of topics) this.#topics.set(topic, this.#sequence);
    this.#respondToAll();
  }

  /** Resolves with the topics published after `cursor` as soon as there are any, or with none after a timeout. */
  async next(cursor: NoticeCursor | undefined): Promise<NoticeResponse> {
    const isKnown = cursor?.boardId === this.#boardId;
    if (isKnown && cursor.sequence === this.#sequence) await this.#untilPublished();
    if (this.#isClosed) throw new PdError('unavailable', 'not leader');
    const topics = isKnown ? [...this.#topics].flatMap(([topic, at]) => (at > cursor.sequence ? [topic] : [])) : null;
    return { cursor: { boardId: this.#boardId, sequence: this.#sequence }, topics };
  }

  close(): void {
    this.#isClosed = true;
    this.#respondToAll();
  }

  #untilPublished(): Promise<void> {
    if (this.#isClosed) return Promise.resolve();
    if (this.#waiting.size >= MAX_WAITING) throw new PdError('invalid-value', 'too many clients wait for notices');
    return new Promise((resolve) => {
      const timer = this.#env.timers.after(NOTICE_WAIT_MS, () => {
        this.#waiting.delete(resolve);
        resolve();
      });
      this.#waiting.set(resolve, timer);
    });
  }

  #respondToAll(): void {
    for (const [respond, timer] of this.#waiting) {
      timer.cancel();
      respond();
    }
    this.#waiting.clear();
  }
}

/** `PeerThreads` over the links between the first thread and each other. The first thread relays between the others. */

import { recoverWith, type ThreadLink, type Timers, withTimeout } from '../../base/index.ts';
import type { PeerThreads } from '../session/monitoring/peer-threads.ts';

const PEER_SERVICE = 'peer';
const ANSWER_TIMEOUT_MS = 3000;

interface PeerService {
  ask(thread: number, topic: string, question: unknown): unknown;
}

export class LinkedPeers implements PeerThreads {
  /** The number of sessions of each thread. */
  readonly sessionCounts: Int32Array;
  readonly #own: number;
  readonly #timers: Timers;
  readonly #links = new Map<number, PeerService>();
  readonly #handlers = new Map<string, (question: never) => unknown>();

  /** The first thread has the number 0. */
  constructor(own: number, sessionCounts: Int32Array, timers: Timers) {
    this.#own = own;
    this.sessionCounts = sessionCounts;
    this.#timers = timers;
  }

  connect(thread: number, link: ThreadLink): void {
    link.serve<PeerService>(PEER_SERVICE, { ask: (to, topic, question) => this.#route(to, topic, question) });
    this.#links.set(thread, link.remote<PeerService>(PEER_SERVICE));
  }

  get isFirst(): boolean {
    return this.#own === 0;
  }

  get sessionsElsewhere(): number {
    return this.#others().reduce((sum, thread) => sum + Atomics.load(this.sessionCounts, thread), 0);
  }

  noteSessions(count: number): void {
    Atomics.store(this.sessionCounts, this.#own, count);
  }

  answer<Question>(topic: string, handler: (question: Question) => unknown): void {
    this.#handlers.set(topic, handler);
  }

  async askAll<Answer>(topic: string, question?: unknown): Promise<readonly Answer[]> {
    const answers = await Promise.all(this.#askOthers(topic, question));
    return answers.filter((answer) => answer !== undefined) as Answer[];
  }

  askAny(topic: string, question: unknown): Promise<unknown> {
    const answers = this.#askOthers(topic, question);
    return new Promise((resolve) => {
      for (const answer of answers) void answer.then((value) => value !== undefined && resolve(value));
      void Promise.all(answers).then(() => resolve(undefined));
    });
  }

  #others(): readonly number[] {
    return [...this.sessionCounts.keys()].filter((thread) => thread !== this.#own);
  }

  #askOthers(topic: string, question: unknown): readonly Promise<unknown>[] {
    return this.#others().map((thread) => {
      const answer = Promise.resolve(this.#route(thread, topic, question)).catch(recoverWith(() => undefined));
      return withTimeout(this.#timers, ANSWER_TIMEOUT_MS, answer);
    });
  }

  #route(thread: number, topic: string, question: unknown): unknown {
    if (thread === this.#own) return this.#handlers.get(topic)?.(question as never);
    return this.#links.get(this.#own === 0 ? thread : 0)?.ask(thread, topic, question);
  }
}

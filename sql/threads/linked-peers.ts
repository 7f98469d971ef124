/** `PeerThreads` over the links between the first thread and each other. The first thread relays between the others. */

import {
  defined,
  newQuickReplies,
  type QuickReplies,
  recoverWith,
  type ThreadLink,
  type Timers,
  withTimeout,
} from '../../base/index.ts';
import type { PeerThreads } from '../session/monitoring/peer-threads.ts';
import { SharedHelperTurns } from './helper-turns.ts';

const PEER_SERVICE = 'peer';
const ANSWER_TIMEOUT_MS = 3000;
/** Memory is published in this unit, so that small statements do not write to memory that other cores read. */
const MEMORY_UNIT_BYTES = 256 * 1024;

interface PeerService {
  ask(thread: number, topic: string, question: unknown): unknown;
}

/** The counters that all threads share. The arrays of several elements have one for each thread. */
export interface PeerCounters {
  readonly lastConnectionId: Uint32Array;
  readonly sessions: Int32Array;
  readonly memoryUnits: Int32Array;
  /** See `SharedHelperTurns`. */
  readonly helperTurn: Int32Array;
  readonly lockReplies: QuickReplies;
}

export function newPeerCounters(threads: number): PeerCounters {
  const words = (count: number): SharedArrayBuffer => new SharedArrayBuffer(count * Int32Array.BYTES_PER_ELEMENT);
  return {
    lastConnectionId: new Uint32Array(words(1)),
    sessions: new Int32Array(words(threads)),
    memoryUnits: new Int32Array(words(threads)),
    helperTurn: new Int32Array(words(1)),
    lockReplies: newQuickReplies(threads),
  };
}

export class LinkedPeers implements PeerThreads {
  readonly own: number;
  readonly counters: PeerCounters;
  readonly helperTurns: SharedHelperTurns;
  readonly #timers: Timers;
  readonly #links = new Map<number, { readonly link: ThreadLink; readonly peer: PeerService }>();
  readonly #handlers = new Map<string, (question: never) => unknown>();
  readonly #services: ((link: ThreadLink) => () => void)[] = [];

  constructor(own: number, counters: PeerCounters, timers: Timers) {
    this.own = own;
    this.counters = counters;
    this.helperTurns = new SharedHelperTurns(counters.helperTurn, own);
    this.#timers = timers;
  }

  /** Adds a service for the threads that connect later. It returns the function to call when one has ended. */
  serveEach(serve: (link: ThreadLink) => () => void): void {
    this.#services.push(serve);
  }

  /** Returns the function to call when the thread has ended. */
  connect(thread: number, link: ThreadLink): () => void {
    link.serve<PeerService>(PEER_SERVICE, { ask: (to, topic, question) => this.#route(to, topic, question) });
    this.#links.set(thread, { link, peer: link.remote<PeerService>(PEER_SERVICE) });
    const endings = this.#services.map((serve) => serve(link));
    return () => {
      this.#links.delete(thread);
      for (const counts of [this.counters.sessions, this.counters.memoryUnits]) Atomics.store(counts, thread, 0);
      new SharedHelperTurns(this.counters.helperTurn, thread).release();
      for (const ended of endings) ended();
    };
  }

  get isFirst(): boolean {
    return this.own === 0;
  }

  get hasOthers(): boolean {
    return this.#links.size > 0;
  }

  get linkToFirst(): ThreadLink {
    return defined(this.#links.get(0), 'this is not the first thread').link;
  }

  newConnectionId(): number {
    return Atomics.add(this.counters.lastConnectionId, 0, 1) || this.newConnectionId();
  }

  get sessionsElsewhere(): number {
    return this.#sumOfOthers(this.counters.sessions);
  }

  noteSessions(count: number): void {
    Atomics.store(this.counters.sessions, this.own, count);
  }

  get statementBytesElsewhere(): number {
    return this.#sumOfOthers(this.counters.memoryUnits) * MEMORY_UNIT_BYTES;
  }

  noteStatementBytes(bytes: number): void {
    const units = Math.floor(bytes / MEMORY_UNIT_BYTES);
    if (this.counters.memoryUnits[this.own] !== units) Atomics.store(this.counters.memoryUnits, this.own, units);
  }

  #sumOfOthers(counts: Int32Array): number {
    let sum = 0;
    for (let thread = 0; thread < counts.length; thread++) if (thread !== this.own) sum += counts[thread]!;
    return sum;
  }

  answer<Question>(topic: string, handler: (question: Question) => unknown): void {
    this.#handlers.set(topic, handler);
  }

  /** Waits without a time limit. On the first thread, it calls its own handler. */
  async askFirst<Answer>(topic: string, question?: unknown): Promise<Answer> {
    return this.#route(0, topic, question) as Answer;
  }

  async askAll<Answer>(topic: string, question?: unknown): Promise<readonly Answer[]> {
    const answers = await Promise.all(this.#askOthers(topic, question));
    return answers.filter((answer) => answer !== undefined) as Answer[];
  }

  /** With `isPatient`, it also waits for a thread that is busy for long. */
  askAny(topic: string, question: unknown, { isPatient = false } = {}): Promise<unknown> {
    const answers = this.#askOthers(topic, question, isPatient);
    return new Promise((resolve) => {
      for (const answer of answers) void answer.then((value) => value !== undefined && resolve(value));
      void Promise.all(answers).then(() => resolve(undefined));
    });
  }

  #askOthers(topic: string, question: unknown, isPatient = false): readonly Promise<unknown>[] {
    const threads = this.isFirst ? this.#links.keys() : this.counters.sessions.keys();
    return [...threads]
      .filter((thread) => thread !== this.own)
      .map((thread) => {
        const answer = Promise.resolve(this.#route(thread, topic, question)).catch(recoverWith(() => undefined));
        return isPatient ? answer : withTimeout(this.#timers, ANSWER_TIMEOUT_MS, answer);
      });
  }

  #route(thread: number, topic: string, question: unknown): unknown {
    if (thread === this.own) return this.#handlers.get(topic)?.(question as never);
    return this.#links.get(this.isFirst ? thread : 0)?.peer.ask(thread, topic, question);
  }
}

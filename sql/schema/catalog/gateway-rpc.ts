/**
 * RPC between gateways through the KV store. The caller writes a request record. The target finds it after a change
 * notice or at its next poll, and replaces it with a response record. A call takes several transactions, so it suits only
 * rare operations, such as KILL on another gateway and the cluster-wide process list.
 *
 * The records exist until the caller gets the response or times out. Those of a dead gateway are deleted with its
 * registration.
 */

import { type Env, type Key, type KeyRange, keyOf, pause, prefixRange, reportIfBug } from '../../../base/index.ts';
import type { Storage, Transaction } from '../../../tikv-lite/index.ts';
import { inTransaction } from './metadata-transaction.ts';
import { firstPage } from './range-scans.ts';

/** Inside the key range that every gateway polls. */
export const QUESTION_PREFIX = 'mshoal:gateway:q:';
const ANSWER_PREFIX = 'mshoal:gateway-answer:';
const POLL_MS = 25;
const PAGE = 256;

export interface Question {
  /** Unique among all gateways: `from` and a number. */
  readonly id: string;
  readonly from: string;
  readonly to: string;
  /** Plain JSON. */
  readonly body: unknown;
}

function questionKey(id: string): Key {
  return keyOf(`${QUESTION_PREFIX}${id}`);
}

function answerKey(id: string): Key {
  return keyOf(`${ANSWER_PREFIX}${id}`);
}

/** Deletes the requests from and to a removed gateway, and the responses addressed to it. */
export async function deleteGatewayRpcs(
  transaction: Transaction,
  gatewayId: string,
  questions: readonly Question[],
): Promise<void> {
  for (const { id, from, to } of questions) {
    if (from === gatewayId || to === gatewayId) transaction.delete(questionKey(id));
  }
  const answers: KeyRange = prefixRange(answerKey(`${gatewayId}:`));
  const scanner = transaction.scan(answers, {});
  for (const { key } of await firstPage(scanner, PAGE)) transaction.delete(key);
}

export class GatewayRpc {
  readonly #env: Env;
  readonly #storage: Storage;
  readonly #gatewayId: string;
  readonly #answering = new Set<string>();
  #answer: ((body: unknown) => unknown) | undefined;
  readonly #handlers = new Map<unknown, (body: unknown) => unknown>();
  #questions = 0;

  constructor(env: Env, storage: Storage, gatewayId: string) {
    this.#env = env;
    this.#storage = storage;
    this.#gatewayId = gatewayId;
  }

  /** Sets the handler for requests from other gateways. It must return plain JSON. */
  serve(answer: (body: unknown) => unknown): void {
    this.#answer = answer;
  }

  /** Sets a handler that takes precedence for the requests whose `kind` field has this value. */
  serveKind(kind: string, answer: (body: unknown) => unknown): void {
    this.#handlers.set(kind, answer);
  }

  /** Sends a request and returns the response, or undefined on timeout. */
  async ask(to: string, body: unknown, timeoutMs: number): Promise<unknown> {
    const { clock } = this.#env;
    const id = `${this.#gatewayId}:${++this.#questions}`;
    const question: Question = { id, from: this.#gatewayId, to, body };
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    await inTransaction(this.#storage, (transaction) => {
      transaction.put(questionKey(id), Buffer.from(JSON.stringify(question)));
    });
    this.#storage.notices?.publish('schema');
    let answer: Uint8Array | undefined;
    while (answer === undefined && clock.monotonicMs() < deadlineMs) {
      await pause(this.#env.timers, POLL_MS);
      answer = await this.#storage.getLatest(answerKey(id));
    }
    await inTransaction(this.#storage, (transaction) => {
      transaction.delete(questionKey(id));
      transaction.delete(answerKey(id));
    });
    return answer === undefined ? undefined : (JSON.parse(Buffer.from(answer).toString()) as unknown);
  }

  /** Handles the requests found by a poll. Each is handled once, in the background. */
  receive(questions: readonly Question[]): void {
    for (const question of questions) {
      if (question.to !== this.#gatewayId || this.#answering.has(question.id)) continue;
      this.#answering.add(question.id);
      // After a failure, the caller times out or the next poll finds the request again.
      void this.#reply(question)
        .catch(reportIfBug)
        .finally(() => this.#answering.delete(question.id));
    }
  }

  async #reply({ id, body }: Question): Promise<void> {
    const handler = this.#handlers.get((body as { readonly kind?: string }).kind) ?? this.#answer;
    const answer = Buffer.from(JSON.stringify((await handler?.(body)) ?? null));
    await inTransaction(this.#storage, async (transaction) => {
      if ((await transaction.get(questionKey(id))) === undefined) return;
      transaction.delete(questionKey(id));
      transaction.put(answerKey(id), answer);
    });
  }
}

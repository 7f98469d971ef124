/**
 * RPC between gateways through the KV store. The caller writes a request record. The target finds it after a change
 * notice or at its next poll, and replaces it with a response record. A call takes several transactions, so it suits only
 * rare operations, such as KILL on another gateway and the cluster-wide process list. In return, it works
 * between gateways that have no network path to each other.
 *
 * The records exist until the caller gets the response or times out. Those of a dead gateway are deleted with its
 * registration.
 */

import { type Env, type Key, type KeyRange, keyOf, pause, prefixRange, reportIfBug } from '../../../base/index.ts';
import { type Storage, type Transaction, TransactionError } from '../../../tikv-lite/index.ts';
import { decodeRecord, encodeRecord } from '../../metadata/json-records.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import { firstPage } from '../../metadata/range-scans.ts';

/** Inside the key range that every gateway polls. */
export const REQUEST_PREFIX = 'mshoal:gateway:q:';
const RESPONSE_PREFIX = 'mshoal:gateway-answer:';
const POLL_MS = 25;
const SCAN_PAGE_SIZE = 256;
const RESPONSE_TIMEOUT_MS = 3000;
/** This is longer than the schema lease, after which a dead gateway is evicted. */
const MAX_RESPONSE_WAIT_MS = 30_000;

/** The part of `Membership` that calls need. */
interface Members {
  readonly gatewayId: string;
  gateways(): Promise<readonly { readonly gatewayId: string; readonly address: string }[]>;
}

export interface RpcRequest {
  /** Unique among all gateways: `from` and a number. */
  readonly id: string;
  readonly from: string;
  readonly to: string;
  /** Plain JSON. */
  readonly body: unknown;
}

function requestKey(id: string): Key {
  return keyOf(`${REQUEST_PREFIX}${id}`);
}

function responseKey(id: string): Key {
  return keyOf(`${RESPONSE_PREFIX}${id}`);
}

/** Deletes the requests from and to a removed gateway, and the responses addressed to it. */
export async function deleteGatewayRpcs(
  transaction: Transaction,
  gatewayId: string,
  questions: readonly RpcRequest[],
): Promise<void> {
  for (const { id, from, to } of questions) {
    if (from === gatewayId || to === gatewayId) transaction.delete(requestKey(id));
  }
  const answers: KeyRange = prefixRange(responseKey(`${gatewayId}:`));
  const scanner = transaction.scan(answers, {});
  for (const { key } of await firstPage(scanner, SCAN_PAGE_SIZE)) transaction.delete(key);
}

export class GatewayRpc {
  readonly #env: Env;
  readonly #storage: Storage;
  readonly #members: Members;
  readonly #requestsInProgress = new Set<string>();
  #defaultHandler: ((body: unknown) => unknown) | undefined;
  readonly #handlers = new Map<unknown, (body: unknown) => unknown>();
  #requestCount = 0;

  constructor(env: Env, storage: Storage, members: Members) {
    this.#env = env;
    this.#storage = storage;
    this.#members = members;
  }

  /** Sets the handler for requests from other gateways. It must return plain JSON. */
  setDefaultHandler(answer: (body: unknown) => unknown): void {
    this.#defaultHandler = answer;
  }

  /** Sets a handler that takes precedence for the requests whose `kind` field has this value. */
  setHandlerForKind(kind: string, answer: (body: unknown) => unknown): void {
    this.#handlers.set(kind, answer);
  }

  /** Sends a request and returns the response, or undefined on timeout. */
  async sendRequest(to: string, body: unknown, timeoutMs: number): Promise<unknown> {
    const { clock } = this.#env;
    const id = `${this.#members.gatewayId}:${++this.#requestCount}`;
    const question: RpcRequest = { id, from: this.#members.gatewayId, to, body };
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    await inTransaction(this.#storage, (transaction) => {
      transaction.put(requestKey(id), encodeRecord(question));
    });
    this.#storage.notices?.publish('schema');
    let answer: Uint8Array | undefined;
    while (answer === undefined && clock.monotonicMs() < deadlineMs) {
      await pause(this.#env.timers, POLL_MS);
      answer = await this.#storage.getLatest(responseKey(id));
    }
    await inTransaction(this.#storage, (transaction) => {
      transaction.delete(requestKey(id));
      transaction.delete(responseKey(id));
    });
    return answer === undefined ? undefined : decodeRecord<unknown>(answer);
  }

  /** Repeats a request about AUTO_INCREMENT values until the gateway responds. Returns undefined if it has left the cluster. */
  async askUntilEvicted(to: string, request: unknown): Promise<readonly string[] | undefined> {
    const deadlineMs = this.#env.clock.monotonicMs() + MAX_RESPONSE_WAIT_MS;
    for (;;) {
      const gateway = (await this.#members.gateways()).find(({ gatewayId }) => gatewayId === to);
      if (gateway === undefined) return undefined;
      if (this.#env.clock.monotonicMs() >= deadlineMs)
        throw new TransactionError('unavailable', `gateway ${gateway.address} did not release an AUTO_INCREMENT value`);
      const response = await this.sendRequest(to, request, RESPONSE_TIMEOUT_MS);
      if (Array.isArray(response)) return response;
    }
  }

  /** Handles the requests found by a poll. Each is handled once, in the background. */
  handleRequests(questions: readonly RpcRequest[]): void {
    for (const question of questions) {
      if (question.to !== this.#members.gatewayId || this.#requestsInProgress.has(question.id)) continue;
      this.#requestsInProgress.add(question.id);
      // After a failure, the caller times out or the next poll finds the request again.
      void this.#reply(question)
        .catch(reportIfBug)
        .finally(() => this.#requestsInProgress.delete(question.id));
    }
  }

  async #reply({ id, body }: RpcRequest): Promise<void> {
    const handler = this.#handlers.get((body as { readonly kind?: string }).kind) ?? this.#defaultHandler;
    const answer = encodeRecord((await handler?.(body)) ?? null);
    await inTransaction(this.#storage, async (transaction) => {
      if ((await transaction.get(requestKey(id))) === undefined) return;
      transaction.delete(requestKey(id));
      transaction.put(responseKey(id), answer);
    });
  }
}

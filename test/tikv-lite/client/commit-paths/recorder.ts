/**
 * Writes down the requests of one client with their replies, in the order in which they are sent, and injects faults.
 * Timestamps get names and TTLs are rounded down to seconds, so that the text does not depend on timing.
 */

import { type Key, MAX_TS, NO_TS, type Ts, type ValueOrPromise } from '../../../../base/index.ts';
import { NEVER_EXPIRES } from '../../../../tikv-lite/mvcc/lock.ts';
import type { Call, Observer } from './deployments.ts';

/** Replaces the ordinary handling of a call. */
export type Fault = (call: Call) => ValueOrPromise<unknown>;

const MAX_LISTED_ITEMS = 4;
const MAX_KEY_CHARACTERS = 24;
/** These fields repeat the transaction's start, or depend on timing. */
const OMITTED_FIELDS = new Set(['startTs', 'value', 'order', 'ttlMs', 'message', 'lock']);

export class Recorder implements Observer {
  readonly #lines: string[] = [];
  readonly #names = new Map<Ts, string>();
  readonly #faults: { readonly method: string; readonly fault: Fault; times: number }[] = [];
  #fetched = 0;
  #isRecording = false;

  start(startTs: Ts): void {
    this.#lines.length = 0;
    this.#fetched = 0;
    this.#names.clear();
    this.#names.set(startTs, 'start');
    this.#isRecording = true;
  }

  /** Ends the recording, and returns its lines. Equal lines in a row are counted. */
  stop(): readonly string[] {
    this.#isRecording = false;
    this.#faults.length = 0;
    const runs: { readonly line: string; count: number }[] = [];
    for (const line of this.#lines) {
      if (runs.at(-1)?.line === line) runs.at(-1)!.count++;
      else runs.push({ line, count: 1 });
    }
    return runs.map(({ line, count }) => (count === 1 ? line : `${line} (${count} times)`));
  }

  note(line: string): void {
    this.#lines.push(line);
  }

  /** Applies a fault to the next calls of a method. Faults for one method apply one after the other. */
  inject(method: string, fault: Fault, times = 1): void {
    this.#faults.push({ method, fault, times });
  }

  onTimestamp(ts: Ts): void {
    if (!this.#isRecording) return;
    this.#names.set(ts, `ts${++this.#fetched}`);
    this.note(`  PD ${this.describe(ts)}`);
  }

  intercept(call: Call): ValueOrPromise<unknown> {
    if (!this.#isRecording) return call.send();
    const at = this.#lines.push(`  ${call.region} ${call.method} ${this.#fields(call.request)}`) - 1;
    const onReply = (reply: unknown): unknown => {
      if (reply !== undefined) this.#lines[at] += ` -> ${this.#fields(reply)}`;
      return reply;
    };
    const onError = (error: unknown): never => {
      this.#lines[at] += ` -> throws ${(error as Error).message}`;
      throw error;
    };
    const injected = this.#faults.find(({ method, times }) => method === call.method && times > 0);
    if (injected !== undefined) injected.times--;
    try {
      const reply = injected === undefined ? call.send() : injected.fault(call);
      return reply instanceof Promise ? reply.then(onReply, onError) : onReply(reply);
    } catch (error) {
      return onError(error);
    }
  }

  describe(value: unknown): string {
    if (typeof value === 'bigint') return this.#timestamp(value as Ts);
    if (typeof value === 'string') return describeKey(value as Key);
    if (Array.isArray(value)) {
      if (value.length <= MAX_LISTED_ITEMS) return `[${value.map((item) => this.describe(item)).join(', ')}]`;
      return `[${value.length} from ${this.describe(value[0])}]`;
    }
    return typeof value === 'object' && value !== null ? `(${this.#fields(value)})` : String(value);
  }

  #fields(value: unknown): string {
    if (typeof value !== 'object' || value === null || Array.isArray(value)) return this.describe(value);
    return Object.entries(value)
      .filter(([name, field]) => !OMITTED_FIELDS.has(name) && field !== undefined && field !== false && field !== NO_TS)
      .map(([name, field]) => {
        if (field === true) return name;
        if (['kind', 'op', 'action', 'key'].includes(name)) return this.describe(field);
        if (name.endsWith('TtlMs')) return `ttl=${field >= NEVER_EXPIRES ? 'never' : `${Math.floor(field / 1000)}s`}`;
        return `${name}=${this.describe(field)}`;
      })
      .join(' ');
  }

  #timestamp(ts: Ts): string {
    if (ts === NO_TS) return 'none';
    if (ts === MAX_TS) return 'max';
    const previous = this.#names.get((ts - 1n) as Ts);
    return this.#names.get(ts) ?? (previous === undefined ? 'other' : `${previous}+1`);
  }
}

function describeKey(key: Key): string {
  const text = key.replace(/[^ -~]+/g, '~');
  return text.length > 2 * MAX_KEY_CHARACTERS ? `${text.slice(0, MAX_KEY_CHARACTERS)}…` : text;
}

/**
 * Stores the global bindings for all gateways, as one JSON record each under `mshoal:binding:record:DIGEST`. Every change
 * also writes a version key. That serializes concurrent changes, and lets other gateways poll a single key.
 */

import { keyOf, prefixRange, type Ts } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import type { Reader, Storage } from '../../../tikv-lite/index.ts';
import { decodeRecord, encodeRecord } from '../../metadata/json-records.ts';
import { bindingsVersionKey } from '../../metadata/meta-keys.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import { scanAll } from '../../metadata/range-scans.ts';
import { MAX_GLOBAL_BINDINGS, MAX_SESSION_BINDINGS } from './limits.ts';
import { type BindingSet, NO_BINDINGS, type PlanBinding } from './plan-binding.ts';

export const FORMAT = 1;

const RECORD_PREFIX = 'mshoal:binding:record:';

/** Receives the current binding, and returns the new one, or undefined to drop it. It may be called several times. */
export type BindingEdit = (binding: PlanBinding | undefined) => PlanBinding | undefined;

export class BindingStore {
  global: BindingSet = NO_BINDINGS;
  readonly #storage: Storage;
  /** The version key's value and the timestamp at which `global` was read. */
  #version = '';
  #readTs: Ts | undefined;
  #lastBindingSetId = 0;

  private constructor(storage: Storage) {
    this.#storage = storage;
  }

  static async open(storage: Storage): Promise<BindingStore> {
    const store = new BindingStore(storage);
    await store.refresh();
    return store;
  }

  /** Reloads the global bindings if they have changed. */
  async refresh(): Promise<void> {
    const version = Buffer.from((await this.#storage.getLatest(bindingsVersionKey)) ?? []).toString();
    if (version === this.#version) return;
    const ts = await this.#storage.currentTs();
    const bindings = await readBindings(this.#storage.snapshot(ts));
    // A refresh that started later may have finished first.
    if (this.#readTs !== undefined && this.#readTs > ts) return;
    this.#readTs = ts;
    this.#version = version;
    this.global = this.#newBindingSet(bindings);
  }

  /** Changes one global binding. Throws error 1105 if there would be too many. */
  async changeGlobal(digest: string, edit: BindingEdit): Promise<void> {
    await inTransaction(this.#storage, async (transaction) => {
      const bindings = await readBindings(transaction);
      const binding = applyBindingEdit(bindings, digest, edit, MAX_GLOBAL_BINDINGS);
      if (binding === bindings.get(digest)) return;
      const key = keyOf(RECORD_PREFIX + digest);
      if (binding === undefined) transaction.delete(key);
      else transaction.put(key, encodeRecord({ format: FORMAT, binding }));
      transaction.put(bindingsVersionKey, Buffer.from(String(transaction.startTs)));
    });
    this.#storage.notices?.publish('settings');
    await this.refresh();
  }

  /** Returns a session's bindings with one of them changed. Throws error 1105 if there would be too many. */
  changeSession({ byDigest }: BindingSet, digest: string, edit: BindingEdit): BindingSet {
    const binding = applyBindingEdit(byDigest, digest, edit, MAX_SESSION_BINDINGS);
    const bindings = new Map(byDigest);
    if (binding === undefined) bindings.delete(digest);
    else bindings.set(digest, binding);
    return this.#newBindingSet(bindings);
  }

  #newBindingSet(byDigest: BindingSet['byDigest']): BindingSet {
    return byDigest.size === 0 ? NO_BINDINGS : { id: ++this.#lastBindingSetId, byDigest };
  }
}

function applyBindingEdit(
  bindings: BindingSet['byDigest'],
  digest: string,
  edit: BindingEdit,
  limit: number,
): PlanBinding | undefined {
  const binding = edit(bindings.get(digest));
  if (binding !== undefined && !bindings.has(digest) && bindings.size >= limit) throw sqlErrors.tooManyBindings(limit);
  return binding;
}

/** Records of a later format are skipped. They appear only while a cluster is being upgraded. */
async function readBindings(reader: Pick<Reader, 'scan'>): Promise<Map<string, PlanBinding>> {
  const bindings = new Map<string, PlanBinding>();
  for (const { value } of await scanAll(reader, prefixRange(keyOf(RECORD_PREFIX)))) {
    const { format, binding } = decodeRecord<{ format: number; binding: PlanBinding }>(value);
    if (format === FORMAT) bindings.set(binding.digest, binding);
  }

  return bindings;
}

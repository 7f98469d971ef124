/** A database that runs in this process. It wraps an instance, which `reset` replaces. */

import type { Duplex } from 'node:stream';
import { type PairStore, withResolvers } from '../base/index.ts';
import type { TimeZone } from '../engine/index.ts';
import { type PortableState, quoteIdentifier } from '../sql/index.ts';
import { loadEngine, MemoryEngine, storeEngine } from '../tikv-lite/index.ts';
import type { ShoalOptions } from './api.ts';
import type { Backend, ChangeSource, Connection } from './backend.ts';
import type { TableChangesOptions } from './change-events.ts';
import { resolveStartToken, streamChanges } from './changes.ts';
import type { Faults } from './faults.ts';
import { type PlainRequest, type PlainResponse, serveInProcess } from './fetch.ts';
import { type Instance, openInstance } from './instance.ts';
import { LocalConnection } from './local-connection.ts';
import { initializeDirectory, stageReplacement } from './restore-directory.ts';
import { compacted } from './snapshot-compaction.ts';

export interface Settings extends ShoalOptions {
  readonly database: string;
  readonly timeZone: string;
  readonly zone: TimeZone;
  readonly faults: Faults;
}

/** A data directory, a browser's storage, or undefined for memory. */
type Place = string | PairStore | undefined;

/** `initial` becomes the contents of a place that has none. */
async function openInstanceAt(place: Place, settings: Settings, initial: MemoryEngine | undefined): Promise<Instance> {
  if (place === undefined) return openInstance({ ...settings, place: initial?.copy() ?? new MemoryEngine() });
  if (typeof place === 'string') {
    if (initial !== undefined) await initializeDirectory(place, initial);
    return openInstance({ ...settings, place });
  }
  let engine = await loadEngine(place);
  if (engine === undefined && initial !== undefined) {
    engine = await compacted(initial);
    await storeEngine(place, engine);
  }
  return openInstance({ ...settings, place: engine ?? new MemoryEngine(), durable: place });
}

export class LocalBackend implements Backend {
  readonly #settings: Settings;
  readonly #place: Place;
  #instance: Instance;
  /** Resolves when the running reset has succeeded or failed. */
  #resetting: Promise<void> | undefined;
  /** Ends the open change streams. */
  #changeStreamsEnd = withResolvers();

  private constructor(settings: Settings, place: Place, instance: Instance) {
    this.#settings = settings;
    this.#place = place;
    this.#instance = instance;
  }

  static async open(place: Place, settings: Settings, initial: MemoryEngine | undefined): Promise<LocalBackend> {
    return new LocalBackend(settings, place, await openInstanceAt(place, settings, initial));
  }

  connect(database: string | undefined, portable?: PortableState): Promise<Connection> {
    return this.#withInstance((instance) => {
      const exists = database !== undefined && instance.sql.catalog.snapshot().hasDatabase(database);
      return LocalConnection.open(instance, exists ? database : undefined, portable);
    });
  }

  createDatabaseIfMissing(name: string): Promise<void> {
    return this.#withInstance(async (instance) => {
      if (instance.sql.catalog.snapshot().hasDatabase(name)) return;
      const connection = await LocalConnection.open(instance, undefined);
      await connection.runScript(`CREATE DATABASE IF NOT EXISTS ${quoteIdentifier(name)}`);
      await connection.close();
    });
  }

  changes(options: Partial<TableChangesOptions>): Promise<ChangeSource> {
    return this.#withInstance(async (instance) => {
      const ended = this.#changeStreamsEnd.promise;
      const from = await resolveStartToken(instance, options);
      const common = { instance, zone: this.#settings.zone, ddl: options.ddl ?? false, from };
      return {
        from,
        stream: (stop) => streamChanges({ ...common, closed: stop ? Promise.race([ended, stop]) : ended }),
      };
    });
  }

  /** Each `owner` has its own HTTP sessions. */
  fetch(request: PlainRequest, owner = ''): Promise<PlainResponse> {
    return this.#withInstance((instance) => serveInProcess(instance, request, owner));
  }

  async closeHttpSessions(owner: string): Promise<void> {
    const { httpEndpoints } = this.#instance;
    const endpoint = httpEndpoints.get(owner);
    httpEndpoints.delete(owner);
    await endpoint?.close();
  }

  accept(client: Duplex, isUnixSocket: boolean, ownerPassword?: string): void {
    void this.#withInstance(async ({ server, sql }) => {
      if (ownerPassword !== undefined) sql.sessions.loaded.acceptOwnerPassword(ownerPassword);
      server.accept(client, isUnixSocket);
    });
  }

  copy(): Promise<MemoryEngine> {
    return this.#withInstance(async (instance) => instance.copy());
  }

  reset(data: MemoryEngine): Promise<void> {
    return this.#withInstance(async (before) => {
      const reset = this.#replace(before, data);
      const ended = (): void => {
        this.#resetting = undefined;
      };
      this.#resetting = reset.then(ended, ended);
      await reset;
    });
  }

  async #replace(before: Instance, data: MemoryEngine): Promise<void> {
    const place = this.#place;
    if (place === undefined) {
      this.#instance = await openInstanceAt(place, this.#settings, data);
      return this.#closeInstance(before);
    }
    // Stored data can be open only once, so the old instance closes first.
    if (typeof place === 'string') await stageReplacement(place, data);
    await this.#closeInstance(before);
    try {
      if (typeof place !== 'string') await storeEngine(place, await compacted(data));
    } finally {
      this.#instance = await openInstanceAt(place, this.#settings, undefined);
    }
  }

  #closeInstance(instance: Instance): Promise<void> {
    this.#changeStreamsEnd.resolve();
    this.#changeStreamsEnd = withResolvers();
    return instance.close();
  }

  close(): Promise<void> {
    return this.#withInstance((instance) => this.#closeInstance(instance));
  }

  #withInstance<T>(work: (instance: Instance) => Promise<T>): Promise<T> {
    return this.#resetting === undefined ? work(this.#instance) : this.#resetting.then(() => this.#withInstance(work));
  }
}

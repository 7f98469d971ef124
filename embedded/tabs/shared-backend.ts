/**
 * A database in IndexedDB that the tabs of an origin share.
 *
 * The tab that holds the leader's Web Lock loads the data and runs the database. The other tabs send it their calls, and
 * wait for that lock. Each tab also holds a lock of its own, whose release tells the others that it has closed or
 * crashed. Nothing depends on timeouts, so a slow tab is never mistaken for a closed one.
 *
 * If the stored database is deleted, the leader closes. Each follower then finds it missing, and closes too.
 */

import {
  ResourceStack,
  randomHex,
  realEnv,
  reportIfBug,
  type Site,
  type TabChannel,
  unavailableInBrowser,
  withResolvers,
} from '../../base/index.ts';
import type { PortableState } from '../../sql/index.ts';
import type { MemoryEngine } from '../../tikv-lite/index.ts';
import type { Backend, ChangeSource, Connection } from '../backend.ts';
import type { Change, TableChange, TableChangesOptions } from '../change-events.ts';
import { ConnectionLost, databaseClosed, SqlError } from '../errors.ts';
import type { PlainRequest, PlainResponse } from '../fetch.ts';
import { LocalBackend, type Settings } from '../local-backend.ts';
import { FollowerService } from './follower-service.ts';
import { LeaderMonitor } from './leader-monitor.ts';
import { type LinkMessage, type LobbyMessage, namesOf, PROTOCOL, type Welcome } from './messages.ts';
import { RemoteBackend } from './remote-backend.ts';

/** The format of the data in IndexedDB: the keys and values of an in-memory store, one record each. */
export const BROWSER_FORMAT = 1;

type Leader = LocalBackend | RemoteBackend;

function storageLost(): SqlError {
  const fields = { code: 'ER_GET_ERRNO', errno: 1030, sqlState: 'HY000' };
  return new SqlError('IndexedDB: the database was deleted, or closed by the browser; open it again', fields);
}

export class SharedBackend implements Backend {
  readonly #site: Site;
  readonly #names: ReturnType<typeof namesOf>;
  readonly #settings: Settings;
  readonly #tabId = randomHex(realEnv.random, 16);
  readonly #lobby: TabChannel<LobbyMessage>;
  readonly #channel: TabChannel<LinkMessage>;
  /** Aborts all waits for locks. Its reason is the error of every later call. */
  readonly #end = new AbortController();
  readonly #resources = new ResourceStack();
  readonly #locks = new ResourceStack();
  readonly #followers = new Map<string, FollowerService>();
  /** It is pending while there is no leader, and resolves to undefined if the database closes meanwhile. */
  #leader = withResolvers<Leader | undefined>();
  #remote: RemoteBackend | undefined;
  /** Set once this tab leads and has loaded the data. */
  #local: LocalBackend | undefined;
  #hasLeaderLock = false;
  #hasFollowed = false;
  #monitor: LeaderMonitor | undefined;
  readonly #running: Promise<void>;
  #closed: Promise<void> | undefined;

  /** `initial` becomes the contents of a database that does not exist yet. */
  constructor(site: Site, name: string, settings: Settings, initial: MemoryEngine | undefined) {
    this.#site = site;
    this.#names = namesOf(name);
    this.#settings = settings;
    this.#lobby = site.openChannel<LobbyMessage>(this.#names.lobby, (message) => this.#onLobbyMessage(message));
    this.#channel = site.openChannel<LinkMessage>(this.#names.tab(this.#tabId), (message) => {
      if (message.kind === 'welcome') this.#follow(message);
      else this.#remote?.receive(message);
    });
    this.#running = this.#run(initial).catch((error: unknown) => void this.#closeWith(error));
  }

  async #run(initial: MemoryEngine | undefined): Promise<void> {
    if (!(await this.#acquire(this.#names.tab(this.#tabId)))) return;
    this.#join();
    const { onLeaderWait } = this.#settings;
    // The leader responds to each 'join', so that message serves as a ping.
    this.#monitor = onLeaderWait && new LeaderMonitor(() => this.#join(), onLeaderWait);
    if (!(await this.#acquire(this.#names.leaderLock).finally(() => this.#monitor?.close()))) return;
    this.#hasLeaderLock = true;
    this.#loseLeader();
    const store = await this.#site.openStore(this.#names.store, BROWSER_FORMAT, { mayCreate: !this.#hasFollowed });
    if (store === undefined) throw storageLost();
    this.#resources.add(store);
    store.lost.then(() => this.#closeWith(storageLost())).catch(reportIfBug);
    const local = this.#resources.add(await LocalBackend.open(store, this.#settings, initial));
    if (this.#end.signal.aborted) return;
    this.#local = local;
    this.#leader.resolve(local);
    this.#lobby.post({ kind: 'elected' });
  }

  /** Takes a lock that is held until the database closes. Returns false if it has closed first. */
  async #acquire(name: string): Promise<boolean> {
    const release = await this.#site.lock(name, this.#end.signal);
    if (release !== undefined) this.#locks.add({ close: release });
    return !this.#end.signal.aborted;
  }

  /** Calls `onGone` when another tab has closed its database, unless this one does so first. */
  #watchTab(tabId: string, onGone: () => void): void {
    this.#site.lock(this.#names.tab(tabId), this.#end.signal).then((release) => {
      release?.();
      if (!this.#end.signal.aborted) onGone();
    }, reportIfBug);
  }

  #join(): void {
    if (!this.#hasLeaderLock && !this.#end.signal.aborted) this.#lobby.post({ kind: 'join', tabId: this.#tabId });
  }

  #onLobbyMessage(message: LobbyMessage): void {
    if (message.kind === 'elected') this.#join();
    else if (this.#local !== undefined) this.#admit(message.tabId, this.#local);
  }

  #admit(tabId: string, local: LocalBackend): void {
    const { timeZone } = this.#settings;
    const welcome: Welcome = { kind: 'welcome', leaderId: this.#tabId, protocol: PROTOCOL, timeZone };
    if (!this.#followers.has(tabId)) {
      const service = new FollowerService(this.#site, this.#names.tab(tabId), local, welcome);
      this.#followers.set(tabId, service);
      this.#watchTab(tabId, () => {
        this.#followers.delete(tabId);
        service.close().catch(reportIfBug);
      });
    }
    this.#followers.get(tabId)?.greet();
  }

  #follow({ leaderId, protocol, timeZone }: Welcome): void {
    this.#monitor?.noteResponse();
    if (this.#hasLeaderLock || this.#remote?.leaderId === leaderId) return;
    if (protocol !== PROTOCOL || timeZone !== this.#settings.timeZone) {
      const difference = protocol === PROTOCOL ? `the time zone ${timeZone}` : 'another version of Shoal';
      const error = new Error(`another tab has this database open with ${difference}; reload or close all tabs`);
      void this.#closeWith(Object.assign(error, { code: 'SHOAL_TAB_MISMATCH' }));
      return;
    }
    this.#loseLeader();
    const remote = new RemoteBackend(leaderId, this.#channel);
    this.#remote = remote;
    this.#hasFollowed = true;
    this.#leader.resolve(remote);
    this.#watchTab(leaderId, () => {
      if (this.#remote === remote) this.#loseLeader();
    });
  }

  #loseLeader(): void {
    const remote = this.#remote;
    if (remote === undefined) return;
    this.#remote = undefined;
    this.#leader = withResolvers<Leader | undefined>();
    remote.lose();
  }

  async #currentLeader(): Promise<Leader> {
    const leader = await this.#leader.promise;
    if (leader === undefined || this.#end.signal.aborted) throw this.#end.signal.reason;
    return leader;
  }

  /** Repeats `work`, which must be idempotent, if the leader is lost meanwhile. */
  async #withAnyLeader<T>(work: (leader: Leader) => Promise<T>): Promise<T> {
    for (;;) {
      // Statements reach a known leader without a wait, so `changes` must too, or it would miss those that follow it.
      const known = this.#end.signal.aborted ? undefined : (this.#remote ?? this.#local);
      const leader = known ?? (await this.#currentLeader());
      try {
        return await work(leader);
      } catch (error) {
        if (leader === this.#local || leader === this.#remote || !(error instanceof ConnectionLost)) throw error;
      }
    }
  }

  connect(database: string | undefined, portable?: PortableState): Promise<Connection> {
    return this.#withAnyLeader((leader) => leader.connect(database, portable));
  }

  createDatabaseIfMissing(name: string): Promise<void> {
    return this.#withAnyLeader((leader) => leader.createDatabaseIfMissing(name));
  }

  async changes(options: Partial<TableChangesOptions>): Promise<ChangeSource> {
    const first = await this.#withAnyLeader((leader) => leader.changes(options));
    return { from: first.from, stream: () => this.#streamChanges(first, options) };
  }

  /** Resumes after the last change when another tab has taken over. */
  async *#streamChanges(
    first: ChangeSource,
    options: Partial<TableChangesOptions>,
  ): AsyncGenerator<Change | TableChange> {
    for (let source = first, { from } = first; ;) {
      try {
        for await (const change of source.stream()) {
          from = change.token;
          yield change;
        }
        break;
      } catch (error) {
        if (!(error instanceof ConnectionLost)) throw error;
      }
      if (this.#end.signal.aborted) break;
      source = await this.#withAnyLeader((leader) => leader.changes({ ...options, from }));
    }
    if (this.#end.signal.reason instanceof SqlError) throw this.#end.signal.reason;
  }

  async fetch(request: PlainRequest): Promise<PlainResponse> {
    return (await this.#currentLeader()).fetch(request);
  }

  accept(): never {
    throw unavailableInBrowser('The MySQL protocol');
  }

  copy(): Promise<MemoryEngine> {
    return this.#withAnyLeader((leader) => leader.copy());
  }

  async reset(data: MemoryEngine): Promise<void> {
    await (await this.#currentLeader()).reset(data);
  }

  close(): Promise<void> {
    return this.#closeWith(databaseClosed());
  }

  #closeWith(reason: unknown): Promise<void> {
    this.#closed ??= this.#close(reason);
    return this.#closed;
  }

  /** The locks are released last, so that the next leader finds all data stored. */
  async #close(reason: unknown): Promise<void> {
    this.#end.abort(reason);
    this.#loseLeader();
    this.#leader.resolve(undefined);
    this.#lobby.close();
    this.#channel.close();
    await Promise.all([...this.#followers.values()].map((service) => service.close()));
    await this.#running;
    try {
      await this.#resources.close();
    } finally {
      await this.#locks.close();
    }
  }
}

/**
 * A simulated administrator that requests operators, placement rules and GC barriers from PD, and adds, drains and
 * replaces stores. Acknowledged changes must survive PD leader changes.
 */

import { type Key, keyToBytes, NO_TS, type StoreId, type Ts } from '../../../base/index.ts';
import { type AdminOperator, type AdminRequest, PdError, type Region } from '../../../pd/index.ts';
import { isJoint } from '../cluster/churn.ts';
import { Host } from '../cluster/host.ts';
import { RemotePd } from '../cluster/remote-pd.ts';
import type { StoreProcess } from '../cluster/store-process.ts';
import type { ClusterWorld } from '../cluster/world.ts';
import { check } from '../support/outcome.ts';

export const DEEDS = [
  'transfer-leader',
  'evict-leaders',
  'allow-leaders',
  'scatter',
  'split',
  'merge',
  'move-peer',
  'cancel-operator',
  'change-rule',
  'drop-rule',
  'hold-garbage',
  'join-store',
  'drain-store',
  'keep-store',
  'replace-store',
  'hand-over',
] as const;
export type Deed = (typeof DEEDS)[number];

const MOST_STORES = 6;
const VOTERS = 3;
/** Longer than any run. */
const HOLD_SECONDS = 3600;
const GROUP = 'administrator-';

export class Administrator {
  readonly #cluster: ClusterWorld;
  readonly #pd: RemotePd;
  /** The range of one table, in region keys. */
  readonly #range: { readonly start: Key; readonly end: Key };
  #machines = 0;
  #barriers = 0;
  /** The GC barriers that are held until the end. Reads at these timestamps must keep working. */
  readonly #held = new Map<string, Ts>();
  /** Groups of placement rules that were acknowledged, and not asked to go since. */
  readonly #rules = new Set<string>();
  #groups = 0;
  readonly #drained = new Set<StoreId>();
  /** Replaced stores are gone with their replicas, even if a request to drain them completes later. */
  readonly #replaced = new Set<StoreId>();
  /** For each store, the requests to keep it, and how many of them were acknowledged. */
  readonly #keeps = new Map<StoreId, { asked: number; acknowledged: number }>();
  #safePoint = NO_TS;

  constructor(cluster: ClusterWorld, range: { readonly start: Key; readonly end: Key }) {
    this.#cluster = cluster;
    this.#range = range;
    const host = new Host(cluster.world, 'administrator');
    host.started();
    this.#pd = new RemotePd(cluster.fabric, host, cluster.pd, cluster.pd.order);
  }

  /** Garbage is held back from these on. */
  get held(): readonly Ts[] {
    return [...this.#held.values()];
  }

  /** The stores that are being drained, unless that was cancelled. */
  get drained(): ReadonlySet<StoreId> {
    return this.#drained;
  }

  /** Performs one action in its own event, like a fault. */
  act(deed: Deed, random: { below(bound: number): number }): void {
    this.#act(deed, random).then(
      (isDone) => {
        if (!isDone) return;
        this.#cluster.trace.mark(deed);
        this.#cluster.trace.note(`${deed} is accepted`);
      },
      (error: unknown) => {
        if (!(error instanceof PdError)) this.#cluster.fail(error);
        else this.#cluster.trace.note(`${deed}: ${error.message}`);
      },
    );
  }

  async #act(deed: Deed, random: { below(bound: number): number }): Promise<boolean> {
    const { stores, pd } = this.#cluster;
    const store = stores[random.below(stores.length)];
    const other = stores[random.below(stores.length)];
    const region = this.#anyRegion(random);
    if (store === undefined || other === undefined || region === undefined) return false;
    const { regionId } = region;
    const storeId = store.storeId;
    switch (deed) {
      case 'transfer-leader':
        return await this.#operate({ kind: 'transfer-leader', regionId, storeId });
      case 'move-peer':
        return await this.#operate({ kind: 'transfer-peer', regionId, fromStoreId: other.storeId, storeId });
      case 'scatter':
        return await this.#operate({ kind: 'scatter-region', regionId });
      case 'split':
        return await this.#operate({ kind: 'split-region', regionId });
      case 'merge': {
        const next = this.#anyRegion(random, region);
        return (
          next !== undefined && (await this.#operate({ kind: 'merge-region', regionId, targetRegionId: next.regionId }))
        );
      }
      case 'cancel-operator':
        return await this.#ask({ kind: 'cancel-operator', regionId });
      case 'evict-leaders':
      case 'allow-leaders':
        return await this.#ask({ kind: deed, storeId });
      case 'change-rule':
        return await this.#changeRule(VOTERS + random.below(2));
      case 'drop-rule':
        return await this.#dropRule();
      case 'hold-garbage':
        return await this.#holdGarbage();
      case 'join-store':
        if (stores.length >= MOST_STORES) return false;
        this.#cluster.addStore(`store-new-${++this.#machines}`);
        return true;
      case 'drain-store':
        return await this.#drain(store);
      case 'keep-store':
        return await this.#keep();
      case 'replace-store':
        return this.#replace(store);
      case 'hand-over':
        await pd.leading?.handOver();
        return true;
    }
  }

  async #ask(question: AdminRequest): Promise<true> {
    await this.#pd.ask(question);
    return true;
  }

  #operate(operator: AdminOperator): Promise<true> {
    return this.#ask({ kind: 'add-operator', operator });
  }

  #anyRegion(random: { below(bound: number): number }, neighbour?: Region): Region | undefined {
    const regions = this.#cluster.stores.flatMap(({ peers }) => peers.filter(({ isLeader }) => isLeader));
    const fit = regions.filter(
      ({ region }) =>
        neighbour === undefined ||
        region.range.start === neighbour.range.end ||
        (region.range.end !== undefined && region.range.end === neighbour.range.start),
    );
    return fit[random.below(Math.max(1, fit.length))]?.region;
  }

  /** Sets the replica count of the table, overriding earlier rules. */
  async #changeRule(count: number): Promise<boolean> {
    const index = ++this.#groups;
    const id = `${GROUP}${index}`;
    const hexOf = (key: Key): string => keyToBytes(key).toString('hex');
    const range = { start_key: hexOf(this.#range.start), end_key: hexOf(this.#range.end) };
    const rules = [{ group_id: id, id: 'table', role: 'voter', count, ...range }];
    const groups = [{ group_id: id, group_index: index, group_override: true, rules }];
    await this.#pd.ask({ kind: 'change-rules', groups });
    this.#rules.add(id);
    return true;
  }

  async #dropRule(): Promise<boolean> {
    const [groupId] = this.#rules;
    if (groupId === undefined) return false;
    this.#rules.delete(groupId);
    return await this.#ask({ kind: 'change-rules', dropped: [{ groupId }] });
  }

  async #holdGarbage(): Promise<boolean> {
    const name = `backup-${++this.#barriers}`;
    const ts = await this.#pd.getTs();
    await this.#pd.setGcBarrier(name, ts, HOLD_SECONDS);
    this.#held.set(name, ts);
    return true;
  }

  /** PD may apply two overlapping requests in either order, so a drain counts only if it follows every keep. */
  async #drain({ storeId }: StoreProcess): Promise<boolean> {
    const earlierKeeps = this.#keeps.get(storeId)?.acknowledged ?? 0;
    await this.#pd.ask({ kind: 'remove-store', storeId });
    const isLast = (this.#keeps.get(storeId)?.asked ?? 0) === earlierKeeps;
    if (isLast && !this.#replaced.has(storeId)) this.#drained.add(storeId);
    return true;
  }

  async #keep(): Promise<boolean> {
    const [storeId] = this.#drained;
    if (storeId === undefined) return false;
    this.#drained.delete(storeId);
    const keeps = this.#keeps.get(storeId) ?? { asked: 0, acknowledged: 0 };
    this.#keeps.set(storeId, keeps);
    keeps.asked++;
    await this.#pd.ask({ kind: 'keep-store', storeId });
    keeps.acknowledged++;
    return true;
  }

  /** Replaces a machine with an empty one at the same address, but only if the other stores have all of its data. */
  #replace(store: StoreProcess): boolean {
    const cluster = this.#cluster;
    if (store.life === undefined || !isDispensable(cluster, store)) return false;
    const { address, storeId } = store;
    cluster.scrap(store);
    this.#drained.delete(storeId);
    this.#replaced.add(storeId);
    cluster.addStore(`store-new-${++this.#machines}`, address);
    return true;
  }

  // ---- what must hold ---------------------------------------------------------------------------------------------------

  /** Throws CheckFailed if the current PD leader has lost an acknowledged change. */
  look(): void {
    const { driver } = this.#cluster.pd;
    if (driver === undefined) return;
    const { txnSafePoint, barriers } = driver.gcState;
    check(txnSafePoint >= this.#safePoint, () => `the safe point went back from ${this.#safePoint} to ${txnSafePoint}`);
    this.#safePoint = txnSafePoint;
    for (const [name, ts] of this.#held) {
      const barrier = barriers.find(({ barrierId }) => barrierId === name);
      check(barrier?.ts === ts, () => `${name} held garbage back from ${ts} on, and does not any more`);
    }
  }

  /** Asks for no more replicas than there are stores that stay: the others cannot be emptied. */
  async makeRoom(): Promise<void> {
    const staying = this.#cluster.pd.driver?.getAllStores().filter(({ state }) => state === 'up').length ?? 0;
    if ((await this.#replicasHere()) > staying) await this.#changeRule(staying);
  }

  /** How many replicas a region is to have, by the rules that are in force. Throws CheckFailed when one was forgotten. */
  async expectedReplicas(): Promise<(region: Region) => number> {
    const here = await this.#replicasHere();
    const everywhere = this.#cluster.pd.driver?.maxReplicas ?? 0;
    const { start, end } = this.#range;
    return ({ range }) => (range.start >= start && range.start < end ? here : everywhere);
  }

  async #replicasHere(): Promise<number> {
    const { driver } = this.#cluster.pd;
    const groups = (await driver?.admin.ask({ kind: 'rules', prefix: GROUP })) ?? [];
    for (const id of this.#rules)
      check(
        groups.some((group) => group.group_id === id),
        () => `the placement rules ${id} were accepted, and are gone`,
      );
    const last = groups.toSorted((a, b) => b.group_index - a.group_index)[0];
    return last?.rules[0]?.count ?? driver?.maxReplicas ?? 0;
  }
}

/** Returns true if the store can be lost safely, because all other replicas are present. */
function isDispensable({ stores }: ClusterWorld, victim: StoreProcess): boolean {
  const others = new Set<StoreId>(stores.filter((store) => store !== victim).map(({ storeId }) => storeId));
  const members = stores.flatMap((store) => store.peers.map(({ region }) => region.peers));
  const isChanging = stores.some((store) =>
    store.peers.some(
      (peer) => isJoint(peer.region) || store.unapplied(peer).some(({ type }) => type !== 'EntryNormal'),
    ),
  );
  const areThere = members.every(
    (peers) =>
      peers.filter(({ role }) => role === 'voter').length >= VOTERS &&
      peers.every(({ storeId }) => storeId === victim.storeId || others.has(storeId)),
  );
  const isMember = members.some((peers) => peers.some(({ storeId }) => storeId === victim.storeId));
  return !isMember || (!isChanging && areThere);
}

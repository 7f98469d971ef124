/**
 * Keeps PD's placement rules in sync with policies and tables. A schema change is rejected before it commits if PD
 * cannot satisfy its rules, and the statement returns after the rules have been updated. A periodic full reconciliation
 * repairs updates that were missed because a process or PD went down. PD is also told about dropped tables and partitions,
 * so that it merges their regions soon.
 */

import { type Env, PeriodicTask, reportIfBug, type TableId } from '../../../base/index.ts';
import { keyRangeTableIds, sqlErrors, stableTableId, type TableInfo } from '../../../engine/index.ts';
import { type PdAdmin, PdError, type RuleGroupJson } from '../../../pd/index.ts';
import type { Catalog, PlacementHook, SchemaEdit } from '../catalog/catalog.ts';
import { allTables } from '../catalog/catalog-snapshot.ts';
import { newestPolicies, type Policies, policyNamed, readPolicies } from '../catalog/policy-store.ts';
import { hexRangeOf, placementRuleGroupOf, policiesOf, ruleGroupIdOf, TABLE_GROUPS } from './placed-table.ts';

const RECONCILE_MS = 300_000;
/** Concurrent DDL may force retries. Beyond this many, the periodic reconciliation takes over. */
const MAX_TRIES = 8;
/** The number of dropped tables and partitions in one request. */
const DROPPED_TABLES_PER_REQUEST = 4096;

export class PlacementSync implements PlacementHook {
  readonly #catalog: Catalog;
  /** Undefined with a single store, where policies are stored but have no effect. */
  readonly #pd: PdAdmin | undefined;
  readonly #reconcileTask: PeriodicTask;

  constructor(env: Pick<Env, 'timers'>, catalog: Catalog, pd: PdAdmin | undefined) {
    this.#catalog = catalog;
    this.#pd = pd;
    catalog.placement = this;
    this.#reconcileTask = new PeriodicTask({
      timers: env.timers,
      intervalMs: RECONCILE_MS,
      round: () => this.#reconcile(),
    });
    // Reconcile at startup, because the data may come from a single-store server or a backup.
    if (pd !== undefined) this.#reconcileTask.startNow();
  }

  /** Whether there is a PD that places replicas. */
  get isEffective(): boolean {
    return this.#pd !== undefined;
  }

  /**
   * Validates a schema change before it commits. Throws 8239 for an unknown policy and 8236 for rules that PD rejects.
   * The returned function must be called after the commit.
   */
  async prepareSchemaChange(schema: SchemaEdit): Promise<(() => Promise<void>) | undefined> {
    const { tables } = schema.touched;
    const before = [...tables.values()].flatMap((touched) => touched.before ?? []);
    const after = schema.writtenTables();
    const kept = new Set(after.flatMap(keyRangeTableIds));
    const dropped = before.flatMap(keyRangeTableIds).filter((id) => !kept.has(id));
    const updateRules = await this.#syncChangedRules(schema, before, after);
    return async () => {
      this.#reportDroppedRanges(dropped);
      await updateRules?.();
    };
  }

  /** If this fails, the regions are merged after the usual interval. */
  #reportDroppedRanges(ids: readonly TableId[]): void {
    for (let at = 0; at < ids.length; at += DROPPED_TABLES_PER_REQUEST) {
      const ranges = ids.slice(at, at + DROPPED_TABLES_PER_REQUEST).map(hexRangeOf);
      this.#pd?.ask({ kind: 'ranges-dropped', ranges }).catch(reportIfBug);
    }
  }

  async #syncChangedRules(
    schema: SchemaEdit,
    before: readonly TableInfo[],
    after: readonly TableInfo[],
  ): Promise<(() => Promise<void>) | undefined> {
    const placed = [...before, ...after].filter((table) => policiesOf(table).length > 0);
    if (placed.length === 0) return undefined;
    const policies = await readPolicies(schema.transaction);
    const former = new Set(before.flatMap(policiesOf));
    for (const name of after.flatMap(policiesOf)) if (!former.has(name)) policyNamed(policies, name);
    return await this.followPolicies(new Set(placed.map(stableTableId)), after, policies);
  }

  async followPolicies(
    identities: ReadonlySet<number>,
    tables: readonly TableInfo[],
    policies: Policies,
  ): Promise<(() => Promise<void>) | undefined> {
    const groups = tables.flatMap((table) => placementRuleGroupOf(table, policies) ?? []);
    if (this.#pd === undefined) return undefined;
    try {
      if (groups.length > 0) await this.#pd.ask({ kind: 'change-rules', groups, isTrial: true });
    } catch (error) {
      if (!(error instanceof PdError)) throw error;
      throw error.kind === 'unavailable' ? sqlErrors.pdServerTimeout() : sqlErrors.placementPolicyCheck(error.message);
    }
    return () => this.#syncTableRules(identities);
  }

  /** Updates the rules until they match the latest schema, because another gateway may be changing the same tables. */
  async #syncTableRules(identities: ReadonlySet<number>): Promise<void> {
    try {
      for (let tries = 0; tries < MAX_TRIES; tries++) {
        const snapshot = await this.#catalog.reload();
        const policies = await newestPolicies(this.#catalog.storage);
        const tables = [...identities].flatMap((identity) => this.#catalog.snapshot().tableByIdentity(identity) ?? []);
        const groups = tables.flatMap((table) => placementRuleGroupOf(table, policies) ?? []);
        const there = new Set(groups.map(({ group_id }) => group_id));
        const dropped = [...identities].map((identity) => `${TABLE_GROUPS}${identity}`).filter((id) => !there.has(id));
        await this.#updateRuleGroups(groups, dropped);
        if ((await this.#catalog.reload()).version === snapshot.version) return;
      }
    } catch (error) {
      if (!(error instanceof PdError)) throw error;
      // The schema change has committed. The next reconciliation updates PD.
    }
  }

  /** `dropped` has the ids of the rule groups to delete. */
  async #updateRuleGroups(groups: readonly RuleGroupJson[], dropped: readonly string[]): Promise<void> {
    if (groups.length + dropped.length === 0) return;
    const gone = dropped.map((groupId) => ({ groupId }));
    await this.#pd?.ask({ kind: 'change-rules', groups, dropped: gone });
  }

  async #reconcile(): Promise<void> {
    const pd = this.#pd;
    if (pd === undefined) return;
    const { version } = await this.#catalog.reload();
    const policies = await newestPolicies(this.#catalog.storage);
    const known = await pd.ask({ kind: 'rules', prefix: TABLE_GROUPS });
    if (policies.size === 0 && known.length === 0) return;
    const placed = allTables(this.#catalog.snapshot().databases).filter((table) => policiesOf(table).length > 0);
    const wanted = placed.flatMap((table) => placementRuleGroupOf(table, policies) ?? []);
    const texts = new Set(known.map((group) => JSON.stringify(group)));
    const groups = wanted.filter((group) => !texts.has(JSON.stringify(group)));
    const ids = new Set(placed.map(ruleGroupIdOf));
    const dropped = known.map(({ group_id }) => group_id).filter((id) => !ids.has(id));
    // The schema changed meanwhile, so this result is stale.
    if ((await this.#catalog.reload()).version !== version) return;
    await this.#updateRuleGroups([], dropped);
    // Groups are sent separately, so that one that PD now rejects does not block the others.
    for (const group of groups) await this.#updateRuleGroups([group], []).catch(ignoreInvalidValueError);
  }

  async close(): Promise<void> {
    this.#reconcileTask.close();
    await this.#reconcileTask.untilIdle();
  }
}

function ignoreInvalidValueError(error: unknown): void {
  if (!(error instanceof PdError) || error.kind !== 'invalid-value') throw error;
}

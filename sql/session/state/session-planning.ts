/** Derives and caches what a session's plans depend on: its variables, its default database and the plan bindings. */

import type { BindingStore } from '../plan-bindings/binding-store.ts';
import { type BindingSet, NO_BINDINGS } from '../plan-bindings/plan-binding.ts';
import type { PlanSettings, PlanSettingsPool } from '../plan-cache/plan-settings.ts';
import { typedVariable } from '../variables/typed-variable.ts';
import { requireVariable } from '../variables/variable-definition.ts';
import type { SessionState } from './session-state.ts';

export interface SharedPlanningContext {
  readonly settings: PlanSettingsPool;
  readonly bindings?: BindingStore | undefined;
  /** CLIENT_FOUND_ROWS. */
  readonly countFoundRows: boolean;
}

export class SessionPlanning {
  /** `last_plan_from_binding`: the last statement with a plan took its hints from a binding. */
  isLastPlanFromBinding = false;
  /** `last_plan_from_cache`: the last statement with a plan did not have to make it. */
  isLastPlanFromCache = false;
  readonly #source: SessionState;
  readonly #sharedContext: SharedPlanningContext;
  #settings: PlanSettings | undefined;
  #bindings = NO_BINDINGS;
  /** The id of the global bindings when `#settings` was built. */
  #globalBindingSetId = 0;

  constructor(source: SessionState, plans: SharedPlanningContext) {
    this.#source = source;
    this.#sharedContext = plans;
  }

  /** The settings that affect this session's plans. They are part of the plan cache key. */
  get settings(): PlanSettings {
    const globalBindings = this.#sharedContext.bindings?.global.id ?? 0;
    if (this.#settings !== undefined && globalBindings === this.#globalBindingSetId) return this.#settings;
    const usesBindings = this.#source.variables.getByName('tidb_use_plan_baselines') === 1;
    this.#globalBindingSetId = globalBindings;
    this.#settings = this.#sharedContext.settings.get({
      sessionBindings: usesBindings ? this.#bindings.id : 0,
      globalBindings: usesBindings ? globalBindings : 0,
      cachesTexts: this.#source.variables.getByName('tidb_enable_non_prepared_plan_cache') === 1,
      cachesPrepared: this.#source.variables.getByName('tidb_enable_prepared_plan_cache') === 1,
      database: this.#source.database,
      countFoundRows: this.#sharedContext.countFoundRows,
      sqlMode: this.#source.sqlMode,
      collationConnection: this.#source.collationConnection,
      variable: (name) => {
        const definition = requireVariable(name);
        return typedVariable(definition, this.#source.variables.get(definition));
      },
    });
    return this.#settings;
  }

  /** Returns the settings for a statement that was prepared under `prepared`. */
  settingsFor(prepared: PlanSettings | undefined): PlanSettings {
    const current = this.settings;
    return prepared === undefined || prepared === current
      ? current
      : this.#sharedContext.settings.forExecution(current, prepared);
  }

  /** The session's own plan bindings. */
  get bindings(): BindingSet {
    return this.#bindings;
  }

  useBindings(bindings: BindingSet): void {
    this.#bindings = bindings;
    this.#settings = undefined;
  }

  /** Must be called after every change of the source. */
  invalidate(): void {
    this.#settings = undefined;
  }
}

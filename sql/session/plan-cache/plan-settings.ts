/**
 * The session settings that can affect a plan. Sessions with equal settings share one immutable object, so the plan
 * caches for text queries and for prepared statements compare settings by identity. Changing a setting gives the
 * session a different object.
 *
 * The planner sees the session only through a `PlanRequest`, which serves values from these settings. Reading any other
 * session state makes the plan uncacheable, so nothing can affect a cached plan without being part of its key.
 */

import { LruCache } from '../../../base/index.ts';
import type { Collation, Datum, FieldType, ResolveOptions, SqlMode, TypedValue } from '../../../engine/index.ts';
import type { TemporaryTables } from '../../schema/temporary/temporary-tables.ts';
import type { LiteralSlots } from '../../statement/literal-slots.ts';
import type { PrivilegeRequirement } from '../../statement/required-privileges.ts';
import type { StringParameters } from '../../statement/string-parameters.ts';
import type { PlanBinding } from '../plan-bindings/plan-binding.ts';

/**
 * The variables that types, constants, names and access paths may depend on. If one is missing here, statements that
 * read it are not cached. An unnecessary entry is harmless.
 */
const PLAN_VARIABLES = [
  'sql_mode',
  'character_set_connection',
  'collation_connection',
  'div_precision_increment',
  'group_concat_max_len',
  'max_sort_length',
  'default_week_format',
  'time_zone',
  'system_time_zone',
  'lc_time_names',
  'sql_auto_is_null',
  'sql_safe_updates',
  'sql_big_selects',
  'max_join_size',
  'big_tables',
  'end_markers_in_json',
  'optimizer_switch',
  'windowing_use_high_precision',
  'shoal_cdc_mode',
  'shoal_copied_rows',
  'shoal_coprocessor',
  'shoal_disabled_optimizer_rules',
  'shoal_vector_format',
  'shoal_verify_plans',
  'tidb_isolation_read_engines',
] as const;

/** As in MySQL, a prepared statement keeps these, because they determine the types of its results. */
const VARIABLES_FIXED_AT_PREPARE = ['collation_connection', 'div_precision_increment', 'lc_time_names'];

type PreparedOptions = Pick<ResolveOptions, 'timeLocale' | 'divPrecisionIncrement'>;

export interface PlanSettings {
  /** Unique within the server, for use in string keys. */
  readonly id: number;
  readonly database: string | null;
  /** CLIENT_FOUND_ROWS. */
  readonly countFoundRows: boolean;
  readonly sqlMode: SqlMode;
  readonly collationConnection: Collation;
  /** The values at PREPARE, if the session has changed one of them since. */
  readonly prepared?: PreparedOptions | undefined;
  /** The ids of the sets of plan bindings that are in effect, or 0 for none. */
  readonly sessionBindings: number;
  readonly globalBindings: number;
  /** By lower-case name: the session's values of `PLAN_VARIABLES`. */
  readonly variables: ReadonlyMap<string, TypedValue>;
  /** Whether plans are cached for statements that are sent as text, and for prepared ones. */
  readonly cachesTexts: boolean;
  readonly cachesPrepared: boolean;
}

/** The maximum number of distinct settings. Sessions that ask for evicted settings share no plans with earlier ones. */
const MAX_INTERNED_SETTINGS = 4096;
const MAX_RECENT_SETTINGS = 8;

/** The inputs from which a session's settings are built. */
export type SettingsSource = Omit<PlanSettings, 'id' | 'variables'> & {
  variable(name: string): TypedValue;
};

function hasSettings(source: SettingsSource, settings: PlanSettings): boolean {
  const areFieldsEqual =
    source.database === settings.database &&
    source.countFoundRows === settings.countFoundRows &&
    source.collationConnection === settings.collationConnection &&
    source.prepared === settings.prepared &&
    source.cachesTexts === settings.cachesTexts &&
    source.cachesPrepared === settings.cachesPrepared &&
    source.sessionBindings === settings.sessionBindings &&
    source.globalBindings === settings.globalBindings;
  return (
    areFieldsEqual &&
    PLAN_VARIABLES.every((name) => source.variable(name).value === settings.variables.get(name)?.value)
  );
}

/** Interns equal settings across all sessions of a server. */
export class PlanSettingsPool {
  readonly #internedSettings = new LruCache<string, PlanSettings>(MAX_INTERNED_SETTINGS);
  /** Most sessions of a server use the same few settings, which are found here without building a key. */
  readonly #recentSettings: PlanSettings[] = [];
  #lastId = 0;

  get(source: SettingsSource): PlanSettings {
    const recent = this.#recentSettings.find((settings) => hasSettings(source, settings));
    if (recent !== undefined) return recent;
    const settings = this.#intern(source);
    if (this.#recentSettings.unshift(settings) > MAX_RECENT_SETTINGS) this.#recentSettings.pop();
    return settings;
  }

  #intern(source: SettingsSource): PlanSettings {
    const { variable, ...fields } = source;
    const variables = new Map<string, TypedValue>(PLAN_VARIABLES.map((name) => [name, variable(name)]));
    const values = [...variables.values()].map(({ value }) => String(value));
    const { database, countFoundRows, collationConnection, prepared, sessionBindings, globalBindings } = fields;
    const { cachesTexts, cachesPrepared } = fields;
    const sources = [sessionBindings, globalBindings, cachesTexts, cachesPrepared];
    const key = JSON.stringify([database, countFoundRows, collationConnection.name, values, prepared, sources]);
    let settings = this.#internedSettings.get(key);
    if (settings === undefined) {
      settings = {
        database,
        countFoundRows,
        sqlMode: fields.sqlMode,
        collationConnection,
        prepared,
        sessionBindings,
        globalBindings,
        id: ++this.#lastId,
        variables,
        cachesTexts,
        cachesPrepared,
      };
      this.#internedSettings.set(key, settings);
    }
    return settings;
  }

  /** Returns the settings for executing a statement that was prepared under `prepared`. */
  forExecution(current: PlanSettings, prepared: PlanSettings): PlanSettings {
    const isKept = (name: string): boolean =>
      current.variables.get(name)?.value === prepared.variables.get(name)?.value;
    if (VARIABLES_FIXED_AT_PREPARE.every(isKept)) return current;
    return this.get({
      ...current,
      collationConnection: prepared.collationConnection,
      prepared: {
        timeLocale: String(prepared.variables.get('lc_time_names')?.value),
        divPrecisionIncrement: Number(prepared.variables.get('div_precision_increment')?.value),
      },
      variable: (name) => current.variables.get(name) as TypedValue,
    });
  }
}

/** The session as the planner sees it; made by `SessionPlans.request` for one plan. */
export interface PlanRequest {
  readonly currentDatabase: string | null;
  readonly sqlMode: SqlMode;
  readonly collationConnection: Collation;
  readonly prepared?: PreparedOptions | undefined;
  variable(scope: 'session' | 'global' | undefined, name: string): TypedValue;
  userVariable(name: string): TypedValue;
  /** The types of `?` placeholders or extracted literals. A type is undefined if it is unknown, as during PREPARE. */
  readonly parameterTypes: readonly (FieldType | undefined)[];
  /** Present if the plan cache has extracted the statement's literals. */
  readonly literals?: LiteralSlots | undefined;
  /** The parameter values of the first execution, if known. */
  readonly parameterValues?: readonly Datum[] | undefined;
  /** Absent if the values of the placeholders are unknown. */
  readonly stringParameters?: StringParameters | undefined;
  /** The time that SET timestamp has given to NOW(). Only estimates may depend on it. */
  readonly fixedNowMicros?: number | undefined;
  /** Receives the type inferred for a placeholder from its use. If it is called again for one placeholder, the last type holds. */
  describePlaceholder?(index: number, type: FieldType): void;
  /** The client counts found rows instead of changed ones (CLIENT_FOUND_ROWS). */
  readonly countFoundRows: boolean;
  /** The privileges that the statement requires. The planner fills this list, and the plan keeps it. */
  readonly needs: PrivilegeRequirement[];
  /** Returns the binding for a statement's `planBindingText`. Undefined if no bindings are in effect. */
  readonly findBinding: ((normalizedSql: string) => PlanBinding | undefined) | undefined;
  /** Returns false once the planner has read something that is not part of the plan cache key. */
  fitsKey(): boolean;
  /** Returns the session's temporary tables. The first call creates their storage. */
  temporaryTables(): Promise<TemporaryTables>;
}

/**
 * Everything outside a statement and the schema that may shape its plan, in one object: the key that both plan caches
 * compare by identity. Sessions with equal settings share the object, a changed setting gives the session another one.
 *
 * Whoever makes a plan sees the session through a `PlanRequest` only. It answers from the key; what it has to look up
 * elsewhere makes the plan one that nobody keeps. So nothing can shape a cached plan without being part of its key.
 */

import type { Collation, Datum, FieldType, SessionFunctions, SqlMode, TypedValue } from '../../engine/index.ts';
import type { Need } from '../statement/required-privileges.ts';
import type { TemporaryTables } from '../temporary/temporary-tables.ts';

/**
 * The variables that types, constants, names and access paths may depend on. One that is missing here costs the
 * statements that read it their place in the cache; one too many costs nothing.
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
  'lc_time_names',
  'sql_auto_is_null',
  'sql_safe_updates',
  'big_tables',
  'end_markers_in_json',
  'optimizer_switch',
  'windowing_use_high_precision',
  'shoal_coprocessor',
  'tidb_isolation_read_engines',
] as const;

export interface PlanSettings {
  readonly database: string | null;
  /** CLIENT_FOUND_ROWS. */
  readonly countFoundRows: boolean;
  readonly sqlMode: SqlMode;
  readonly collationConnection: Collation;
  /** By lower-case name: the session's values of `PLAN_VARIABLES`. */
  readonly variables: ReadonlyMap<string, TypedValue>;
}

/** More than this many kinds of sessions at once share no plans with those that come later. */
const MAX_SETTINGS = 4096;

/** What a session's settings are made from. */
export type SettingsSource = Omit<PlanSettings, 'variables'> & {
  variable(name: string): TypedValue;
};

/** One object for equal settings, for all sessions of a server. */
export class PlanSettingsPool {
  readonly #known = new Map<string, PlanSettings>();

  get(source: SettingsSource): PlanSettings {
    const { database, countFoundRows, sqlMode, collationConnection } = source;
    const variables = new Map<string, TypedValue>(PLAN_VARIABLES.map((name) => [name, source.variable(name)]));
    const values = [...variables.values()].map(({ value }) => String(value));
    const key = JSON.stringify([database, countFoundRows, collationConnection.name, values]);
    let settings = this.#known.get(key);
    if (settings === undefined) {
      settings = { database, countFoundRows, sqlMode, collationConnection, variables };
      if (this.#known.size >= MAX_SETTINGS) this.#known.clear();
      this.#known.set(key, settings);
    }
    return settings;
  }
}

/** The session as the planner sees it; made by `requestPlan` for one plan. */
export interface PlanRequest {
  readonly currentDatabase: string | null;
  readonly sqlMode: SqlMode;
  readonly collationConnection: Collation;
  variable(scope: 'session' | 'global' | undefined, name: string): TypedValue;
  userVariable(name: string): TypedValue;
  /** Types of `?` markers or of literal slots; undefined where unknown (PREPARE). */
  readonly parameterTypes: readonly (FieldType | undefined)[];
  /** What the parameters are in the first execution, where that is known. */
  readonly parameterValues?: readonly Datum[] | undefined;
  /** Told the types that markers should have, as far as their uses say it; more than once for some. */
  describeMarker?(index: number, type: FieldType): void;
  /** The client counts found rows instead of changed ones (CLIENT_FOUND_ROWS). */
  readonly countFoundRows: boolean;
  /** What the statement needs to be allowed to do: the planner fills it, and plans carry it on. */
  readonly needs: Need[];
  /** False once something was asked that is not part of the key of cached plans. */
  fitsKey(): boolean;
  /** The session's own tables; the first call makes room for them. */
  temporaryTables(): Promise<TemporaryTables>;
}

/** The session as planner and binder see it while they make one plan. */
export function requestPlan(
  settings: PlanSettings,
  functions: Pick<SessionFunctions, 'systemVariable' | 'userVariable'>,
  parameterTypes: readonly (FieldType | undefined)[],
  temporaryTables: PlanRequest['temporaryTables'],
): PlanRequest {
  let readsBeyondKey = false;
  return {
    currentDatabase: settings.database,
    sqlMode: settings.sqlMode,
    collationConnection: settings.collationConnection,
    countFoundRows: settings.countFoundRows,
    parameterTypes,
    needs: [],
    variable: (scope, name) => {
      const known = scope === 'global' ? undefined : settings.variables.get(name.toLowerCase());
      if (known !== undefined) return known;
      readsBeyondKey = true;
      return functions.systemVariable(scope, name);
    },
    userVariable: (name) => {
      readsBeyondKey = true;
      return functions.userVariable(name);
    },
    temporaryTables,
    fitsKey: () => !readsBeyondKey,
  };
}

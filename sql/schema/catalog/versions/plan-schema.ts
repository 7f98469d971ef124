/**
 * The schema as one plan sees it, which tracks the plan's dependencies. It records each lookup with its result, including
 * those that find nothing. The plan is valid for every version in which all of them give the same definitions.
 *
 * A method that is not overridden here reads `databases`, which makes the plan depend on the whole schema.
 */

import { stableTableId, type TableInfo } from '../../../../engine/index.ts';
import type { ProgramInfo, ProgramKind } from '../../../statement/program-info.ts';
import type { PlanDependencies } from '../../../statement/statement-context.ts';
import { CatalogSnapshot, type ReferencingKey } from '../catalog-snapshot.ts';
import type { VirtualSchema } from '../virtual-schema.ts';
import type { Databases } from './databases.ts';

/** A planner. Plans hold on to theirs, so they are not valid for another one, which has other temporary tables. */
export interface SchemaSource {
  schema(): CatalogSnapshot;
}

type Lookup<T> = (schema: CatalogSnapshot) => T;

/** Definitions are immutable, so they are compared by identity. */
function isSameResult(left: unknown, right: unknown): boolean {
  if (!Array.isArray(left) || !Array.isArray(right)) return left === right;
  return left.length === right.length && left.every((item, i) => isSameItem(item, right[i]));
}

function isSameItem(left: ProgramInfo | ReferencingKey, right: ProgramInfo | ReferencingKey): boolean {
  if (!('foreignKey' in left && 'foreignKey' in right)) return left === right;
  return left.table === right.table && left.foreignKey === right.foreignKey && left.database === right.database;
}

export class RecordedLookups implements PlanDependencies {
  readonly #source: SchemaSource;
  readonly #lookups = new Map<string, { readonly lookUp: Lookup<unknown>; readonly result: unknown }>();
  /** Undefined after planning, so that cached plans do not keep old versions in memory. */
  #planningSchema: CatalogSnapshot | undefined;
  /** The last two versions that matched. A transaction with an older snapshot asks for two in turn. */
  #matchedVersion: number | undefined;
  #previouslyMatchedVersion: number | undefined;

  constructor(source: SchemaSource) {
    this.#source = source;
    this.#planningSchema = source.schema();
    this.#matchedVersion = this.#planningSchema.version;
  }

  /** From now on, new lookups use the latest schema. A cascade makes some when it first reaches a table. */
  endPlanning(): void {
    this.#planningSchema = undefined;
  }

  record<T>(key: string, lookUp: Lookup<T>): T {
    const known = this.#lookups.get(key);
    if (known !== undefined) return known.result as T;
    if (this.#planningSchema === undefined) {
      this.#matchedVersion = undefined;
      this.#previouslyMatchedVersion = undefined;
    }
    const result = lookUp(this.#planningSchema ?? this.#source.schema());
    this.#lookups.set(key, { lookUp, result });
    return result;
  }

  areCurrent(source: SchemaSource): boolean {
    return source === this.#source && this.match(source.schema());
  }

  match(schema: CatalogSnapshot): boolean {
    const { version } = schema;
    if (version === this.#matchedVersion || version === this.#previouslyMatchedVersion) return true;
    for (const { lookUp, result } of this.#lookups.values()) if (!isSameResult(lookUp(schema), result)) return false;
    this.#previouslyMatchedVersion = this.#matchedVersion;
    this.#matchedVersion = version;
    return true;
  }
}

const NO_DATABASES: Databases = new Map();

export class PlanSchema extends CatalogSnapshot {
  readonly #dependencies: RecordedLookups;
  readonly #hadPrograms: boolean;
  readonly #permanent: PlanSchema;
  readonly #hidesTemporaryTables: boolean;

  constructor(schema: CatalogSnapshot, dependencies: RecordedLookups, hidesTemporaryTables = false) {
    super(schema.version, schema.since, NO_DATABASES, schema.virtualSchemas, schema);
    this.#dependencies = dependencies;
    this.#hadPrograms = schema.hasPrograms;
    this.#hidesTemporaryTables = hidesTemporaryTables;
    const permanent = schema.withoutTemporaryTables;
    this.#permanent = permanent === schema ? this : new PlanSchema(permanent, dependencies, true);
  }

  #record<T>(key: string, lookUp: Lookup<T>): T {
    return this.#hidesTemporaryTables
      ? this.#dependencies.record(`permanent ${key}`, (schema) => lookUp(schema.withoutTemporaryTables))
      : this.#dependencies.record(key, lookUp);
  }

  override isValidFor(latest: CatalogSnapshot): boolean {
    return this.#dependencies.match(latest);
  }

  override get withoutTemporaryTables(): CatalogSnapshot {
    return this.#permanent;
  }

  override get databases(): Databases {
    return this.#record('databases', (schema) => schema.databases);
  }

  /** A plan that was made while there were programs has looked up the ones that concern it. */
  override get hasPrograms(): boolean {
    return this.#hadPrograms || this.#record('programs', (schema) => schema.hasPrograms);
  }

  override hasDatabase(name: string): boolean {
    return this.#record(`database ${name}`, (schema) => schema.hasDatabase(name));
  }

  override virtualSchema(name: string): VirtualSchema | undefined {
    return this.#record(`virtual ${name}`, (schema) => schema.virtualSchema(name));
  }

  override table(database: string, name: string): TableInfo | undefined {
    return this.#record(lookupKey('table', database, name), (schema) => schema.table(database, name));
  }

  override program(kind: ProgramKind, database: string, name: string): ProgramInfo | undefined {
    return this.#record(lookupKey(kind, database, name), (schema) => schema.program(kind, database, name));
  }

  override triggersOf(table: TableInfo): readonly ProgramInfo[] {
    return this.#record(`triggers ${stableTableId(table)}`, (schema) => schema.triggersOf(table));
  }

  override referencingForeignKeys(database: string, name: string): readonly ReferencingKey[] {
    const key = lookupKey('children', database, name);
    return this.#record(key, (schema) => schema.referencingForeignKeys(database, name));
  }
}

/** The length keeps the key unambiguous, whatever characters the names in a statement have. */
function lookupKey(kind: string, database: string, name: string): string {
  return `${kind} ${database.length} ${database}${name}`;
}

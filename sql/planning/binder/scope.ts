/**
 * Name resolution. A scope holds the columns that a query block's FROM clause makes visible. Column names are
 * case-insensitive. Table aliases and database names are case-sensitive, except for information_schema.
 */

import { groupBy } from '../../../base/index.ts';
import { type Coercibility, sqlErrors } from '../../../engine/index.ts';
import type { ColumnReference } from '../../../parser/index.ts';
import type { PrivilegeTargetTable } from '../../statement/required-privileges.ts';
import type { PlanColumn } from '../plan/logical-plan.ts';

/** Where a result column comes from, for the protocol's metadata. */
export interface ColumnOrigin {
  readonly database: string;
  readonly table: string;
  readonly column: string;
  readonly flags: number;
  /** See `ColumnExpression`. */
  readonly isUniqueTimestamp?: boolean | undefined;
  /** The table is read AS OF a timestamp by a write. */
  readonly isPast?: true;
  /** For a view column, the underlying base table column. */
  readonly stored?: Pick<ColumnOrigin, 'database' | 'table' | 'column' | 'isPast'> | undefined;
  /** The declared display width of an integer column, if it differs from the width of its value type. */
  readonly width: number | undefined;
}

export interface ScopeColumn extends PlanColumn {
  readonly relation: Relation;
  readonly origin: ColumnOrigin | undefined;
  /** The coercibility of the expression that a view or derived table computes for the column. */
  readonly coercibility?: Coercibility | undefined;
  /** For a column of a view or derived table that passes a table's column through, that column. */
  readonly base?: ScopeColumn | undefined;
  /** The column is NOT NULL in its table, which is on the inner side of an outer join. */
  readonly isNullOnlyByJoin?: boolean | undefined;
  /** For a virtual column that is computed when it is read, the uid of the value that its writer computed. */
  readonly storedUid?: number | undefined;
  /** That virtual column is the date of a TIMESTAMP, so the writer's value is close to the reader's. */
  readonly isDateOfTimestamp?: boolean | undefined;
  /** Not part of `*` (invisible columns, the hidden row id). */
  readonly hidden: boolean;
}

/** One table, view or derived table of a FROM clause. */
export interface Relation {
  readonly alias: string;
  /** Empty for derived tables and common table expressions. */
  readonly database: string;
  /** The table or view on which column privileges are checked. Undefined for derived tables and CTEs. */
  readonly guarded?: PrivilegeTargetTable | undefined;
}

/** The clause names that MySQL uses in error messages. */
export type ClauseName =
  | 'field list'
  | 'where clause'
  | 'on clause'
  | 'from clause'
  | 'group statement'
  | 'having clause'
  | 'qualify clause'
  | 'order clause'
  | 'a table function argument';

/** An indexed generated column, or the hidden column of a functional index. It is matched by its expression. */
export interface IndexedExpression {
  /** The expression's SQL text as stored in the schema. */
  readonly text: string;
  readonly column: ScopeColumn;
  /** For a multi-valued index, whose column holds the elements of the array, the column's offset in its table. */
  readonly arrayOffset?: number;
  /** The column has a declared type, so it can replace the expression only if that type keeps the value. */
  readonly isConverted?: boolean;
  /** The column holds a CAST of the expression to this many characters. */
  readonly castLength?: number;
}

const NO_EXPRESSIONS: readonly IndexedExpression[] = [];

/** Most scopes are asked for a few columns, which a linear search finds faster than a hash table is built. */
const MAX_LINEAR_LOOKUPS = 32;

function lowerCaseName({ name }: ScopeColumn): string {
  return name.toLowerCase();
}

/** The columns of a FROM clause (or of one side of a join). */
export class FromScope {
  readonly columns: readonly ScopeColumn[];
  /**
   * The columns visible to an unqualified name and to `*`, in order. The common columns of NATURAL and USING joins come
   * first, and only once.
   */
  readonly visible: readonly ScopeColumn[];
  readonly relations: readonly Relation[];
  /** Excludes the NULL-extended side of an outer join, where the expression may differ from the indexed column. */
  readonly indexed: readonly IndexedExpression[];
  #lookupCount = 0;
  #columnsByName: ReadonlyMap<string, readonly ScopeColumn[]> | undefined;
  #visibleByName: ReadonlyMap<string, readonly ScopeColumn[]> | undefined;
  #columnsByUid: ReadonlyMap<number, ScopeColumn> | undefined;

  constructor(
    columns: readonly ScopeColumn[],
    visible: readonly ScopeColumn[],
    relations: readonly Relation[],
    indexed = NO_EXPRESSIONS,
  ) {
    this.columns = columns;
    this.visible = visible;
    this.relations = relations;
    this.indexed = indexed;
  }

  static readonly empty = new FromScope([], [], []);

  static of(columns: readonly ScopeColumn[], relation: Relation, indexed = NO_EXPRESSIONS): FromScope {
    return new FromScope(columns, columns, [relation], indexed);
  }

  /** Returns the scope of one relation whose columns have no origin in a stored table. */
  static ofComputed(columns: readonly PlanColumn[], alias = ''): FromScope {
    const relation = { alias, database: '' };
    const computed = columns.map((column) => computedColumn(column, relation));
    return FromScope.of(computed, relation);
  }

  join(other: FromScope): FromScope {
    return new FromScope(
      this.columns.concat(other.columns),
      this.visible.concat(other.visible),
      [...this.relations, ...other.relations],
      this.indexed.length + other.indexed.length === 0 ? NO_EXPRESSIONS : [...this.indexed, ...other.indexed],
    );
  }

  /** Resolves a column reference. Returns undefined if there is no match, and throws 1052 if there are several. */
  find(reference: ColumnReference, clause: ClauseName): ScopeColumn | undefined {
    const name = reference.name.name.toLowerCase();
    const table = reference.table?.name;
    const schema = reference.schema?.name;
    const candidates = this.#candidates(name, table !== undefined);
    let found: ScopeColumn | undefined;
    for (const column of candidates) {
      if (table !== undefined && !matchesTable(column.relation, schema, table)) continue;
      if (column.name !== name && column.name.toLowerCase() !== name) continue;
      if (found !== undefined && found.uid !== column.uid) throw sqlErrors.nonUniq(displayName(reference), clause);
      found ??= column;
    }
    return found;
  }

  /** Returns a list that has all columns with the lower-case name. */
  #candidates(name: string, isQualified: boolean): readonly ScopeColumn[] {
    if (++this.#lookupCount <= MAX_LINEAR_LOOKUPS) return isQualified ? this.columns : this.visible;
    if (isQualified) return (this.#columnsByName ??= groupBy(this.columns, lowerCaseName)).get(name) ?? [];
    return (this.#visibleByName ??= groupBy(this.visible, lowerCaseName)).get(name) ?? [];
  }

  /** Returns the first column with the uid. */
  withUid(uid: number): ScopeColumn | undefined {
    if (++this.#lookupCount <= MAX_LINEAR_LOOKUPS) return this.columns.find((column) => column.uid === uid);
    return (this.#columnsByUid ??= new Map(this.columns.toReversed().map((column) => [column.uid, column]))).get(uid);
  }

  /** Whether several columns have the name. */
  isAmbiguous(name: string): boolean {
    const wanted = name.toLowerCase();
    const twins = this.#candidates(wanted, false).filter((column) => lowerCaseName(column) === wanted);
    return twins.some(({ uid }) => uid !== twins[0]?.uid);
  }

  /** Returns the scope restricted to the given columns. */
  restrictedTo(uids: ReadonlySet<number>): FromScope {
    const isKept = (column: ScopeColumn): boolean => uids.has(column.uid);
    return new FromScope(this.columns.filter(isKept), this.visible.filter(isKept), this.relations);
  }

  /** The columns that `*` or `t.*` stands for; undefined for an unknown table. */
  expand(schema: string | undefined, table: string | undefined): readonly ScopeColumn[] | undefined {
    if (table === undefined) return this.visible.filter((column) => !column.hidden);
    if (!this.relations.some((relation) => matchesTable(relation, schema, table))) return undefined;
    return this.columns.filter((column) => !column.hidden && matchesTable(column.relation, schema, table));
  }
}

export function computedColumn(column: PlanColumn, relation: Relation): ScopeColumn {
  return { ...column, relation, origin: undefined, hidden: false };
}

function matchesTable(relation: Relation, schema: string | undefined, table: string): boolean {
  return relation.alias === table && (schema === undefined || isInDatabase(relation, schema));
}

/** information_schema is the only database name that is case-insensitive here. */
function isInDatabase({ database }: Relation, name: string): boolean {
  return database === name || (database === 'information_schema' && name.toLowerCase() === database);
}

export function displayName(reference: ColumnReference): string {
  const parts = [reference.schema?.name, reference.table?.name, reference.name.name];
  return parts.filter((part) => part !== undefined).join('.');
}

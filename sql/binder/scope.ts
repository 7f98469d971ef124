/**
 * Name resolution. A scope is what one SELECT block sees of its FROM clause; scopes of enclosing blocks hang behind it.
 * Column names compare without regard to case, table aliases and database names with it, but for information_schema.
 */

import type { Coercibility, FieldType } from '../../engine/index.ts';
import { sqlErrors } from '../../engine/index.ts';
import type { ColumnReference } from '../../parser/index.ts';
import type { GuardedTable } from '../statement/required-privileges.ts';

/** Where a result column comes from, for the protocol's metadata. */
export interface ColumnOrigin {
  readonly database: string;
  readonly table: string;
  readonly column: string;
  readonly flags: number;
  /** The column of a stored table that a view shows. */
  readonly stored?: Pick<ColumnOrigin, 'database' | 'table' | 'column'> | undefined;
  /** The display width of an integer column, where one was declared that is no width of its values. */
  readonly width: number | undefined;
}

export interface ScopeColumn {
  readonly uid: number;
  readonly type: FieldType;
  readonly name: string;
  readonly relation: Relation;
  readonly origin: ColumnOrigin | undefined;
  /** Of what a view or a derived table computes for it. */
  readonly coercibility?: Coercibility | undefined;
  /** Not part of `*` (invisible columns, the hidden row id). */
  readonly hidden: boolean;
}

/** One table, view or derived table of a FROM clause. */
export interface Relation {
  readonly alias: string;
  /** Empty for derived tables and common table expressions. */
  readonly database: string;
  /** The table or view whose privileges its columns are under; undefined for what the statement itself made. */
  readonly guarded?: GuardedTable | undefined;
}

/** MySQL's words for the part of a statement in its messages. */
export type ClauseName =
  | 'field list'
  | 'where clause'
  | 'on clause'
  | 'from clause'
  | 'group statement'
  | 'having clause'
  | 'order clause'
  | 'window partition by'
  | 'window order by'
  | 'a table function argument';

/** A column that no name leads to, but the expression whose values it holds. */
export interface IndexedExpression {
  /** As the schema keeps it. */
  readonly text: string;
  readonly column: ScopeColumn;
  /** The column holds the elements of that expression instead; where it is in its table. */
  readonly arrayOffset?: number;
}

const NO_EXPRESSIONS: readonly IndexedExpression[] = [];

/** The columns of a FROM clause (or of one side of a join). */
export class FromScope {
  readonly columns: readonly ScopeColumn[];
  /** What an unqualified name and `*` see, in order: NATURAL and USING joins show their common columns once, first. */
  readonly visible: readonly ScopeColumn[];
  readonly relations: readonly Relation[];
  /** Not those of a side that an outer join fills with NULL: there the expression may be something else. */
  readonly indexed: readonly IndexedExpression[];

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

  join(other: FromScope): FromScope {
    return new FromScope(
      [...this.columns, ...other.columns],
      [...this.visible, ...other.visible],
      [...this.relations, ...other.relations],
      this.indexed.length + other.indexed.length === 0 ? NO_EXPRESSIONS : [...this.indexed, ...other.indexed],
    );
  }

  /** The column a reference means; undefined when there is none, 1052 when there are several. */
  find(reference: ColumnReference, clause: ClauseName): ScopeColumn | undefined {
    const name = reference.name.name.toLowerCase();
    const table = reference.table?.name;
    const schema = reference.schema?.name;
    const candidates = table === undefined ? this.visible : this.columns;
    let found: ScopeColumn | undefined;
    for (const column of candidates) {
      if (column.name.toLowerCase() !== name) continue;
      if (table !== undefined && !matchesTable(column.relation, schema, table)) continue;
      if (found !== undefined && found.uid !== column.uid) throw sqlErrors.nonUniq(displayName(reference), clause);
      found ??= column;
    }
    return found;
  }

  /** Whether several columns have the name. */
  isAmbiguous(name: string): boolean {
    const twins = this.visible.filter((column) => column.name.toLowerCase() === name.toLowerCase());
    return twins.some(({ uid }) => uid !== twins[0]?.uid);
  }

  /** The same scope with some of its columns only. */
  among(uids: ReadonlySet<number>): FromScope {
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

function matchesTable(relation: Relation, schema: string | undefined, table: string): boolean {
  return relation.alias === table && (schema === undefined || isDatabase(relation, schema));
}

/** The one name of a database that may be written in any case. */
function isDatabase({ database }: Relation, name: string): boolean {
  return database === name || (database === 'information_schema' && name.toLowerCase() === database);
}

export function displayName(reference: ColumnReference): string {
  const parts = [reference.schema?.name, reference.table?.name, reference.name.name];
  return parts.filter((part) => part !== undefined).join('.');
}

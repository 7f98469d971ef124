/**
 * The names of a body: variables, columns of NEW and OLD, conditions and cursors, each to be seen in its block and those
 * inside it. In the trees of statements and expressions variables look like columns; here they become what they are.
 */

import { type FieldType, fieldTypes, sqlErrors, type TableInfo } from '../../engine/index.ts';
import type { ColumnReference, Expression, Identifier, ParameterMarker } from '../../parser/index.ts';
import type { TriggerInfo } from '../statement/program-info.ts';
import { type Need, needColumn } from '../statement/required-privileges.ts';
import type { HandledCondition } from './conditions.ts';

export interface Variable {
  readonly name: string;
  readonly type: FieldType;
  readonly slot: number;
  /** What statements take it for: the type of an expression, not of a column. */
  readonly sentType: FieldType;
  /** Its type is that of the value it was given last: see `Activation.types`. */
  readonly isUntyped?: boolean | undefined;
}

/** As MySQL widens them: small integers to INT, others to BIGINT, and texts and bytes have no fixed length. */
export function sentTypeOf(type: FieldType): FieldType {
  const { unsigned, length, collation } = type;
  switch (type.name) {
    case 'tinyint':
    case 'smallint':
    case 'mediumint':
      return { ...fieldTypes.int({ unsigned }), nullable: true };
    case 'int':
      return { ...fieldTypes.bigint({ unsigned }), nullable: true };
    case 'char':
      return { ...fieldTypes.varchar(length, collation), nullable: true };
    case 'binary':
      return { ...fieldTypes.varbinary(length), nullable: true };
    default:
      return type;
  }
}

export class NameScope {
  readonly outer: NameScope | undefined;
  readonly variables = new Map<string, Variable>();
  readonly conditions = new Map<string, HandledCondition>();
  readonly cursors = new Map<string, number>();

  constructor(outer?: NameScope) {
    this.outer = outer;
  }

  variable(name: string): Variable | undefined {
    const key = name.toLowerCase();
    for (let scope: NameScope | undefined = this; scope !== undefined; scope = scope.outer) {
      const found = scope.variables.get(key);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  /** Throws 1319. */
  condition(name: string): HandledCondition {
    for (let scope: NameScope | undefined = this; scope !== undefined; scope = scope.outer) {
      const found = scope.conditions.get(name.toLowerCase());
      if (found !== undefined) return found;
    }
    throw sqlErrors.spCondMismatch(name);
  }

  /** Throws 1324. */
  cursor(name: string): number {
    for (let scope: NameScope | undefined = this; scope !== undefined; scope = scope.outer) {
      const found = scope.cursors.get(name.toLowerCase());
      if (found !== undefined) return found;
    }
    throw sqlErrors.spCursorMismatch(name);
  }
}

export interface RowVariable {
  readonly variable: Variable;
  /** Of the table's column. */
  readonly offset: number;
  readonly row: 'new' | 'old';
}

/** The rows that a trigger sees, as far as its body names their columns. */
export class TriggerRows {
  readonly used = new Map<string, RowVariable>();
  readonly time: TriggerInfo['time'];
  readonly #database: string;
  readonly #table: TableInfo;
  readonly #event: TriggerInfo['event'];
  /** The column privileges for what was named since the last call of `takeNeeds`. */
  #needs: Need[] = [];
  /** Makes room for a variable of the body. */
  keep: (variable: Pick<Variable, 'name' | 'type'>) => Variable = () => {
    throw new Error('the rows belong to no body yet');
  };

  constructor(database: string, table: TableInfo, { time, event }: Pick<TriggerInfo, 'time' | 'event'>) {
    this.#database = database;
    this.#table = table;
    this.time = time;
    this.#event = event;
  }

  /** Undefined for other variables of the body. */
  rowOf(variable: Variable): RowVariable['row'] | undefined {
    for (const used of this.used.values()) if (used.variable === variable) return used.row;
    return undefined;
  }

  /** Undefined where the name is not one of NEW or OLD. Throws 1054 and 1363. */
  find(reference: Pick<ColumnReference, 'schema' | 'table' | 'name'>): RowVariable | undefined {
    const word = reference.schema === undefined ? reference.table?.name.toUpperCase() : undefined;
    if (word !== 'NEW' && word !== 'OLD') return undefined;
    const found = this.column(word, reference.name);
    this.#needs.push(...this.needsOn(found.variable, 'SELECT'));
    return found;
  }

  /** Returns the column of NEW that a SET assigns to. Throws 1054 and 1363. */
  assigned(name: Identifier): Variable {
    const { variable } = this.column('NEW', name);
    this.#needs.push(...this.needsOn(variable, 'UPDATE'));
    return variable;
  }

  /** Returns the privilege that the definer needs to read or assign a column of NEW or OLD. */
  needsOn({ name }: Variable, privilege: 'SELECT' | 'UPDATE'): readonly Need[] {
    const needs: Need[] = [];
    needColumn(needs, privilege, { database: this.#database, table: this.#table.name }, name);
    return needs;
  }

  /** Returns the needs of the step that is being compiled, and starts those of the next one. */
  takeNeeds(): readonly Need[] {
    const needs = this.#needs;
    this.#needs = [];
    return needs;
  }

  column(word: 'NEW' | 'OLD', { name }: Identifier): RowVariable {
    if (word === (this.#event === 'INSERT' ? 'OLD' : this.#event === 'DELETE' ? 'NEW' : '')) {
      throw sqlErrors.trgNoSuchRowInTrg(word, this.#event);
    }
    const key = `${word}.${name.toLowerCase()}`;
    const known = this.used.get(key);
    if (known !== undefined) return known;
    const column = this.#table.columns.find(
      (each) => each.name.toLowerCase() === name.toLowerCase() && each.isIndexExpression !== true,
    );
    if (column === undefined) throw sqlErrors.badField(name, word);
    const variable = this.keep({ name: column.name, type: { ...column.type, nullable: true } });
    const found: RowVariable = { variable, offset: column.offset, row: word === 'NEW' ? 'new' : 'old' };
    this.used.set(key, found);
    return found;
  }
}

export interface Names {
  readonly scope: NameScope;
  readonly rows: TriggerRows | undefined;
}

/** What a column reference means to the body; undefined for a column of a table. */
export function variableOf({ scope, rows }: Names, reference: ColumnReference): Variable | undefined {
  if (reference.table === undefined) return scope.variable(reference.name.name);
  return rows?.find(reference)?.variable;
}

/** Where a name stands for a column whatever variables there are. */
const COLUMNS_ONLY: Readonly<Record<string, readonly string[]>> = {
  insert: ['columns'],
  default: ['column'],
  'inserted-value': ['column'],
  match: ['columns'],
};

/** The tree with `replace` in the place of the names that are variables. Unchanged parts are shared. */
function replaceVariables<T>(
  tree: T,
  names: Names,
  replace: (variable: Variable, at: ColumnReference) => Expression,
): T {
  const visit = (node: unknown): unknown => {
    if (node === null || typeof node !== 'object' || node instanceof Uint8Array) return node;
    if (Array.isArray(node)) {
      const items = node.map(visit);
      return items.some((item, i) => item !== node[i]) ? items : node;
    }
    const { kind } = node as { readonly kind?: string };
    if (kind === 'column') {
      const variable = variableOf(names, node as ColumnReference);
      return variable === undefined ? node : replace(variable, node as ColumnReference);
    }
    // An assignment of UPDATE or ON DUPLICATE KEY UPDATE has no kind.
    const kept =
      kind === undefined && 'column' in node && 'value' in node ? ['column'] : (COLUMNS_ONLY[kind ?? ''] ?? []);
    let changed: Record<string, unknown> | undefined;
    for (const [key, child] of Object.entries(node)) {
      const next = kept.includes(key) ? child : visit(child);
      if (next === child) continue;
      changed ??= { ...node };
      changed[key] = next;
    }
    return changed ?? node;
  };
  return visit(tree) as T;
}

export interface WithParameters<T> {
  readonly tree: T;
  /** The variables whose values the markers take, by index. */
  readonly variables: readonly Variable[];
}

/** Variables as the `?` markers of a prepared statement. */
export function withMarkers<T>(tree: T, names: Names): WithParameters<T> {
  const variables: Variable[] = [];
  const marked = replaceVariables(tree, names, (variable, { start, end }): ParameterMarker => {
    let index = variables.indexOf(variable);
    if (index < 0) index = variables.push(variable) - 1;
    return { kind: 'parameter', index, start, end };
  });
  return { tree: marked, variables };
}

/** What messages call a variable, which tells those of the same name apart. */
export function slotName({ name, slot }: Variable): string {
  return `${name}@${slot}`;
}

/** Variables as columns of the one row that an expression of the body is evaluated over. */
export function withSlots(tree: Expression, names: Names): WithParameters<Expression> {
  const variables: Variable[] = [];
  const marked = replaceVariables(tree, names, (variable, { start, end }): ColumnReference => {
    if (!variables.includes(variable)) variables.push(variable);
    const name = { name: slotName(variable), quoted: true };
    return { kind: 'column', schema: undefined, table: undefined, name, start, end };
  });
  return { tree: marked, variables };
}

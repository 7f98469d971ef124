/**
 * Name resolution in stored programs, for variables, NEW and OLD columns, conditions and cursors. A name is visible in
 * its block and in nested ones. The parser reads variables as column references, which this module replaces.
 */

import { type FieldType, sqlErrors, type TableInfo } from '../../../engine/index.ts';
import {
  type ColumnReference,
  type Expression,
  type Identifier,
  type ParameterMarker,
  plainColumn,
} from '../../../parser/index.ts';
import type { TriggerInfo } from '../../statement/program-info.ts';
import { type PrivilegeRequirement, requireColumnPrivilege } from '../../statement/required-privileges.ts';
import type { HandledCondition } from './conditions.ts';

export interface Variable {
  readonly name: string;
  readonly type: FieldType;
  readonly slot: number;
  /** The variable has the type of its last assigned value. See `Activation.types`. */
  readonly isUntyped?: boolean | undefined;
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
    return this.variables.get(name.toLowerCase()) ?? this.outer?.variable(name);
  }

  /** Throws 1319. */
  condition(name: string): HandledCondition {
    const found = this.conditions.get(name.toLowerCase()) ?? this.outer?.condition(name);
    if (found === undefined) throw sqlErrors.spCondMismatch(name);
    return found;
  }

  /** Throws 1324. */
  cursor(name: string): number {
    const found = this.cursors.get(name.toLowerCase()) ?? this.outer?.cursor(name);
    if (found === undefined) throw sqlErrors.spCursorMismatch(name);
    return found;
  }
}

export interface TriggerRowVariable {
  readonly variable: Variable;
  /** The column's offset in the table. */
  readonly offset: number;
  readonly row: 'new' | 'old';
}

/** The NEW and OLD columns that a trigger's body references. */
export class TriggerRows {
  readonly used = new Map<string, TriggerRowVariable>();
  readonly time: TriggerInfo['time'];
  readonly #database: string;
  readonly #table: TableInfo;
  readonly #event: TriggerInfo['event'];
  /** The column privileges required since the last call of `takeRequiredPrivileges`. */
  readonly #requiredPrivileges: PrivilegeRequirement[] = [];
  /** Allocates a program variable. */
  keep: (variable: Pick<Variable, 'name' | 'type'>) => Variable = () => {
    throw new Error('NEW or OLD was used before the trigger compiler was set up');
  };

  constructor(database: string, table: TableInfo, { time, event }: Pick<TriggerInfo, 'time' | 'event'>) {
    this.#database = database;
    this.#table = table;
    this.time = time;
    this.#event = event;
  }

  /** Returns whether the variable is a column of NEW or of OLD, or undefined if it is neither. */
  rowOf(variable: Variable): TriggerRowVariable['row'] | undefined {
    for (const used of this.used.values()) if (used.variable === variable) return used.row;
    return undefined;
  }

  /** Resolves a reference. Returns undefined if it is not qualified by NEW or OLD. Throws 1054 or 1363. */
  find(reference: Pick<ColumnReference, 'schema' | 'table' | 'name'>): TriggerRowVariable | undefined {
    const word = reference.schema === undefined ? reference.table?.name.toUpperCase() : undefined;
    if (word !== 'NEW' && word !== 'OLD') return undefined;
    const found = this.column(word, reference.name);
    this.#requiredPrivileges.push(...this.privilegesFor(found.variable, 'SELECT'));
    return found;
  }

  /** Returns the column of NEW that a SET assigns to. Throws 1054 and 1363. */
  assignmentTarget(name: Identifier): Variable {
    const { variable } = this.column('NEW', name);
    this.#requiredPrivileges.push(...this.privilegesFor(variable, 'UPDATE'));
    return variable;
  }

  /** Returns the privilege that the definer needs to read or assign a column of NEW or OLD. */
  privilegesFor({ name }: Variable, privilege: 'SELECT' | 'UPDATE'): readonly PrivilegeRequirement[] {
    const needs: PrivilegeRequirement[] = [];
    requireColumnPrivilege(needs, privilege, { database: this.#database, table: this.#table.name }, name);
    return needs;
  }

  /** Returns and resets the privileges required by the step that is being compiled. */
  takeRequiredPrivileges(): readonly PrivilegeRequirement[] {
    return this.#requiredPrivileges.splice(0);
  }

  column(word: 'NEW' | 'OLD', { name }: Identifier): TriggerRowVariable {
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
    const found: TriggerRowVariable = { variable, offset: column.offset, row: word === 'NEW' ? 'new' : 'old' };
    this.used.set(key, found);
    return found;
  }
}

export interface Names {
  readonly scope: NameScope;
  readonly rows: TriggerRows | undefined;
}

/** Returns the variable that a column reference denotes, or undefined if it is a table column. */
export function variableOf({ scope, rows }: Names, reference: ColumnReference): Variable | undefined {
  if (reference.table === undefined) return scope.variable(reference.name.name);
  return rows?.find(reference)?.variable;
}

/** The AST fields in which a name is always a column, never a variable. */
const COLUMN_NAME_FIELDS: Readonly<Record<string, readonly string[]>> = {
  batch: ['column'],
  insert: ['columns'],
  default: ['column'],
  'inserted-value': ['column'],
  match: ['columns'],
};

/** Returns the AST with each variable reference replaced by `replace`. Unchanged subtrees are shared. */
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
      kind === undefined && 'column' in node && 'value' in node ? ['column'] : (COLUMN_NAME_FIELDS[kind ?? ''] ?? []);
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
  /** The variables that supply the placeholders, by index. */
  readonly variables: readonly Variable[];
}

/** Replaces variables with the `?` placeholders of a prepared statement. */
export function withPlaceholders<T>(tree: T, names: Names): WithParameters<T> {
  const variables: Variable[] = [];
  const marked = replaceVariables(tree, names, (variable, { start, end }): ParameterMarker => {
    let index = variables.indexOf(variable);
    if (index < 0) index = variables.push(variable) - 1;
    return { kind: 'parameter', isVariable: true, index, start, end };
  });
  return { tree: marked, variables };
}

/** Returns a variable's name for messages. The slot distinguishes variables with the same name. */
export function slotName({ name, slot }: Variable): string {
  return `${name}@${slot}`;
}

/** Replaces variables with columns of the row of variable values on which the expression is evaluated. */
export function withSlots(tree: Expression, names: Names): WithParameters<Expression> {
  const variables: Variable[] = [];
  const marked = replaceVariables(tree, names, (variable, at): ColumnReference => {
    if (!variables.includes(variable)) variables.push(variable);
    return plainColumn({ name: slotName(variable), quoted: true }, at);
  });
  return { tree: marked, variables };
}

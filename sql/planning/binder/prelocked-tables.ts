/**
 * Computes MySQL's prelocking set: the tables that a statement may write, including through its triggers and stored
 * functions. The binlog has a table map event for each of them. As in MySQL, the statement's own tables come first. The
 * tables of each trigger and function follow, even if that program never runs.
 */

import type { TableInfo } from '../../../engine/index.ts';
import {
  type BaseTable,
  type ColumnReference,
  type Delete,
  type Identifier,
  type Insert,
  nodesOfKind,
  type TableName,
  type Update,
} from '../../../parser/index.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import type { ProgramInfo, ProgramKind } from '../../statement/program-info.ts';
import { parsedProgram } from './parsed-program.ts';

type Event = 'INSERT' | 'UPDATE' | 'DELETE';
type WriteEventsByTable = Map<TableInfo, Set<Event>>;

/** Returns the table ids, or undefined if no stored program is involved. */
export function lockedTables(
  statement: object,
  database: string | null,
  schema: CatalogSnapshot,
): readonly number[] | undefined {
  const locked = new LockedTables(schema);
  locked.add(statement, database ?? '');
  return locked.ids();
}

class LockedTables {
  readonly #schema: CatalogSnapshot;
  readonly #tables: (readonly [TableInfo, ReadonlySet<Event>])[] = [];
  readonly #routines: ProgramInfo[] = [];
  readonly #visitedPrograms = new Set<ProgramInfo>();

  constructor(schema: CatalogSnapshot) {
    this.#schema = schema;
  }

  /** Adds the tables that one program, or the statement itself, writes. Each is added once. */
  add(tree: object, database: string): void {
    const written: WriteEventsByTable = new Map();
    this.#visit(tree, database, written);
    this.#tables.push(...written);
  }

  /** Computes the transitive closure. Tables are processed before routines, which may add further tables. */
  ids(): readonly number[] | undefined {
    for (let table = 0, routine = 0; table < this.#tables.length || routine < this.#routines.length; ) {
      const next = this.#tables[table];
      if (next === undefined) this.#addProgram(this.#routines[routine++] as ProgramInfo);
      else {
        table++;
        for (const program of this.#schema.triggersOf(next[0]))
          if (program.trigger !== undefined && next[1].has(program.trigger.event)) this.#addProgram(program);
      }
    }
    return this.#visitedPrograms.size === 0 ? undefined : this.#tables.map(([{ id }]) => id);
  }

  #addProgram(program: ProgramInfo): void {
    if (this.#visitedPrograms.has(program)) return;
    this.#visitedPrograms.add(program);
    this.add(parsedProgram(program).statement.definition, program.database);
  }

  #visit(node: unknown, database: string, written: WriteEventsByTable): void {
    if (typeof node !== 'object' || node === null || node instanceof Uint8Array) return;
    const { kind } = node as { readonly kind?: unknown };
    const write = (name: TableName, events: readonly Event[]): void => {
      const table = this.#schema.table(name.schema?.name ?? database, name.name.name);
      if (table === undefined || table.view !== undefined) return;
      written.set(table, new Set([...(written.get(table) ?? []), ...events]));
    };
    if (kind === 'insert') {
      const { table, replace, onDuplicateKeyUpdate } = node as Insert;
      write(table, [
        'INSERT',
        ...(replace ? ['DELETE' as const] : onDuplicateKeyUpdate.length > 0 ? ['UPDATE' as const] : []),
      ]);
    } else if (kind === 'update') for (const table of updatedTables(node as Update)) write(table, ['UPDATE']);
    else if (kind === 'delete') for (const table of deleteTargetTables(node as Delete)) write(table, ['DELETE']);
    else if (kind === 'call') this.#visitCall(node as Call, database);
    for (const child of Object.values(node)) this.#visit(child, database, written);
  }

  #visitCall(call: Call, database: string): void {
    const [type, schema, name]: [ProgramKind, Identifier | undefined, string] =
      'procedure' in call
        ? ['procedure', call.procedure.schema, call.procedure.name.name]
        : ['function', call.schema, call.name];
    const program = this.#schema.program(type, schema?.name ?? database, name);
    if (program !== undefined) this.#routines.push(program);
  }
}

/** A call of a procedure or a function. */
type Call = { readonly procedure: TableName } | { readonly schema: Identifier | undefined; readonly name: string };

function baseTables(node: unknown): BaseTable[] {
  return nodesOfKind(node, 'table', ({ kind }) => kind !== 'table' && kind !== 'derived' && kind !== 'query');
}

function hasNameOrAlias({ table, alias }: BaseTable, name: Identifier): boolean {
  return (alias ?? table.name).name.toLowerCase() === name.name.toLowerCase();
}

/** Returns the tables that an UPDATE writes. An unqualified column may belong to any of them. */
function updatedTables({ tables, assignments }: Update): TableName[] {
  const owners = assignments.map(({ column }: { readonly column: ColumnReference }) => column.table);
  return baseTables(tables)
    .filter((one) => owners.some((owner) => owner === undefined || hasNameOrAlias(one, owner)))
    .map(({ table }) => table);
}

function deleteTargetTables({ targets, from }: Delete): TableName[] {
  const tables = baseTables(from);
  if (targets === undefined) return tables.map(({ table }) => table);
  return targets.map((target) => tables.find((one) => hasNameOrAlias(one, target.name))?.table ?? target);
}

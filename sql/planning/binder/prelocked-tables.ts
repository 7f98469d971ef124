/**
 * Computes MySQL's prelocking set: the tables that a statement may write, including through its triggers and stored
 * functions. The binlog has a table map event for each of them. As in MySQL, the statement's own tables come first. The
 * tables of each trigger and function follow, even if that program never runs.
 */

import { memoized } from '../../../base/index.ts';
import type { TableInfo } from '../../../engine/index.ts';
import type {
  BaseTable,
  CallStatement,
  Delete,
  FunctionCall,
  Identifier,
  Statement,
  TableName,
  Update,
} from '../../../parser/index.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import type { ProgramInfo } from '../../statement/program-info.ts';
import { containsNode } from './ast-walk.ts';
import { parsedProgram } from './parsed-program.ts';
import { tablesIn } from './updatable-view.ts';

type Event = 'INSERT' | 'UPDATE' | 'DELETE';

type CallOrWrite = Statement | Call;

const CALLS_AND_WRITES: ReadonlySet<unknown> = new Set(['call', 'insert', 'update', 'delete']);
/** A program is searched once, and not for each statement that may run it. */
const nodesOfPrograms = new WeakMap<object, readonly CallOrWrite[]>();

function callsAndWritesIn(tree: object): readonly CallOrWrite[] {
  const found: CallOrWrite[] = [];
  containsNode(tree, (node) => {
    if (CALLS_AND_WRITES.has(node.kind)) found.push(node as CallOrWrite);
    return false;
  });
  return found;
}

/** Returns the table ids, or undefined if no stored program is involved. */
export function lockedTables(
  statement: object,
  database: string | null,
  schema: CatalogSnapshot,
): readonly number[] | undefined {
  const tables: (readonly [TableInfo, ReadonlySet<Event>])[] = [];
  const routines: ProgramInfo[] = [];
  const visited = new Set<ProgramInfo>();

  /** Adds the tables that one program, or the statement itself, writes. Each is added once. */
  function add(nodes: readonly CallOrWrite[], defaultDatabase: string): void {
    const written = new Map<TableInfo, Set<Event>>();
    for (const node of nodes) {
      const routine = node.kind === 'call' ? calledRoutine(node as Call, defaultDatabase, schema) : undefined;
      if (routine !== undefined) routines.push(routine);
      for (const [name, ...events] of writesOf(node as Statement)) {
        const table = schema.table(name.schema?.name ?? defaultDatabase, name.name.name);
        if (table === undefined || table.view !== undefined) continue;
        written.set(table, new Set([...(written.get(table) ?? []), ...events]));
      }
    }
    tables.push(...written);
  }

  function addProgram(program: ProgramInfo): void {
    if (visited.has(program)) return;
    visited.add(program);
    const { definition } = parsedProgram(program).statement;
    add(
      memoized(nodesOfPrograms, definition, () => callsAndWritesIn(definition)),
      program.database,
    );
  }

  add(callsAndWritesIn(statement), database ?? '');
  // This computes the transitive closure. Tables are processed before routines, which may add further tables.
  for (let table = 0, routine = 0; table < tables.length || routine < routines.length;) {
    const next = tables[table];
    if (next === undefined) addProgram(routines[routine++] as ProgramInfo);
    else {
      table++;
      for (const program of schema.triggersOf(next[0]))
        if (program.trigger !== undefined && next[1].has(program.trigger.event)) addProgram(program);
    }
  }
  return visited.size === 0 ? undefined : tables.map(([{ id }]) => id);
}

/** Returns the tables that a node writes itself, each with the events that it causes there. */
function writesOf(node: Statement): (readonly [TableName, ...Event[]])[] {
  if (node.kind === 'update') return updatedTables(node).map((table) => [table, 'UPDATE']);
  if (node.kind === 'delete') return deleteTargetTables(node).map((table) => [table, 'DELETE']);
  if (node.kind !== 'insert') return [];
  if (node.replace) return [[node.table, 'INSERT', 'DELETE']];
  return [node.onDuplicateKeyUpdate.length > 0 ? [node.table, 'INSERT', 'UPDATE'] : [node.table, 'INSERT']];
}

function calledRoutine(call: Call, database: string, schema: CatalogSnapshot): ProgramInfo | undefined {
  if (!('procedure' in call)) return schema.program('function', call.schema?.name ?? database, call.name);
  return schema.program('procedure', call.procedure.schema?.name ?? database, call.procedure.name.name);
}

/** A call of a procedure or a function. */
type Call = CallStatement | FunctionCall;

function hasNameOrAlias({ table, alias }: BaseTable, name: Identifier): boolean {
  return (alias ?? table.name).name.toLowerCase() === name.name.toLowerCase();
}

/** Returns the tables that an UPDATE writes. An unqualified column may belong to any of them. */
function updatedTables({ tables, assignments }: Update): TableName[] {
  const owners = assignments.map(({ column }) => column.table);
  return tablesIn(tables)
    .filter((one) => owners.some((owner) => owner === undefined || hasNameOrAlias(one, owner)))
    .map(({ table }) => table);
}

function deleteTargetTables({ targets, from }: Delete): TableName[] {
  const tables = tablesIn(from);
  if (targets === undefined) return tables.map(({ table }) => table);
  return targets.map((target) => tables.find((one) => hasNameOrAlias(one, target.name))?.table ?? target);
}

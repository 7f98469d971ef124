/**
 * The statements that change the schema: planner and executor run them, and what is open commits before them. There are
 * no sequences here, so statements that define those are not among them; the session answers them.
 */

import type { DefinitionStatement, SequenceStatement, Statement } from '../../parser/index.ts';

export type SchemaChange = Exclude<DefinitionStatement, SequenceStatement>;

const KINDS: Readonly<Record<SchemaChange['kind'], true>> = {
  'create-database': true,
  'alter-database': true,
  'drop-database': true,
  'create-table': true,
  'create-table-like': true,
  'alter-table': true,
  'drop-table': true,
  'rename-table': true,
  'truncate-table': true,
  'create-index': true,
  'drop-index': true,
  'create-view': true,
  'drop-view': true,
  'create-program': true,
  'alter-program': true,
  'drop-program': true,
};

export function isSchemaChange(statement: Statement): statement is SchemaChange {
  return Object.hasOwn(KINDS, statement.kind);
}

/** The whole schema is in the heap of every server. */
export function mayEnlargeSchema(statement: Statement): boolean {
  return isSchemaChange(statement) && (statement.kind.startsWith('create-') || statement.kind === 'alter-table');
}

/** Whether what is open commits before the statement: not for temporary tables that come and go. */
export function commitsBefore(statement: Statement): boolean {
  return isSchemaChange(statement) && !('temporary' in statement && statement.temporary);
}

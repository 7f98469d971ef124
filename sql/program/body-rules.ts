/** Which statements may stand in a body: MySQL refuses the others when the program is created. */

import { sqlErrors } from '../../engine/index.ts';
import type { Limit, Statement } from '../../parser/index.ts';
import { commitsBefore } from '../statement/schema-changes.ts';
import type { ProgramType } from './body-compiler.ts';
import { type Names, variableOf } from './variable-names.ts';

/** In no body: 1314 with these words. */
const NOWHERE: Readonly<Partial<Record<Statement['kind'], string>>> = {
  use: 'USE',
  'load-data': 'LOAD DATA',
  'lock-tables': 'LOCK',
  'unlock-tables': 'UNLOCK',
};

/** Besides DDL, these commit, so a function or trigger that has one cannot be created. */
export const COMMITTING_IN_BODIES: ReadonlySet<Statement['kind']> = new Set([
  'start-transaction',
  'commit',
  'rollback',
  'create-user',
  'alter-user',
  'drop-user',
  'rename-user',
  'create-role',
  'drop-role',
  'grant',
  'revoke',
  'grant-roles',
  'revoke-roles',
  'set-password',
  'analyze-table',
  'table-maintenance',
]);

/** Statements that answer rows. */
function answersRows(statement: Statement): boolean {
  if (statement.kind === 'query') return statement.into === undefined;
  return ['show', 'describe-table', 'explain', 'help'].includes(statement.kind);
}

/** LIMIT takes variables, which have to be whole numbers. Throws 1327 and 1691. */
export function checkLimits(names: Names, tree: unknown): void {
  if (tree === null || typeof tree !== 'object' || tree instanceof Uint8Array) return;
  const { kind, limit } = tree as { readonly kind?: string; readonly limit?: Limit | undefined };
  if (limit !== undefined && (kind === 'query' || kind === 'update' || kind === 'delete')) {
    for (const value of [limit.offset, limit.count]) {
      if (value?.kind !== 'column') continue;
      const variable = variableOf(names, value);
      if (variable === undefined) throw sqlErrors.spUndeclaredVar(value.name.name);
      if (variable.type.class !== 'int') throw sqlErrors.wrongSpVarInLimit();
    }
  }
  for (const child of Object.values(tree)) checkLimits(names, child);
}

/** Throws 1303, 1314, 1336, 1415 and 1422. */
export function checkAllowed(type: ProgramType, statement: Statement): void {
  const { kind } = statement;
  const refused = NOWHERE[kind];
  if (refused !== undefined) throw sqlErrors.spBadStatement(refused);
  if (kind === 'create-view' && statement.mode === 'alter') throw sqlErrors.spBadStatement('ALTER VIEW');
  if (kind === 'create-program') {
    if (statement.type === 'event') throw sqlErrors.eventRecursionForbidden();
    throw sqlErrors.spNoRecursiveCreate(statement.type.toUpperCase());
  }
  if (kind === 'alter-program' || kind === 'drop-program') {
    if (statement.type === 'procedure' || statement.type === 'function') {
      throw sqlErrors.spNoDropSp(statement.type.toUpperCase());
    }
  }
  if (type !== 'function' && type !== 'trigger') return;
  if (kind === 'prepare' || kind === 'execute' || kind === 'deallocate') {
    throw sqlErrors.stmtNotAllowedInSfOrTrg('Dynamic SQL');
  }
  if (kind === 'flush' || kind === 'reset') throw sqlErrors.stmtNotAllowedInSfOrTrg(kind.toUpperCase());
  if (commitsBefore(statement) || COMMITTING_IN_BODIES.has(kind)) throw sqlErrors.commitNotAllowedInSfOrTrg();
  if (answersRows(statement)) throw sqlErrors.spNoRetset(type);
}

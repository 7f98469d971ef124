/** The scope of a partial backup: the databases and tables that it contains. A whole backup has no scope. */

import { type ObjectName, quoteIdentifier } from '../sql/index.ts';

export type Scope = readonly ObjectName[] | undefined;

/** Returns whether a backup with this scope contains everything in `wanted`. */
export function covers(scope: Scope, wanted: Scope): boolean {
  if (scope === undefined || wanted === undefined) return scope === undefined;
  return wanted.every(({ database, table }) =>
    scope.some((own) => own.database === database && (own.table === undefined || own.table === table)),
  );
}

export function isSameScope(left: Scope, right: Scope): boolean {
  return covers(left, right) && covers(right, left);
}

export function objectText({ database, table }: ObjectName): string {
  return (table === undefined ? [database] : [database, table]).map(quoteIdentifier).join('.');
}

/** Formats the objects as in a BACKUP statement: `TABLE d.t, d.u`. */
export function scopeText(objects: readonly ObjectName[]): string {
  return `${objects[0]?.table === undefined ? 'DATABASE' : 'TABLE'} ${objects.map(objectText).join(', ')}`;
}

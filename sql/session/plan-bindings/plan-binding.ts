/**
 * Plan bindings, as in TiDB's SQL plan management. A binding attaches hints to all statements that have the same
 * normalized text and default database. It holds no plan and names no table by id, so DDL cannot invalidate it.
 */

import { createHash } from 'node:crypto';

export interface PlanBinding {
  /** Identifies the binding; see `bindingDigest`. */
  readonly digest: string;
  readonly database: string | null;
  /** The statement without values and hints. */
  readonly normalizedSql: string;
  /** The statement with the hints, as the user wrote it. */
  readonly hintedSql: string;
  /** The sql_mode under which `hintedSql` is parsed. */
  readonly sqlMode: string;
  readonly isEnabled: boolean;
  readonly createdMs: number;
  readonly updatedMs: number;
  readonly charset: string;
  readonly collation: string;
}

/** An immutable set of bindings. */
export interface BindingSet {
  /** Identifies the set within the server, for the key of the plan cache. It is 0 if the set is empty. */
  readonly id: number;
  readonly byDigest: ReadonlyMap<string, PlanBinding>;
}

export const NO_BINDINGS: BindingSet = { id: 0, byDigest: new Map() };

export function bindingDigest(database: string | null, normalizedSql: string): string {
  return createHash('sha256')
    .update(`${database ?? ''}\0${normalizedSql}`)
    .digest('hex');
}

/** Returns the enabled binding for a statement. A session binding hides a global one. */
export function findBinding(
  session: BindingSet,
  global: BindingSet,
  database: string | null,
  normalizedSql: string,
): PlanBinding | undefined {
  const digest = bindingDigest(database, normalizedSql);
  const binding = session.byDigest.get(digest) ?? global.byDigest.get(digest);
  return binding?.isEnabled === true ? binding : undefined;
}

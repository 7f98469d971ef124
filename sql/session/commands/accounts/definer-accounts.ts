/**
 * Guards the creation of accounts that views and stored programs already name as their DEFINER. A definer account need
 * not exist, and a new account with its name would take over those objects. Creating it therefore requires the
 * privilege to name a DEFINER that does not exist.
 */

import { sqlErrors } from '../../../../engine/index.ts';
import type { AlterProgram, CreateProgram, CreateView } from '../../../../parser/index.ts';
import type { CatalogSnapshot } from '../../../schema/catalog/catalog-snapshot.ts';
import { accountName } from '../../../schema/privilege/account-store.ts';
import type { ProgramKind } from '../../../statement/program-info.ts';
import type { Session, SessionWith } from '../../state/session.ts';
import { addNote, addWarning } from '../rows.ts';

const ALLOW_ORPHANS = ['ALLOW_NONEXISTENT_DEFINER', 'SET_USER_ID', 'SUPER'];

/** How messages name the kinds of objects, in the order in which MySQL looks for them. */
const OBJECT_KINDS_WITH_DEFINER: readonly (readonly [ProgramKind | 'view', string])[] = [
  ['event', 'an event'],
  ['view', 'a view'],
  ['procedure', 'a stored routine'],
  ['function', 'a stored routine'],
  ['trigger', 'a trigger'],
];

function findObjectWithDefiner(schema: CatalogSnapshot, account: string): string | undefined {
  const kinds = new Set<ProgramKind | 'view'>();
  for (const { tables, programs } of schema.databases.values()) {
    for (const { view } of tables.values()) if (view?.definer === account) kinds.add('view');
    for (const { kind, definer } of programs?.values() ?? []) if (definer === account) kinds.add(kind);
  }
  return OBJECT_KINDS_WITH_DEFINER.find(([kind]) => kinds.has(kind))?.[1];
}

/** Call before an account is created, renamed or dropped. Throws 4006 if it is a definer; with `ALLOW_ORPHANS` that is warning 4005. */
export function checkDefinerUse(
  session: Session,
  operation: string,
  { user, host }: { readonly user: string; readonly host: string },
): void {
  const object = findObjectWithDefiner(session.planner.schema(), accountName(user, host));
  if (object === undefined) return;
  const shown = `'${user}'@'${host}'`;
  if (!session.access.hasGlobalPrivilege(...ALLOW_ORPHANS)) throw sqlErrors.accountIsDefiner(operation, shown, object);
  addWarning(session, sqlErrors.referencedAsDefiner(shown, object));
}

/**
 * Adds note 1449 if the DEFINER clause names an account that does not exist. Only accounts that may choose definers get
 * the note.
 */
export function noteMissingDefiner(
  session: SessionWith<'accounts'>,
  { definer }: AlterProgram | CreateProgram | CreateView,
): void {
  if (definer?.kind !== 'account' || !session.access.hasGlobalPrivilege(...ALLOW_ORPHANS)) return;
  if (session.server.accounts.get(definer.user, definer.host) !== undefined) return;
  addNote(session, sqlErrors.noSuchDefiner(definer.user, definer.host));
}

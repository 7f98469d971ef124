/** Resolves the database of a name that a statement may have left unqualified. */

import { sqlErrors } from '../../engine/index.ts';
import type { Identifier } from '../../parser/index.ts';

/** Returns the database that a statement means. Throws 1046 if there is none, so that no check is skipped for lack of a name. */
export function givenOrCurrentDatabase(given: Identifier | undefined, current: string | null): string {
  const database = given?.name ?? current;
  if (database === null) throw sqlErrors.noDb();
  return database;
}

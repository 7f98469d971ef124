/** The type of the tables that map statements to their required privileges. */

import type { Statement } from '../../../parser/index.ts';
import type { PrivilegeRequirement } from '../../statement/required-privileges.ts';

/** For each kind of statement, the function that returns its required privileges. */
export type PrivilegeRules = {
  readonly [K in Statement['kind']]: (
    statement: Extract<Statement, { readonly kind: K }>,
    database: string | null,
  ) => readonly PrivilegeRequirement[];
};

/** The type of the tables that map statements to their required privileges. */

import type { Statement } from '../../../parser/index.ts';
import type { PrivilegeRequirement } from '../../statement/required-privileges.ts';

/** Returns the privileges that a statement requires. `database` is the current one. */
export type PrivilegeRule<T> = (statement: T, database: string | null) => readonly PrivilegeRequirement[];

/** For each kind of statement, the function that returns its required privileges. */
export type PrivilegeRules = { readonly [K in Statement['kind']]: PrivilegeRule<Extract<Statement, { kind: K }>> };

/**
 * Defines an excuse, which predicts a known difference from MySQL. It either computes what Shoal must return, or rewrites
 * the statement into an explicit form for which MySQL itself must return that. The operands alone never excuse anything.
 */

import type { Difference } from '../answers.ts';
import type { Conditions } from '../conditions.ts';
import type { Analysis, Evidence, Subexpression } from '../evidence.ts';

export interface Case extends Difference, Evidence {
  readonly sql: string;
  /** The definitions of the tables that the statement names. */
  readonly tables: string;
}

export interface Circumstances {
  readonly conditions: Conditions;
  readonly tables: string;
}

/** Templates that replace those of some subexpressions. */
export type Forms = ReadonlyMap<Subexpression, string>;

export interface AnalyzedStatement extends Analysis, Circumstances {
  /** MySQL's error for the statement, with the explicit forms that were found so far. */
  readonly error: string | undefined;
  /** Returns the subexpression with the type and values of its explicit form. */
  revised(one: Subexpression): Subexpression;
  /** Returns the statement with those forms and with `more`, in its own template or in another. */
  rewrite(more?: Forms, template?: string): string;
}

export interface Excuse {
  /** The name under which `test/fuzz/differences.md` lists it. */
  readonly kind: string;
  /** Returns true if Shoal's side of the difference is what follows from MySQL's side and the evidence. */
  readonly holds?: (found: Case) => boolean;
  /** Returns templates that spell out how Shoal evaluates the subexpression. */
  readonly forms?: (one: Subexpression, circumstances: Circumstances) => readonly string[];
  /** Returns explicit forms of the whole statement. */
  readonly statements?: (statement: AnalyzedStatement) => readonly string[];
  /** Set if the explicit forms return other rows, and predict only Shoal's warnings, or only which error it raises. */
  readonly predictsOnly?: 'warnings' | 'error';
}

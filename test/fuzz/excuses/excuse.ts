/** Defines an excuse, a rule that recognizes a known difference from MySQL, and the evidence that it can inspect. */

import type { Difference } from '../answers.ts';
import type { Evidence } from '../evidence.ts';

export interface Case extends Difference, Evidence {
  readonly sql: string;
  /** The definitions of the tables that the statement names. */
  readonly tables: string;
}

export interface Excuse {
  /** The name under which `docs/mysql-edge-cases.md` lists it. */
  readonly kind: string;
  readonly holds: (found: Case) => boolean;
}

/** Returns the errors or warnings in one side of a difference, each starting with its number. */
export function messagesIn(side: string): readonly string[] {
  if (side === 'none' || side === 'no error') return [];
  return side.split(/ \/ (?=(?:Warning|Note|Error) \d)/).map(withoutLevel);
}

export function numberOf(message: string): number {
  return Number.parseInt(message, 10);
}

export function withoutLevel(message: string): string {
  return message.replace(/^(Warning|Note|Error) /, '');
}

/** Spells the names of objects, and edits the text of statements. */

import { quoteQualified } from '../parser/index.ts';

export interface QualifiedName {
  readonly database: string;
  readonly name: string;
}

export function sqlName({ database, name }: QualifiedName): string {
  return quoteQualified(database, name);
}

/** Returns the name as messages and `--exclude` spell it. */
export function plainName({ database, name }: QualifiedName): string {
  return `${database}.${name}`;
}

/** Edits a statement that may be in any ASCII-compatible character set. */
export function replaceInBytes(statement: Buffer, pattern: RegExp, replacement: string): Buffer {
  return Buffer.from(statement.toString('latin1').replace(pattern, replacement), 'latin1');
}

/** Quotes names and values. The sessions of a migration never use NO_BACKSLASH_ESCAPES for these. */

import { quoteIdentifier } from '../parser/index.ts';

export interface QualifiedName {
  readonly database: string;
  readonly name: string;
}

export function quoteQualified({ database, name }: QualifiedName): string {
  return `${quoteIdentifier(database)}.${quoteIdentifier(name)}`;
}

/** Returns the name as messages and `--exclude` spell it. */
export function plainName({ database, name }: QualifiedName): string {
  return `${database}.${name}`;
}

/** Edits a statement that may be in any ASCII-compatible character set. */
export function replaceInBytes(statement: Buffer, pattern: RegExp, replacement: string): Buffer {
  return Buffer.from(statement.toString('latin1').replace(pattern, replacement), 'latin1');
}

/**
 * Translates a DDL or account statement from MariaDB's dialect to MySQL's, for `shoal migrate` and for replication.
 * The parsers of this folder extend Shoal's grammar by MariaDB's, and replace the tokens that differ as they go.
 */

import { bytesOfBinaryString } from '../../engine/index.ts';
import { sourceOf } from '../source.ts';
import type { ParserMode } from '../sql-mode.ts';
import { allTokens, decodeWithHexLiterals } from '../statement-source.ts';
import { withMysqlChecks } from './checks.ts';
import { MariaDbParser } from './mariadb-parser.ts';
import type { MariaDbContext } from './name-parser.ts';

export interface MariaDbTranslation {
  /** Only the last statement may not be repeated after a crash. There is none if nothing is to be done. */
  readonly statements: readonly Buffer[];
  /** The changes that the user may notice. */
  readonly notes: readonly string[];
}

/** No server runs a comment for version 999999. MariaDB logs any other that it has skipped as an ordinary comment. */
const MARIADB_COMMENT_START = /\/\*(?:M!(?!9{6})\d*|!1\d{5})/g;

/** Makes the comments that only MariaDB executes ordinary executable comments. */
function withOpenedComments(source: string, mode: ParserMode): string {
  if (source.search(MARIADB_COMMENT_START) < 0) return source;
  const { starts, ends } = allTokens(source, mode);
  const gapBefore = (i: number): string => source.slice(ends[i - 1] ?? 0, starts[i]);
  const parts = starts.map(
    (start, i) => gapBefore(i).replace(MARIADB_COMMENT_START, '/*!') + source.slice(start, ends[i]),
  );
  return parts.join('') + source.slice(ends.at(-1));
}

/**
 * `text` may be in any character set that is compatible with ASCII, but must be UTF-8 for a table. A statement that needs
 * no change is returned as the same buffer. Throws the errors of `parse`, and 1235 for what Shoal cannot do.
 */
export function translateFromMariaDb(text: Buffer, context: MariaDbContext): MariaDbTranslation {
  const source = sourceOf(text);
  const parser = new MariaDbParser(withOpenedComments(source, context.mode), context);
  const { kind } = parser.wholeStatement();
  const { rewritten, preparations, optionalConstraints } = parser;
  const notes = [...parser.notes];
  if (parser.isVoid) return { statements: [], notes };
  const withChecks =
    kind === 'create-table' || kind === 'alter-table'
      ? withMysqlChecks(decodeWithHexLiterals(rewritten, context.mode), context, optionalConstraints)
      : undefined;
  const final = withChecks === undefined ? rewritten : sourceOf(withChecks);
  const bufferOf = (statement: string): Buffer => Buffer.from(bytesOfBinaryString(statement.trimStart()));
  return { statements: [...preparations.map(bufferOf), final === source ? text : bufferOf(final)], notes };
}

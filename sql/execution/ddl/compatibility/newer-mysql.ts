/**
 * What MySQL 8.0 accepts and MySQL 8.4 or 9 refuses with default settings. These rules apply if Shoal announces 8.4, because
 * a replica is at least as new as its source. The `replica` suite compares them with real servers.
 */

import { type SqlError, sqlErrors, type TableInfo } from '../../../../engine/index.ts';
import { allTokensOf, nodesOfKind, type ParserMode, parse, parseStoredExpression } from '../../../../parser/index.ts';

/** MySQL 9.6 has moved these functions into a component that is not installed by default. */
const LEGACY_HASHES = /^(md5|sha1?)$/i;
/** The statements that MySQL 8.4 knows only by their new names. */
const REMOVED_STATEMENTS = /^(SHOW (MASTER|SLAVE)|(START|STOP|RESET) SLAVE|(RESET|CHANGE|PURGE) MASTER|FLUSH HOSTS)$/;

function legacyHashIn(tree: unknown): string | undefined {
  return nodesOfKind(tree, 'call').find(({ schema, name }) => schema === undefined && LEGACY_HASHES.test(name))?.name;
}

function legacyHashError({ columns, checks }: TableInfo): SqlError | undefined {
  for (const { name, generated, default: initial } of columns) {
    const text = generated?.text ?? (initial.kind === 'expression' ? initial.text : undefined);
    const hash = text && legacyHashIn(parseStoredExpression(text));
    if (!hash) continue;
    return generated === undefined
      ? sqlErrors.defaultValGeneratedNamedFunctionIsNotAllowed(name, hash)
      : sqlErrors.generatedColumnNamedFunctionIsNotAllowed(name, hash);
  }
  for (const { name, text } of checks) {
    const hash = legacyHashIn(parseStoredExpression(text));
    if (hash !== undefined) return sqlErrors.checkConstraintNamedFunctionIsNotAllowed(name, hash);
  }
  return undefined;
}

/** Returns the error with which MySQL 8.4 or 9 refuses a table that MySQL 8.0 creates. */
export function newerMysqlTableError(table: TableInfo): SqlError | undefined {
  const counter = table.columns.find(({ autoIncrement, type }) => autoIncrement && /^(float|double)$/.test(type.name));
  if (counter !== undefined) return sqlErrors.wrongFieldSpec(counter.name);
  return legacyHashError(table);
}

/** Like `newerMysqlTableError`, for a view or stored program. */
export function newerMysqlBodyError(text: string, sqlMode: ParserMode, kind: 'view' | 'program'): SqlError | undefined {
  const { symbols } = allTokensOf(text, sqlMode);
  const hash = kind === 'view' ? legacyHashIn(parse(text, { sqlMode })) : undefined;
  if (hash !== undefined) return sqlErrors.spDoesNotExist('FUNCTION', hash);
  const removed = symbols
    .map((symbol, i) => `${symbol} ${symbols[i + 1]}`)
    .find((pair) => REMOVED_STATEMENTS.test(pair));
  return removed === undefined ? undefined : sqlErrors.syntaxOfShoalOnly(removed);
}

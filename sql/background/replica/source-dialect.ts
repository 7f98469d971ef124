/**
 * Rewrites a logged statement so that it means in Shoal what it meant on its source. The text itself is changed, because
 * it is run again later: by a gateway that resumes the DDL job, and by whatever applies this server's binlog.
 */

import {
  DEFAULT_PARSER_MODE,
  type ParseOptions,
  parse,
  type Statement,
  type StringLiteral,
  statementSource,
  treeNodes,
  withLowerCaseTableNames,
  withResolvedComments,
} from '../../../parser/index.ts';
import { rewriteForMysqlSemantics } from '../../execution/ddl/compatibility/mysql-meaning.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import { unpreparedParseOptions } from '../../session/state/client-text.ts';
import type { SourceDefaults, SourceStatement } from '../../statement/source-stream.ts';
import type { LoggedStatement } from './applier-filter.ts';
import { statementsForMariaDb } from './mariadb-source.ts';

export interface DialectRewriteContext extends Pick<SourceDefaults, 'foldsNames'> {
  readonly source: SourceStatement;
  readonly database: string;
  readonly schema: CatalogSnapshot;
  readonly parsing: ParseOptions;
  warn(message: string): void;
}

/** Early versions logged the internal prefix of a routine's name in GRANT. */
const ROUTINE_PREFIX = /^(GRANT .* ON (PROCEDURE|FUNCTION) .*`\.`)\0\2\0/s;

/**
 * Returns the statements to run in place of `given`, which is in UTF-8. The result has the same buffer if nothing is
 * rewritten. Throws the errors of `parse`, and 1235.
 */
export function translateSourceStatement(given: Buffer, dialect: DialectRewriteContext): readonly LoggedStatement[] {
  const mode = dialect.parsing.sqlMode ?? DEFAULT_PARSER_MODE;
  const texts =
    dialect.source.server.product === 'mariadb' ? statementsForMariaDb(given, { ...dialect, mode }) : [given];
  return texts.map((text) => withSourceMeaning(text, dialect));
}

function withSourceMeaning(given: Buffer, dialect: DialectRewriteContext): LoggedStatement {
  const { source, database, schema, parsing, foldsNames } = dialect;
  const mode = parsing.sqlMode ?? DEFAULT_PARSER_MODE;
  // MySQL logs a versioned comment that it has skipped as an ordinary comment.
  const text = withResolvedComments(given, mode, source.server.product === 'mysql');
  const parsed = (own: Buffer): LoggedStatement => ({
    text: own,
    statement: parse(own, unpreparedParseOptions(parsing)),
    database,
  });
  if (source.server.product === 'shoal') {
    const written = text.toString();
    const logged = parsed(ROUTINE_PREFIX.test(written) ? Buffer.from(written.replace(ROUTINE_PREFIX, '$1')) : text);
    if (written.includes('\ufffd')) warnOfLostBytes(logged.statement, dialect);
    return logged;
  }
  const logged = parsed(foldsNames === true ? withLowerCaseTableNames(text, mode) : text);
  const { statement } = logged;
  if (statement.kind !== 'create-table' && statement.kind !== 'alter-table') return logged;
  const rewritten = rewriteForMysqlSemantics(statementSource(logged.text, statement, mode), mode, {
    server: source.server,
    hasExplicitDefaults: source.settings['explicit_defaults_for_timestamp'] !== '0',
    database: schema.database(statement.table.schema?.name ?? database),
  });
  return rewritten === undefined ? logged : parsed(Buffer.from(rewritten));
}

/** Versions before 0.9.0 logged U+FFFD for the bytes of a literal that are not UTF-8. The log has no other trace of them. */
function warnOfLostBytes(statement: Statement, { database, warn }: DialectRewriteContext): void {
  const isDamaged = treeNodes(statement).some((node) => {
    const { kind, charset = 'utf8', value } = node as StringLiteral;
    return kind === 'string' && !charset.startsWith('utf8') && value.includes('\ufffd');
  });
  if (!isDamaged) return;
  const table = statement.kind === 'create-table' || statement.kind === 'alter-table' ? statement.table : undefined;
  const subject =
    table === undefined ? `an object in ${database}` : `${table.schema?.name ?? database}.${table.name.name}`;
  warn(
    `an earlier version logged the definition of ${subject} with U+FFFD in place of the bytes of a literal; it was applied as logged, so correct the literal and the rows that got it as a default`,
  );
}

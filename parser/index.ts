/** The public API of the SQL parser: the AST, parsing, printing, digests and plan cache keys. */

export type * from './ast.ts';
export { SPATIAL_TYPES } from './ast.ts';
export type * from './ast-ddl.ts';
export type * from './ast-program.ts';
export type * from './ast-utility.ts';
export { DdlTextEditor } from './definition-editor.ts';
export { digestText } from './digest.ts';
export { STREAM_END_MARKER } from './dml-parser.ts';
export { flashbackTarget } from './flashback-target.ts';
export { KEYWORD_FUNCTIONS, NONRESERVED_WORDS, RESERVED_WORDS } from './keywords.ts';
export { MAX_JOINED_TABLES } from './limits.ts';
export { SqlListEditor } from './list-editor.ts';
export { isLeafKind, isLiteral, isLiteralKind } from './literals.ts';
export { withLowerCaseTableNames } from './lower-case-names.ts';
export { checksOfCopy, mariaDbCheckKey } from './mariadb/checks.ts';
export { fromMariaDbCollation, mariaDbCollationName } from './mariadb/collations.ts';
export { MARIADB_TEXT_TYPES, type MariaDbContext } from './mariadb/name-parser.ts';
export { translateFromMariaDb } from './mariadb/translate.ts';
export { type ExtractedLiterals, LITERAL_KIND, type NormalizedStatement, Normalizer } from './normalize.ts';
export {
  type MeasuredStatement,
  type ParsedStatement,
  type ParseOptions,
  parse,
  parseExpression,
  parseStoredExpression,
  parseWithMemorySize,
  StatementText,
  tokensOf,
} from './parse.ts';
export { PLACEMENT_STRING_OPTIONS, REPLICA_COUNT_OPTIONS } from './placement-names.ts';
export type { PlainValue } from './plain-rows.ts';
export { groupByText, printExpression, printQuery, printReference } from './print.ts';
export { printTypeLength } from './print-expression.ts';
export { isSameUnion } from './query/unions.ts';
export {
  escapeControlCharacters,
  escapeQuotes,
  quoteAccount,
  quoteAnsiIdentifier,
  quoteIdentifier,
  quoteLoggedString,
  quotePartitionValue,
  quoteQualified,
  quoteShowCreateString,
  quoteString,
  quoteStringFor,
  unquoteName,
} from './quoting.ts';
export { withNewlyReservedNamesQuoted } from './rewriting-parser.ts';
export {
  holdsSecret,
  textForLogs,
  textForProcessList,
  textForSamples,
  withoutForeignQuote,
  withPlaceholdersForSecrets,
} from './secret-text.ts';
export { type ScriptItem, ScriptSplitter, type SplitOptions, splitScript } from './split-script.ts';
export { DEFAULT_PARSER_MODE, type ParserMode, parserModeText } from './sql-mode.ts';
export type * from './statement.ts';
export { allTokensOf, statementSource, withoutVersionedComments, withResolvedComments } from './statement-source.ts';
export { formerDigestText, planBindingText } from './stored-digest.ts';
export { nestingTooDeep } from './syntax-error.ts';
export { plainColumn, plainQuery, plainSelect, plainSelectItem, queryOf } from './synthetic-query.ts';
export { TOKEN, type TokenList } from './tokens.ts';
export { withoutSecrets } from './url-secrets.ts';
export { nodesOfKind, treeNodes } from './walk.ts';

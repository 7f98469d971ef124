/** Translates a statement from MariaDB's binlog, with the catalog that it is about to change. */

import {
  checksOfCopy,
  type MariaDbContext,
  type ParserMode,
  parse,
  quoteIdentifier,
  quoteQualified,
  translateFromMariaDb,
} from '../../../parser/index.ts';
import { hasConstraint } from '../../execution/ddl/reference-check.ts';
import { showCreateTable } from '../../execution/ddl/show-create.ts';
import { isCondition } from '../../planning/binder/expression-text.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import type { SourceStatement } from '../../statement/source-stream.ts';

interface MariaDbSession {
  readonly source: SourceStatement;
  readonly database: string;
  readonly schema: CatalogSnapshot;
  readonly mode: ParserMode;
  readonly foldsNames?: boolean | undefined;
  warn(message: string): void;
}

/** Spells out a CREATE TABLE … LIKE whose copy must keep the names of its checks. */
function withCopiedChecks(text: Buffer, context: MariaDbContext, database: string): Buffer {
  const statement = parse(text, { sqlMode: context.mode });
  if (statement.kind !== 'create-table-like') return text;
  const { like, table, ifNotExists } = statement;
  const original = context.table(like.schema?.name, like.name.name);
  if (original === undefined || original.checks.length === 0) return text;
  const copy = { ...original, foreignKeys: [], checks: checksOfCopy(original, table, context) };
  const name = `${ifNotExists ? 'IF NOT EXISTS ' : ''}${quoteQualified(table.schema?.name, table.name.name)}`;
  return Buffer.from(showCreateTable(database, copy, 1n).replace(quoteIdentifier(original.name), () => name));
}

/** Returns the statements to run in place of the logged one. Throws like `translateFromMariaDb`. */
export function statementsForMariaDb(text: Buffer, session: MariaDbSession): readonly Buffer[] {
  const { source, database, schema, mode, foldsNames, warn } = session;
  const folded = (name: string): string => (foldsNames === true ? name.toLowerCase() : name);
  const context: MariaDbContext = {
    mode,
    isCondition,
    defaultCollations: source.defaultCollations,
    table: (own, name) => schema.table(folded(own ?? database), folded(name)),
    hasCheck: (own, name) => hasConstraint(schema, folded(own ?? database), name),
  };
  const { statements, notes } = translateFromMariaDb(text, context);
  for (const note of notes) warn(note);
  return statements.map((statement) => withCopiedChecks(statement, context, database));
}

/**
 * Rewrites a CREATE or ALTER TABLE whose meaning depends on explicit_defaults_for_timestamp or on strict compatibility.
 * The rewritten text is executed and logged, so replicas and restores need not know these settings.
 */

import { sqlErrors } from '../../../../engine/index.ts';
import { DdlTextEditor, parse, statementSource } from '../../../../parser/index.ts';
import { isStrictlyCompatible, warnOfIgnored } from '../../../statement/compatibility.ts';
import type { SchemaChange } from '../../../statement/traits.ts';
import { type DdlContext, qualify, reportAsWarning } from '../ddl-context.ts';
import { columnDefinitionsOf, type TableStatement } from './ignored-clauses.ts';
import { addTimestampAttributes, omitInlineReferences } from './mysql-meaning.ts';

export function withSessionMeaning(context: DdlContext, node: SchemaChange): [SchemaChange, source: Uint8Array] {
  const { statement, source } = context;
  // A replicated statement has been given the meaning that it had on its source.
  if ((node.kind !== 'create-table' && node.kind !== 'alter-table') || statement.replicatedStep !== undefined)
    return [node, source];
  const omitsReferences = reportInlineReferences(context, node) === 'ignored';
  const hasImplicitAttributes =
    columnDefinitionsOf(node).some(({ type }) => type.name === 'timestamp') &&
    statement.variable('explicit_defaults_for_timestamp').value === 0;
  if (!omitsReferences && !hasImplicitAttributes) return [node, source];
  const { sqlMode } = statement.evaluation;
  const editor = new DdlTextEditor(statementSource(source, node, sqlMode), sqlMode, { keepsExtensions: true });
  const written = editor.statement as TableStatement;
  const { database, name } = qualify(context, node.table);
  if (omitsReferences) omitInlineReferences(editor, written);
  if (hasImplicitAttributes) addTimestampAttributes(editor, written, context.environment.catalog.table(database, name));
  const text = Buffer.from(editor.toString());
  const rewritten = parse(text, { sqlMode }) as TableStatement;
  // The original query is kept, because a stored program has resolved its variables in it.
  return [
    rewritten.kind === 'create-table' && node.kind === 'create-table' ? { ...rewritten, as: node.as } : rewritten,
    text,
  ];
}

function reportInlineReferences({ statement }: DdlContext, node: TableStatement): 'none' | 'enforced' | 'ignored' {
  const columns = columnDefinitionsOf(node).filter(({ options }) => options.some(({ kind }) => kind === 'references'));
  if (columns.length === 0) return 'none';
  if (isStrictlyCompatible(statement)) {
    warnOfIgnored(statement, {
      what: 'REFERENCES in a column definition',
      instead: 'it is discarded, as in MySQL 8.0',
    });
    return 'ignored';
  }
  for (const { name } of columns) reportAsWarning(statement, sqlErrors.inlineReferencesEnforced(name.name));
  return 'enforced';
}

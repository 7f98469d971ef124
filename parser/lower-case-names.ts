/** Folds the names in a statement that MySQL stores and compares in lower case under lower_case_table_names = 1. */

import { binaryToText } from '../engine/index.ts';
import type { Clause } from './definition-parser.ts';
import { tokenize } from './lexer.ts';
import { sourceOf } from './source.ts';
import type { ParserMode } from './sql-mode.ts';
import { StatementParser } from './statement-parser.ts';
import { treeNodes } from './walk.ts';

type Node = Readonly<Record<string, unknown>>;

/** Lowers the names of databases, tables, views and table aliases. Throws the same errors as `parse`. */
export function withLowerCaseTableNames(text: Buffer, mode: ParserMode): Buffer {
  const tokens = tokenize(sourceOf(text), 0, mode);
  const clauses: Clause[] = [];
  const parser = new StatementParser(tokens, mode, undefined);
  parser.recordClauses(clauses);
  const names = tableNamesIn(parser.wholeStatement()).add('granted-object');
  const { source, starts, ends } = tokens;
  let folded = '';
  let done = 0;
  for (const { from, to } of clauses.filter(({ key }) => names.has(key))) {
    const [start = 0, end = 0] = [starts[from], ends[to - 1]];
    // MySQL maps each character by itself, and to one character.
    const lower = Array.from(binaryToText(source.slice(start, end)), (character) => [...character.toLowerCase()][0]);
    folded += source.slice(done, start) + sourceOf(lower.join(''));
    done = end;
  }
  folded += source.slice(done);
  return folded === source ? text : Buffer.from(folded, 'latin1');
}

function tableNamesIn(statement: object): Set<unknown> {
  const names = new Set<unknown>();
  for (const node of treeNodes(statement)) for (const name of tableNamesOfNode(node as Node)) names.add(name);
  // A stored program is named like a table, but keeps the case of its name.
  const { kind, name } = statement as Node;
  if (String(kind).endsWith('-program')) names.delete((name as Node)['name']);
  return names;
}

function tableNamesOfNode(node: Node): readonly unknown[] {
  const { kind, schema, table, name, alias, rowAlias } = node;
  switch (kind) {
    case undefined:
      // These are a table name and a common table expression.
      return 'schema' in node || 'query' in node ? [schema, name] : [];
    case 'column':
    case 'wildcard':
    case 'call':
      return [schema, table];
    case 'table':
    case 'derived-table':
    case 'json-table':
      return [alias];
    case 'create-database':
    case 'alter-database':
    case 'drop-database':
      return [name];
    default:
      return [(rowAlias as Node | undefined)?.['name']];
  }
}

/** Completes the word at the cursor. The tokens before it decide whether a keyword, a table or a column is expected. */

import { readdir } from 'node:fs/promises';
import { recoverWith } from '../../../base/index.ts';
import { functionNames } from '../../../engine/index.ts';
import { quoteIdentifier } from '../../../parser/index.ts';
import { COMMAND_NAMES, unquoted } from '../client-commands.ts';
import { FORMATS } from '../format-names.ts';
import { expandHomeDirectory } from '../local-files.ts';
import type { SchemaNames } from './schema-names.ts';
import { isTerminator, KEYWORDS, RESERVED, type Token, tokensOf } from './sql-tokens.ts';

export interface Completion {
  /** The offset of the text up to the cursor that a candidate replaces. */
  readonly start: number;
  readonly candidates: readonly string[];
}

interface TableReference {
  readonly database: string | undefined;
  readonly table: string;
  readonly alias: string;
}

const words = (text: string): readonly string[] => text.split(/\s+/);

const FIRST_WORDS = words(`ADMIN ALTER ANALYZE BACKUP BEGIN CALL COMMIT CREATE DELETE DELIMITER DESCRIBE DO DROP EXECUTE
  EXPLAIN FLASHBACK FLUSH GRANT IMPORT INSERT KILL LOAD LOCK PREPARE RENAME REPLACE RESTORE REVOKE ROLLBACK SAVEPOINT SELECT
  SET SHOW START TABLE TRUNCATE UNLOCK UPDATE USE WITH`);
const KEYWORDS_AFTER_SHOW =
  words(`BACKUPS COLUMNS CREATE DATABASES ENGINES ERRORS EVENTS FULL GLOBAL GRANTS INDEX PROCESSLIST STATUS
  TABLES TRIGGERS VARIABLES WARNINGS`);
/** These hide the rarer keywords with the same prefix. */
const COMMON_WORDS =
  words(`ADD AND AS ASC BETWEEN BY COLUMN DATABASE DEFAULT DESC DISTINCT EXISTS FROM GROUP HAVING IN INDEX
  INNER INTO IS JOIN KEY LEFT LIKE LIMIT NOT NULL ON OR ORDER PRIMARY SELECT SET TABLE UNION UNIQUE VALUES VARCHAR WHERE`);
const KEYWORDS_BEFORE_TABLE = new Set(
  words('FROM JOIN STRAIGHT_JOIN UPDATE INTO TABLE TABLES DESCRIBE TRUNCATE REFERENCES VIEW'),
);
const KEYWORDS_BEFORE_DATABASE = new Set(words('USE DATABASE SCHEMA'));
/** These end a list of tables. */
const CLAUSES = new Set(words('SELECT WHERE SET ON USING GROUP ORDER HAVING LIMIT VALUES WINDOW UNION ('));
/** A statement names few tables, and each costs a request. */
const MAX_TABLES = 16;

function upper(token: Token | undefined): string {
  return token?.text.toUpperCase() ?? '';
}

function isName(token: Token | undefined): boolean {
  return token?.kind === 'quotedName' || (token?.kind === 'word' && !RESERVED.has(upper(token)));
}

/** Returns whether a table is expected after these tokens. */
function expectsTable(before: readonly Token[]): boolean {
  const [first, last] = [upper(before[0]), upper(before.at(-1))];
  if (last === 'DESC' || last === 'EXPLAIN') return before.length === 1;
  if (last === 'UPDATE') return upper(before.at(-2)) !== 'KEY';
  if (last === 'EXISTS' || last === 'ON') return first === 'DROP' || (first === 'CREATE' && last === 'ON');
  if (last !== ',') return KEYWORDS_BEFORE_TABLE.has(last);
  return KEYWORDS_BEFORE_TABLE.has(
    upper(before.findLast((token) => KEYWORDS_BEFORE_TABLE.has(upper(token)) || CLAUSES.has(upper(token)))),
  );
}

function tablesIn(statement: readonly Token[]): TableReference[] {
  const references: TableReference[] = [];
  for (const [at, token] of statement.entries()) {
    if (references.length === MAX_TABLES) break;
    if (!isName(token) || !expectsTable(statement.slice(0, at))) continue;
    const isQualified = statement[at + 1]?.text === '.' && statement[at + 2] !== undefined;
    const end = isQualified ? at + 3 : at + 1;
    const table = unquoted(statement[end - 1]!.text);
    const alias = statement[upper(statement[end]) === 'AS' ? end + 1 : end];
    references.push({
      database: isQualified ? unquoted(token.text) : undefined,
      table,
      alias: isName(alias) ? unquoted(alias!.text) : table,
    });
  }
  return references;
}

async function columnsOf({ database, table }: Partial<TableReference>, names: SchemaNames): Promise<readonly string[]> {
  const owner = database ?? names.database;
  return owner === undefined ? [] : names.columns(owner, table);
}

/** Returns the names that may follow `qualifier.`. */
async function namesUnderQualifier(
  before: readonly Token[],
  statement: readonly Token[],
  names: SchemaNames,
): Promise<readonly string[]> {
  const qualifier = unquoted(before.at(-2)?.text ?? '');
  if (before.at(-3)?.text === '.') return names.columns(unquoted(before.at(-4)?.text ?? ''), qualifier);
  if (upper(before.at(-3)) === 'CALL') return names.procedures(qualifier);
  if (expectsTable(before.slice(0, -2))) return names.tables(qualifier);
  const reference = tablesIn(statement).find(({ alias }) => alias === qualifier);
  const columns = await columnsOf(reference ?? { table: qualifier }, names);
  return columns.length > 0 ? columns : names.tables(qualifier);
}

/** Each group hides the later ones if it has a match. */
type CandidateGroup = { readonly kind: 'names' | 'keywords'; readonly words: readonly string[] };

async function candidateGroupsFor(
  before: readonly Token[],
  statement: readonly Token[],
  names: SchemaNames,
): Promise<readonly CandidateGroup[]> {
  const named = (list: readonly string[]): CandidateGroup => ({ kind: 'names', words: list });
  const keywords = (list: readonly string[]): CandidateGroup => ({ kind: 'keywords', words: list });
  const general = [keywords(COMMON_WORDS), keywords([...KEYWORDS, ...functionNames()])];
  const [previous, { database }] = [before.at(-1), names];
  const last = upper(previous);
  if (previous === undefined) return [keywords([...FIRST_WORDS, ...COMMAND_NAMES]), ...general];
  if (last === '.') return [named(await namesUnderQualifier(before, statement, names))];
  if (last === 'SHOW') return [keywords(KEYWORDS_AFTER_SHOW), ...general];
  if (last === 'FORMAT' && before.length === 1) return [keywords(FORMATS)];
  if (last === 'CALL') return [named(database === undefined ? [] : await names.procedures(database))];
  if (KEYWORDS_BEFORE_DATABASE.has(last) || (last === 'FROM' && upper(before.at(-2)) === 'TABLES'))
    return [named(await names.databases()), ...general];
  if (expectsTable(before))
    return [
      named(database === undefined ? [] : await names.tables(database)),
      named(await names.databases()),
      ...general,
    ];
  const isAfterOperand =
    ['string', 'number'].includes(previous.kind) || isName(previous) || last === ')' || last === '*';
  const isAfterVerb = before.length === 1 && last !== 'SELECT';
  if (isAfterVerb) return general;
  const tables = tablesIn(statement);
  const lists = await Promise.all((tables.length > 0 ? tables : [{}]).map((table) => columnsOf(table, names)));
  const columns = [named(lists.flat()), named(tables.map(({ alias }) => alias))];
  return isAfterOperand ? [general[0]!, ...columns, general[1]!] : [...columns, ...general];
}

/** Keywords follow the case of what was typed. Names are quoted where they must be. */
function matchesIn({ kind, words }: CandidateGroup, typed: string): string[] {
  const isQuoted = typed.startsWith('`');
  const prefix = (isQuoted ? typed.slice(1) : typed).toLowerCase();
  const found = words.filter((word) => word.toLowerCase().startsWith(prefix));
  if (kind === 'keywords')
    return isQuoted ? [] : found.map((word) => (/[a-z]/.test(typed) ? word.toLowerCase() : word.toUpperCase()));
  const isPlain = (name: string): boolean =>
    /^(?!\d)[\w$\xa1-\ud7ff]+$/.test(name) && !RESERVED.has(name.toUpperCase());
  return found.map((name) => (isQuoted || !isPlain(name) ? quoteIdentifier(name) : name));
}

async function completePath(path: string, cursor: number): Promise<Completion> {
  const name = /[^/\\]*$/.exec(path)![0];
  const entries = await readdir(expandHomeDirectory(path.slice(0, path.length - name.length)) || '.', {
    withFileTypes: true,
  }).catch(recoverWith(() => []));
  const found = entries.filter((entry) => entry.name.startsWith(name) && (name !== '' || !entry.name.startsWith('.')));
  return {
    start: cursor - name.length,
    candidates: found.map((entry) => entry.name + (entry.isDirectory() ? '/' : '')).sort(),
  };
}

export async function complete(text: string, cursor: number, names: SchemaNames): Promise<Completion> {
  const head = text.slice(0, cursor);
  const path = /(?:(?:^|[;\n])\s*(?:source|\\\.)\s+|\blocal\s+infile\s+')([^;'\n]*)$/i.exec(head)?.[1];
  if (path !== undefined) return completePath(path, cursor);
  const tokens = tokensOf(head);
  const last = tokens.at(-1);
  const typed = last !== undefined && last.kind !== 'space' && last.kind !== 'symbol' ? tokens.pop() : undefined;
  const start = typed?.start ?? cursor;
  if (typed?.text.startsWith('@@')) {
    const name = /\w*$/.exec(typed.text)![0];
    const found = (await names.variables()).filter((variable) => variable.startsWith(name.toLowerCase()));
    return { start: cursor - name.length, candidates: found };
  }
  if (typed !== undefined && typed.kind !== 'word' && typed.kind !== 'quotedName') return { start, candidates: [] };
  const isCode = ({ kind }: Token): boolean => kind !== 'space' && kind !== 'comment';
  const before = tokens.slice(tokens.findLastIndex(isTerminator) + 1).filter(isCode);
  const after = tokensOf(text.slice(cursor)).filter(isCode);
  const end = after.findIndex(isTerminator);
  const statement = [...before, ...(end < 0 ? after : after.slice(0, end))];
  for (const group of await candidateGroupsFor(before, statement, names)) {
    const candidates = [...new Set(matchesIn(group, typed?.text ?? ''))].sort();
    if (candidates.length > 0) return { start, candidates };
  }
  return { start, candidates: [] };
}

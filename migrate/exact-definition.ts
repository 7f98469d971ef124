/**
 * Restores what MySQL's SHOW CREATE TABLE loses. It prints a question mark for each character of an ENUM or SET member
 * that utf8mb3 lacks, and only six digits of a FLOAT default.
 */

import { quoteIdentifier, quoteString } from '../parser/index.ts';
import { type Connection, toBinaryString } from './connection.ts';
import { ERRNO, ignoreErrnos } from './errors.ts';
import type { Migration } from './migration.ts';
import { type Column, type MigrationProblem, problemWith, type Table } from './schema.ts';
import { sqlName } from './sql-text.ts';

const ENUM_MEMBER_PATTERN = /'(?:[^'\\]|''|\\.)*'/g;
/** These match a column's definition from its type on. The second group is the doubtful text. */
const ENUM_MEMBER_LIST = new RegExp(`^((?:enum|set)\\()((?:${ENUM_MEMBER_PATTERN.source},?)+)`);
const LONG_FLOAT_DEFAULT = /^(float [a-z ]*DEFAULT '?)(-?(?:\d\.?){6}[\d.e+-]*)/i;
const COLUMN_LINE = /^ {2}(`(?:[^`]|``)*`) (.*)$/gm;
const DROP_DEFAULT_EXEMPT_PATTERN = /^\w*(text|blob)\b| (NOT NULL|DEFAULT|GENERATED|AUTO_INCREMENT)\b/;
const BEYOND_UTF8MB3 = /^(utf8mb4|utf16|utf16le|utf32|gb18030)$/;
const MISSING_PRIVILEGE_HINT =
  "to copy the characters that this may hide, grant CREATE TEMPORARY TABLES to the source's account";

/** Stores the number of each member in a copy of the column, and reads its text. Returns undefined without the privilege. */
async function exactMembers(
  source: Connection,
  table: Table,
  column: Column,
  shown: string,
): Promise<string | undefined> {
  const copy = sqlName({ database: table.database, name: 'shoal_migration_probe' });
  const create = `CREATE TEMPORARY TABLE ${copy} (n INT PRIMARY KEY DEFAULT 0)
    SELECT ${quoteIdentifier(column.name)} AS v FROM ${sqlName(table)} LIMIT 0`;
  if ((await ignoreErrnos(source.run(create), ERRNO.databaseDenied)) === undefined) return undefined;
  try {
    const values = [...shown.matchAll(ENUM_MEMBER_PATTERN)].map(
      (_, n) => `(${n}, ${column.type === 'set' ? 1n << BigInt(n) : n + 1})`,
    );
    await source.run(`INSERT INTO ${copy} (n, v) VALUES ${values.join(', ')}`);
    const rows = await source.rows(`SELECT CONVERT(v USING utf8mb4) FROM ${copy} ORDER BY n`);
    return rows.map(([member = '']) => quoteString(member)).join();
  } finally {
    await source.run(`DROP TEMPORARY TABLE ${copy}`);
  }
}

/** Returns undefined for a NOT NULL column of an empty table. */
function exactDefault(source: Connection, table: Table, { name }: Column): Promise<string | undefined> {
  return source.value(
    `SELECT DEFAULT(t.${quoteIdentifier(name)}) + 0e0 FROM (SELECT 1) AS one LEFT JOIN ${sqlName(table)} AS t ON TRUE LIMIT 1`,
  );
}

async function usesGarbledEnumMembers(source: Connection, table: Table, { name }: Column): Promise<boolean> {
  const column = quoteIdentifier(name);
  const hasSurrogates = `LENGTH(CONVERT(${column} USING utf16)) > 2 * CHAR_LENGTH(${column})`;
  return (await source.value(`SELECT 1 FROM ${sqlName(table)} WHERE ${hasSurrogates} LIMIT 1`)) !== undefined;
}

async function restoreColumns({ source, progress }: Migration, table: Table): Promise<Buffer | MigrationProblem> {
  // Definitions are edited as binary strings, because they need not be valid UTF-8.
  let text = table.definition.toString('latin1');
  for (const column of table.columns) {
    const isFloat = column.type === 'float';
    const start = toBinaryString(`\n  ${quoteIdentifier(column.name)} `);
    const typeAt = text.indexOf(start) + start.length;
    const [, before = '', shown] = (isFloat ? LONG_FLOAT_DEFAULT : ENUM_MEMBER_LIST).exec(text.slice(typeAt)) ?? [];
    if (shown === undefined || !(isFloat || (shown.includes('?') && BEYOND_UTF8MB3.test(column.charset ?? ''))))
      continue;
    const exact = await (isFloat ? exactDefault(source, table, column) : exactMembers(source, table, column, shown));
    const at = typeAt + before.length;
    if (exact !== undefined) text = text.slice(0, at) + toBinaryString(exact) + text.slice(at + shown.length);
    else if (isFloat) progress.warn(problemWith(table, `the default of the column ${column.name} may be rounded`).text);
    else {
      const problem = problemWith(
        table,
        `the source shows members of the column ${column.name} as '?'; ${MISSING_PRIVILEGE_HINT}`,
      );
      if (await usesGarbledEnumMembers(source, table, column)) return problem;
      progress.warn(problem.text);
    }
  }
  return Buffer.from(text, 'latin1');
}

/** Returns CREATE TABLE for the source's table, or why its rows cannot be copied. */
export async function exactDefinition(migration: Migration, table: Table): Promise<Buffer | MigrationProblem> {
  // If DDL has removed the column since the snapshot, the table is read again from a later one.
  const gone = [ERRNO.badDatabase, ERRNO.noSuchTable, ERRNO.unknownColumn];
  return (await ignoreErrnos(restoreColumns(migration, table), ...gone)) ?? table.definition;
}

/**
 * Returns the quoted names of the nullable columns whose default was dropped. SHOW CREATE TABLE shows them without a
 * default, but CREATE TABLE gives them NULL. A TEXT or BLOB column looks like that in either case, and is left out.
 */
export function columnsWithoutDefault(definition: Buffer): readonly string[] {
  return [...definition.toString().matchAll(COLUMN_LINE)].flatMap(([, name = '', rest = '']) =>
    DROP_DEFAULT_EXEMPT_PATTERN.test(rest.replace(ENUM_MEMBER_PATTERN, '')) ? [] : name,
  );
}

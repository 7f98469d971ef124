/** The statements that the dashboard runs with the privileges of an account: plans, the schema browser and KILL. */

import { HTTPException } from 'hono/http-exception';
import { type FieldType, fieldTypes, SqlError } from '../../engine/index.ts';
import { withPlaceholdersForSecrets } from '../../parser/index.ts';
import { type BoundParameter, boundText, CapturingWriter, type ClientSession, resultOf } from '../../sql/index.ts';
import { MAX_SCHEMA_OBJECTS, type Plan, type SchemaObject } from '../reports/api.ts';

const EXPLAINABLE = /^(\(|select\b|with\b|table\b|insert\b|replace\b|update\b|delete\b)/i;
/** White space and comments, except those that MySQL executes. */
const LEADING_COMMENT = /^(\s+|\/\*(?!!)[\s\S]*?\*\/|(--\s|#).*)/;
const NO_SUCH_THREAD = 1094;
const ROUTINES_SQL = `SELECT ROUTINE_NAME, LOWER(ROUTINE_TYPE) FROM information_schema.ROUTINES WHERE ROUTINE_SCHEMA = ?
  ORDER BY 1, 2`;

function withoutLeadingComments(sql: string): string {
  let text = sql;
  for (let match = LEADING_COMMENT.exec(text); match !== null; match = LEADING_COMMENT.exec(text)) {
    text = text.slice(match[0].length);
  }
  return text;
}

function dummyParameter(type: FieldType | undefined): BoundParameter {
  if (type?.class === 'datetime') return boundText('2000-01-01');
  return type?.class === 'string' || type?.class === 'bytes' ? boundText('1') : { value: 1, type: fieldTypes.bigint() };
}

async function execute(
  session: ClientSession,
  sql: string,
  parametersOf: (types: readonly (FieldType | undefined)[]) => readonly BoundParameter[],
): Promise<readonly (readonly string[])[]> {
  const { statementId, parameterTypes } = await session.prepare(Buffer.from(sql, 'utf8'));
  const writer = new CapturingWriter();
  await session.execute(statementId, parametersOf(parameterTypes), writer);
  return writer.resultRows.map((row) =>
    row.map((value) => String(value instanceof Uint8Array ? Buffer.from(value) : value)),
  );
}

/** Returns the plan that the statement would get now, without running it. Throws SqlError or HTTPException 400. */
export async function planOf(
  session: ClientSession,
  database: string | null,
  sql: string,
  sqlMode?: string,
): Promise<Plan> {
  const statement = withPlaceholdersForSecrets(withoutLeadingComments(sql));
  if (!EXPLAINABLE.test(statement)) throw new HTTPException(400, { message: 'This kind of statement has no plan.' });
  if (database !== null && database !== '') session.useDatabase(database);
  if (sqlMode !== undefined) await execute(session, 'SET SESSION sql_mode = ?', () => [boundText(sqlMode)]);
  let hasPlaceholders = false;
  const rows = await execute(session, `EXPLAIN FORMAT=TREE ${statement}`, (types) => {
    hasPlaceholders = types.length > 0;
    return types.map(dummyParameter);
  });
  return { tree: rows[0]?.[0] ?? '', hasPlaceholders };
}

/** Lists the databases, the tables and routines, or the columns that the account may see. */
export async function schemaObjects(
  session: ClientSession,
  database?: string,
  table?: string,
): Promise<SchemaObject[]> {
  const names = [database, table].filter((name) => name !== undefined);
  const query = [
    "SELECT SCHEMA_NAME, '' FROM information_schema.SCHEMATA ORDER BY 1",
    `SELECT TABLE_NAME, IF(TABLE_TYPE = 'VIEW', 'view', '') FROM information_schema.TABLES WHERE TABLE_SCHEMA = ? ORDER BY 1`,
    `SELECT COLUMN_NAME, CONCAT(COLUMN_TYPE, IF(COLUMN_KEY = 'PRI', ', key', '')) FROM information_schema.COLUMNS
      WHERE TABLE_SCHEMA = ? AND TABLE_NAME = ? ORDER BY ORDINAL_POSITION`,
  ][names.length];
  const list = (sql = ''): ReturnType<typeof execute> =>
    execute(session, `${sql} LIMIT ${MAX_SCHEMA_OBJECTS + 1}`, () => names.map(boundText));
  const rows = [...(await list(query)), ...(names.length === 1 ? await list(ROUTINES_SQL) : [])];
  return rows.slice(0, MAX_SCHEMA_OBJECTS + 1).map(([name = '', detail = '']) => ({ name, detail }));
}

/** With `tag`, it kills only while the tagged statement, transaction or lock lasts, and otherwise throws HTTPException 409. */
export async function kill(
  session: ClientSession,
  target: 'QUERY' | 'CONNECTION',
  id: number,
  tag: string | undefined,
): Promise<void> {
  session.session.process.killsOnlyDuring = tag;
  try {
    await resultOf(session, `KILL ${target} ${id}`);
  } catch (error) {
    if (!(error instanceof SqlError && error.errno === NO_SUCH_THREAD)) throw error;
    throw new HTTPException(409, { message: 'Nothing was killed, because what is shown here has ended.' });
  }
}

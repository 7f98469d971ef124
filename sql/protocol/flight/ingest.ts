/** Flight SQL bulk ingestion. It creates the table if requested, and inserts the client's Arrow rows atomically. */

import { flightSql, RpcError } from '../../../base/rpc/index.ts';
import { quoteIdentifier, quoteQualified } from '../../../parser/index.ts';
import type { Arrow } from './arrow-columns.ts';
import { type ArrowRows, columnDefinition, parameterRows } from './arrow-parameters.ts';
import type { FlightLogin } from './flight-login.ts';
import type { FlightSession } from './flight-session.ts';
import { MAX_PARAMETERS_PER_INSERT, MAX_ROWS_PER_INSERT } from './limits.ts';

const { TABLE_NOT_EXIST_OPTION_CREATE: CREATE } = flightSql.TableDefinitionOptions_TableNotExistOption;
const { TABLE_EXISTS_OPTION_APPEND: APPEND, TABLE_EXISTS_OPTION_REPLACE: REPLACE } =
  flightSql.TableDefinitionOptions_TableExistsOption;

/** Returns the number of inserted rows. */
export async function ingest(
  arrow: Arrow,
  login: FlightLogin,
  command: flightSql.CommandStatementIngest,
  { schema, batches }: ArrowRows,
): Promise<number> {
  const { table, schema: database, temporary, transactionId, tableDefinitionOptions: options } = command;
  if (schema.fields.length === 0) throw new RpcError('invalid-argument', 'the data has no columns');
  const name = database === undefined || database === '' ? quoteIdentifier(table) : quoteQualified(database, table);
  const session = await login.sessionOf(transactionId);
  const run = async (sql: string): Promise<void> => void (await session.query(sql).affectedRows());
  if (options?.ifExists === REPLACE) await run(`DROP TABLE IF EXISTS ${name}`);
  if (options?.ifNotExist === CREATE) {
    const columns = schema.fields.map((field) => columnDefinition(arrow, field)).join(', ');
    const mayExist = options.ifExists === APPEND ? 'IF NOT EXISTS ' : '';
    await run(`CREATE ${temporary ? 'TEMPORARY ' : ''}TABLE ${mayExist}${name} (${columns})`);
  }
  const isOwn = !session.inTransaction;
  if (isOwn) await run('START TRANSACTION');
  try {
    const count = await insertAll(arrow, session, name, { schema, batches });
    if (isOwn) await run('COMMIT');
    return count;
  } catch (error) {
    if (isOwn) await run('ROLLBACK');
    throw error;
  }
}

async function insertAll(
  arrow: Arrow,
  session: FlightSession,
  table: string,
  { schema, batches }: ArrowRows,
): Promise<number> {
  const names = schema.fields.map(({ name }) => quoteIdentifier(name)).join();
  const row = `(${schema.fields.map(() => '?').join()})`;
  const rowsAtOnce = Math.max(
    1,
    Math.min(MAX_ROWS_PER_INSERT, Math.floor(MAX_PARAMETERS_PER_INSERT / schema.fields.length)),
  );
  const insertOf = (rows: number): string =>
    `INSERT INTO ${table} (${names}) VALUES ${new Array(rows).fill(row).join()}`;
  let count = 0;
  let whole: number | undefined;
  for await (const batch of batches) {
    const rows = parameterRows(arrow, batch);
    for (let from = 0; from < rows.length; from += rowsAtOnce) {
      const some = rows.slice(from, from + rowsAtOnce);
      const isWhole = some.length === rowsAtOnce;
      const id = (isWhole ? whole : undefined) ?? (await session.prepare(insertOf(some.length))).statementId;
      await session.execute(id, [some.flat()]).affectedRows();
      if (isWhole) whole = id;
      else await session.closeStatement(id);
      count += some.length;
    }
  }
  if (whole !== undefined) await session.closeStatement(whole);
  return count;
}

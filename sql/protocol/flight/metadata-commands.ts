/** Serves Flight SQL's metadata commands about the catalog and the server. The command itself is the ticket. */

import type { Schema } from 'apache-arrow';
import { recoverWith } from '../../../base/index.ts';
import { flightSql } from '../../../base/rpc/index.ts';
import type { Batch, Datum } from '../../../engine/index.ts';
import { quoteQualified } from '../../../parser/index.ts';
import type { Arrow } from './arrow-columns.ts';
import { type ArrowMessage, initialSchemaMessage, resultMessages, schemaMessage, schemaOf } from './arrow-messages.ts';
import { type CatalogQuery, catalogQueries } from './catalog-queries.ts';
import type { Command } from './commands.ts';
import type { FlightLogin } from './flight-login.ts';
import type { FlightSession } from './flight-session.ts';
import { sqlInfoMessage, sqlInfoSchema } from './sql-info.ts';

const SQL_INFO_COMMAND = 'CommandGetSqlInfo';

/** Returns the result schema, or undefined if the command is not a metadata command. */
export function metadataSchema(arrow: Arrow, { name, value }: Command): Schema | undefined {
  if (name === SQL_INFO_COMMAND) return sqlInfoSchema(arrow);
  const query = catalogQueries[name]?.(value);
  return query && schemaOf(arrow, query.columns);
}

export async function* metadataMessages(
  arrow: Arrow,
  login: FlightLogin,
  { name, value }: Command,
  version: string,
): AsyncGenerator<ArrowMessage> {
  if (name === SQL_INFO_COMMAND) {
    yield initialSchemaMessage(arrow, sqlInfoSchema(arrow));
    yield sqlInfoMessage(arrow, version, flightSql.CommandGetSqlInfo.decode(value).info);
    return;
  }
  const query = catalogQueries[name]?.(value);
  if (query !== undefined) yield* resultMessages(arrow, query.columns, batchesOf(arrow, login, query));
}

async function* batchesOf(arrow: Arrow, login: FlightLogin, query: CatalogQuery): AsyncGenerator<Batch> {
  const session = await login.session();
  const result = session.queryWithParameters(query.sql, query.values ?? []);
  for (let batch = await result.next(); batch !== null; batch = await result.next()) {
    yield query.describesTables === true ? await withSchemas(arrow, session, batch) : batch;
  }
}

/** Appends a column with each table's Arrow schema, as `SELECT *` would return it. */
async function withSchemas(arrow: Arrow, session: FlightSession, batch: Batch): Promise<Batch> {
  const values: Datum[] = [];
  for (let row = 0; row < batch.length; row++) {
    const [, database, table = ''] = batch.columns.map((column) => String(column.values[row]));
    const described = session.describe(`SELECT * FROM ${quoteQualified(database, table)}`);
    // That fails if the table is an invalid view, or has columns that the caller may not read.
    const columns = await described.catch(recoverWith(() => []));
    values.push(schemaMessage(arrow, schemaOf(arrow, columns)));
  }
  const [first] = batch.columns;
  return first === undefined ? batch : { ...batch, columns: [...batch.columns, { ...first, values }] };
}

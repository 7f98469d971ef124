/** Runs the records of SQL case files against a server over the MySQL protocol. */

import { type Connection, createConnection, type ResultSetHeader } from 'mysql2/promise';
import { type CaseRecord, okLine, rowLines } from './case-file.ts';

export const DATABASE = 'cases';

function isServerError(error: unknown): error is { readonly errno: number; readonly sqlMessage: string } {
  return error instanceof Error && 'errno' in error && 'sqlMessage' in error;
}

/** A connection of its own for one file, in an empty database. */
export async function openForCases(uri: string): Promise<Connection> {
  const connection = await createConnection({
    uri,
    charset: 'utf8mb4',
    flags: ['-FOUND_ROWS'],
    supportBigNumbers: true,
  });
  await connection.query(`DROP DATABASE IF EXISTS ${DATABASE}`);
  await connection.query(`CREATE DATABASE ${DATABASE}`);
  await connection.query(`USE ${DATABASE}`);
  return connection;
}

/** Returns the server's result in the format of a case file. Rejects if the connection breaks. */
export async function askForCase(connection: Connection, record: CaseRecord): Promise<readonly string[]> {
  try {
    const typeCast = (field: { type: string; string(encoding?: string): string | null }): string | null =>
      field.type === 'JSON' ? field.string('utf8') : field.string();
    const [result] = await connection.query({ sql: record.sql, rowsAsArray: true, typeCast });
    if (record.kind === 'call') return callLines(result);
    if (Array.isArray(result)) return rowLines(result as unknown as (string | null)[][], record.kind);
    const { affectedRows, insertId, info } = result as ResultSetHeader;
    return [okLine(record.kind, affectedRows, insertId, info)];
  } catch (error) {
    if (isServerError(error)) return [`error ${error.errno} ${error.sqlMessage}`];
    throw error;
  }
}

/** A call without result sets returns only the final OK header. */
function callLines(result: unknown): readonly string[] {
  const results = Array.isArray(result) ? result : [result];
  return results.flatMap((each: unknown) => {
    if (Array.isArray(each)) return [...rowLines(each as (string | null)[][], 'call'), '--'];
    const { affectedRows, insertId, info } = each as ResultSetHeader;
    return [okLine('call', affectedRows, insertId, info)];
  });
}

/** Clients that write large rows in each way. Every row is one letter, repeated, which follows from its id. */

import { Readable } from 'node:stream';
import type { Connection, RowDataPacket } from 'mysql2/promise';
import { Command } from '../../sql/protocol/mysql/wire/constants.ts';
import { connect, type Server } from './deployment.ts';
import { command, countUntilEof, int32, postQuery, readResponse, receive, withRawClient } from './readers.ts';

export const ROW_BYTES = 1_000_000;
export const ROWS_PER_WRITE = 4;

/** Commits rows with these ids, or throws. */
export type Writer = (server: Server, ids: readonly number[]) => Promise<void>;

const letterOf = (id: number): string => String.fromCharCode(97 + (id % 26));
const bodyOf = (id: number): string => letterOf(id).repeat(ROW_BYTES);
const insertOf = (ids: readonly number[]): string =>
  `INSERT INTO written VALUES ${ids.map((id) => `(${id}, '${bodyOf(id)}')`)}`;

function overConnection(write: (connection: Connection, ids: readonly number[]) => Promise<unknown>): Writer {
  return async (server, ids) => {
    const connection = await connect(server);
    try {
      await write(connection, ids);
    } finally {
      connection.destroy();
    }
  };
}

const LONG_BLOB_TYPE = Buffer.of(251, 0);

export const WRITERS: Readonly<Record<string, Writer>> = {
  insert: overConnection((connection, ids) => connection.query(insertOf(ids))),
  'insert-prepared': overConnection((connection, ids) =>
    connection.execute(
      `INSERT INTO written VALUES ${ids.map(() => '(?, ?)')}`,
      ids.flatMap((id) => [id, Buffer.from(bodyOf(id))]),
    ),
  ),
  'open-transaction': overConnection(async (connection, ids) => {
    await connection.query('BEGIN');
    for (const id of ids)
      await connection.query(`INSERT INTO written VALUES (${id}, REPEAT('${letterOf(id)}', ${ROW_BYTES}))`);
    await connection.query('DO SLEEP(3)');
    await connection.query('COMMIT');
  }),
  'load-data': overConnection((connection, ids) =>
    connection.query({
      sql: "LOAD DATA LOCAL INFILE 'rows' INTO TABLE written",
      infileStreamFactory: () => Readable.from(ids.map((id) => Buffer.from(`${id}\t${bodyOf(id)}\n`))),
    }),
  ),
  'long-data': (server, ids) =>
    withRawClient(server, async (client) => {
      client.send(command(Command.STMT_PREPARE, `INSERT INTO written VALUES ${ids.map((id) => `(${id}, ?)`)}`));
      const statement = (await receive(client)).subarray(1, 5);
      await countUntilEof(client);
      for (const [at, id] of ids.entries())
        client.send(command(Command.STMT_SEND_LONG_DATA, statement, Buffer.of(at, 0), bodyOf(id)));
      const types = ids.map(() => LONG_BLOB_TYPE);
      client.send(command(Command.STMT_EXECUTE, statement, Buffer.of(0), int32(1), Buffer.of(0, 1), ...types));
      await receive(client);
    }),
  'insert-http': async (server, ids) => void (await readResponse(await postQuery(server, insertOf(ids)))),
};

/** Returns the ids of the rows that exist and have the right contents. */
export async function intactIds(connection: Connection): Promise<ReadonlySet<number>> {
  const [rows] = await connection.query<RowDataPacket[]>(
    `SELECT id FROM written WHERE body = REPEAT(CHAR(97 + id % 26), ${ROW_BYTES})`,
  );
  return new Set(rows.map((row) => row['id']));
}

/** Makes the fuzzer's queries read columnar replicas instead of the row store. */

import { copyAllTables, mayMakeTables, readsRowsRightly } from '../sql/support/columns.ts';
import { type Answer, decoded, openServer, type Server } from './answers.ts';

/**
 * Every table gets a replica, or only those of `database`. A query reads the row store only if it must, as after a
 * write in its transaction.
 */
export async function openOverColumns(name: string, url: string, database?: string): Promise<Server> {
  const [server, other] = [await openServer(name, url), await openServer(name, url)];
  const readFrom = (engine: string): Promise<Answer> => server.run(`SET tidb_isolation_read_engines = '${engine}'`);
  const askOther = async (sql: string): Promise<Answer['rows']> => {
    const { rows, error } = await other.run(sql);
    if (error !== undefined) throw new Error(`${sql}: ${error}`);
    return rows.map((row) => row.map((value) => value && decoded(value)));
  };
  const through =
    (send: Server['run']) =>
    async (sql: string): Promise<Answer> => {
      const answer = await send(sql);
      if (mayMakeTables(sql)) await copyAllTables(askOther, database);
      if (answer.error === undefined || !readsRowsRightly(answer.error)) return answer;
      await readFrom('tikv');
      const fromRows = await send(sql);
      await readFrom('tiflash');
      return fromRows;
    };
  await readFrom('tiflash');
  return {
    name,
    ask: through(server.ask),
    run: through(server.run),
    close: async () => void (await Promise.all([server.close(), other.close()])),
  };
}

/** Runs the SQL examples of the manual on a real server, page by page and in the order in which they are written. */

import assert from 'node:assert/strict';
import { createReadStream } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { type Connection, createConnection, type RowDataPacket } from 'mysql2/promise';
import { parse, splitScript } from '../../parser/index.ts';
import { type ServerProcess, startServer } from '../support/server-process.ts';
import { FIXTURES, ONLY_PARSED, SHOP } from './fixtures.ts';
import { MANUAL_PAGES, read } from './pages.ts';

/** The times in the examples lie before the server started. They are replaced by a time during the test. */
const PAST_TIME = /'2026-03-01 [\d:]+'|NOW\(\) - INTERVAL \d+ \w+/g;

/** Returns the statements of the page's `sql` blocks, and those after the prompt `>` in a shell transcript. */
function statementsOf(page: string): readonly string[] {
  const blocks = read(page).matchAll(/^ *```(\w*)\n([\s\S]*?)^ *```$/gm);
  return [...blocks].flatMap(([, language, text = '']) => {
    const typed = language === 'sql' ? text : (text.match(/(?<=^> ).*/gm) ?? []).join('\n');
    const script = typed.replace(/^SOURCE (.*);$/gm, (_, name) => read(join(dirname(page), name)));
    return [...splitScript(script)].map(({ sql }) => Buffer.from(sql).toString());
  });
}

/** Returns the server's time. Historical reads count to the millisecond, so no statement may share this one. */
async function markTime(connection: Connection): Promise<string> {
  await connection.query('DO SLEEP(0.002)');
  const [[row]] = await connection.query<RowDataPacket[]>('SELECT NOW(3) AS time, SLEEP(0.002)');
  return String(row?.time);
}

/** Returns a time that the binlog backup covers. It keeps writing, because an idle backup saves its progress rarely. */
async function markBackedUpTime(connection: Connection): Promise<string> {
  const write = 'UPDATE item SET price = price + 1';
  await connection.query(write);
  const time = await markTime(connection);
  const deadline = Date.now() + 30_000;
  while (Date.now() < deadline) {
    await connection.query(`${write}; DO SLEEP(0.1)`);
    const [[status]] = await connection.query<RowDataPacket[]>('SHOW BACKUP LOGS STATUS');
    if (status?.Shipped_until > time) return time;
  }
  assert.fail(`the binlog backup did not reach ${time}`);
}

const examples = new Map(MANUAL_PAGES.map((page) => [page, statementsOf(page)]));

describe('the SQL examples of the manual', () => {
  let directory: string;
  let server: ServerProcess;

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'shoal-manual-'));
    await writeFile(join(directory, 'item.csv'), 'id;name\n20;jam\n');
    server = await startServer({ extraArguments: ['--secure-file-priv', directory] });
  });

  after(async () => {
    await server?.stop();
    await rm(directory, { recursive: true, force: true });
  });

  function connect({ url }: ServerProcess): Promise<Connection> {
    const infileStreamFactory = (name: string) => createReadStream(join(directory, name));
    return createConnection({ uri: url, multipleStatements: true, dateStrings: true, infileStreamFactory });
  }

  async function run(connection: Connection, sql: string): Promise<void> {
    const local = sql.replaceAll(/\/(data|mnt\/backup)\//g, `${directory}/`);
    await assert.doesNotReject(connection.query(local), sql);
  }

  async function runOnEmptyServer(sql: string): Promise<void> {
    const empty = await startServer();
    try {
      const connection = await connect(empty);
      await run(connection, sql).finally(() => connection.destroy());
    } finally {
      await empty.stop();
    }
  }

  async function runPage(page: string, connection: Connection): Promise<void> {
    const { setup = '', preconditions = {} } = FIXTURES[page] ?? {};
    await run(connection, SHOP + setup);
    let past = await markTime(connection);
    for (const statement of examples.get(page) ?? []) {
      parse(statement);
      if (ONLY_PARSED.some((text) => statement.includes(text))) continue;
      for (const [text, sql] of Object.entries(preconditions)) if (statement.includes(text)) await run(connection, sql);
      if (statement === 'STOP BACKUP LOGS') past = await markBackedUpTime(connection);
      const sql = statement.replaceAll(PAST_TIME, `'${past}'`);
      await (sql.includes('RESTORE DATABASE *') ? runOnEmptyServer(sql) : run(connection, sql));
    }
  }

  for (const [page, statements] of examples) {
    if (statements.length === 0) continue;
    it(`the SQL examples in ${page} run without an error`, async () => {
      const connection = await connect(server);
      try {
        await runPage(page, connection);
      } finally {
        await run(connection, FIXTURES[page]?.cleanup ?? 'DO 0').finally(() => connection.destroy());
      }
    });
  }

  it('every SQL example that is listed as parse-only or as needing setup still exists in the manual', () => {
    const all = [...examples.values()].flat().join('\n');
    for (const text of ONLY_PARSED) assert.ok(all.includes(text), text);
    for (const [page, { preconditions = {} }] of Object.entries(FIXTURES)) {
      const script = examples.get(page)?.join('\n');
      assert.ok(script, `${page} has no examples`);
      for (const text of Object.keys(preconditions)) assert.ok(script.includes(text), `${page}: ${text}`);
    }
  });
});

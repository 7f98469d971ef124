/** Tests response packet fields that drivers hide. The expected lines were recorded from MySQL. */

import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { Capability, Command, Status } from '../../../sql/protocol/mysql/wire/constants.ts';
import { Conversation } from '../../ecosystem/clients/protocol/conversation.ts';
import { BASIC_CAPABILITIES } from '../../ecosystem/clients/protocol/protocol-client.ts';
import { type SqlServer, startSqlServer } from './sql-server.ts';

const UTF8MB4 = 255;
const LATIN1 = 8;
const UCS2 = 35;

let server: SqlServer;

before(async () => {
  server = await startSqlServer();
  const connection = await server.connect();
  await connection.query('CREATE DATABASE db');
  await connection.query(
    'CREATE TABLE db.things (id BIGINT UNSIGNED PRIMARY KEY, price DECIMAL(5,2), day DATE, doc JSON, note VARCHAR(9))',
  );
});

after(() => server.close());

async function until(isDone: () => boolean): Promise<void> {
  while (!isDone()) await new Promise((resolve) => setImmediate(resolve));
}

/** Runs `talk` on a new connection and returns the response lines without their sequence ids. */
async function linesOf(collationId: number, talk: (to: Conversation) => Promise<void>): Promise<readonly string[]> {
  const lines: string[] = [];
  const signIn = { port: server.port, database: 'db', capabilities: BASIC_CAPABILITIES, collationId };
  const to = await Conversation.open(signIn, (line) => lines.push(line.replace(/^\d+ /, '')));
  lines.length = 0;
  await talk(to);
  await to.close();
  return lines;
}

test('a parameter is reported with the type of the column that it is compared with or stored in', async () => {
  const lines = await linesOf(UTF8MB4, async (to) => {
    await to.prepare('SELECT ?, id FROM things WHERE id = ? AND day > ? LIMIT ?');
    await to.prepare('INSERT INTO things VALUES (?, ?, ?, ?, ?)');
  });
  const types = lines.filter((line) => line.startsWith('parameter')).map((line) => line.split(') ')[1]);
  assert.deepEqual(types, [
    'VAR_STRING length=65532 decimals=31 charset=255 flags=-',
    'LONGLONG length=21 decimals=0 charset=63 flags=UNSIGNED+BINARY',
    'DATE length=10 decimals=0 charset=63 flags=BINARY',
    'LONGLONG length=21 decimals=0 charset=63 flags=UNSIGNED+BINARY',
    'LONGLONG length=21 decimals=0 charset=63 flags=UNSIGNED+BINARY',
    'NEWDECIMAL length=67 decimals=30 charset=63 flags=BINARY',
    'DATE length=10 decimals=0 charset=63 flags=BINARY',
    'JSON length=4294967292 decimals=31 charset=255 flags=BINARY',
    'VAR_STRING length=65532 decimals=31 charset=255 flags=-',
  ]);
});

test('preparing a write to a missing table fails with error 1146', async () => {
  const lines = await linesOf(UTF8MB4, async (to) => void (await to.prepare('DELETE FROM nowhere WHERE id = ?')));
  assert.deepEqual(lines, [`ERR 1146 "#42S02Table 'db.nowhere' doesn't exist"`]);
});

test('after a connection reset, the session uses the default character sets of the server', async () => {
  const lines = await linesOf(LATIN1, async (to) => {
    await to.query('SELECT @@character_set_client, @@character_set_results');
    to.send(Command.RESET_CONNECTION);
    await to.answer();
    await to.query('SELECT @@character_set_client, @@character_set_results');
  });
  assert.deepEqual(
    lines.filter((line) => line.startsWith('row')),
    ['row "latin1", "latin1"', 'row "utf8mb4", "utf8mb4"'],
  );
});

test('a login with ucs2 as the client character set is refused with error 1231', async () => {
  const lines: string[] = [];
  const signIn = { port: server.port, database: 'db', capabilities: BASIC_CAPABILITIES, collationId: UCS2 };
  const to = await Conversation.open(signIn, (line) => lines.push(line));
  await to.close();
  assert.deepEqual(lines, [`2 ERR 1231 "#42000Variable 'character_set_client' can't be set to the value of 'ucs2'"`]);
});

test('names in protocol commands are decoded in the client character set', async () => {
  const name = Buffer.from('spécs', 'latin1');
  const lines = await linesOf(LATIN1, async (to) => {
    await to.query(Buffer.concat([Buffer.from('CREATE DATABASE '), name]));
    to.send(Command.INIT_DB, name);
    await to.answer();
  });
  assert.equal(lines[1], 'OK affected=0 id=0 warnings=0 status=AUTOCOMMIT');
});

test('COM_FIELD_LIST filters columns by its pattern', async () => {
  const columns = async (pattern: string): Promise<number> =>
    (await linesOf(UTF8MB4, (to) => to.fieldList('things', pattern))).length - 1;
  assert.deepEqual(await Promise.all(['', 'D%', 'd_y', 'd\\_y', 'i.'].map(columns)), [5, 2, 1, 0, 0]);
});

test('a cursor reports LAST_ROW_SENT only when a fetch goes beyond its last row', async () => {
  const statuses: number[] = [];
  await linesOf(UTF8MB4, async (to) => {
    const statement = await to.prepare('SELECT 1 UNION ALL SELECT 2');
    assert.ok(statement !== undefined);
    to.execute(statement, undefined, 1);
    await to.results('binary');
    for (let i = 0; i < 2; i++) {
      to.withStatement(Command.STMT_FETCH, statement, Buffer.of(2, 0, 0, 0));
      statuses.push(await to.rows('binary', statement.columns));
    }
  });
  assert.deepEqual(statuses, [Status.AUTOCOMMIT | Status.CURSOR_EXISTS, Status.AUTOCOMMIT | Status.LAST_ROW_SENT]);
});

test('a large cursor spills to disk until it is read or its connection ends', async () => {
  const files = server.sql.context.memory.files;
  const lines = await linesOf(UTF8MB4, async (to) => {
    const numbers = 'WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 900)';
    const statement = await to.prepare(`${numbers} SELECT i, REPEAT('x', 2000) FROM n`);
    assert.ok(statement !== undefined);
    for (const count of [500, 200]) {
      to.execute(statement, undefined, 1);
      await to.results('binary');
      to.withStatement(Command.STMT_FETCH, statement, Buffer.of(count % 256, count >> 8, 0, 0));
      await to.rows('binary', statement.columns);
      assert.equal(files?.fileCount, 1);
    }
  });
  assert.equal(lines.filter((line) => line.includes('xxx')).length, 700);
  await until(() => files?.fileCount === 0);
  assert.equal(server.sql.context.memory.usedBytes, 0);
});

test('clients with CLIENT_SESSION_TRACK receive session state changes', async () => {
  const lines: string[] = [];
  const capabilities = BASIC_CAPABILITIES | Capability.SESSION_TRACK;
  const signIn = { port: server.port, database: 'db', capabilities, collationId: UTF8MB4 };
  const to = await Conversation.open(signIn, (line) => lines.push(line));
  await to.query('SET session_track_state_change = ON');
  await to.query('SET NAMES latin1');
  await to.query("SET session_track_system_variables = 'optimizer_switch'");
  await to.query('SET optimizer_switch = default');
  await to.query('SET @a = 1');
  await to.close();
  const changes = lines.map((line) => line.split('info="" ')[1]?.replace(/"index_merge.*bytes\)/, '…'));
  const latin1 = ['client', 'connection', 'results'].map((name) => `variable:"character_set_${name}"="latin1"`);
  assert.deepEqual(changes, [
    'schema:"db"',
    undefined,
    `${latin1.join(' ')} state:"1"`,
    'state:"1"',
    'variable:"optimizer_switch"=… state:"1"',
    'state:"1"',
  ]);
});

test('MORE_RESULTS_EXISTS is already set in the EOF packet after the column definitions', async () => {
  const lines: string[] = [];
  const capabilities = BASIC_CAPABILITIES | Capability.MULTI_STATEMENTS;
  const signIn = { port: server.port, database: 'db', capabilities, collationId: UTF8MB4 };
  const to = await Conversation.open(signIn, (line) => lines.push(line));
  await to.query('SELECT 1; SHOW WARNINGS; SELECT 2');
  await to.close();
  const ends = lines.filter((line) => line.includes('EOF'));
  assert.deepEqual(
    ends.map((line) => line.includes('MORE_RESULTS_EXISTS')),
    [true, true, true, true, false, false],
  );
});

test('the response to SHOW WARNINGS has a warning count of 0', async () => {
  const lines = await linesOf(UTF8MB4, async (to) => {
    await to.query('DROP TABLE IF EXISTS nowhere');
    await to.query('SHOW WARNINGS');
  });
  assert.equal(lines.at(-1), 'EOF warnings=0 status=AUTOCOMMIT');
});

test('COM_STATISTICS reports the number of statements', async () => {
  const signIn = { port: server.port, database: 'db', capabilities: BASIC_CAPABILITIES, collationId: UTF8MB4 };
  const to = await Conversation.open(signIn, () => undefined);
  to.send(Command.STATISTICS);
  const text = await to.textAnswer();
  await to.close();
  assert.ok(server.sql.context.status.counters.get('Questions') > 0);
  assert.match(text, new RegExp(`Questions: ${server.sql.context.status.counters.get('Questions')} `));
});

test('with character_set_results = binary, SHOW CREATE uses the character set of the original CREATE', async () => {
  const creator = await server.connect({ database: 'db', charset: 'latin1' });
  const dumper = await server.connect({ database: 'db' });
  await dumper.query('SET character_set_results = binary');
  for (const [kind, definition, column] of [
    ['VIEW', "AS SELECT 'café' AS c", 1],
    ['PROCEDURE', "() SELECT 'café'", 2],
    ['TRIGGER', "BEFORE INSERT ON things FOR EACH ROW SET NEW.note = 'café'", 2],
  ] as const) {
    await creator.query(`CREATE ${kind} accented ${definition}`);
    const [rows] = await dumper.query({
      sql: `SHOW CREATE ${kind} accented`,
      rowsAsArray: true,
      typeCast: (field) => field.buffer()?.toString('latin1'),
    });
    assert.match((rows as unknown as string[][])[0]![column]!, /'café'/, kind);
    await creator.query(`DROP ${kind} accented`);
  }
});

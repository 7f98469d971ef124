/**
 * Protocol exchanges that drivers either never perform or hide from the application. Each scenario prints the packets
 * that it receives.
 */

import { Capability, Command, WireType } from '../../../../sql/protocol/mysql/wire/constants.ts';
import { Conversation } from './conversation.ts';
import type { SignIn } from './protocol-client.ts';

type Print = (line: string) => void;
type Scenario = (signIn: SignIn, print: Print) => Promise<void>;

const MULTI = Capability.MULTI_STATEMENTS;
const CURSOR_READ_ONLY = 1;

/** A scenario on one connection with some capabilities more. */
function talk(capabilities: number, run: (to: Conversation) => Promise<void>): Scenario {
  return async (signIn, print) => {
    const conversation = await Conversation.open(
      { ...signIn, capabilities: signIn.capabilities | capabilities },
      print,
    );
    await run(conversation);
    await conversation.close();
  };
}

function queries(capabilities: number, ...statements: readonly string[]): Scenario {
  return talk(capabilities, async (to) => {
    for (const sql of statements) await to.query(sql);
  });
}

function u32(value: number): Buffer {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(value);
  return bytes;
}

/** One parameter, its type sent along. */
function parameter(type: number, value: Buffer, unsigned = false): Buffer {
  return Buffer.concat([Buffer.of(0, 1, type, unsigned ? 0x80 : 0), value]);
}

function text(value: string): Buffer {
  return Buffer.concat([Buffer.of(value.length), Buffer.from(value)]);
}

const cursor = (capabilities: number): Scenario =>
  talk(capabilities, async (to) => {
    const statement = await to.prepare('SELECT id, name FROM texts WHERE id < 4 ORDER BY id');
    if (statement === undefined) return;
    to.execute(statement, undefined, CURSOR_READ_ONLY);
    await to.results('binary');
    for (const count of [1, 2, 1, 1]) {
      to.withStatement(Command.STMT_FETCH, statement, u32(count));
      await to.rows('binary', statement.columns);
    }
    to.execute(statement, undefined, CURSOR_READ_ONLY);
    await to.results('binary');
    to.withStatement(Command.STMT_RESET, statement);
    await to.answer();
    to.withStatement(Command.STMT_FETCH, statement, u32(1));
    await to.rows('binary', statement.columns);
    to.withStatement(Command.STMT_FETCH, { id: 99 }, u32(1));
    await to.rows('binary', statement.columns);
    const changing = await to.prepare('UPDATE texts SET id = id WHERE id = 1');
    if (changing === undefined) return;
    to.execute(changing, undefined, CURSOR_READ_ONLY);
    await to.results('binary');
    const empty = await to.prepare('SELECT id FROM texts WHERE id = 1000');
    if (empty === undefined) return;
    to.execute(empty, undefined, CURSOR_READ_ONLY);
    await to.results('binary');
    to.withStatement(Command.STMT_FETCH, empty, u32(5));
    await to.rows('binary', empty.columns);
  });

const parameterTypes = [
  'SELECT ?',
  'SELECT ?, ? + 1, CONCAT(?, 1), ABS(?), LENGTH(?), ? AS named',
  'SELECT * FROM numbers WHERE id = ? AND big_u = ? AND price > ? AND double_one < ? AND tiny IN (?, ?)',
  'SELECT * FROM texts WHERE name = ? AND doc = ? AND payload = ? AND colour = ? AND name LIKE ?',
  'SELECT * FROM moments WHERE day = ? AND clock = ? AND at6 BETWEEN ? AND ? LIMIT ?',
  'INSERT INTO numbers (tiny, big_u, price, double_one, born, bits) VALUES (?, ?, ?, ?, ?, ?)',
  'INSERT INTO texts (id, name, doc, payload, colour, latin) VALUES (?, ?, ?, ?, ?, ?)',
  'INSERT INTO moments (id, day, clock, at3, stamp) VALUES (?, ?, ?, ?, ?)',
  'UPDATE numbers SET tiny = ?, price = price + ? WHERE id = ? LIMIT ?',
  'DELETE FROM texts WHERE id = ? OR name = ?',
  'SELECT id FROM numbers LIMIT ?, ?',
  'SELECT IF(?, ?, 1), COALESCE(?, 1.5), CASE ? WHEN 1 THEN ? END, CAST(? AS SIGNED), DATE_ADD(?, INTERVAL ? DAY)',
];

export const scenarios: Readonly<Record<string, Scenario>> = {
  'results that end with EOF': queries(
    0,
    'SELECT id, name FROM texts WHERE id < 3 ORDER BY id',
    'SELECT id FROM texts WHERE id = 77',
    'UPDATE texts SET name = name',
    'SELECT 1/0',
    'SHOW WARNINGS',
    'DO 1',
  ),
  'rows counted as found': queries(
    Capability.FOUND_ROWS,
    "UPDATE texts SET name = 'null' WHERE id = 3",
    'INSERT INTO numbers (id, tiny) VALUES (1, 6) ON DUPLICATE KEY UPDATE tiny = tiny',
  ),
  'several statements': queries(
    MULTI,
    'SELECT 1; DO 1; SELECT 2, 3',
    'DO 1;',
    'SELECT 1; SELEC 2; SELECT 3',
    'SELECT 1; SELECT * FROM nowhere; SELECT 3',
    'START TRANSACTION; SELECT 1; COMMIT',
    ';',
    'SELECT 1;;SELECT 2',
    'SELECT 1; -- the end',
  ),
  'several statements that were not allowed': queries(0, 'SELECT 1; SELECT 2', 'SELECT 1;', 'SELECT 1; '),
  'empty statements': queries(0, '', ' ', ';', '/* ping */', '-- ping', '/*!99999 SELECT 1 */', '# x\n'),
  'option for several statements': talk(0, async (to) => {
    for (const option of [0, 1, 7]) {
      to.send(Command.SET_OPTION, Buffer.of(option, 0));
      await to.answer();
      await to.query('SELECT 1; SELECT 2');
    }
  }),
  'metadata left out': queries(
    Capability.OPTIONAL_RESULTSET_METADATA,
    'SELECT 1 AS one',
    "SET resultset_metadata = 'NONE'",
    'SELECT 1 AS one, 2',
    "SET resultset_metadata = 'FULL'",
    'SELECT 1 AS one',
  ),
  'metadata that must not be left out': queries(0, "SET resultset_metadata = 'NONE'", 'SELECT 1'),
  'session state': queries(
    Capability.SESSION_TRACK,
    'SELECT @@session_track_schema, @@session_track_state_change, @@session_track_system_variables, @@session_track_transaction_info',
    'USE information_schema',
    'SET NAMES latin1',
    'SET NAMES utf8mb4',
    'SET autocommit = 0',
    'SET autocommit = 1',
    "SET time_zone = '+01:00'",
    'SET SESSION session_track_state_change = ON',
    'USE mysql',
    'SET @a = 1',
    "SET session_track_system_variables = '*'",
    'SET sort_buffer_size = 100000',
    'SET optimizer_switch = default',
    "SET sql_mode = ''",
    "SET SESSION session_track_transaction_info = 'STATE'",
    'START TRANSACTION',
    'SELECT COUNT(*) FROM mysql.user WHERE user = "nobody"',
    'COMMIT',
    "SET SESSION session_track_transaction_info = 'CHARACTERISTICS'",
    'SET TRANSACTION ISOLATION LEVEL SERIALIZABLE',
    'START TRANSACTION READ ONLY',
    'ROLLBACK',
  ),
  'small commands': talk(0, async (to) => {
    to.send(Command.PING);
    await to.answer();
    to.send(Command.STATISTICS);
    await to.textAnswer();
    for (const name of ['information_schema', 'nowhere', '', 'x'.repeat(70)]) {
      to.send(Command.INIT_DB, name);
      await to.answer();
    }
    to.send(Command.PROCESS_KILL, u32(99999999));
    await to.answer();
    to.send(Command.DEBUG);
    await to.answer();
    to.send(Command.RESET_CONNECTION);
    await to.answer();
    await to.query('SELECT DATABASE()');
    for (const command of [0x00, 0x05, 0x06, 0x0b, 0x0f, 0x10, 0x14, 0x7f]) {
      to.send(command);
      await to.answer();
    }
  }),
  'columns of a table': talk(0, async (to) => {
    for (const wildcard of ['', 'name', 'd%', 'nothing']) await to.fieldList('texts', wildcard);
    await to.fieldList('nowhere', '');
  }),
  'columns of a table, without EOF': talk(Capability.DEPRECATE_EOF, (to) => to.fieldList('numbers', 'price')),
  'parameters described': talk(0, async (to) => {
    for (const sql of parameterTypes) {
      const statement = await to.prepare(sql);
      if (statement !== undefined) to.withStatement(Command.STMT_CLOSE, statement);
    }
  }),
  'parameters of all types': talk(0, async (to) => {
    const statement = await to.prepare('SELECT ? AS value, HEX(?) AS digits');
    if (statement === undefined) return;
    const values: readonly [number, Buffer, boolean?][] = [
      [WireType.TINY, Buffer.of(0xff)],
      [WireType.TINY, Buffer.of(0xff), true],
      [WireType.SHORT, Buffer.of(0xfe, 0xff)],
      [WireType.LONG, Buffer.of(1, 0, 0, 0x80)],
      [WireType.LONG, Buffer.of(1, 0, 0, 0x80), true],
      [WireType.LONGLONG, Buffer.alloc(8, 0xff)],
      [WireType.LONGLONG, Buffer.alloc(8, 0xff), true],
      [WireType.FLOAT, Buffer.of(0, 0, 0xc0, 0x3f)],
      [WireType.DOUBLE, Buffer.of(0, 0, 0, 0, 0, 0, 0xf8, 0x3f)],
      [WireType.NEWDECIMAL, text('12.50')],
      [WireType.VAR_STRING, text('text')],
      [WireType.STRING, text('text')],
      [WireType.VARCHAR, text('text')],
      [WireType.BLOB, text('blob')],
      [WireType.LONG_BLOB, text('')],
      [WireType.DATE, Buffer.of(4, 0xea, 7, 2, 28)],
      [WireType.DATETIME, Buffer.of(7, 0xea, 7, 2, 28, 10, 11, 12)],
      [WireType.DATETIME, Buffer.of(11, 0xea, 7, 2, 28, 10, 11, 12, 1, 0, 0, 0)],
      [WireType.TIMESTAMP, Buffer.of(4, 0xea, 7, 2, 28)],
      [WireType.DATETIME, Buffer.of(0)],
      [WireType.TIME, Buffer.of(8, 1, 1, 0, 0, 0, 2, 3, 4)],
      [WireType.TIME, Buffer.of(0)],
      [WireType.NULL, Buffer.alloc(0)],
      [WireType.YEAR, Buffer.of(0xea, 7)],
      [WireType.JSON, text('{"a":1}')],
      [WireType.BIT, text('a')],
      [WireType.ENUM, text('a')],
    ];
    for (const [type, value, unsigned] of values) {
      const word = Buffer.of(type, unsigned === true ? 0x80 : 0);
      to.execute(statement, Buffer.concat([Buffer.of(0, 1), word, word, value, value]));
      await to.results('binary');
    }
    to.execute(statement, Buffer.of(3, 0));
    await to.results('binary');
  }),
  'parameters where their type matters': talk(0, async (to) => {
    for (const sql of [
      'SELECT id FROM numbers WHERE big_u = ?',
      'SELECT HEX(?)',
      'SELECT ? + 1',
      "SELECT CONCAT(?, 'x')",
      'SELECT id FROM texts WHERE name = ?',
      'SELECT ROUND(?, 1), ? / 2, ? = 5',
    ]) {
      const statement = await to.prepare(sql);
      if (statement === undefined) continue;
      const many = (type: number, value: Buffer, unsigned = false): Buffer => {
        const word = Buffer.of(type, unsigned ? 0x80 : 0);
        const repeat = (bytes: Buffer): Buffer[] => Array.from({ length: statement.parameters }, () => bytes);
        return Buffer.concat([Buffer.of(0, 1), ...repeat(word), ...repeat(value)]);
      };
      to.execute(statement, many(WireType.LONGLONG, Buffer.alloc(8, 0xff), true));
      await to.results('binary');
      to.execute(statement, many(WireType.LONGLONG, Buffer.alloc(8, 0xff)));
      await to.results('binary');
      to.execute(statement, many(WireType.VAR_STRING, text('5')));
      await to.results('binary');
      to.execute(statement, many(WireType.DOUBLE, Buffer.of(0, 0, 0, 0, 0, 0, 0xf8, 0x3f)));
      await to.results('binary');
      to.execute(statement, many(WireType.NEWDECIMAL, text('5.00')));
      await to.results('binary');
    }
  }),
  'long data': talk(0, async (to) => {
    const statement = await to.prepare('SELECT ? AS value, LENGTH(?) AS size');
    if (statement === undefined) return;
    const long = (index: number, data: string): void =>
      to.withStatement(Command.STMT_SEND_LONG_DATA, statement, Buffer.from(`${String.fromCharCode(index)}\0${data}`));
    const types = Buffer.of(0, 1, WireType.BLOB, 0, WireType.VAR_STRING, 0);
    long(0, 'abc');
    long(0, 'def');
    to.execute(statement, Buffer.concat([types, text('xy')]));
    await to.results('binary');
    to.execute(statement, Buffer.concat([types, text('after'), text('xy')]));
    await to.results('binary');
    long(0, 'lost');
    to.withStatement(Command.STMT_RESET, statement);
    await to.answer();
    to.execute(statement, Buffer.concat([types, text('reset'), text('xy')]));
    await to.results('binary');
    long(1, '');
    to.execute(statement, Buffer.concat([types, text('empty')]));
    await to.results('binary');
    long(7, 'no such parameter');
    to.execute(statement, Buffer.concat([types, text('one'), text('two')]));
    await to.results('binary');
  }),
  'statements that are not there': talk(0, async (to) => {
    to.withStatement(Command.STMT_RESET, { id: 77 });
    await to.answer();
    to.execute({ id: 77, parameters: 0, columns: [] });
    await to.answer();
    to.withStatement(Command.STMT_CLOSE, { id: 77 });
    for (const sql of [
      '',
      'SELEC',
      'SELECT * FROM nowhere',
      'SELECT 1; SELECT 2',
      'USE mysql',
      'PREPARE a FROM "SELECT 1"',
    ]) {
      await to.prepare(sql);
    }
  }),
  'prepared changes': talk(0, async (to) => {
    const insert = await to.prepare('INSERT INTO numbers (tiny) VALUES (?)');
    if (insert === undefined) return;
    to.execute(insert, parameter(WireType.TINY, Buffer.of(5)));
    await to.results('binary');
    to.execute(insert, Buffer.of(1, 0));
    await to.results('binary');
    to.execute(insert, parameter(WireType.LONG, Buffer.of(0, 0, 1, 0)));
    await to.results('binary');
    const update = await to.prepare('UPDATE numbers SET flag = 9 WHERE tiny = 5');
    if (update === undefined) return;
    to.execute(update);
    await to.results('binary');
    to.execute(update);
    await to.results('binary');
  }),
  'a table that changes under a prepared statement': talk(0, async (to) => {
    await to.query('CREATE TABLE changing (a INT)');
    const statement = await to.prepare('SELECT * FROM changing');
    if (statement === undefined) return;
    await to.query('ALTER TABLE changing ADD COLUMN b INT');
    to.execute(statement);
    await to.results('binary');
    await to.query('DROP TABLE changing');
    to.execute(statement);
    await to.results('binary');
  }),
  'rows by way of a cursor': cursor(0),
  'rows by way of a cursor, without EOF': cursor(Capability.DEPRECATE_EOF),
  'a file from the client': talk(0, async (to) => {
    await to.query('CREATE TABLE loaded (a INT, b VARCHAR(10))');
    await to.query("LOAD DATA LOCAL INFILE 'rows' INTO TABLE loaded", [
      Buffer.from('1\tone\n2\tt'),
      Buffer.from('wo\n'),
    ]);
    await to.query("LOAD DATA LOCAL INFILE 'more' INTO TABLE loaded", []);
    await to.query("LOAD DATA LOCAL INFILE 'more' INTO TABLE nowhere", [Buffer.from('1\tone\n')]);
    await to.query('SELECT * FROM loaded');
    await to.query('DROP TABLE loaded');
  }),
  'another character set': async (signIn, print) => {
    const latin1 = 8;
    const to = await Conversation.open({ ...signIn, collationId: latin1 }, print);
    await to.query(Buffer.from("SELECT 'é' AS é, name FROM texts WHERE id = 1", 'latin1'));
    await to.query(Buffer.from('SELECT doc, JSON_ARRAY("é") FROM texts WHERE id = 1', 'latin1'));
    await to.query(Buffer.from('SELECT é', 'latin1'));
    await to.query(Buffer.from('CREATE DATABASE IF NOT EXISTS `specs_é`', 'latin1'));
    to.send(Command.INIT_DB, Buffer.from('specs_é', 'latin1'));
    await to.answer();
    await to.query(Buffer.from('DROP DATABASE `specs_é`', 'latin1'));
    await to.query('SET character_set_results = NULL');
    await to.query(Buffer.from("SELECT 'é' AS é, latin, body, doc FROM texts WHERE id = 1", 'latin1'));
    await to.query("SET character_set_results = 'utf8mb4'");
    await to.query(Buffer.from("SELECT 'é' AS é, latin, body, doc FROM texts WHERE id = 1", 'latin1'));
    await to.close();
  },
};

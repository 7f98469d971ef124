/** The test program for the mysql2 driver (Node). It prints its results. Arguments: PORT DATABASE STATEMENTS-FILE. */

import { readFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { createConnection as callbackConnection } from 'mysql2';
import mysql, { type Connection, type ConnectionOptions, type FieldPacket } from 'mysql2/promise';
import { statementsOf } from './statements.ts';

const [port, database, file] = process.argv.slice(2) as [string, string, string];
const ACCOUNT = { host: '127.0.0.1', port: Number(port), user: 'client', password: 'secret', database };
const OPTIONS: ConnectionOptions = { ...ACCOUNT, timezone: 'Z', supportBigNumbers: true, rowsAsArray: true };

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

function shown(value: unknown): string {
  if (value === null || value === undefined) return 'NULL';
  if (Buffer.isBuffer(value)) return `bytes ${value.toString('hex').slice(0, 200)}`;
  if (value instanceof Date) return `date ${Number.isNaN(value.valueOf()) ? 'invalid' : value.toISOString()}`;
  const text = typeof value === 'object' ? JSON.stringify(value) : String(value);
  return `${typeof value} ${text.replace(/\s+/g, ' ').slice(0, 400)}`;
}

function printAnswer(rows: unknown, fields: unknown): void {
  if (Array.isArray(rows)) {
    for (const field of (fields ?? []) as readonly FieldPacket[])
      print(`column ${field.name} type ${field.columnType}`);
    for (const row of rows) print(`row ${Array.isArray(row) ? row.map(shown).join(', ') : shown(row)}`);
    return;
  }
  const { affectedRows, changedRows, insertId, info, warningStatus } = rows as mysql.ResultSetHeader;
  print(`ok affected ${affectedRows} changed ${changedRows} id ${insertId} warnings ${warningStatus} ${info}`);
}

async function attempt(title: string, work: () => Promise<void>): Promise<void> {
  print(`# ${title}`);
  try {
    await work();
  } catch (error) {
    const { errno, sqlState, message } = error as { errno?: number; sqlState?: string; message: string };
    print(`error ${errno} ${sqlState} ${message}`);
  }
}

async function withConnection(options: ConnectionOptions, work: (to: Connection) => Promise<void>): Promise<void> {
  const connection = await mysql.createConnection({ ...OPTIONS, ...options });
  try {
    await work(connection);
  } finally {
    await connection.end();
  }
}

async function runStatements(): Promise<void> {
  await withConnection({}, async (to) => {
    for (const sql of statementsOf(readFileSync(file, 'utf8'))) {
      await attempt(sql, async () => printAnswer(...(await to.query(sql))));
      if (!sql.startsWith('SELECT')) continue;
      await attempt(`prepared: ${sql}`, async () => printAnswer(...(await to.execute(sql))));
    }
  });
}

await runStatements();

await attempt('parameters of all kinds', () =>
  withConnection({}, async (to) => {
    const values = [
      1,
      1.5,
      'text ✓',
      null,
      true,
      Buffer.from([0, 255]),
      new Date('2026-02-28T10:11:12.345Z'),
      2n ** 63n,
    ];
    // A statement of its own for each: MySQL keeps the types that parameters had first.
    for (const [i, value] of values.entries()) printAnswer(...(await to.execute(`SELECT ? AS value${i}`, [value])));
    printAnswer(...(await to.execute('SELECT id FROM numbers WHERE big_u = ?', ['18446744073709551615'])));
    printAnswer(...(await to.execute('SELECT id FROM texts WHERE name = ? OR id = ? ORDER BY id', ['Zoë', 2])));
    printAnswer(...(await to.execute('SELECT id FROM moments WHERE at6 = ?', ['2026-02-28 23:59:59.123456'])));
  }),
);

await attempt('a batch of rows, and their ids', () =>
  withConnection({}, async (to) => {
    await to.query('CREATE TABLE batch (id INT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(20), amount DECIMAL(8,2))');
    const rows = Array.from({ length: 500 }, (_, i) => [`name ${i}`, i / 4]);
    printAnswer(...(await to.query('INSERT INTO batch (name, amount) VALUES ?', [rows])));
    printAnswer(...(await to.query('SELECT COUNT(*), SUM(amount), MIN(id), MAX(id) FROM batch')));
  }),
);

await attempt('rows one by one', async () => {
  const connection = callbackConnection({ ...ACCOUNT, rowsAsArray: true });
  let rows = 0;
  let last: unknown;
  for await (const row of connection.query('SELECT a.id, b.name FROM batch a, batch b').stream({ highWaterMark: 5 })) {
    rows++;
    last = (row as unknown[]).length;
    if (rows === 100_000) break;
  }
  print(`${rows} rows of ${shown(last)}`);
  connection.destroy();
});

await attempt('several statements', () =>
  withConnection({ multipleStatements: true }, async (to) => {
    const [results] = await to.query('SELECT 1; UPDATE batch SET amount = 0 WHERE id = 1; SELECT 2, 3; SHOW WARNINGS');
    for (const result of results as unknown[]) printAnswer(result, []);
    printAnswer(...(await to.query('SELECT 1; SELECT * FROM nowhere; SELECT 2')));
  }),
);

await attempt('a file from the client', () =>
  withConnection({}, async (to) => {
    await to.query('CREATE TABLE loaded (id INT, name VARCHAR(10))');
    const infileStreamFactory = (): Readable =>
      Readable.from([Buffer.from('1,one\n2,"tw'), Buffer.from('o"\n3,\\N\n')]);
    const sql = `LOAD DATA LOCAL INFILE 'x.csv' INTO TABLE loaded FIELDS TERMINATED BY ',' OPTIONALLY ENCLOSED BY '"'`;
    printAnswer(...(await to.query({ sql, infileStreamFactory })));
    printAnswer(...(await to.query('SELECT * FROM loaded')));
  }),
);

await attempt('compressed', () =>
  withConnection({ compress: true }, async (to) => {
    printAnswer(...(await to.query("SELECT REPEAT('x', 100000) = ? AS same", ['x'.repeat(100_000)])));
    printAnswer(...(await to.query("SHOW SESSION STATUS LIKE 'Compression'")));
  }),
);

await attempt('TLS', () =>
  withConnection({ ssl: { rejectUnauthorized: false } }, async (to) =>
    printAnswer(...(await to.query("SHOW SESSION STATUS LIKE 'Ssl_version'"))),
  ),
);

for (const charset of ['LATIN1_SWEDISH_CI', 'UTF8MB3_GENERAL_CI', 'CP1251_GENERAL_CI']) {
  await attempt(`character set ${charset}`, () =>
    withConnection({ charset }, async (to) => {
      printAnswer(...(await to.query("SELECT 'é' AS é, 'я' AS t, name, body, doc FROM texts WHERE id = 1")));
      printAnswer(...(await to.execute('SELECT ? AS value, name FROM texts WHERE name = ?', ['é', 'Zoë'])));
      printAnswer(...(await to.query('SELECT é')));
    }),
  );
}

await attempt('a statement that is killed', () =>
  withConnection({}, async (to) => {
    const sleeping = to.query('SELECT SLEEP(30)');
    await withConnection({}, async (killer) => {
      const find = "SELECT COUNT(*) FROM information_schema.processlist WHERE id = ? AND info LIKE '%SLEEP%'";
      for (let running = 0; running === 0;) {
        const [rows] = await killer.query(find, [to.threadId]);
        running = Number((rows as number[][])[0]?.[0]);
      }
      printAnswer(...(await killer.query(`KILL QUERY ${to.threadId}`)));
    });
    printAnswer(...(await sleeping));
    printAnswer(...(await to.query('SELECT 1')));
  }),
);

await attempt('a connection that is killed', () =>
  withConnection({}, async (killer) => {
    const victim = await mysql.createConnection(OPTIONS);
    victim.on('error', () => undefined);
    printAnswer(...(await killer.query(`KILL ${victim.threadId}`)));
    await victim.query('SELECT 1').then(
      () => print('still there'),
      () => print('gone'),
    );
    printAnswer(...(await killer.query('KILL 4000000000')));
  }),
);

await attempt('another user, and a wrong password', () =>
  withConnection({}, async (to) => {
    await to.changeUser({ user: 'root', password: '', database: 'information_schema' });
    printAnswer(...(await to.query('SELECT USER(), DATABASE()')));
    await withConnection({ password: 'wrong' }, async () => print('let in'));
  }),
);

await attempt('a value of 17 MB', () =>
  withConnection({}, async (to) => {
    const value = Buffer.alloc(17 * 1024 * 1024, 'ab');
    printAnswer(...(await to.execute('SELECT LENGTH(?)', [value])));
    printAnswer(...(await to.query("SELECT LENGTH(REPEAT('x', 17000000)), RIGHT(REPEAT('xy', 9000000), 3)")));
  }),
);

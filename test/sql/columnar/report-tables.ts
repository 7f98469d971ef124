/** Compares both engines on the expressions of reporting tools, over rows near changes of clocks and ends of months. */

import assert from 'node:assert/strict';
import type { Connection } from 'mysql2/promise';
import { Choices } from '../../fuzz/choices.ts';
import { drawInstant, NAMED_ZONES } from '../../fuzz/conditions.ts';
import { type ReportColumn, ReportExpressions } from '../../fuzz/equivalence/report-expressions.ts';
import { words } from '../../fuzz/templates.ts';
import { untilAvailable } from './columnar-server.ts';

const ZONES = [...NAMED_ZONES, '+00:00', '+05:45', '-09:30'];
const MONTH_ENDS = words(
  `'2020-02-29 23:59:59'|'2020-03-01'|'2021-01-31 12:00:00'|'2021-03-02'|'2021-12-31 23:59:59'|'2022-01-01'`,
);
const ODD_DATES = words(
  `'0000-00-00'|'2021-00-00'|'2021-03-00 10:00:00'|'2021-02-31'|'0001-01-01'|'1969-12-31 23:00:00'|'9999-12-31 23:59:59'`,
);
const DOCUMENTS = words(`
'{"a": 1, "b": [1, 2]}'|'{"a": 1.0, "b": {"c": "x"}}'|'{"a": {"b": 2}, "ab": 3}'|'{"a": null}'|'{"a": true, "b": false}'
'{"a": "größe", "b": "12"}'|'[{"a": 5}, 2]'|'"a"'|'null'|'{}'|JSON_OBJECT('a', 2.50, 'b', DATE'2020-01-01')
'{"a": -12.5, "b": 9007199254740993}'|'{"a": " -7", "b": "1.25"}'|JSON_OBJECT('a', REPEAT('long', 80), 'b', TIME'10:00:00')`);

function drawColumns(choices: Choices, zone: string): readonly ReportColumn[] {
  const instants = choices.some(12, () => drawInstant(choices, zone));
  const times = (fraction = ''): string[] => [
    ...instants.map((seconds) => `'${new Date(seconds * 1000).toISOString().slice(0, 19)}${fraction}'`),
    ...MONTH_ENDS,
  ];
  const columns: readonly (readonly [ReportColumn['kind'], string, readonly string[]])[] = [
    ['moment', 'TIMESTAMP', times()],
    ['moment', 'TIMESTAMP(3)', [...times('.5'), "'0000-00-00'", "'1970-01-01 00:00:01'"]],
    ['moment', 'TIMESTAMP(6)', times('.999999')],
    ['moment', 'DATETIME', times()],
    ['moment', 'DATETIME', [...MONTH_ENDS, ...ODD_DATES]],
    ['moment', 'DATETIME(6)', times('.000001')],
    ['moment', 'DATE', [...MONTH_ENDS, ...ODD_DATES.slice(1, 4)]],
    ['number', 'INT', [...instants.map(String), ...words('0|-1|15|-450|999')]],
    ['number', 'DECIMAL(8,2)', words('0|0.01|-0.01|1.25|-1.25|49.99|50|-125|999999.99')],
    ['text', 'VARCHAR(20)', words(`''|'Malmö'|'MALMO'|'a@b-c@d'|'ßsss-😀al'|'İa'|'12.5'|'B '`)],
    ['json', 'JSON', DOCUMENTS],
    ['json', 'JSON', DOCUMENTS],
  ];
  return columns.map(([kind, type, boundaries], at) => ({ sql: `c${at}`, kind, type, boundaries }));
}

async function resultOf(client: Connection, sql: string): Promise<readonly string[]> {
  const [rows] = await client.query({ sql, rowsAsArray: true, typeCast: (field) => field.string('utf8') });
  return (rows as unknown[]).map((row) => JSON.stringify(row)).sort();
}

/** Replaces the table `reported` in the client's database. The seed also chooses the time zone. */
export async function compareReports(client: Connection, seed: number, queries: number): Promise<void> {
  const choices = new Choices(seed);
  const zone = ZONES[seed % ZONES.length]!;
  const columns = drawColumns(choices, zone);
  await client.query(
    "set time_zone = '+00:00', sql_mode = 'ALLOW_INVALID_DATES', tidb_isolation_read_engines = default",
  );
  await client.query('drop table if exists reported');
  // Each partition has its own zone maps, so a filter that prunes too much loses rows.
  await client.query(`create table reported (id int primary key, ${columns.map(({ sql, type }) => `${sql} ${type}`).join()})
    partition by hash (id) partitions 24`);
  // Sparse ids keep expressions that read them from having few enough inputs for a table.
  const values = (): string[] => columns.map(({ boundaries }) => (choices.once(12) ? 'null' : choices.of(boundaries)));
  await client.query(
    `insert into reported values ${choices.some(40, (id) => `(${id * 1009}, ${values().join()})`).join()}`,
  );
  await client.query('alter table reported set tiflash replica 1');
  await untilAvailable(client);
  await client.query(`set time_zone = '${zone}', sql_mode = ${choices.of(['default', "''"])}`);
  const expressions = new ReportExpressions(choices, columns);
  const statements = choices.some(queries, () => expressions.query('reported'));
  await client.query("set tidb_isolation_read_engines = 'tikv'");
  const expected: (readonly string[])[] = [];
  for (const sql of statements) expected.push(await resultOf(client, sql));
  await client.query("set tidb_isolation_read_engines = 'tiflash'");
  const differences: string[] = [];
  for (const [at, sql] of statements.entries()) {
    const [rows, found] = [expected[at]!, await resultOf(client, sql).catch((error: Error) => [error.message])];
    const [missing, extra] = [rows.find((row) => !found.includes(row)), found.find((row) => !rows.includes(row))];
    if (found.join() !== rows.join()) differences.push(`${sql}: ${extra} instead of ${missing}`);
  }
  assert.ok(differences.length === 0, `seed ${seed}, time zone ${zone}:\n${differences.join('\n')}`);
}

/** Row providers are joined to their tables by name, so a misspelled name would give empty rows or NULL without an error. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseTables } from '../../../sql/infoschema/definitions/parse-tables.ts';
import type { RowProvider } from '../../../sql/infoschema/virtual-rows.ts';
import { SCHEMAS } from '../../../sql/infoschema/virtual-schemas.ts';
import { SqlHarness } from '../support/sql-harness.ts';

const FIXTURE = [
  'CREATE DATABASE d',
  'USE d',
  'CREATE TABLE p (id INT PRIMARY KEY, a INT, CHECK (a > 0)) PARTITION BY HASH (id) PARTITIONS 2',
  'CREATE TABLE t (id INT PRIMARY KEY, parent INT, FOREIGN KEY (parent) REFERENCES t (id))',
  'CREATE VIEW v AS SELECT * FROM t',
  'CREATE PROCEDURE r(a INT) DO 1',
  'CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW DO 1',
  'CREATE EVENT e ON SCHEDULE EVERY 1 DAY DISABLE DO DO 1',
  'CREATE USER u',
  'GRANT SELECT (id), INSERT ON t TO u',
  'BEGIN',
  'INSERT INTO t VALUES (1, NULL)',
];

test('every function that produces system table rows has a table definition, and uses only its columns', async (t) => {
  const columnsOf = new Map<RowProvider, Set<string>>();
  const fieldsOf = new Map<RowProvider, Set<string>>();
  const queries: string[] = [];
  for (const [schema, definitions, providers] of SCHEMAS) {
    const tables = parseTables(definitions, 0);
    for (const [name, provider] of Object.entries(providers)) {
      const table = tables.find((each) => each.name.toLowerCase() === name);
      assert.ok(table !== undefined, `${schema}.${name} has a provider but no definition`);
      // The rows of PARTITIONS start from those of TABLES.
      const served = name === 'partitions' ? [table, ...tables.filter((each) => each.name === 'TABLES')] : [table];
      const columns = served.flatMap(({ info }) => info.columns.map((column) => column.name));
      columnsOf.set(provider, new Set([...(columnsOf.get(provider) ?? []), ...columns]));
      const recording: RowProvider = async (context) => {
        const rows = [...(await provider(context))];
        fieldsOf.set(provider, new Set(rows.flatMap(Object.keys)));
        return rows;
      };
      t.mock.method(providers, name, recording);
      queries.push(`SELECT * FROM ${schema}.${table.name}`);
    }
  }
  const sql = await SqlHarness.open();
  for (const statement of [...FIXTURE, ...queries]) await sql.query(statement);
  await sql.close();
  const unknown = [...fieldsOf].flatMap(([provider, fields]) =>
    [...fields].filter((field) => !columnsOf.get(provider)?.has(field)).map((field) => `${provider.name}: ${field}`),
  );
  assert.ok(fieldsOf.size > 50);
  assert.deepEqual(unknown, []);
});

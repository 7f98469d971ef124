/** Checks that strict compatibility refuses a view or a procedure for every system name that MySQL lacks, and for no other. */

import assert from 'node:assert/strict';
import type { Connection } from 'mysql2/promise';
import { parse } from '../../../parser/index.ts';
import { shoalOnlyNameError } from '../../../sql/execution/ddl/compatibility/shoal-only-names.ts';
import { parseTables } from '../../../sql/infoschema/definitions/parse-tables.ts';
import { SCHEMAS } from '../../../sql/infoschema/virtual-schemas.ts';
import { type AttachedReplica, connect } from './attached-replica.ts';

const COLUMNS = `SELECT CONCAT(table_schema, '.', table_name, '.', column_name) FROM information_schema.columns
  WHERE table_schema IN ('information_schema', 'performance_schema', 'mysql', 'sys')`;

async function namesOf(connection: Connection, sql: string): Promise<ReadonlySet<string>> {
  const [rows] = await connection.query({ sql, rowsAsArray: true });
  return new Set((rows as unknown[][]).map(([name]) => String(name).toLowerCase()));
}

/** Unlike information_schema, the definitions include the invisible columns. */
function definedColumns(): readonly string[] {
  return SCHEMAS.flatMap(([schema, lines], i) =>
    parseTables(lines, i).flatMap(({ info }) =>
      info.columns.map(({ name }) => `${schema}.${info.name}.${name}`.toLowerCase()),
    ),
  );
}

function isRefused(sql: string): boolean {
  return shoalOnlyNameError(parse(sql, {}), 'd') !== undefined;
}

export async function checkSystemNames(sourcePort: number, replica: AttachedReplica): Promise<void> {
  const [shoal, mySql] = [await connect(sourcePort), await connect(replica.port)];
  try {
    const [columns, variables] = [await namesOf(mySql, COLUMNS), await namesOf(mySql, 'SHOW VARIABLES')];
    const wrongColumns = [...definedColumns(), ...(await namesOf(shoal, COLUMNS))].filter((name) => {
      const [schema, table, column] = name.split('.');
      return isRefused(`CREATE VIEW v AS SELECT \`${column}\` FROM ${schema}.${table}`) === columns.has(name);
    });
    const wrongVariables = [...(await namesOf(shoal, 'SHOW VARIABLES'))].filter(
      (name) => isRefused(`CREATE PROCEDURE p() SELECT @@${name}`) === variables.has(name),
    );
    assert.deepEqual([...wrongColumns, ...wrongVariables], []);
  } finally {
    shoal.destroy();
    mySql.destroy();
  }
}

/**
 * Tests that each kind of statement fails with MySQL's error without its privileges, and succeeds with exactly those.
 */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { parse } from '../../../parser/index.ts';
import { STATEMENT_KINDS } from '../../../sql/schema/privilege/statement-privileges.ts';
import { type SqlServer, startSqlServer } from '../session/sql-server.ts';
import { CaseFixture } from './case-fixture.ts';
import { runCase } from './run-cases.ts';
import { STATEMENT_CASES } from './statement-cases.ts';

describe('privileges of statements', () => {
  let server: SqlServer;
  let fixture: CaseFixture;

  before(async () => {
    server = await startSqlServer();
    fixture = await CaseFixture.open({ address: { host: '127.0.0.1', port: server.port }, isMysql: false });
  });
  after(async () => {
    await fixture.close();
    await server.close();
  });

  it('every kind of statement has a test case, and each case parses as its declared kind', () => {
    const kinds = new Set<string>(STATEMENT_CASES.map(({ kind }) => kind));
    assert.deepEqual(
      STATEMENT_KINDS.filter((kind) => !kinds.has(kind)),
      [],
    );
    for (const { kind, sql } of STATEMENT_CASES) assert.equal(parse(Buffer.from(sql), {}).kind, kind, sql);
  });

  for (const each of STATEMENT_CASES) {
    it(each.sql, async () => assert.deepEqual(await runCase(fixture, each), []));
  }
});

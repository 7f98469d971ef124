/** Every kind of statement gets the same privilege check at top level, in prepared statements, routines, triggers and events. */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { defined } from '../../../base/index.ts';
import { STATEMENT_KINDS } from '../../../sql/schema/privilege/statement-privileges.ts';
import { runEvent } from '../../../sql/session/commands/programs/run-event.ts';
import { openInternalSession } from '../../../sql/session/dispatch/internal-session.ts';
import { isSampled, sampleOf } from '../../support/sample.ts';
import { type SqlServer, startSqlServer } from '../session/sql-server.ts';
import { CaseFixture } from './case-fixture.ts';
import { allContexts } from './contexts.ts';
import { Matrix } from './run-matrix.ts';
import { STATEMENT_CASES } from './statement-cases.ts';

describe('privileges of statements in every context', () => {
  let server: SqlServer;
  let fixture: CaseFixture;
  let matrix: Matrix;
  const kindsRun = new Set<string>();
  const cellsRun = new Map<string, number>();

  /** Runs the event as the scheduler does, without waiting for its next round. */
  const contexts = allContexts(async (_, database) => {
    const session = openInternalSession(server.sql.sessions);
    try {
      await runEvent(
        session.session,
        defined(session.session.planner.schema().program('event', database, 'context'), 'it was created'),
      );
    } finally {
      await session.close();
    }
  });

  before(async () => {
    server = await startSqlServer();
    fixture = await CaseFixture.open({ address: { host: '127.0.0.1', port: server.port }, isMysql: false });
    matrix = await Matrix.open(fixture, contexts);
  });
  after(async () => {
    await matrix.close();
    await fixture.close();
    await server.close();
  });

  const cases = sampleOf(STATEMENT_CASES);
  for (const each of cases) {
    it(each.sql, async () => {
      const { problems, ran } = await matrix.run(each);
      if (ran.length > 0) kindsRun.add(each.kind);
      for (const name of ran) cellsRun.set(name, (cellsRun.get(name) ?? 0) + 1);
      assert.deepEqual(problems, []);
    });
  }

  it('the privilege tests cover every statement kind, and run many cases for each way to invoke SQL', (t) => {
    t.diagnostic([...cellsRun].map(([name, count]) => `${name}: ${count}`).join(', '));
    assert.deepEqual(
      (isSampled ? cases.map(({ kind }) => kind) : STATEMENT_KINDS).filter((kind) => !kindsRun.has(kind)),
      [],
    );
    // Few statements may run in a function, so their share of a sample varies.
    const least = isSampled ? 0 : cases.length;
    for (const { name } of contexts) assert.ok((cellsRun.get(name) ?? 0) > least, name);
    assert.deepEqual(server.internalErrors, []);
  });
});

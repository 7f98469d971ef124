/** The oracle accepts and rejects made-up histories as InnoDB's rules demand. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Level } from '../scenario-file.ts';
import type { RandomStep } from './generate.ts';
import type { Row } from './model.ts';
import { judge } from './oracle.ts';
import type { Statement } from './statements.ts';

const FIRST: Row = { id: 1, r: 1, k: 1, v: 0 };
const SECOND: Row = { id: 2, r: 2, k: 1, v: 0 };
const ONE_ROW = '1,1,1,0';
const TWO_ROWS = '1,1,1,0 | 2,2,1,0';

function statement(kind: Statement['kind'], run: Statement['run']): Statement {
  return { sql: kind, kind, isSingleRow: true, run };
}

const readAll: Statement['run'] = (tables) => tables.show('parent', tables.select('parent'));
const READ = statement('plain read', readAll);
const LOCK = statement('locking read', readAll);
const INSERT = statement('write', (tables) => {
  tables.insert('parent', SECOND);
  return 1;
});
const DELETE = statement('write', (tables) => tables.delete('parent', tables.select('parent')));

type Line = readonly [session: string, action: Statement | string, outcome?: string];

/** Judges statements that ran one after another on the row FIRST, and left `parents`. */
function verdictOf(level: Level, lines: readonly Line[], parents: string): string {
  const steps = lines.map(
    ([session, action]): RandomStep =>
      typeof action === 'string' ? { session, sql: action } : { session, sql: action.sql, statement: action },
  );
  const outcomes = [...lines.map(([, , outcome = 'ok']) => outcome), parents, 'empty'];
  const played = outcomes.map((outcome, at) => ({ outcome, waitedUntil: undefined, sent: 2 * at, ended: 2 * at + 1 }));
  const levels = new Map(steps.map(({ session }) => [session, level]));
  const rows = new Map([['parent 1', FIRST]]);
  return judge({ action: 'CASCADE', indexes: { parent: '', child: '' }, rows, levels, steps }, played).kind;
}

/** Returns the verdicts for RC, RR and SER when B runs `write` in the middle of A's transaction. */
function verdicts(first: Line, write: Statement, rest: readonly Line[], parents: string): string {
  const lines: Line[] = [['A', 'BEGIN'], first, ['B', write, 'ok 1'], ...rest, ['A', 'COMMIT']];
  return (['RC', 'RR', 'SER'] as const).map((level) => verdictOf(level, lines, parents)).join();
}

test('the isolation checker allows an insert into a locked range only under READ COMMITTED', () => {
  assert.equal(verdicts(['A', LOCK, ONE_ROW], INSERT, [], TWO_ROWS), 'allowed,fault,fault');
});

test('the isolation checker rejects the deletion of a locked row at every isolation level', () => {
  assert.equal(verdicts(['A', LOCK, ONE_ROW], DELETE, [], 'empty'), 'fault,fault,fault');
});

test('the isolation checker lets a repeated SELECT see a concurrent insert only under READ COMMITTED', () => {
  assert.equal(verdicts(['A', READ, ONE_ROW], INSERT, [['A', READ, TWO_ROWS]], TWO_ROWS), 'allowed,fault,fault');
  assert.equal(verdicts(['A', READ, ONE_ROW], INSERT, [['A', READ, ONE_ROW]], TWO_ROWS), 'fault,allowed,fault');
});

test('the isolation checker rejects dirty reads, lost commits, timeouts and deadlocks without a waiter', () => {
  const inserting: Line[] = [
    ['A', 'BEGIN'],
    ['A', INSERT, 'ok 1'],
  ];
  assert.equal(verdictOf('RC', [...inserting, ['B', READ, ONE_ROW], ['A', 'COMMIT']], TWO_ROWS), 'allowed');
  assert.equal(verdictOf('RC', [...inserting, ['B', READ, TWO_ROWS], ['A', 'COMMIT']], TWO_ROWS), 'fault');
  assert.equal(verdictOf('RC', [...inserting, ['A', 'COMMIT']], ONE_ROW), 'fault');
  for (const errno of [1205, 1213]) assert.equal(verdictOf('RR', [['A', INSERT, `error ${errno} `]], ONE_ROW), 'fault');
});

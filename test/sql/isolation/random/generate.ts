/** Derives an interleaving of two or three sessions, with its tables and their rows, from a seed. */

import { SeededRandom } from '../../../../base/index.ts';
import type { Level, Step } from '../scenario-file.ts';
import { type Action, type Rows, type TableName, Tables } from './model.ts';
import { MAX_ID, RandomStatements, type Statement, valuesText } from './statements.ts';

export interface RandomStep extends Step {
  /** Undefined for BEGIN, COMMIT and ROLLBACK. */
  readonly statement?: Statement;
}

export interface Interleaving {
  readonly action: Action;
  /** The secondary index of each table on `k`, or ''. */
  readonly indexes: Readonly<Record<TableName, string>>;
  readonly rows: Rows;
  readonly levels: ReadonlyMap<string, Level>;
  readonly steps: readonly RandomStep[];
}

const TABLES = ['parent', 'child'] as const;
const INDEXES = [', KEY (k)', ', KEY (k)', ', KEY (k DESC)', ', KEY (k, v)', ''];
const LEVEL_CHOICES: readonly Level[] = ['RC', 'RR', 'RR', 'SER'];

function initialRows(statements: RandomStatements, action: Action): Rows {
  const tables = new Tables(new Map(), action);
  for (const table of TABLES) {
    for (let tries = 0; tries < MAX_ID; tries++) {
      const row = statements.row();
      if (tables.duplicates(table, row).length === 0 && !tables.isOrphan(table, row)) tables.insert(table, row);
    }
  }
  return tables.rows;
}

/** Session C often runs in autocommit mode, for which the server has other code paths. */
function sessionSteps(statements: RandomStatements, session: string): RandomStep[] {
  const body = Array.from({ length: statements.pick([2, 3, 4]) }, (): RandomStep => {
    const statement = statements.next();
    return { session, sql: statement.sql, statement };
  });
  if (session === 'C' && statements.pick([true, false])) return body;
  const end = statements.pick(['COMMIT', 'COMMIT', 'COMMIT', 'COMMIT', 'COMMIT', 'ROLLBACK']);
  return [{ session, sql: 'BEGIN' }, ...body, { session, sql: end }];
}

export function generate(seed: number): Interleaving {
  const statements = new RandomStatements(new SeededRandom(seed));
  const action = statements.pick<Action>(['RESTRICT', 'CASCADE', 'SET NULL']);
  const indexes = { parent: statements.pick(INDEXES), child: statements.pick(INDEXES) };
  const rows = initialRows(statements, action);
  const sessions = ['A', 'B', 'C'].slice(0, statements.pick([2, 3, 3]));
  const common = statements.pick([...LEVEL_CHOICES, undefined]);
  const levels = new Map(sessions.map((session) => [session, common ?? statements.pick(LEVEL_CHOICES)]));
  const steps: RandomStep[] = [];
  let left = sessions.map((session) => sessionSteps(statements, session));
  for (; left.length > 0; left = left.filter((own) => own.length > 0))
    steps.push(...statements.pick(left).splice(0, 1));
  return { action, indexes, rows, levels, steps };
}

export function setupOf({ action, indexes, rows }: Interleaving): string[] {
  const columns = 'id INT PRIMARY KEY, r INT, k INT NOT NULL, v INT NOT NULL';
  const reference = `FOREIGN KEY (r) REFERENCES parent (id) ON DELETE ${action} ON UPDATE ${action}`;
  const inserts = TABLES.flatMap((table) => {
    const own = new Tables(rows, action).select(table);
    return own.length === 0 ? [] : [`INSERT INTO ${table} VALUES ${own.map(valuesText).join(', ')}`];
  });
  return [
    `CREATE TABLE parent (${columns}, UNIQUE (r)${indexes.parent})`,
    `CREATE TABLE child (${columns}, ${reference}${indexes.child})`,
    ...inserts,
  ];
}

/** The queries that show the final state. */
export const FINAL_READS: readonly RandomStep[] = TABLES.map((table) => {
  const sql = `SELECT * FROM ${table} ORDER BY id`;
  const run = (tables: Tables): string => tables.show(table, tables.select(table));
  return { session: 'Z', sql, statement: { sql, kind: 'plain read', isSingleRow: false, run } };
});
